package io.walrus.node.storage.remote;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Tiering;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;

/**
 * Chooses a cluster's names in its object store, and decides how many of its former names an
 * adoption covers. A cluster that replaces a lost one can adopt only what that one owned.
 *
 * <pre>
 * RANDOM-nID     may adopt whatever its predecessor could have adopted
 * RANDOM         was recovered, and may adopt only what its predecessor owned
 * RANDOM-r-nID   has the same limit, and was started from its predecessor's disks
 * </pre>
 *
 * The names carry this because they exist at every feature level, and a cluster cannot be upgraded
 * before its recovery. The node ID creates the marker.
 */
public final class OwnerNames {
    private static final String RECOVERED = "[0-9a-f]{16}";
    private static final Pattern REPLACEMENT = Pattern.compile(RECOVERED + "(-r-n\\d+)?");

    /** About a week of running time, since a cluster renews its claim twice a minute. */
    private static final long CHECK_CLAIMS_MAX = 20_000;

    private OwnerNames() {}

    /** Returns a name for a new cluster, or for one that only changes its name. */
    public static String of(String random, int nodeId) {
        return random + suffixOf(nodeId);
    }

    /** Returns a name for a running cluster that takes the place of a lost one. */
    public static String ofReplacement(String random, int nodeId) {
        return of(random + "-r", nodeId);
    }

    /**
     * Returns a name for the cluster that a node recovers from its last state. An operator may
     * check the data after a recovery, and repeat it with an adoption before other nodes join. A
     * cluster without claims has no other way to adopt.
     */
    public static String ofRecovery(
            String random, int nodeId, ClusterMetadata last, boolean adopts) {
        Tiering lost = last.tiering().orElseThrow();
        boolean repeatsRecovery =
                lost.owner().matches(RECOVERED)
                        && !wasInService(last, lost)
                        && (lost.claims().number() == 0 || (adopts && last.nodes().size() == 1));
        return lost.hasAdopted() || repeatsRecovery ? of(random, nodeId) : random;
    }

    public static boolean namesNode(String owner, int nodeId) {
        return owner.endsWith(suffixOf(nodeId));
    }

    /**
     * Returns the former names whose objects the cluster may delete, oldest first.
     *
     * @param hasHeir whether the store says that the first name was adopted by the second. Releases
     *     before 0.6.0 kept no other record of what a lost cluster had adopted
     */
    static List<String> adoptedBy(Tiering tiering, BiPredicate<String, String> hasHeir) {
        List<String> names = tiering.hasAdopted() ? tiering.formerOwners() : List.of();
        String successor = tiering.owner();
        for (int at = names.size() - 1; at > 0; at--) {
            if (isReplacement(successor) && !hasHeir.test(names.get(at - 1), names.get(at))) {
                return names.subList(at, names.size());
            }
            successor = names.get(at);
        }
        return names;
    }

    /**
     * Uploads alone prove nothing, because a cluster uploads its recovered segments even while the
     * operator checks them.
     */
    private static boolean wasInService(ClusterMetadata last, Tiering lost) {
        boolean isPastCheck = lost.claims().number() > CHECK_CLAIMS_MAX;
        return isPastCheck && lost.keysWith(last.topics().values()).anyMatch(lost::isBelowOwner);
    }

    private static boolean isReplacement(String owner) {
        return REPLACEMENT.matcher(owner).matches();
    }

    private static String suffixOf(int nodeId) {
        return "-n" + nodeId;
    }
}
