package io.walrus.it.simulation;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.OperationsCommand;
import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.SetKafkaAddress;
import io.walrus.node.operation.upgrade.Upgrades;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Plays the operator who upgrades, and checks that nothing else raises the level but a request. */
final class LevelChanges {
    private static final int RETRY_MILLIS = 500;
    private static final int UPGRADE_MILLIS_MAX = 30_000;

    /** Only requests propose these. */
    private static final List<Class<?>> REQUESTS =
            List.of(
                    MetadataCommand.CreateTopic.class,
                    MetadataCommand.SetReplicas.class,
                    MetadataCommand.SetRetention.class,
                    PartitionCommand.CreatePartitionedTopic.class,
                    PartitionCommand.AddPartitions.class,
                    PartitionCommand.Trim.class,
                    PartitionCommand.ChangeSettings.class,
                    SetKafkaAddress.class,
                    OperationsCommand.DeleteCursor.class,
                    OperationsCommand.BeginRestore.class);

    private final Cluster cluster;

    /** Any append of records may ask for their level. */
    private final Set<Integer> asked = new TreeSet<>(Set.of(FeatureLevel.RECORDS));

    LevelChanges(Cluster cluster) {
        this.cluster = cluster;
        cluster.consensus.whenLevelRises(this::check);
    }

    /** Notes that an operator or a request has asked for a level. */
    void expect(int level) {
        asked.add(level);
    }

    /** A copy of the disks can hold an upgrade that the original had yet to commit. */
    void continueFrom(LevelChanges original) {
        asked.addAll(original.asked);
    }

    /** Upgrades the cluster, and waits until every running node knows. */
    void upgrade(int level) {
        keepAsking(level);
        cluster.time.runUntil(
                () ->
                        cluster.serving().stream()
                                .allMatch(node -> node.member().view().featureLevel() >= level),
                UPGRADE_MILLIS_MAX);
    }

    /** Repeats the upgrade on any node until it has succeeded. */
    void keepAsking(int level) {
        if (cluster.consensus.state().featureLevel() >= level) {
            return;
        }
        expect(level);
        List<Node> nodes = cluster.serving();
        if (!nodes.isEmpty()) {
            Node node = cluster.time.oneOf(nodes);
            node.process()
                    .run(
                            () -> {
                                var _ = Upgrades.upgrade(node.member(), level);
                            });
        }
        cluster.time.afterMillis(RETRY_MILLIS, () -> keepAsking(level));
    }

    private void check(MetadataCommand command) {
        boolean isAsked =
                command instanceof MetadataCommand.UseFeatureLevel use
                        ? asked.contains(use.level())
                        : REQUESTS.contains(command.getClass());
        if (!isAsked) {
            cluster.time.fail("no operator or request asked for the feature level of " + command);
        }
    }
}
