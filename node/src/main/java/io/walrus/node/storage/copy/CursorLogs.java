package io.walrus.node.storage.copy;

import io.walrus.metadata.CursorPosition;
import io.walrus.node.storage.engine.HeldStreams;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.wal.Wal;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
public final class CursorLogs {

    private final Wal wal;
    private final Executor workers;
    private final Map<StoredTopic, CursorLog> open = new ConcurrentHashMap<>();

    /** The topics whose log was found damaged, some of which may have been repaired since. */
    private final Set<StoredTopic> suspects = ConcurrentHashMap.newKeySet();

    private volatile Runnable whenDamaged = () -> {};

    public CursorLogs(Wal wal, Executor workers) {
        this.wal = wal;
        this.workers = workers;
    }

    /** Returns a topic's log. The first call may block while it reads the last position. */
    CursorLog of(StoredTopic topic) {
        CursorLog known = open.get(topic);
        if (known != null) {
            return known;
        }
        CursorLog log = open.computeIfAbsent(topic, one -> CursorLog.open(wal, workers, one));
        if (log.isDamaged()) {
            suspects.add(topic);
            whenDamaged.run();
        }
        return log;
    }

    /** Sets the listener that is called when damage is found. It must not block. */
    public void whenDamaged(Runnable listener) {
        whenDamaged = listener;
    }

    /** Lists the topics that have a cursor log on this node. */
    public CompletionStage<List<StoredTopic>> stored() {
        return CompletableFuture.supplyAsync(
                () ->
                        wal.topics().stream()
                                .flatMap(stream -> SegmentStreams.cursorOf(stream).stream())
                                .distinct()
                                .toList(),
                workers);
    }

    /** Returns the topics whose log is known to be damaged, in the order of their ids. */
    public List<StoredTopic> damaged() {
        return suspects.stream()
                .filter(
                        topic ->
                                Optional.ofNullable(open.get(topic))
                                        .filter(CursorLog::isDamaged)
                                        .isPresent())
                .sorted(Comparator.comparingLong(StoredTopic::id))
                .toList();
    }

    /**
     * Replaces a damaged log.
     *
     * @param term the open segment, or 0 in a cluster that does not use replication
     * @param place the position according to that segment's leader
     */
    public CompletionStage<Void> repair(StoredTopic topic, int term, CursorPosition place) {
        return CompletableFuture.supplyAsync(() -> of(topic).repair(term, place), workers)
                .thenCompose(stored -> stored);
    }

    /** The stored position of a topic's shared cursor; the start if this node never owned it. */
    public CompletionStage<CursorPosition> position(StoredTopic topic) {
        return read(topic, CursorLog::place);
    }

    /** The position that the leader of that segment has stored here; the start if it has none. */
    public CompletionStage<CursorPosition> position(StoredTopic topic, int term) {
        return read(topic, log -> log.place(term));
    }

    /**
     * Stores the position of a topic's shared cursor as the fsync policy promises. Fails for an
     * earlier position than the stored one, because a cursor never goes back.
     */
    public CompletionStage<Void> move(StoredTopic topic, CursorPosition place) {
        return move(topic, CursorLog.NO_TERM, place);
    }

    /** Reads a position from a topic's log; the start if the cursor has never moved here. */
    private CompletionStage<CursorPosition> read(
            StoredTopic topic, Function<CursorLog, CursorPosition> position) {
        CursorLog log = open.get(topic);
        if (log != null) {
            return CompletableFuture.completedFuture(position.apply(log));
        }
        try {
            return wal.exists(SegmentStreams.cursorStreamOf(topic))
                            || wal.exists(SegmentStreams.cursorMarkerOf(topic))
                    ? CompletableFuture.supplyAsync(() -> position.apply(of(topic)), workers)
                    : CompletableFuture.completedFuture(CursorPosition.START);
        } catch (RuntimeException closed) {
            return CompletableFuture.failedFuture(closed);
        }
    }

    /** Like the method above, for the leader of that segment. */
    public CompletionStage<Void> move(StoredTopic topic, int term, CursorPosition place) {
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

    /** The segment whose leader has last moved a topic's cursor here, or 0. It may block. */
    public int lastTerm(StoredTopic topic) {
        return of(topic).term();
    }

    /** The position that is stored here, from any leader. It may block. */
    public CursorPosition lastPosition(StoredTopic topic) {
        return of(topic).place();
    }

    /**
     * Deletes a topic's log, which then counts as damaged until it is repaired. It blocks, and the
     * log must not be in use.
     */
    public void invalidate(StoredTopic topic) {
        wal.create(SegmentStreams.cursorMarkerOf(topic));
        wal.sync();
        HeldStreams.delete(wal, List.of(SegmentStreams.cursorStreamOf(topic)));
        forget(topic);
    }

    public void forget(StoredTopic topic) {
        open.remove(topic);
        suspects.remove(topic);
    }
}
