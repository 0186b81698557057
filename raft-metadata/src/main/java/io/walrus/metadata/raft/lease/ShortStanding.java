package io.walrus.metadata.raft.lease;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.walrus.metadata.raft.transport.PortMessages.GroupStatus;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Keeps the replies to heartbeats from growing with the cluster.
 *
 * <p>In a large cluster, a heartbeat carries a negative digest of the members that its sender
 * knows, in place of its version, which no release reads. If the leader has the same members, its
 * reply lists none, and only a few log indexes. An earlier release never sends a digest, and
 * answers one in full.
 */
final class ShortStanding {

    /** A cluster up to this size always gets full replies. */
    private static final int INDEXES_MAX = 8;

    private ShortStanding() {}

    /** Returns what a heartbeat carries as its version. */
    static long claim(GroupStatus known, long version) {
        return known.replicatedIndex().size() > INDEXES_MAX ? digestOf(known) : version;
    }

    /**
     * Returns what the leader sends.
     *
     * @param turn advances by one for each heartbeat period, so that all indexes get their turn
     */
    static GroupStatus shorten(GroupStatus full, long claim, long turn) {
        if (claim >= 0 || claim != digestOf(full)) {
            return full;
        }
        List<Map.Entry<Integer, Long>> all = List.copyOf(full.replicatedIndex().entrySet());
        var some = new TreeMap<Integer, Long>();
        for (int i = 0; i < INDEXES_MAX; i++) {
            Map.Entry<Integer, Long> next =
                    all.get(Math.floorMod(turn * INDEXES_MAX + i, all.size()));
            some.put(next.getKey(), next.getValue());
        }
        return new GroupStatus(full.leader(), List.of(), List.of(), List.of(), some);
    }

    /** Returns what the holder knows after a reply. A short one only updates indexes. */
    static GroupStatus merge(GroupStatus known, GroupStatus received) {
        if (!received.voters().isEmpty() || received.replicatedIndex().isEmpty()) {
            return received;
        }
        var indexes = new TreeMap<>(known.replicatedIndex());
        received.replicatedIndex().forEach(indexes::replace);
        return new GroupStatus(
                known.leader(), known.voters(), known.learners(), known.live(), indexes);
    }

    private static long digestOf(GroupStatus status) {
        String members =
                List.of(
                                status.leader(),
                                status.voters(),
                                status.learners(),
                                status.live(),
                                status.replicatedIndex().keySet())
                        .toString();
        return UUID.nameUUIDFromBytes(members.getBytes(UTF_8)).getMostSignificantBits()
                | Long.MIN_VALUE;
    }
}
