package io.walrus.report;

import java.util.List;

/**
 * The cluster's feature level, and what an upgrade would enable.
 *
 * @param possible the highest level that the members allow, or else the current one
 * @param waiting the background work that needs a higher level
 */
public record FeatureLevels(
        int current,
        int possible,
        List<Level> higherLevels,
        List<Member> olderMembers,
        List<String> waiting) {

    /** A level, and the oldest release that can run at it. */
    public record Level(int level, String enables, String oldestRelease) {}

    /** A member that lacks the newest level. Its own level is 0 if that is not known. */
    public record Member(int node, int level) {}

    /** Returns the highest level that the reporting node knows. */
    public int newest() {
        return current + higherLevels.size();
    }
}
