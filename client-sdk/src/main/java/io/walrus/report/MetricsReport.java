package io.walrus.report;

import io.vertx.core.json.JsonObject;
import io.walrus.report.ReportJson.Required;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The cluster as one node knows it, in reply to METRICS. The keys of the maps are node ids. A part
 * that the node's release does not report is empty or zero.
 *
 * @param state the node's role in the metadata's Raft group, such as {@code Leader}
 * @param currentLeader the metadata leader; 0 if none is known
 * @param replication how much of the Raft log each member has
 * @param retention the rule for topics that have none of their own
 * @param diskForecast a sentence, if the node's disk will soon be full
 * @param clockSkewMillis how far the node's clock is ahead of the others
 */
public record MetricsReport(
        int id,
        String state,
        long currentTerm,
        int currentLeader,
        long lastLogIndex,
        LogIndex lastApplied,
        MembershipConfig membershipConfig,
        Map<Integer, LogIndex> replication,
        List<Integer> draining,
        OpenSegments openSegments,
        Optional<Replicas> replicas,
        Stalled stalled,
        String retention,
        int featureLevel,
        Optional<String> diskForecast,
        Host host,
        long clockSkewMillis,
        Optional<String> clockWarning,
        Optional<RebalanceReport> rebalance,
        List<String> clusterWarnings,
        Map<Integer, NodeUsage> nodeUsage) {

    /** An entry of the Raft log. */
    public record LogIndex(long index) {}

    /** A level of the JSON, which {@link #nodes} and {@link #voters} skip. */
    public record MembershipConfig(Membership membership) {}

    /** The members. The first of {@code configs} lists those that vote. */
    public record Membership(List<List<Integer>> configs, Map<Integer, Member> nodes) {}

    /**
     * Where a member listens, as {@code host:port}. The addresses are those of the client's
     * listener, and are empty if the member does not have it.
     *
     * @param addr its Raft port, which only the default listener reports
     * @param raftTls whether all Raft connections to it use TLS; empty if there are none, or if the
     *     reporting node does not use TLS
     */
    public record Member(
            String addr,
            String clientAddr,
            Optional<String> kafkaAddr,
            Optional<String> zone,
            Optional<Boolean> raftTls) {}

    /** The number of open segments that the node leads, and of their entries. */
    public record OpenSegments(long led, long entries) {}

    /**
     * The replicas of the whole cluster.
     *
     * @param missing how many replicas the segments with too few lack together
     * @param laggingSegments how many of those only this node knows of, because its followers lag
     */
    public record Replicas(
            int factor,
            long segmentsWithTooFew,
            long missing,
            long lostSegments,
            long laggingSegments,
            List<Copy> copying) {}

    /** A segment that is being copied to the node, and how many of its entries have arrived. */
    public record Copy(String topic, int segment, long copied, long entries) {}

    /** The number of the node's stalled operations, and the ten longest. */
    public record Stalled(int count, List<Stall> longest) {}

    /** An operation, such as a seal or a copy, that has made no progress for {@code millis}. */
    public record Stall(
            String operation,
            String topic,
            @Required int segment,
            @Required long millis,
            String cause) {}

    /**
     * The node's own clocks and disk. The sizes are empty until it has measured them.
     *
     * @param damagedGenerations some of its damaged merged or compacted segments, each as {@code
     *     TOPICID.SEGMENT.GENERATION}
     * @param typicalSyncMillis how long its recent syncs took, if appends wait for them
     * @param sickness why it cannot lead, as a health code such as {@code disk_slow}
     */
    public record Host(
            Optional<Long> clockMillis,
            Optional<Long> diskFreeBytes,
            Optional<Boolean> diskFull,
            Optional<Long> diskTotalBytes,
            Optional<Long> logicalBytes,
            Optional<Long> steadyClockMillis,
            Optional<Long> storedBytes,
            Optional<String> writeFault,
            @ReportJson.OmitEmpty List<String> damagedGenerations,
            Optional<Long> typicalSyncMillis,
            Optional<String> sickness)
            implements ReportJson.Inline {

        /** The report of a node that has not measured anything. */
        public static final Host UNKNOWN = ReportJson.read(new JsonObject(), Host.class);

        /** Describes a node that has not measured its syncs. */
        public Host(
                Optional<Long> clockMillis,
                Optional<Long> diskFreeBytes,
                Optional<Boolean> diskFull,
                Optional<Long> diskTotalBytes,
                Optional<Long> logicalBytes,
                Optional<Long> steadyClockMillis,
                Optional<Long> storedBytes,
                Optional<String> writeFault,
                List<String> damagedGenerations) {
            this(
                    clockMillis,
                    diskFreeBytes,
                    diskFull,
                    diskTotalBytes,
                    logicalBytes,
                    steadyClockMillis,
                    storedBytes,
                    writeFault,
                    damagedGenerations,
                    Optional.empty(),
                    Optional.empty());
        }

        /** Describes a node without damage. */
        public Host(
                Optional<Long> clockMillis,
                Optional<Long> diskFreeBytes,
                Optional<Boolean> diskFull,
                Optional<Long> diskTotalBytes,
                Optional<Long> logicalBytes,
                Optional<Long> steadyClockMillis,
                Optional<Long> storedBytes,
                Optional<String> writeFault) {
            this(
                    clockMillis,
                    diskFreeBytes,
                    diskFull,
                    diskTotalBytes,
                    logicalBytes,
                    steadyClockMillis,
                    storedBytes,
                    writeFault,
                    List.of());
        }
    }

    /** A member's load. {@code logicalBytes} is what it would store without compression. */
    public record NodeUsage(
            long partitionsLed,
            Optional<Long> storedBytes,
            Optional<Long> freeBytes,
            Optional<Long> logicalBytes) {}

    /** Returns all members. */
    public Map<Integer, Member> nodes() {
        return membershipConfig.membership().nodes();
    }

    /** Returns the ids of the members that vote. */
    public List<Integer> voters() {
        return membershipConfig.membership().configs().stream().findFirst().orElse(List.of());
    }

    /** Returns whether the node knows of a metadata leader. */
    public boolean hasLeader() {
        return currentLeader > 0;
    }
}
