package io.walrus.metadata;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Which metadata commands a release understands, as one number that grows.
 *
 * <p>Each command says the level that it needs ({@link MetadataCommand#featureLevel()}). A command
 * above the level that the cluster uses ({@link ClusterMetadata#featureLevel()}) is accepted only
 * while every member understands it; from then on the cluster uses its level, and who does not
 * understand that is let in no more. Until then every member can go back to the release before.
 *
 * <table>
 * <caption>Levels</caption>
 * <tr><th>level</th><th>what it brings</th></tr>
 * <tr><td>1</td><td>everything of the first release</td></tr>
 * <tr><td>2</td><td>a member may be found at another address than the one it joined with: {@link
 * NodeMetadata#raftName()}</td></tr>
 * <tr><td>3</td><td>segments with replicas on several nodes</td></tr>
 * <tr><td>4</td><td>topics that keep a part of their segments only; groups, whose state is in a
 * topic that every member can lead: {@link GroupTopic}</td></tr>
 * <tr><td>5</td><td>a store takes back a sealed segment that no member has: {@link
 * MetadataCommand.RestoreSegment}; seals record sizes and times; a lost segment that was never sealed blocks neither retention nor the departure of its leader</td></tr>
 * </table>
 */
public final class FeatureLevel {
    /** What the first release understands. */
    public static final int FIRST = 1;

    /** Segments with more than one replica. */
    public static final int REPLICAS = 3;

    /** Topics whose oldest segments are removed. */
    public static final int RETENTION = 4;

    /** Groups that share the entries of a topic. */
    public static final int GROUPS = 4;

    /** Lost segments that are restored from a copy. */
    public static final int RESTORE = 5;

    /** Seals that record a size, and commands that do not wait for the seal of a lost segment. */
    public static final int SIZES = 5;

    /** What this release understands. */
    public static final int NEWEST = 5;

    private FeatureLevel() {}

    /**
     * Asks the cluster to use a level from {@link #SIZES} on, if it does not yet. Completes
     * normally even if a member is too old for it.
     */
    public static CompletionStage<Void> use(MetadataService metadata, int level) {
        return metadata.view().featureLevel() >= level
                ? CompletableFuture.completedStage(null)
                : metadata.propose(new MetadataCommand.UseFeatureLevel(level))
                        .thenAccept(outcome -> {});
    }
}
