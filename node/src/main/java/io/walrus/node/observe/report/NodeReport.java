package io.walrus.node.observe.report;

import io.walrus.node.observe.status.NodeFacts;
import io.walrus.node.observe.status.NodeHealth;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.wal.RecoveryReport;
import io.walrus.wal.WalStats;
import java.util.List;
import java.util.Optional;

/** One node as JSON. */
public record NodeReport(
        int id,
        String version,
        String clientAddress,
        String dataDir,
        String fsync,
        long startedMillis,
        long connections,
        long leaseMillisLeft,
        long forwardedEntries,
        long forwardedRequests,
        Health health,
        Log log,
        Disk disk,
        Recovery recovery) {

    private static final long NANOS_PER_MILLI = 1_000_000;

    public record Health(
            boolean isReady,
            String sentence,
            List<String> problems,
            long segmentsWithTooFewReplicas) {
        public static Health of(NodeHealth health, NodeStatus status) {
            long tooFew = status.replicaCounts().segments();
            return new Health(health.ready(), health.sentence(), health.problems(), tooFew);
        }
    }

    record Log(long streams, long syncs, long syncMillis, long bytesOnDisk, boolean failed) {}

    record Disk(long freeBytes, long totalBytes, Optional<String> forecast) {}

    record Recovery(long millis, int cuts, int damages, String summary) {}

    public static NodeReport of(NodeStatus status) {
        NodeFacts facts = status.facts();
        WalStats log = status.log();
        long syncMillis = log.syncNanos() / NANOS_PER_MILLI;
        NodeStatus.DiskSpace disk = status.disk();
        RecoveryReport recovery = status.recovery();
        return new NodeReport(
                facts.nodeId(),
                facts.version(),
                facts.clientAddress(),
                facts.dataDir(),
                facts.fsync(),
                facts.startedMillis(),
                status.clientConnections().open(),
                Math.max(0, status.leaseNanosLeft()) / NANOS_PER_MILLI,
                status.forwardedEntries(),
                status.forwardedQuestions(),
                Health.of(NodeHealth.of(status), status),
                new Log(log.topics(), log.syncs(), syncMillis, log.bytesOnDisk(), log.failed()),
                new Disk(disk.free(), disk.total(), status.diskForecast()),
                new Recovery(
                        recovery.took().toMillis(),
                        recovery.cuts().size(),
                        recovery.damages().size(),
                        recovery.summary()));
    }
}
