package io.walrus.metadata;

import java.util.Objects;

/**
 * What a node reports about itself, so that replicas and voters can be placed well.
 *
 * @param zone its failure domain, such as a rack or an availability zone; empty if it has none
 * @param isNearlyFull whether new segments should avoid its disk
 */
public record NodeTraits(String zone, boolean isNearlyFull) {
    /** The traits of a node that has reported none. */
    public static final NodeTraits NONE = new NodeTraits("", false);

    public NodeTraits {
        Objects.requireNonNull(zone, "zone");
    }
}
