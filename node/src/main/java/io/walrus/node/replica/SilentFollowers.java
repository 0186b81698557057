package io.walrus.node.replica;

import io.walrus.node.storage.StoredSegment;
import io.walrus.protocol.Command;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the open segments whose follower has stopped answering. They share one repeated probe,
 * so the cost of an outage does not depend on their number. When the node returns, they resume
 * gradually.
 *
 * <p>Thread-safe. The lock guards the waiting tasks, and is not held while one runs.
 */
final class SilentFollowers {
    /** While a node has this many requests to answer, only a few segments resume in each step. */
    static final int IN_FLIGHT_MAX = 512;

    private static final int RESUMED_MIN = 4;
    private static final int RESUMED_MAX = 128;
    private static final long STEP_MILLIS = 10;

    private final ReplicaLinks links;

    /** A node has an entry for as long as its steps are running. */
    private final Map<Integer, Map<StoredSegment, Runnable>> waiting = new HashMap<>();

    SilentFollowers(ReplicaLinks links) {
        this.links = links;
    }

    /**
     * If the node is silent, runs the task once it answers again, instead of any earlier task of
     * that segment.
     *
     * @return false if the node is not silent; the task is then discarded
     */
    boolean await(int node, StoredSegment segment, Runnable task) {
        if (!links.isSilent(node)) {
            return false;
        }
        synchronized (this) {
            if (!waiting.containsKey(node)) {
                stepAfter(0, node);
            }
            waiting.computeIfAbsent(node, first -> new LinkedHashMap<>()).put(segment, task);
        }
        return true;
    }

    synchronized void forget(int node, StoredSegment segment) {
        Map<StoredSegment, Runnable> tasks = waiting.get(node);
        if (tasks != null) {
            tasks.remove(segment);
        }
    }

    private void stepAfter(long millis, int node) {
        links.scheduler().schedule(millis, () -> step(node));
    }

    private void step(int node) {
        StoredSegment first = firstOrEnd(node);
        if (first == null) {
            return;
        }
        if (links.isSilent(node)) {
            probe(node, first);
        } else {
            stepAfter(STEP_MILLIS, node);
            take(node, links.inFlight(node) < IN_FLIGHT_MAX ? RESUMED_MAX : RESUMED_MIN)
                    .forEach(Runnable::run);
        }
    }

    /**
     * Every release with replicas answers this read, and an error shows just as well that the node
     * is back.
     */
    private void probe(int node, StoredSegment segment) {
        var read = new Command.Raw(segment.topic().name(), segment.number(), 0, 1);
        links.askUntil(
                        node,
                        segment,
                        read,
                        () -> !links.isSilent(node) || !isAwaited(node),
                        failure -> {})
                .whenComplete((reply, over) -> stepAfter(0, node));
    }

    private synchronized boolean isAwaited(int node) {
        return !waiting.getOrDefault(node, Map.of()).isEmpty();
    }

    private synchronized @Nullable StoredSegment firstOrEnd(int node) {
        Iterator<StoredSegment> segments = waiting.getOrDefault(node, Map.of()).keySet().iterator();
        if (segments.hasNext()) {
            return segments.next();
        }
        waiting.remove(node);
        return null;
    }

    private synchronized List<Runnable> take(int node, int countMax) {
        var taken = new ArrayList<Runnable>();
        Iterator<Runnable> tasks = waiting.getOrDefault(node, Map.of()).values().iterator();
        while (tasks.hasNext() && taken.size() < countMax) {
            taken.add(tasks.next());
            tasks.remove();
        }
        return taken;
    }
}
