package io.walrus.node.observe.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.observe.status.PlacementWarnings;
import io.walrus.node.observe.status.ReplicaCounts;
import io.walrus.node.observe.status.TopicCensus;
import io.walrus.node.storage.copy.SegmentCopy;
import io.walrus.node.task.DiskUsage;
import io.walrus.node.task.RebalanceReport;
import io.walrus.node.task.Stalls;
import java.util.List;
import java.util.Map;

/** The holders of each segment and the missing replicas, as JSON. Any thread; no I/O. */
public final class ReplicaReports {

    private static final int STALLS_MAX = 10;

    private final NodeStatus status;

    public ReplicaReports(NodeStatus status) {
        this.status = status;
    }

    /** How the replicas of the whole cluster stand, for METRICS. */
    ObjectNode summary() {
        ReplicaCounts counts = status.replicaCounts();
        ObjectNode summary = JsonNodeFactory.instance.objectNode();
        summary.put("factor", status.view().replicationFactor());
        summary.put("segments_with_too_few", counts.segments());
        summary.put("missing", counts.replicas());
        summary.put("lost_segments", counts.lost());
        summary.put("lagging_segments", counts.lagging());
        ArrayNode copying = summary.putArray("copying");
        status.copying().forEach(copy -> copying.add(copy(copy)));
        return summary;
    }

    /** This node's stalled work, for METRICS: how much there is, and the longest ones. */
    ObjectNode stalled() {
        List<Stalls.Stall> stalls = status.stalls();
        ObjectNode stalled = JsonNodeFactory.instance.objectNode().put("count", stalls.size());
        ArrayNode longest = stalled.putArray("longest");
        for (Stalls.Stall stall : stalls.subList(0, Math.min(stalls.size(), STALLS_MAX))) {
            longest.addObject()
                    .put("operation", stall.kind().word())
                    .put("topic", stall.topic())
                    .put("segment", stall.segment())
                    .put("millis", stall.millis())
                    .put("cause", stall.cause());
        }
        return stalled;
    }

    /** Adds the state of this node's disk and clock to METRICS. */
    void addConditions(ObjectNode metrics) {
        status.diskForecast().ifPresent(sentence -> metrics.put("disk_forecast", sentence));
        status.conditions().forEach(metrics::putPOJO);
        metrics.put("clock_skew_millis", status.clockSkewMillis());
        status.clockWarning().ifPresent(sentence -> metrics.put("clock_warning", sentence));
    }

    /** Adds this node's progress in rebalancing, and the warnings about the cluster, to METRICS. */
    void addBalance(ObjectNode metrics) {
        RebalanceReport report = status.rebalancing();
        ObjectNode rebalance =
                metrics.putObject("rebalance")
                        .put("pending_bytes", report.pendingBytes())
                        .put("pending_leaders", report.pendingLeaders())
                        .put("moved_bytes", report.movedBytes())
                        .put("moved_segments", report.movedSegments())
                        .put("leader_transfers", report.leaderTransfers())
                        .put("dropped_replicas", report.droppedReplicas())
                        .put("misplaced_segments", report.misplacedSegments());
        if (!report.waitingFor().isEmpty()) {
            rebalance.put("waiting_for", report.waitingFor());
        }
        ArrayNode warnings = metrics.putArray("cluster_warnings");
        PlacementWarnings.of(status).forEach(warnings::add);
        if (status.view().restore().isPresent()) {
            warnings.add(
                    "a restore from a backup is unfinished, so wait for 'walrus restore' or run it again");
        }
        ObjectNode usage = metrics.putObject("node_usage");
        TopicCensus.Counts counts = status.topicCounts();
        Map<Integer, DiskUsage> disks = status.disks();
        for (int id : status.view().nodes().keySet()) {
            ObjectNode node =
                    usage.putObject(Integer.toString(id)).put("partitions_led", counts.ledBy(id));
            DiskUsage disk = disks.get(id);
            if (disk != null) {
                node.put("stored_bytes", disk.storedBytes()).put("free_bytes", disk.freeBytes());
                node.put("logical_bytes", disk.logicalBytes());
            }
        }
    }

    private static ObjectNode copy(SegmentCopy copy) {
        ObjectNode row = JsonNodeFactory.instance.objectNode();
        row.put("topic", copy.segment().topic().name());
        row.put("segment", copy.segment().number());
        row.put("copied", copy.copied());
        row.put("entries", copy.entries());
        return row;
    }
}
