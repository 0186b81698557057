package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.walrus.internal.ContextTimers;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;

/**
 * Extends the holds on the entries that a worker or stream has taken. It does so on the event loop,
 * so a handler that blocks a worker thread cannot let them expire.
 *
 * <p>Thread-safe. The lock guards the entries and the flags.
 */
final class HeldEntries {

    private static final int EXTENSIONS_PER_HOLD = 3;

    private final Context eventLoop;
    private final TopicGroup group;
    private final int holdMillis;

    // By identity, since an entry of a recreated group can equal one of its predecessor.
    private final Set<TakenEntry> entries = Collections.newSetFromMap(new IdentityHashMap<>());

    private boolean isExtending;
    private boolean isClosed;
    private long timer = -1;

    HeldEntries(Context eventLoop, TopicGroup group, int holdMillis) {
        this.eventLoop = eventLoop;
        this.group = group;
        this.holdMillis = holdMillis;
    }

    /** Starts to extend these entries. Returns false, and ignores them, after {@link #close}. */
    synchronized boolean add(List<TakenEntry> taken) {
        if (isClosed) {
            return false;
        }
        entries.addAll(taken);
        if (!isExtending) {
            scheduleExtension();
        }
        return true;
    }

    synchronized void remove(TakenEntry entry) {
        entries.remove(entry);
    }

    synchronized int size() {
        return entries.size();
    }

    /** Stops extending, and returns the entries that were still held. */
    synchronized List<TakenEntry> close() {
        isClosed = true;
        eventLoop.owner().cancelTimer(timer);
        List<TakenEntry> rest = snapshot();
        entries.clear();
        return rest;
    }

    private synchronized void scheduleExtension() {
        isExtending = !entries.isEmpty();
        if (isExtending) {
            timer = ContextTimers.after(eventLoop, holdMillis / EXTENSIONS_PER_HOLD, this::extend);
        }
    }

    /**
     * A failed request is retried until the next one is due. If a hold expires anyway, the entry is
     * redelivered, and an acknowledgement from this process still counts.
     */
    private void extend() {
        scheduleExtension();
        long next = nextTimer();
        RetryPolicy.GROUP.retry(
                eventLoop, group.metrics(), () -> nextTimer() == next, this::sendExtension);
    }

    private Future<?> sendExtension() {
        return group.extendHolds(snapshot(), holdMillis);
    }

    private synchronized long nextTimer() {
        return timer;
    }

    private synchronized List<TakenEntry> snapshot() {
        return List.copyOf(entries);
    }
}
