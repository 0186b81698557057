package io.walrus.node.observe.metrics;

/**
 * Every metric of a node, declared once: name, type, unit and help. The docs are printed from it.
 */
enum MetricName {
    HEALTH(
            "health",
            Type.GAUGE,
            "",
            "The cluster's verdict according to this node: 0 is healthy, 1 degraded and 2 failing"),
    HEALTH_REASON(
            "health.reason",
            Type.GAUGE,
            "",
            "1 while the verdict has the reason in the label `reason`, otherwise 0"),
    FEATURE_LEVEL("feature.level", Type.GAUGE, "", "The cluster's feature level"),
    FEATURE_LEVEL_POSSIBLE(
            "feature.level.possible",
            Type.GAUGE,
            "",
            "The feature level to which the cluster can be upgraded now"),
    APPENDED_ENTRIES(
            "appended.entries",
            Type.COUNTER,
            "",
            "Entries that this node acknowledged as a leader"),
    APPENDED_BYTES(
            "appended",
            Type.COUNTER,
            "bytes",
            "Payload bytes that this node acknowledged as a leader"),
    REPEATED_ENTRIES(
            "appended.repeats",
            Type.COUNTER,
            "",
            "Duplicate entries from retried idempotent appends; each entry is stored and counted"
                    + " as appended only once"),
    APPEND(
            "append",
            Type.HISTOGRAM,
            "seconds",
            "Time from queueing an append for storage to acknowledging it"),
    APPENDS_FAILED(
            "appends.failed",
            Type.COUNTER,
            "",
            "Appends that were refused or whose outcome is unknown, excluding those that moved to"
                    + " the next segment"),
    FENCED_WRITES(
            "writes.fenced",
            Type.COUNTER,
            "",
            "Writes that were refused because the node had no lease or the epoch had changed"),
    SYNC("sync", Type.HISTOGRAM, "seconds", "Time taken to sync one file to disk"),
    UNSYNCED_AGE(
            "unsynced.age",
            Type.GAUGE,
            "seconds",
            "Approximate age of the oldest acknowledged entry that is not yet synced; 0 with"
                    + " --fsync each"),
    STORAGE_FAILED(
            "storage.failed",
            Type.GAUGE,
            "",
            "1 if a sync has failed, otherwise 0; check the disk and restart the node"),
    STREAMS("log.streams", Type.GAUGE, "", "Segments and cursors stored in the log engine"),
    LOG_SIZE("log.size", Type.GAUGE, "bytes", "Total size of the log engine's files"),
    LOG_LOGICAL_SIZE(
            "log.logical.size",
            Type.GAUGE,
            "bytes",
            "Size that those files would have without compression"),
    COMPRESSION_PENDING(
            "compression.pending.segments",
            Type.GAUGE,
            "",
            "Segments that this node has yet to compress"),
    COMPRESSION_INPUT(
            "compression.input",
            Type.COUNTER,
            "bytes",
            "Size of the compressed segments before compression"),
    COMPRESSION_OUTPUT(
            "compression.output",
            Type.COUNTER,
            "bytes",
            "Size of the compressed segments after compression"),
    COMPRESSION_SKIPPED(
            "compression.skipped.segments",
            Type.COUNTER,
            "",
            "Segments left alone because they do not compress"),
    COMPRESSION_FAILURES(
            "compression.failures", Type.COUNTER, "", "Failed attempts to compress a segment"),
    COMPACTION_PASSES("compaction.passes", Type.COUNTER, "", "Completed passes over a partition"),
    COMPACTION_FAILURES("compaction.failures", Type.COUNTER, "", "Failed passes"),
    COMPACTION_REMOVED(
            "compaction.removed.records", Type.COUNTER, "", "Records that compaction removed"),
    COMPACTION_READ(
            "compaction.read", Type.COUNTER, "bytes", "Uncompressed data that compaction read"),
    DISK_FREE(
            "disk.free",
            Type.GAUGE,
            "bytes",
            "Free space on the disk that holds the data directory"),
    DISK_NEARLY_FULL(
            "disk.nearly.full",
            Type.GAUGE,
            "",
            "1 if this node has told the cluster that its disk is nearly full, otherwise 0"),
    ROLLOVERS(
            "rollovers", Type.COUNTER, "", "Segments that this node sealed because they were full"),
    ROLLOVER(
            "rollover",
            Type.HISTOGRAM,
            "seconds",
            "Time from a segment becoming full until the cluster has recorded its seal and the"
                    + " next leader"),
    LEASE_LEFT(
            "lease.left",
            Type.GAUGE,
            "seconds",
            "Time left on this node's lease; at 0, the node cannot write"),
    FORWARDED_ENTRIES(
            "forwarded.entries",
            Type.COUNTER,
            "",
            "Entries forwarded to the leader of their topic"),
    FORWARDED_REQUESTS(
            "forwarded.requests",
            Type.COUNTER,
            "",
            "Requests other than appends that were forwarded to another node"),
    CURSOR_LAG(
            "cursor.lag",
            Type.GAUGE,
            "",
            "Entries that a cursor has not yet read, reported by the topic's leader for up to"
                    + " 1,000 cursors. The labels are topic and cursor; GET's cursor is named"
                    + " (shared)"),
    GROUP_WAITING(
            "group.waiting", Type.GAUGE, "", "Entries of a group that are waiting for a worker"),
    GROUP_DELAYED(
            "group.delayed",
            Type.GAUGE,
            "",
            "Waiting entries of a group that are known to have a not-before time in the future"),
    GROUP_TAKEN("group.taken", Type.GAUGE, "", "Entries of a group that workers currently hold"),
    GROUP_OVERDUE(
            "group.overdue",
            Type.GAUGE,
            "",
            "Entries of a group whose hold has expired and that have not been taken again"),
    GROUP_REDELIVERED(
            "group.redelivered",
            Type.GAUGE,
            "",
            "Unfinished entries of a group that have been delivered more than once"),
    GROUP_DEAD_LETTERS(
            "group.dead.letters",
            Type.GAUGE,
            "",
            "Entries of a group that reached the delivery limit and have not been redriven"),
    GROUP_OLDEST_AGE(
            "group.oldest.age",
            Type.GAUGE,
            "seconds",
            "Age of a group's oldest unfinished entry that is not delayed"),
    TRANSACTIONS_UNFINISHED(
            "transactions.unfinished",
            Type.GAUGE,
            "",
            "Transactions that this node coordinates and that are open, committing or aborting"),
    TRANSACTION_OLDEST_AGE(
            "transaction.oldest.age",
            Type.GAUGE,
            "seconds",
            "Age of the oldest unfinished transaction that this node coordinates; 0 if there is none"),
    KAFKA_GROUP_LAG(
            "kafka.group.lag",
            Type.GAUGE,
            "",
            "Entries that a Kafka consumer group has yet to commit, summed over all partitions of a topic"),
    KAFKA_GROUP_PARTITION_LAG_MAX(
            "kafka.group.partition.lag.max",
            Type.GAUGE,
            "",
            "Largest lag of a Kafka consumer group in any one partition of a topic"),
    CONNECTIONS("connections", Type.GAUGE, "", "Open client connections"),
    CONNECTIONS_THROTTLED(
            "connections.throttled",
            Type.COUNTER,
            "seconds",
            "Time for which quotas have paused client connections, summed over the connections"),
    CONNECTIONS_REFUSED(
            "connections.refused",
            Type.COUNTER,
            "",
            "Client connections refused because connectionsMax was reached"),
    CONNECTIONS_LATE(
            "connections.late",
            Type.COUNTER,
            "",
            "Client connections closed because the client was idle, or too slow to send a frame"
                    + " or read its replies"),
    MEMORY_LIMIT(
            "memory.limit",
            Type.GAUGE,
            "bytes",
            "Size of each share of the memory budget (memoryBytesMax), by the label `use`"),
    MEMORY_USED(
            "memory.used",
            Type.GAUGE,
            "bytes",
            "Memory currently reserved from each share, by the label `use`"),
    MEMORY_WAITING(
            "memory.waiting",
            Type.GAUGE,
            "",
            "Connections and requests that are waiting for memory, by the label `use`"),
    LIMIT_USED(
            "limit.used",
            Type.GAUGE,
            "ratio",
            "Share of each limit that is in use, by the label `limit`; at 1, it stops clients"),
    HTTP_CONNECTIONS("http.connections", Type.GAUGE, "", "Open HTTP connections"),
    HTTP_CONNECTIONS_REFUSED(
            "http.connections.refused",
            Type.COUNTER,
            "",
            "HTTP connections refused because httpConnectionsMax was reached"),
    HTTP_CONNECTIONS_LATE(
            "http.connections.late",
            Type.COUNTER,
            "",
            "HTTP connections closed because no complete request arrived within httpRequestMillis"),
    TOPICS("topics", Type.GAUGE, "", "Topics in the cluster, excluding internal topics"),
    PARTITIONS("partitions", Type.GAUGE, "", "Partitions of those topics"),
    LED_SEGMENTS(
            "segments.led",
            Type.GAUGE,
            "",
            "Open segments that this node leads, one per partition, excluding internal topics"),
    SEGMENTS_WITH_TOO_FEW_REPLICAS(
            "segments.underreplicated",
            Type.GAUGE,
            "",
            "Segments in the cluster that have too few replicas on live nodes; 0 means that all"
                    + " entries have their replicas"),
    MISSING_REPLICAS(
            "replicas.missing",
            Type.GAUGE,
            "",
            "Total number of replicas missing from under-replicated segments"),
    LOST_SEGMENTS(
            "segments.lost",
            Type.GAUGE,
            "",
            "Segments that neither a node nor the object store holds"),
    COPIED_SEGMENTS(
            "segments.copying", Type.GAUGE, "", "Segments that are being copied to this node"),
    ENTRIES_TO_COPY(
            "segments.copying.entries.left",
            Type.GAUGE,
            "",
            "Entries that remain to be copied to this node"),
    STALLED_SEGMENTS(
            "segments.stalled",
            Type.GAUGE,
            "",
            "Seals, copies and rollovers on this node that have made no progress for 10 seconds"),
    MISPLACED_SEGMENTS(
            "segments.misplaced",
            Type.GAUGE,
            "",
            "Segments in the cluster that have several replicas in one zone and none in another"),
    REBALANCE_PENDING(
            "rebalance.pending",
            Type.GAUGE,
            "bytes",
            "Estimated size of the sealed segments that still have to move to this node"),
    REBALANCE_MOVED(
            "rebalance.moved",
            Type.COUNTER,
            "bytes",
            "Size of the sealed segments that have moved to this node"),
    REBALANCE_MOVED_SEGMENTS(
            "rebalance.moved.segments",
            Type.COUNTER,
            "",
            "Sealed segments that have moved to this node"),
    REBALANCE_LEADER_TRANSFERS(
            "rebalance.leader.transfers",
            Type.COUNTER,
            "",
            "Partitions that this node has handed over to even out the leadership"),
    REBALANCE_DROPPED_REPLICAS(
            "rebalance.dropped.replicas",
            Type.COUNTER,
            "",
            "Extra replicas, on any node, that this node has removed"),
    TIERED_LOCAL(
            "tiered.local",
            Type.GAUGE,
            "bytes",
            "Uncompressed size of one replica of the sealed segments that the cluster's tiered topics keep on nodes"),
    TIERED_REMOTE(
            "tiered.remote",
            Type.GAUGE,
            "bytes",
            "Size of the cluster's segments in the object store"),
    TIERED_PENDING_SEGMENTS(
            "tiered.pending.segments",
            Type.GAUGE,
            "",
            "Sealed segments in the cluster that have yet to be uploaded"),
    TIERED_PENDING(
            "tiered.pending",
            Type.GAUGE,
            "bytes",
            "Uncompressed size of the segments that have yet to be uploaded"),
    OBJECT_STORE_REQUESTS(
            "object.store.requests",
            Type.COUNTER,
            "",
            "Requests from this node to the object store; an upload counts once, however many parts it has"),
    OBJECT_STORE_ERRORS(
            "object.store.errors",
            Type.COUNTER,
            "",
            "Requests from this node to the object store that have failed"),
    SCRUB_AGE(
            "scrub.age",
            Type.GAUGE,
            "seconds",
            "Time since this node last finished a scrub, or since it began its first"),
    SCRUB_OVERDUE(
            "scrub.overdue",
            Type.GAUGE,
            "",
            "1 if this node has not finished a scrub for two intervals"),
    SCRUB_READ(
            "scrub.read",
            Type.COUNTER,
            "bytes",
            "Stored data that scrubs have verified on this node"),
    SCRUB_DAMAGED_SEGMENTS(
            "scrub.damaged.segments",
            Type.COUNTER,
            "",
            "Damaged segments that scrubs have found on this node"),
    SCRUB_DAMAGED_OBJECTS(
            "scrub.damaged.objects",
            Type.COUNTER,
            "",
            "Missing or damaged objects that this node's scrubs have found"),
    CLOCK_SKEW(
            "clock.skew",
            Type.GAUGE,
            "seconds",
            "How far this node's clock is ahead of the other nodes' clocks; negative if it is"
                    + " behind"),
    CERTIFICATE_LEFT(
            "certificate.left",
            Type.GAUGE,
            "seconds",
            "Time until this node's TLS certificate or one of its issuers expires; NaN without TLS"),
    RELOAD_FAILED(
            "reload.failed",
            Type.GAUGE,
            "",
            "1 while this node cannot use its changed files; the label `files` is `tls` or `tokens`"),
    REPLICATION_FACTOR(
            "replication.factor",
            Type.GAUGE,
            "",
            "Default number of replicas per segment, for topics without a setting of their own"),
    NODES("nodes", Type.GAUGE, "", "Members of the cluster, whether or not they are alive"),
    LIVE_NODES("nodes.live", Type.GAUGE, "", "Nodes that the metadata leader considers alive"),
    RAFT_LEADER(
            "raft.leader", Type.GAUGE, "", "Node id of the metadata leader, or 0 if none is known"),
    RAFT_TERM("raft.term", Type.GAUGE, "", "Current Raft term"),
    RAFT_LAST_INDEX(
            "raft.index.last", Type.GAUGE, "", "Index of the last entry in this node's Raft log"),
    RAFT_APPLIED_INDEX(
            "raft.index.applied",
            Type.GAUGE,
            "",
            "Index of the last Raft entry that this node has applied"),
    RECOVERY("recovery", Type.GAUGE, "seconds", "Time taken to open the log at startup"),
    RECOVERY_CUT(
            "recovery.cut",
            Type.GAUGE,
            "bytes",
            "Bytes of torn writes that were truncated when the log was opened"),
    RECOVERY_DAMAGED(
            "recovery.damaged",
            Type.GAUGE,
            "",
            "Damaged regions that were found when the log was opened");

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

    MetricName(String id, Type type, String unit, String help) {
        this.id = "walrus." + id;
        this.type = type;
        this.unit = unit;
        this.help = help;
    }

    /** The name under which Prometheus finds it. */
    String exposed() {
        String name = id.replace('.', '_') + (unit.isEmpty() ? "" : "_" + unit);
        return type == Type.COUNTER ? name + "_total" : name;
    }
}
