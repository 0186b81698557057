package io.walrus.client;

import io.vertx.core.Context;
import io.walrus.client.common.Contexts;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a worker that wait for its handler, and those whose handlers are running.
 *
 * <p>Thread-safe. The lock guards all fields, so that closing cannot miss an entry on its way from
 * waiting to running.
 */
final class RunningHandlers {

    /** One call of the handler. An entry cannot identify it, because two may be equal. */
    static final class Call {
        final TakenEntry entry;
        private @Nullable Context context;

        private Call(TakenEntry entry) {
            this.entry = entry;
        }

        private void markAwaited(boolean isAwaited) {
            if (context != null) {
                Contexts.markAwaited(context, isAwaited);
            }
        }
    }

    private final Queue<TakenEntry> waiting = new ArrayDeque<>();
    private final Set<Call> running = new HashSet<>();
    private volatile boolean isStopped;

    synchronized void add(List<TakenEntry> entries) {
        waiting.addAll(entries);
    }

    boolean isStopped() {
        return isStopped;
    }

    synchronized boolean hasWaiting() {
        return !waiting.isEmpty();
    }

    synchronized boolean hasRunning() {
        return !running.isEmpty();
    }

    /** Returns null if no entry is waiting, or after {@link #stop}. */
    synchronized @Nullable Call startNext() {
        if (isStopped || waiting.isEmpty()) {
            return null;
        }
        var call = new Call(waiting.remove());
        running.add(call);
        return call;
    }

    /** Notes the duplicated context on which the handler is about to run. */
    synchronized void runsOn(Call call, Context context) {
        call.context = context;
        if (isStopped) {
            call.markAwaited(true);
        }
    }

    synchronized void finish(Call call) {
        running.remove(call);
        if (isStopped) {
            call.markAwaited(false);
        }
    }

    /** Starts no further handlers. Closing waits for the running ones. */
    synchronized void stop() {
        isStopped = true;
        running.forEach(call -> call.markAwaited(true));
    }

    synchronized List<TakenEntry> removeWaiting() {
        List<TakenEntry> unseen = List.copyOf(waiting);
        waiting.clear();
        return unseen;
    }

    synchronized List<TakenEntry> removeRunning() {
        List<Call> unfinished = List.copyOf(running);
        unfinished.forEach(this::finish);
        return unfinished.stream().map(call -> call.entry).toList();
    }
}
