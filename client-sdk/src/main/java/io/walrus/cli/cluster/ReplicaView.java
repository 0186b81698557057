package io.walrus.cli.cluster;

import io.walrus.protocol.HealthCode;
import io.walrus.report.HealthReport;
import io.walrus.report.MetricsReport;
import io.walrus.report.MetricsReport.Copy;
import java.util.List;
import java.util.stream.Stream;

/**
 * What one node's reply to METRICS says about replicas.
 *
 * @param factor how many nodes are to have each segment
 * @param tooFew segments of the cluster with too few replicas
 * @param lagging how many of these only that node knows of, because its followers lag
 * @param copying the segments that are being copied to that node
 */
record ReplicaView(int factor, long tooFew, long lagging, List<Copy> copying) {

    /** Null if the node says nothing: an earlier release does not. */
    static ReplicaView of(MetricsReport metrics) {
        MetricsReport.Replicas all = metrics.replicas().orElse(null);
        return all == null
                ? null
                : new ReplicaView(
                        all.factor(),
                        all.segmentsWithTooFew(),
                        all.laggingSegments(),
                        all.copying());
    }

    /** Adds what only another node knows. */
    ReplicaView plus(ReplicaView other) {
        return new ReplicaView(
                factor,
                tooFew + other.lagging,
                lagging + other.lagging,
                Stream.concat(copying.stream(), other.copying.stream()).toList());
    }

    /** Takes the count from a verdict, which is newer, so that the two cannot disagree. */
    ReplicaView asOf(HealthReport verdict) {
        long count =
                verdict.withCode(HealthCode.TOO_FEW_REPLICAS)
                        .mapToLong(HealthReport.Reason::count)
                        .findFirst()
                        .orElse(verdict.reasons().isEmpty() ? 0 : tooFew);
        return new ReplicaView(factor, count, lagging, copying);
    }

    /** How the replicas stand, and how far copying has come. */
    String sentence() {
        if (tooFew == 0) {
            return "all entries have their replicas";
        }
        String missing =
                tooFew == 1
                        ? "1 segment has too few replicas"
                        : tooFew + " segments have too few replicas";
        return copying.isEmpty()
                ? missing
                : "%s, copying %d (%d of %d entries)"
                        .formatted(
                                missing,
                                copying.size(),
                                copying.stream().mapToLong(Copy::copied).sum(),
                                copying.stream().mapToLong(Copy::entries).sum());
    }
}
