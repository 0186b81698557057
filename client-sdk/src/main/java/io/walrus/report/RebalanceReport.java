package io.walrus.report;

import io.walrus.report.ReportJson.OmitEmpty;

/**
 * One node's part in rebalancing. The counters start with the node.
 *
 * @param pendingBytes an estimate of what this node still has to receive
 * @param pendingLeaders the number of partitions that this node still has to hand over
 * @param movedBytes the size of the segments that have moved to this node
 * @param movedSegments the number of those segments
 * @param leaderTransfers the number of partitions that this node has handed over
 * @param droppedReplicas the number of extra replicas that this node has removed from the metadata
 * @param misplacedSegments the segments of the cluster that could span more zones than they do
 * @param waitingFor why rebalancing is paused although there is work; empty if it is not
 */
public record RebalanceReport(
        long pendingBytes,
        long pendingLeaders,
        long movedBytes,
        long movedSegments,
        long leaderTransfers,
        long droppedReplicas,
        long misplacedSegments,
        @OmitEmpty String waitingFor) {
    /** The report of a node that has had nothing to do. */
    public static final RebalanceReport IDLE = new RebalanceReport(0, 0, 0, 0, 0, 0, 0, "");

    /** What rebalancing waits for in a cluster whose feature level is too low. */
    public static final String UPGRADE = "feature level 8 ('walrus cluster upgrade')";
}
