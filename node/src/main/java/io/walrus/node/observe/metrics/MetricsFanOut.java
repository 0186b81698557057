package io.walrus.node.observe.metrics;

import io.walrus.node.storage.engine.AppendOutcome;
import io.walrus.node.storage.engine.StorageObserver;
import java.util.Arrays;

/**
 * Passes a node's events to each of its sets of metrics: the one for the HTTP port, and one for
 * each registry of the application.
 *
 * <p>Any thread may call this class. The lock orders changes to the array, which is copied on
 * write.
 */
public final class MetricsFanOut implements StorageObserver {

    private volatile NodeMetrics[] targets = {};

    /** Starts passing events to the metrics. */
    public synchronized void add(NodeMetrics metrics) {
        NodeMetrics[] more = Arrays.copyOf(targets, targets.length + 1);
        more[more.length - 1] = metrics;
        targets = more;
    }

    /** Stops passing events to the metrics. */
    public synchronized void remove(NodeMetrics metrics) {
        targets =
                Arrays.stream(targets)
                        .filter(target -> !target.equals(metrics))
                        .toArray(NodeMetrics[]::new);
    }

    @Override
    public void appended(String topic, int entries, long bytes, long nanos) {
        for (NodeMetrics target : targets) {
            target.appended(topic, entries, bytes, nanos);
        }
    }

    @Override
    public void repeated(int entries) {
        for (NodeMetrics target : targets) {
            target.repeated(entries);
        }
    }

    @Override
    public void notAppended(AppendOutcome outcome) {
        for (NodeMetrics target : targets) {
            target.notAppended(outcome);
        }
    }

    @Override
    public void fenced() {
        for (NodeMetrics target : targets) {
            target.fenced();
        }
    }

    @Override
    public void synced(long nanos) {
        for (NodeMetrics target : targets) {
            target.synced(nanos);
        }
    }

    @Override
    public void failed(Throwable cause) {
        for (NodeMetrics target : targets) {
            target.failed(cause);
        }
    }

    /** Records a rollover that took this many nanoseconds. */
    public void rolledOver(long nanos) {
        for (NodeMetrics target : targets) {
            target.rolledOver(nanos);
        }
    }
}
