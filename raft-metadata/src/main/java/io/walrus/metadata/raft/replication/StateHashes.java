package io.walrus.metadata.raft.replication;

import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.raft.transport.PortMessages;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Hashes of the state at every {@value #EVERY}th version, to be compared between nodes: a state
 * machine that is not the same everywhere is found before it does harm. A large state is hashed at
 * every second, fourth or eighth of these versions and so on, so that the cost per command stays
 * constant. Thread-safe.
 */
public final class StateHashes {
    public static final int EVERY = 1000;
    private static final int KEPT = 16;

    /** Every heartbeat reply carries this many hashes. */
    private static final int SENT = 4;

    private static final long COMMANDS_PER_TOPIC = 8;

    /** A user, an ACL or a quota is much smaller than a topic with its segments. */
    private static final long COMMANDS_PER_POLICY_ITEM = 2;

    private final MetadataCodec codec = new MetadataCodec();
    private final TreeMap<Long, Long> hashes = new TreeMap<>();

    /** Whether the hash of that state is one of those to remember. */
    static boolean isDue(ClusterMetadata state) {
        AccessPolicy policy = state.access();
        int items = policy.users().size() + policy.acls().size() + policy.quotas().size();
        long periodMin =
                COMMANDS_PER_TOPIC * state.topics().size() + COMMANDS_PER_POLICY_ITEM * items;
        long period = EVERY;
        while (period < periodMin) {
            period *= 2;
        }
        return state.version() % period == 0;
    }

    /** Remembers the hash of a state that is due; takes as long as a snapshot. */
    public void see(ClusterMetadata state) {
        if (!isDue(state)) {
            return;
        }
        long hash = codec.hash(state);
        synchronized (hashes) {
            hashes.put(state.version(), hash);
            if (hashes.size() > KEPT) {
                hashes.pollFirstEntry();
            }
        }
    }

    public List<PortMessages.StateHash> marks() {
        List<PortMessages.StateHash> marks = new ArrayList<>();
        synchronized (hashes) {
            for (Map.Entry<Long, Long> entry : hashes.entrySet()) {
                marks.add(new PortMessages.StateHash(entry.getKey(), entry.getValue()));
            }
        }
        return marks.subList(Math.max(0, marks.size() - SENT), marks.size());
    }

    /**
     * The first version at which somebody else's state was another one, if any; versions only one
     * of us knows say nothing.
     */
    public Optional<PortMessages.StateHash> divergence(List<PortMessages.StateHash> others) {
        synchronized (hashes) {
            for (PortMessages.StateHash other : others) {
                Long own = hashes.get(other.version());
                if (own != null && own != other.hash()) {
                    return Optional.of(new PortMessages.StateHash(other.version(), own));
                }
            }
        }
        return Optional.empty();
    }
}
