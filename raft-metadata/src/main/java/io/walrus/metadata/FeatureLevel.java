package io.walrus.metadata;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A version number for the set of metadata commands that a release supports.
 *
 * <p>Each command declares the level that it requires ({@link MetadataCommand#featureLevel()}). A
 * command above the cluster's current level ({@link ClusterMetadata#featureLevel()}) is accepted
 * only if every member supports it. The cluster then moves to that level and no longer admits nodes
 * that do not support it. Until then, any member can be downgraded to the previous release. A node
 * proposes such a command only for an upgrade or for a request, never in the background.
 *
 * <table>
 * <caption>Levels</caption>
 * <tr><th>Level</th><th>Features</th></tr>
 * <tr><td>1</td><td>Everything in the first release.</td></tr>
 * <tr><td>2</td><td>Members can change their address: {@link NodeMetadata#raftName()}.</td></tr>
 * <tr><td>3</td><td>Segments can have replicas on several nodes.</td></tr>
 * <tr><td>4</td><td>Retention, and groups, whose state is stored in a topic that any member can
 * lead: {@link GroupTopic}.</td></tr>
 * <tr><td>5</td><td>A store can restore a sealed segment that no member has: {@link
 * MetadataCommand.RestoreSegment}. Seals record sizes and times. A lost segment that was never
 * sealed blocks neither retention nor the removal of its leader.</td></tr>
 * <tr><td>6</td><td>Records, partitions, long names, topic settings, start offsets, Kafka
 * addresses, and deduplication across segments.</td></tr>
 * <tr><td>7</td><td>Commands, peer requests and files that cover many topics at once, and
 * {@linkplain SegmentMetadata#isUnused() unused} segments.</td></tr>
 * <tr><td>8</td><td>Zones and other {@link NodeTraits}, the removal of surplus replicas, the deletion of named cursors, and restores
 * from a backup.</td></tr>
 * <tr><td>9</td><td>Segments that an operator has given up, restores into a cluster that is in
 * use, and compressed and compacted segments.</td></tr>
 * <tr><td>10</td><td>The formats that are new in version 0.4.0, such as batches that are stored whole.</td></tr>
 * <tr><td>11</td><td>The formats that are new in version 0.5.0, such as claims on the object store.</td></tr>
 * <tr><td>12</td><td>The formats that are new in version 0.6.0.</td></tr>
 * <tr><td>13</td><td>The formats that are new in version 0.7.0.</td></tr>
 * </table>
 *
 * <p>The levels up to 12 are released, so no format may be added to them.
 */
public final class FeatureLevel {
    /** The level of the first release. */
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

    /** Entries with keys, headers and times, and everything else that Kafka clients need. */
    public static final int RECORDS = 6;

    /** Batches that cover many topics, and unused segments. */
    public static final int BATCHES = 7;

    /** The number of topics, counting each partition, from which {@link #BATCHES} pays off. */
    public static final int MANY_TOPICS = 64;

    /** Zones, the deletion of named cursors, and restores from a backup. */
    public static final int OPERATIONS = 8;

    /** Everything new in version 0.3.0, such as accepted losses and restores of single topics. */
    public static final int RECOVERY = 9;

    /** Every format that is new in version 0.4.0. */
    public static final int SAFEGUARDS = 10;

    /** Every format that is new in version 0.5.0. */
    public static final int OWNERSHIP = 11;

    /** Every format that is new in version 0.6.0. */
    public static final int RESILIENCE = 12;

    /** Every format that is new in version 0.7.0. */
    public static final int INTEGRITY = 13;

    /** The highest level that this release supports. */
    public static final int NEWEST = 13;

    private FeatureLevel() {}

    /**
     * Returns whether a cluster with replication has so many topics that it should be upgraded to
     * {@link #BATCHES}.
     */
    public static boolean isBatchingDue(ClusterMetadata view) {
        return view.featureLevel() >= REPLICAS
                && view.featureLevel() < BATCHES
                && view.topics().size() >= MANY_TOPICS;
    }

    /**
     * Asks the cluster to move to the given level, which must be at least {@link #SIZES}, unless it
     * is already there. The stage completes normally even if a member is too old for that level.
     */
    public static CompletionStage<Void> use(MetadataService metadata, int level) {
        return metadata.view().featureLevel() >= level
                ? CompletableFuture.completedStage(null)
                : metadata.propose(new MetadataCommand.UseFeatureLevel(level))
                        .thenAccept(outcome -> {});
    }
}
