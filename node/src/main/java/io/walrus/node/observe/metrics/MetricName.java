package io.walrus.node.observe.metrics;

import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.DiskUsage;
import java.util.Locale;
import java.util.Optional;
import java.util.function.ToDoubleFunction;

/**
 * Every metric of a node, with its help and, if {@link NodeStatus} has it, its value. The manual's
 * table is generated from it.
 *
 * <p>A constant is the metric's name in Prometheus without {@code walrus_}, so renaming it renames
 * the metric. By Prometheus' convention, the name ends with the unit, followed by {@code _total}
 * for a counter.
 */
enum MetricName {
    HEALTH("The cluster's verdict according to this node: 0 is healthy, 1 degraded and 2 failing"),
    HEALTH_REASON("1 while the verdict has the reason in the label `reason`, otherwise 0"),
    FEATURE_LEVEL("The cluster's feature level", node -> node.view().featureLevel()),
    FEATURE_LEVEL_POSSIBLE("The feature level to which the cluster can be upgraded now"),
    APPENDED_ENTRIES_TOTAL("Entries that this node acknowledged as a leader"),
    APPENDED_BYTES_TOTAL("Payload bytes that this node acknowledged as a leader"),
    APPENDED_REPEATS_TOTAL(
            "Duplicate entries from retried idempotent appends; each entry is stored and counted"
                    + " as appended only once"),
    APPEND_SECONDS(Type.HISTOGRAM, "Time from queueing an append for storage to acknowledging it"),
    APPENDS_FAILED_TOTAL(
            "Appends that were refused or whose outcome is unknown, excluding those that moved to"
                    + " the next segment"),
    WRITES_FENCED_TOTAL(
            "Writes that were refused because the node had no lease or the epoch had changed"),
    SYNC_SECONDS(Type.HISTOGRAM, "Time taken to sync one file to disk"),
    UNSYNCED_AGE_SECONDS(
            "Approximate age of the oldest acknowledged entry that is not yet synced; 0 with"
                    + " --fsync each"),
    STORAGE_FAILED(
            "1 if a sync has failed, otherwise 0; check the disk and restart the node",
            node -> node.log().failed() ? 1 : 0),
    LOG_STREAMS("Segments and cursors stored in the log engine", node -> node.log().topics()),
    LOG_SIZE_BYTES("Total size of the log engine's files", node -> node.log().bytesOnDisk()),
    LOG_LOGICAL_SIZE_BYTES(
            "Size that those files would have without compression",
            node -> node.log().bytesOnDisk() + savedBytes(node)),
    KEY_INDEX_BYTES("Disk space of the indexes for reads by key", NodeStatus::keyIndexBytes),
    COMPRESSION_PENDING_SEGMENTS(
            "Segments that this node has yet to compress",
            node -> node.packing().pendingSegments()),
    COMPRESSION_INPUT_BYTES_TOTAL(
            "Size of the compressed segments before compression",
            node -> node.packing().logicalBytes()),
    COMPRESSION_OUTPUT_BYTES_TOTAL(
            "Size of the compressed segments after compression",
            node -> node.packing().storedBytes()),
    COMPRESSION_COPIED_BYTES_TOTAL(
            "Compressed data that this node copied from the replica that compressed it",
            node -> node.packing().copiedBytes()),
    COMPRESSION_SKIPPED_SEGMENTS_TOTAL(
            "Segments left alone because they do not compress",
            node -> node.packing().incompressibleSegments()),
    COMPRESSION_FAILURES_TOTAL(
            "Failed attempts to compress a segment", node -> node.packing().failures()),
    COMPACTION_PASSES_TOTAL(
            "Completed passes over a partition", node -> node.compaction().passes()),
    COMPACTION_FAILURES_TOTAL("Failed passes", node -> node.compaction().failedPasses()),
    COMPACTION_REMOVED_RECORDS_TOTAL(
            "Records that compaction removed", node -> node.compaction().removedRecords()),
    COMPACTION_READ_BYTES_TOTAL(
            "Uncompressed data that compaction read", node -> node.compaction().readBytes()),
    DISK_FREE_BYTES(
            "Free space on the disk that holds the data directory", node -> node.disk().free()),
    DISK_NEARLY_FULL(
            "1 if this node has told the cluster that its disk is nearly full, otherwise 0",
            node -> node.view().traitsOf(node.facts().nodeId()).isNearlyFull() ? 1 : 0),
    ROLLOVERS_TOTAL("Segments that this node sealed because they were full"),
    ROLLOVER_SECONDS(
            Type.HISTOGRAM,
            "Time from a segment becoming full until the cluster has recorded its seal and the"
                    + " next leader"),
    SICK(
            "1 while this node leads nothing because of a slow disk or a bad link",
            node -> node.sickNodes().own().isPresent() ? 1 : 0),
    LEASE_LEFT_SECONDS(
            "Time left on this node's lease; at 0, the node cannot write",
            node -> Math.max(0, node.leaseNanosLeft()) / 1e9),
    FORWARDED_ENTRIES_TOTAL(
            "Entries forwarded to the leader of their topic", NodeStatus::forwardedEntries),
    FORWARDED_REQUESTS_TOTAL(
            "Requests other than appends that were forwarded to another node",
            NodeStatus::forwardedQuestions),
    CURSOR_LAG(
            "Entries that a cursor has not yet read, reported by the topic's leader for up to"
                    + " 1,000 cursors. The labels are topic and cursor; GET's cursor is named"
                    + " (shared)"),
    GROUP_WAITING("Entries of a group that are waiting for a worker"),
    GROUP_DELAYED(
            "Waiting entries of a group that are known to have a not-before time in the future"),
    GROUP_TAKEN("Entries of a group that workers currently hold"),
    GROUP_OVERDUE("Entries of a group whose hold has expired and that have not been taken again"),
    GROUP_REDELIVERED("Unfinished entries of a group that have been delivered more than once"),
    GROUP_DEAD_LETTERS(
            "Entries of a group that reached the delivery limit and have not been redriven"),
    GROUP_OLDEST_AGE_SECONDS("Age of a group's oldest unfinished entry that is not delayed"),
    TRANSACTIONS_UNFINISHED(
            "Transactions that this node coordinates and that are open, committing or aborting",
            node -> node.transactions().size()),
    TRANSACTION_OLDEST_AGE_SECONDS(
            "Age of the oldest unfinished transaction that this node coordinates; 0 if there is none",
            node ->
                    node.transactions().stream()
                            .mapToDouble(one -> one.ageMillis() / 1_000.0)
                            .max()
                            .orElse(0)),
    KAFKA_GROUP_LAG(
            "Entries that a Kafka consumer group has yet to commit, summed over all partitions of a topic"),
    KAFKA_GROUP_PARTITION_LAG_MAX(
            "Largest lag of a Kafka consumer group in any one partition of a topic"),
    CONNECTIONS("Open client connections", node -> node.clientConnections().open()),
    CONNECTIONS_THROTTLED_SECONDS_TOTAL(
            "Time for which quotas have paused client connections, summed over the connections",
            node -> node.clientConnections().throttledNanos() / 1e9),
    CONNECTIONS_REFUSED_TOTAL(
            "Client connections refused because connectionsMax was reached",
            node -> node.clientConnections().refusals()),
    CONNECTIONS_LATE_TOTAL(
            "Client connections closed because the client was idle, or too slow to send a frame"
                    + " or read its replies",
            node -> node.clientConnections().lateOnes()),
    MEMORY_LIMIT_BYTES(
            "Size of each pool of the memory budget (memoryBytesMax), by the label `use`"),
    MEMORY_USED_BYTES("Memory currently reserved from each pool, by the label `use`"),
    MEMORY_WAITING("Connections and requests that are waiting for memory, by the label `use`"),
    LIMIT_USED_RATIO(
            "Fraction of each limit that is in use, by the label `limit`; at 1, it stops clients"),
    HTTP_CONNECTIONS("Open HTTP connections", node -> node.httpConnections().open()),
    HTTP_CONNECTIONS_REFUSED_TOTAL(
            "HTTP connections refused because httpConnectionsMax was reached",
            node -> node.httpConnections().refusals()),
    HTTP_CONNECTIONS_LATE_TOTAL(
            "HTTP connections closed because no complete request arrived within httpRequestMillis",
            node -> node.httpConnections().lateOnes()),
    TOPICS("Topics in the cluster, excluding internal topics", node -> node.topicCounts().topics()),
    PARTITIONS("Partitions of those topics", node -> node.topicCounts().partitions()),
    SEGMENTS_LED(
            "Open segments that this node leads, one per partition, excluding internal topics",
            node -> node.topicCounts().ledBy(node.facts().nodeId())),
    SEGMENTS_UNDERREPLICATED(
            "Segments in the cluster that have too few replicas on live nodes; 0 means that all"
                    + " entries have their replicas",
            node -> node.replicaCounts().segments()),
    REPLICAS_MISSING(
            "Total number of replicas missing from under-replicated segments",
            node -> node.replicaCounts().replicas()),
    SEGMENTS_LOST(
            "Segments that neither a node nor the object store holds",
            node -> node.replicaCounts().lost()),
    SEGMENTS_COPYING("Segments that are being copied to this node", node -> node.copying().size()),
    SEGMENTS_COPYING_ENTRIES_LEFT(
            "Entries that remain to be copied to this node",
            node ->
                    node.copying().stream()
                            .mapToLong(copy -> copy.entries() - copy.copied())
                            .sum()),
    SEGMENTS_STALLED(
            "Seals, copies and rollovers on this node that have made no progress for 10 seconds",
            node -> node.stalls().size()),
    SEGMENTS_MISPLACED(
            "Segments in the cluster that have several replicas in one zone and none in another",
            node -> node.rebalancing().misplacedSegments()),
    REBALANCE_PENDING_BYTES(
            "Estimated size of the sealed segments that still have to move to this node",
            node -> node.rebalancing().pendingBytes()),
    REBALANCE_MOVED_BYTES_TOTAL(
            "Size of the sealed segments that have moved to this node",
            node -> node.rebalancing().movedBytes()),
    REBALANCE_MOVED_SEGMENTS_TOTAL(
            "Sealed segments that have moved to this node",
            node -> node.rebalancing().movedSegments()),
    REBALANCE_LEADER_TRANSFERS_TOTAL(
            "Partitions that this node has handed over to even out the leadership",
            node -> node.rebalancing().leaderTransfers()),
    REBALANCE_DROPPED_REPLICAS_TOTAL(
            "Extra replicas, on any node, that this node has removed",
            node -> node.rebalancing().droppedReplicas()),
    TIERED_LOCAL_BYTES(
            "Uncompressed size of one replica of the sealed segments that the cluster's tiered topics keep on nodes",
            node -> node.topicCounts().tiers().localBytes()),
    TIERED_REMOTE_BYTES(
            "Size of the cluster's segments in the object store",
            node -> node.topicCounts().tiers().remoteBytes()),
    TIERED_PENDING_SEGMENTS(
            "Sealed segments in the cluster that have yet to be uploaded",
            node -> node.topicCounts().tiers().pendingSegments()),
    TIERED_PENDING_BYTES(
            "Uncompressed size of the segments that have yet to be uploaded",
            node -> node.topicCounts().tiers().pendingBytes()),
    OBJECT_STORE_REQUESTS_TOTAL(
            "Requests from this node to the object store; an upload counts once, however many parts it has",
            node -> node.remote().map(RemoteStore::requests).orElse(0L)),
    OBJECT_STORE_ERRORS_TOTAL(
            "Requests from this node to the object store that have failed",
            node -> node.remote().map(RemoteStore::errors).orElse(0L)),
    SCRUB_AGE_SECONDS(
            "Time since this node last finished a scrub, or since it began its first",
            node -> node.scrubs().ageMillis() / 1e3),
    SCRUB_OVERDUE(
            "1 if this node has not finished a scrub for two intervals",
            node -> node.scrubs().isOverdue() ? 1 : 0),
    SCRUB_READ_BYTES_TOTAL(
            "Stored data that scrubs have verified on this node", node -> node.scrubs().bytes()),
    SCRUB_DAMAGED_SEGMENTS_TOTAL(
            "Damaged segments that scrubs have found on this node",
            node -> node.scrubs().damagedSegments()),
    SCRUB_DAMAGED_OBJECTS_TOTAL(
            "Missing or damaged objects that this node's scrubs have found",
            node -> node.scrubs().damagedObjects()),
    CLOCK_SKEW_SECONDS(
            "How far this node's clock is ahead of the other nodes' clocks; negative if it is"
                    + " behind",
            node -> node.clockSkewMillis() / 1_000.0),
    CERTIFICATE_LEFT_SECONDS(
            "Time until this node's TLS certificate or one of its issuers expires; NaN without TLS",
            node ->
                    node.security()
                            .untilExpiry()
                            .map(left -> (double) left.toSeconds())
                            .orElse(Double.NaN)),
    RELOAD_FAILED(
            "1 while this node cannot use its changed files; the label `files` is `tls` or `tokens`"),
    REPLICATION_FACTOR(
            "Default number of replicas per segment, for topics without a setting of their own",
            node -> node.view().replicationFactor()),
    NODES(
            "Members of the cluster, whether or not they are alive",
            node -> node.view().nodes().size()),
    NODES_LIVE("Nodes that the metadata leader considers alive", node -> node.liveNodes().size()),
    RAFT_LEADER(
            "Node id of the metadata leader, or 0 if none is known", node -> node.raft().leader()),
    RAFT_TERM("Current Raft term", node -> node.raft().term()),
    RAFT_INDEX_LAST(
            "Index of the last entry in this node's Raft log", node -> node.raft().lastLogIndex()),
    RAFT_INDEX_APPLIED(
            "Index of the last Raft entry that this node has applied",
            node -> node.raft().lastAppliedIndex()),
    RECOVERY_SECONDS(
            "Time taken to open the log at startup",
            node -> node.recovery().took().toNanos() / 1e9),
    RECOVERY_CUT_BYTES(
            "Bytes of torn or damaged writes that were truncated when the log was opened",
            node -> node.recovery().cuts().stream().mapToLong(cut -> cut.bytes()).sum()),
    RECOVERY_DAMAGED(
            "Damaged regions that were found when the log was opened",
            node -> node.recovery().damages().size());

