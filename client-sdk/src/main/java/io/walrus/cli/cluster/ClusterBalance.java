package io.walrus.cli.cluster;

import static io.walrus.cli.output.EntryWriter.counted;

import io.walrus.report.MetricsReport;
import io.walrus.report.RebalanceReport;
import io.walrus.report.ReportJson.OmitEmpty;
import io.walrus.text.ByteSize;
import java.util.ArrayList;
import java.util.List;

/**
 * The progress of rebalancing on one node, or summed over several.
 *
 * @param pendingBytes an estimate of what still has to move
 * @param pendingLeaders the number of partitions that still have to be handed over
 * @param movedBytes what has moved since the nodes started
 * @param waitingFor why rebalancing is paused; empty if it is not
 */
record ClusterBalance(
        long pendingBytes, long pendingLeaders, long movedBytes, @OmitEmpty String waitingFor) {
    static final ClusterBalance IDLE = new ClusterBalance(0, 0, 0, "");

    /** Reads a reply to METRICS. An earlier release counts as idle. */
    static ClusterBalance of(MetricsReport metrics) {
        RebalanceReport node = metrics.rebalance().orElse(RebalanceReport.IDLE);
        return new ClusterBalance(
                node.pendingBytes(), node.pendingLeaders(), node.movedBytes(), node.waitingFor());
    }

    ClusterBalance plus(ClusterBalance other) {
        return new ClusterBalance(
                pendingBytes + other.pendingBytes,
                pendingLeaders + other.pendingLeaders,
                movedBytes + other.movedBytes,
                waitingFor.isEmpty() ? other.waitingFor : waitingFor);
    }

    boolean hasWork() {
        return pendingBytes > 0 || pendingLeaders > 0;
    }

    /** Describes the remaining work; call it only if there is some. */
    String sentence() {
        List<String> left = new ArrayList<>();
        if (pendingBytes > 0) {
            left.add("about " + ByteSize.text(pendingBytes) + " to move");
        }
        if (pendingLeaders > 0) {
            left.add(counted(pendingLeaders, "leader") + " to hand over");
        }
        return waitingFor.isEmpty()
                ? "rebalancing, with " + String.join(" and ", left)
                : "rebalancing is waiting for " + waitingFor;
    }
}
