package io.walrus.node.operation.group;

import io.walrus.metadata.CursorPosition;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Stages;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Tells the workers that wait for a group when a TAKE may find an entry. Thread-safe. */
final class WorkSignal {

    /** A WAIT for the group's next new entry. */
    private record EntryWait(CursorPosition place, CompletableFuture<?> ended) {}

    private final Groups.Node node;
    private final StoredTopic topic;

    /** Shared by all callers of {@link #next}; null while there are none. */
    private final AtomicReference<@Nullable CompletableFuture<Void>> work = new AtomicReference<>();

    private volatile @Nullable EntryWait entryWait;

    /**
     * @param topic the topic whose entries the group shares
     */
    WorkSignal(Groups.Node node, StoredTopic topic) {
        this.node = node;
        this.topic = topic;
    }

    /** Completes at the next signal. */
    CompletionStage<Void> next() {
        var first = new CompletableFuture<Void>();
        CompletableFuture<Void> shared = work.compareAndExchange(null, first);
        return (shared == null ? first : shared).minimalCompletionStage();
    }

    boolean isAwaited() {
        return work.get() != null;
    }

    void signal() {
        CompletableFuture<Void> awaited = work.getAndSet(null);
        if (awaited != null) {
            awaited.complete(null);
        }
    }

    /** Signals when the topic has an entry at that place, or after about that time. */
    void signalAtEntry(CursorPosition place, int millisMax) {
        EntryWait running = entryWait;
        if (running != null && running.place().equals(place) && !running.ended().isDone()) {
            return;
        }
        var started = new EntryWait(place, new CompletableFuture<>());
        entryWait = started;
        Stages.onComplete(
                node.awaitEntry(topic, place, millisMax),
                (hasEntry, failure) -> {
                    started.ended().complete(null);
                    signal();
                });
    }
}
