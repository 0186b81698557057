package io.walrus.metadata;

import java.util.HexFormat;
import java.util.random.RandomGenerator;

/**
 * The id of a cluster that was recovered from a surviving node extends the id of the lost cluster.
 * Every member, also one that joins later, can therefore recognise the former members.
 */
public final class ClusterIds {
    private static final String SEPARATOR = "_";

    private ClusterIds() {}

    /** Returns a new id for a cluster that replaces the given one. */
    public static String successorOf(String clusterId, RandomGenerator random) {
        return clusterId + SEPARATOR + HexFormat.of().toHexDigits(random.nextInt());
    }

    /** Returns whether the first cluster was recovered from the second, directly or not. */
    public static boolean replaces(String clusterId, String formerId) {
        return !formerId.isEmpty() && clusterId.startsWith(formerId + SEPARATOR);
    }
}
