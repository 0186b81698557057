package io.walrus.metadata;

import java.util.HexFormat;
import java.util.random.RandomGenerator;

/**
 * Derives and compares the ids of recovered clusters. The id of a cluster that was recovered from a
 * surviving node extends the id of the lost cluster, so every member, including one that joins
 * later, can recognise the former members.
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