    /** What a metric can be, in Prometheus' words. */
    enum Type {
        COUNTER,
        GAUGE,
        HISTOGRAM
    }

    final String id;
    final Type type;
    final String unit;
    final String help;

    /** Empty if {@link NodeMetrics} measures the metric itself, or gives it labels. */
    final Optional<ToDoubleFunction<NodeStatus>> value;

    MetricName(String help) {
        this(Type.GAUGE, help);
    }

    MetricName(Type type, String help) {
        this(type, help, Optional.empty());
    }

    MetricName(String help, ToDoubleFunction<NodeStatus> value) {
        this(Type.GAUGE, help, Optional.of(value));
    }

    MetricName(Type unlessCounter, String help, Optional<ToDoubleFunction<NodeStatus>> value) {
        // Micrometer separates words with dots, and each registry adds its own suffixes.
        String dotted = exposed().replace('_', '.').replaceFirst("[.]total$", "");
        this.id = dotted.replaceFirst("[.](bytes|seconds|ratio)$", "");
        this.unit = id.equals(dotted) ? "" : dotted.substring(id.length() + 1);
        this.type = name().endsWith("_TOTAL") ? Type.COUNTER : unlessCounter;
        this.help = help;
        this.value = value;
    }

    /** The name under which Prometheus finds it. */
    String exposed() {
        return "walrus_" + name().toLowerCase(Locale.ROOT);
    }

    private static long savedBytes(NodeStatus node) {
        DiskUsage disk = node.disks().get(node.facts().nodeId());
        return disk == null ? 0 : disk.logicalBytes() - disk.storedBytes();
    }
}
