package io.walrus.node.peer;

import io.walrus.node.task.Scheduler;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The forwarded requests that each node has not answered yet. Later requests wait for them, so they
 * must not use up their whole timeout once that node has been replaced. Thread-safe.
 */
final class UnansweredRequests {

    /** A node that is still running gets this long to send the real outcomes. */
    private static final long GRACE_MILLIS = 1_000;

    private final Scheduler scheduler;

    /** Each set is its own lock. Its actions end the requests, in the order of their calls. */
    private final Map<Integer, Set<Runnable>> byNode = new ConcurrentHashMap<>();

    UnansweredRequests(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    /**
     * Registers a request, and returns where its outcome must go. The caller gets that outcome, or
     * the fallback if {@link #giveUpOn} ends the request first.
     */
    <T> Consumer<T> add(int node, Supplier<T> fallback, Consumer<T> whenDone) {
        Set<Runnable> unanswered = byNode.computeIfAbsent(node, none -> new LinkedHashSet<>());
        Runnable giveUp = () -> whenDone.accept(fallback.get());
        synchronized (unanswered) {
            unanswered.add(giveUp);
        }
        return outcome -> {
            if (remove(unanswered, giveUp)) {
                whenDone.accept(outcome);
            }
        };
    }

    /** Soon ends the requests that are waiting for a node now. Later ones are not affected. */
    void giveUpOn(int node) {
        Set<Runnable> unanswered = byNode.remove(node);
        if (unanswered != null) {
            scheduler.schedule(GRACE_MILLIS, () -> removeAll(unanswered).forEach(Runnable::run));
        }
    }

    private static boolean remove(Set<Runnable> unanswered, Runnable one) {
        synchronized (unanswered) {
            return unanswered.remove(one);
        }
    }

    private static List<Runnable> removeAll(Set<Runnable> unanswered) {
        synchronized (unanswered) {
            List<Runnable> all = List.copyOf(unanswered);
            unanswered.clear();
            return all;
        }
    }
}
