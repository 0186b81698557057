package io.walrus.node.storage.keys;

import io.walrus.node.task.Stages;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Copies the stored run with a topic offset from another node, and adds the part of it that this
 * node lacks. That costs 8 bytes for each record, whereas a scan would have to fetch the records.
 * One step runs at a time.
 */
final class RunCopy {
    private final PartitionRuns partition;
    private final RunStore store;
    private final RunSizes sizes;
    private final Executor workers;
    private final long offset;

    /** Holds the whole run until its part has been written. */
    final String stream;

    private long number;
    private long entries;
    private @Nullable KeyRun whole;

    RunCopy(
            PartitionRuns partition,
            RunStore store,
            RunSizes sizes,
            Executor workers,
            long offset) {
        this.partition = partition;
        this.store = store;
        this.sizes = sizes;
        this.workers = workers;
        this.offset = offset;
        this.stream = store.newStream(partition.topic);
    }

    /**
     * Completes with the merge that writes the missing part, or with empty if the node has no such
     * run.
     */
    CompletionStage<Optional<RunMerge>> from(KeyIndex.RunSource source) {
        return Stages.repeat(() -> source.read(number, entries).thenCompose(this::store))
                .thenApply(
                        ended ->
                                Optional.ofNullable(whole)
                                        .filter(run -> run.base <= offset && offset < run.end)
                                        .map(this::missingPartOf));
    }

    /** Completes with whether the run continues. */
    private CompletionStage<Boolean> store(Optional<KeyIndex.RunPart> found) {
        if (found.isEmpty() || found.get().entries().isEmpty()) {
            return CompletableFuture.completedStage(false);
        }
        List<ByteBuffer> part = found.get().entries().stream().map(ByteBuffer::wrap).toList();
        number = found.get().number();
        entries += part.size();
        whole = RunPages.runIn(stream, entries - 1, part.get(part.size() - 1)).orElse(null);
        return CompletableFuture.runAsync(() -> store.append(stream, part), workers)
                .thenApply(stored -> whole == null);
    }

    private RunMerge missingPartOf(KeyRun run) {
        long end = Math.min(run.end, partition.baseAfter(offset));
        return new RunMerge(
                store, sizes, List.of(run), offset, end, store.newStream(partition.topic));
    }
}
