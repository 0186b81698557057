package io.walrus.node.observe.report;

import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.observe.status.PlacementWarnings;
import io.walrus.node.observe.status.ReplicaCounts;
import io.walrus.node.observe.status.TopicCensus;
import io.walrus.node.storage.copy.SegmentCopy;
import io.walrus.node.task.DiskUsage;
import io.walrus.node.task.Stalls;
import io.walrus.report.MetricsReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The parts of METRICS about replicas and their placement. Any thread; no I/O. */
public final class ReplicaReports {

    private static final int STALLS_MAX = 10;

    private final NodeStatus status;

    public ReplicaReports(NodeStatus status) {
        this.status = status;
    }

    /** How the replicas of the whole cluster stand, for METRICS. */
    MetricsReport.Replicas summary() {
        ReplicaCounts counts = status.replicaCounts();
        return new MetricsReport.Replicas(
                status.view().replicationFactor(),
                counts.segments(),
                counts.replicas(),
                counts.lost(),
                counts.lagging(),
                status.copying().stream().map(ReplicaReports::copy).toList());
    }

    /** This node's stalled work, for METRICS: how much there is, and the longest ones. */
    MetricsReport.Stalled stalled() {
        List<Stalls.Stall> stalls = status.stalls();
        return new MetricsReport.Stalled(
                stalls.size(),
                stalls.stream().limit(STALLS_MAX).map(ReplicaReports::stall).toList());
    }

    List<String> warnings() {
        List<String> warnings = new ArrayList<>(PlacementWarnings.of(status));
        if (status.view().restore().isPresent()) {
            warnings.add(
                    "a restore from a backup is unfinished, so wait for 'walrus restore' or run it again");
        }
        return warnings;
    }

    Map<Integer, MetricsReport.NodeUsage> usage() {
        var usage = new TreeMap<Integer, MetricsReport.NodeUsage>();
        TopicCensus.Counts counts = status.topicCounts();
        Map<Integer, DiskUsage> disks = status.disks();
        for (int id : status.view().nodes().keySet()) {
            Optional<DiskUsage> disk = Optional.ofNullable(disks.get(id));
            usage.put(
                    id,
                    new MetricsReport.NodeUsage(
                            counts.ledBy(id),
                            disk.map(DiskUsage::storedBytes),
                            disk.map(DiskUsage::freeBytes),
                            disk.map(DiskUsage::logicalBytes)));
        }
        return usage;
    }

    private static MetricsReport.Stall stall(Stalls.Stall stall) {
        return new MetricsReport.Stall(
                stall.kind().word(), stall.topic(), stall.segment(), stall.millis(), stall.cause());
    }

    private static MetricsReport.Copy copy(SegmentCopy copy) {
        return new MetricsReport.Copy(
                copy.segment().topic().name(),
                copy.segment().number(),
                copy.copied(),
                copy.entries());
    }
}
