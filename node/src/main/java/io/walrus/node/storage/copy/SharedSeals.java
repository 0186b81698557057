package io.walrus.node.storage.copy;

import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Stages;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;

/**
 * Seals streams in groups: all that wait share one storage worker and one sync of the catalog.
 * Thread-safe; nothing blocks.
 */
final class SharedSeals {

    private static final int STREAMS_MAX = 1_024;

    private record Seal(String stream, CompletableFuture<Void> done) {}

    private final Wal wal;
    private final Queue<Seal> waiting = new ConcurrentLinkedQueue<>();
    private final SerialTask rounds;

    SharedSeals(Wal wal, Executor workers) {
        this.wal = wal;
        this.rounds = new SerialTask(() -> CompletableFuture.runAsync(this::sealWaiting, workers));
    }

    /** Completes, on a storage worker, when the seal and the stream's entries are durable. */
    CompletionStage<Void> seal(String stream) {
        var seal = new Seal(stream, new CompletableFuture<>());
        waiting.add(seal);
        rounds.request();
        return seal.done();
    }

    private void sealWaiting() {
        List<Seal> group = new ArrayList<>();
        while (group.size() < STREAMS_MAX && !waiting.isEmpty()) {
            group.add(waiting.remove());
        }
        if (!waiting.isEmpty()) {
            rounds.request();
        }
        if (!group.isEmpty()) {
            seal(group);
        }
    }

    private void seal(List<Seal> group) {
        Map<String, WalException> failures;
        try {
            failures = wal.sealAll(group.stream().map(Seal::stream).distinct().toList());
        } catch (RuntimeException | Error thrown) {
            group.forEach(seal -> seal.done().completeExceptionally(thrown));
            return;
        }
        for (Seal seal : group) {
            Stages.complete(seal.done(), null, failures.get(seal.stream()));
        }
    }
}
