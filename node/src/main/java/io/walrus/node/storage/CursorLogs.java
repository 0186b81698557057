package io.walrus.node.storage;

import io.walrus.metadata.CursorPosition;
import io.walrus.wal.Wal;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The cursor logs of this node's topics. Work that needs only memory runs on the calling thread,
 * and the rest on a storage worker. Thread-safe.
 */
final class CursorLogs {

    private final Wal wal;
    private final Executor workers;
    private final Map<StoredTopic, CursorLog> open = new ConcurrentHashMap<>();

    CursorLogs(Wal wal, Executor workers) {
        this.wal = wal;
        this.workers = workers;
    }

    /** Returns a topic's log. The first call may block while it reads the last position. */
    CursorLog of(StoredTopic topic) {
        return open.computeIfAbsent(topic, one -> CursorLog.open(wal, workers, one));
    }

    /** Reads a position from a topic's log; the start if the cursor has never moved here. */
    CompletionStage<CursorPosition> read(
            StoredTopic topic, Function<CursorLog, CursorPosition> position) {
        CursorLog log = open.get(topic);
        if (log != null) {
            return CompletableFuture.completedFuture(position.apply(log));
        }
        try {
            return wal.exists(SegmentStreams.cursorStreamOf(topic))
                    ? CompletableFuture.supplyAsync(() -> position.apply(of(topic)), workers)
                    : CompletableFuture.completedFuture(CursorPosition.START);
        } catch (RuntimeException closed) {
            return CompletableFuture.failedFuture(closed);
        }
    }

    /** Runs {@link CursorLog#move(int, CursorPosition)} without blocking the caller. */
    CompletionStage<Void> move(StoredTopic topic, int term, CursorPosition place) {
        CompletionStage<Void> moved = tryAdvance(topic, term, place);
        return moved != null
                ? moved
                : CompletableFuture.supplyAsync(() -> of(topic).move(term, place), workers)
                        .thenCompose(stored -> stored);
    }

    /** See {@link CursorLog#tryAdvance}. */
    @Nullable CompletionStage<Void> tryAdvance(StoredTopic topic, int term, CursorPosition place) {
        CursorLog log = open.get(topic);
        return log == null ? null : log.tryAdvance(term, place);
    }

    void forget(StoredTopic topic) {
        open.remove(topic);
    }
}
