package io.walrus.node.observe;

import java.util.Locale;

/**
 * Every metric of a node, declared once: name, type, unit and help. The docs are printed from it.
 */
enum MetricName {
    APPENDED_ENTRIES(
            "appended.entries",
            Type.COUNTER,
            "",
            "Entries that this node acknowledged as a leader"),
    APPENDED_BYTES("appended", Type.COUNTER, "bytes", "Payload bytes of them"),
    REPEATED_ENTRIES(
            "appended.repeats",
            Type.COUNTER,
            "",
            "Numbered entries that came again and were not stored twice; they count as appended once"),
    APPEND(
            "append",
            Type.HISTOGRAM,
            "seconds",
            "Time from queueing an append for storage until its ack"),
    APPENDS_FAILED(
            "appends.failed",
            Type.COUNTER,
            "",
            "Appends that were refused or whose outcome is unknown; what goes on to the next"
                    + " segment does not count"),
    FENCED_WRITES(
            "writes.fenced",
            Type.COUNTER,
            "",
            "Writes that the gate refused: no lease, or another epoch"),
    SYNC("sync", Type.HISTOGRAM, "seconds", "Time of one force of a file"),
    UNSYNCED_AGE(
            "unsynced.age",
            Type.GAUGE,
            "seconds",
            "About how long the oldest acknowledged entry waits for its sync; 0 under --fsync each"),
    STORAGE_FAILED(
            "storage.failed",
            Type.GAUGE,
            "",
            "1 once a sync has failed: restart the node, look at the disk"),
    STREAMS("log.streams", Type.GAUGE, "", "Segments and cursors that the log engine holds"),
    LOG_SIZE("log.size", Type.GAUGE, "bytes", "Bytes of all files of the log engine"),
    DISK_FREE("disk.free", Type.GAUGE, "bytes", "Free space on the disk under the data directory"),
    ROLLOVERS(
            "rollovers", Type.COUNTER, "", "Segments that this node sealed because they were full"),
    ROLLOVER(
            "rollover",
            Type.HISTOGRAM,
            "seconds",
            "From a full segment until the cluster knows its seal and the next leader"),
    LEASE_LEFT(
            "lease.left",
            Type.GAUGE,
            "seconds",
            "How long this node may still write without a heartbeat; 0: it may not"),
    FORWARDED_ENTRIES(
            "forwarded.entries",
            Type.COUNTER,
            "",
            "Entries sent on to the node that leads their topic"),
    FORWARDED_REQUESTS(
            "forwarded.requests",
            Type.COUNTER,
            "",
            "Requests other than appends sent on to another node"),
    CURSOR_LAG(
            "cursor.lag",
            Type.GAUGE,
            "",
            "Entries that a cursor has before it; told by the topic's leader, for 1,000 cursors at"
                    + " most; labels topic and cursor, which is (shared) for the one of GET"),
    GROUP_WAITING(
            "group.waiting",
            Type.GAUGE,
            "",
            "Entries of a group that no worker has; told by its coordinator, for 1,000 groups at most,"
                    + " as all that follow; labels topic and group"),
    GROUP_TAKEN("group.taken", Type.GAUGE, "", "Entries that workers have"),
    GROUP_OVERDUE(
            "group.overdue",
            Type.GAUGE,
            "",
            "Entries whose worker's time is up, and that nobody has taken again"),
    GROUP_REDELIVERED(
            "group.redelivered",
            Type.GAUGE,
            "",
            "Entries not done that were delivered more than once"),
    GROUP_DEAD_LETTERS(
            "group.dead.letters",
            Type.GAUGE,
            "",
            "Entries that were delivered too often and not sent back since"),
    GROUP_OLDEST_AGE(
            "group.oldest.age", Type.GAUGE, "seconds", "Age of the oldest entry that is not done"),
    CONNECTIONS("connections", Type.GAUGE, "", "Open client connections"),
    CONNECTIONS_REFUSED(
            "connections.refused",
            Type.COUNTER,
            "",
            "Client connections that were one too many: see connectionsMax"),
    CONNECTIONS_LATE(
            "connections.late",
            Type.COUNTER,
            "",
            "Client connections that were closed because a request, the rest of a frame or the"
                    + " taking of replies took too long"),
    MEMORY_LIMIT(
            "memory.limit",
            Type.GAUGE,
            "bytes",
            "Share of the memory budget for each `use`: see memoryBytesMax"),
    MEMORY_USED("memory.used", Type.GAUGE, "bytes", "Memory that is reserved for each `use`"),
    MEMORY_WAITING(
            "memory.waiting",
            Type.GAUGE,
            "",
            "Connections and requests that wait for memory of each `use`"),
    HTTP_CONNECTIONS("http.connections", Type.GAUGE, "", "Open connections of the HTTP port"),
    HTTP_CONNECTIONS_REFUSED(
            "http.connections.refused",
            Type.COUNTER,
            "",
            "HTTP connections that were one too many: see httpConnectionsMax"),
    HTTP_CONNECTIONS_LATE(
            "http.connections.late",
            Type.COUNTER,
            "",
            "HTTP connections that were closed because no whole request came in time: see"
                    + " httpRequestMillis"),
    TOPICS("topics", Type.GAUGE, "", "Topics of the cluster"),
    LED_SEGMENTS("segments.led", Type.GAUGE, "", "Open segments that this node leads"),
    SEGMENTS_WITH_TOO_FEW_REPLICAS(
            "segments.underreplicated",
            Type.GAUGE,
            "",
            "Segments of the cluster with too few replicas at live nodes; 0: all entries have their"
                    + " replicas"),
    MISSING_REPLICAS("replicas.missing", Type.GAUGE, "", "Replicas that these segments lack"),
    LOST_SEGMENTS(
            "segments.lost",
            Type.GAUGE,
            "",
            "Those of them that cannot be copied, because no node has them any more"),
    COPIED_SEGMENTS(
            "segments.copying", Type.GAUGE, "", "Segments that are being copied to this node"),
    ENTRIES_TO_COPY(
            "segments.copying.entries.left", Type.GAUGE, "", "Entries of them still to be copied"),
    STALLED_SEGMENTS(
            "segments.stalled",
            Type.GAUGE,
            "",
            "Seals, copies and rollovers on this node that have made no progress for 10 seconds"),
    CLOCK_SKEW(
            "clock.skew",
            Type.GAUGE,
            "seconds",
            "How far the clock of this node is ahead of the other nodes; negative if it is behind"),
    REPLICATION_FACTOR(
            "replication.factor",
            Type.GAUGE,
            "",
            "Nodes that are to have each segment, where its topic has no number of its own"),
    LIVE_NODES("nodes.live", Type.GAUGE, "", "Nodes that the metadata leader counts as alive"),
    RAFT_LEADER("raft.leader", Type.GAUGE, "", "Node id of the metadata leader; 0: none is known"),
    RAFT_TERM("raft.term", Type.GAUGE, "", "Term of the metadata group"),
    RAFT_LAST_INDEX("raft.index.last", Type.GAUGE, "", "Newest entry of this node's Raft log"),
    RAFT_APPLIED_INDEX(
            "raft.index.applied", Type.GAUGE, "", "Newest Raft entry in this node's state"),
    RECOVERY("recovery", Type.GAUGE, "seconds", "Time that opening the log took"),
    RECOVERY_CUT(
            "recovery.cut", Type.GAUGE, "bytes", "Bytes of torn tails that opening the log cut"),
    RECOVERY_DAMAGED(
            "recovery.damaged", Type.GAUGE, "", "Damaged places that opening the log found");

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

    /** The page's table, one row for each metric. */
    static String table() {
        var table = new StringBuilder("| metric | type | what |\n|---|---|---|\n");
        for (MetricName metric : values()) {
            table.append(
                    "| `%s` | %s | %s |%n"
                            .formatted(
                                    metric.exposed(),
                                    metric.type.name().toLowerCase(Locale.ROOT),
                                    metric.help));
        }
        return table.toString();
    }
}
