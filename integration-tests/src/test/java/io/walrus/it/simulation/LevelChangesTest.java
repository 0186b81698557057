package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand.UseFeatureLevel;
import io.walrus.node.operation.upgrade.Upgrades;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * The check of the feature level knows what was asked of a cluster before its disks were copied.
 */
final class LevelChangesTest {
    private static final int LEVEL = FeatureLevel.NEWEST;

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void copyCompletesTheUpgradeThatWasInItsRaftLog() {
        Script.run(
                time,
                3,
                script -> {
                    Cluster original = script.cluster;
                    for (Machine machine : original.machines) {
                        original.network.impairFrom(machine.id, new Network.Fault.Slow(10));
                    }
                    original.levels.keepAsking(LEVEL);
                    time.runUntil(
                            () ->
                                    original.consensus.lastAppended().orElse(null)
                                            instanceof UseFeatureLevel,
                            1_000);
                    Cluster copy = original.copy();
                    assertThat(copy.consensus.state().featureLevel()).isLessThan(LEVEL);

                    original.machines.forEach(Machine::kill);
                    start(copy);
                    assertThat(copy.consensus.state().featureLevel()).isEqualTo(LEVEL);
                });
    }

    @Test
    void laterUpgradeOfTheOriginalDoesNotExcuseTheCopy() {
        assertThatThrownBy(() -> Script.run(time, 3, this::upgradeACopyUnasked))
                .hasMessageContaining("no operator or request asked for the feature level");
    }

    private void upgradeACopyUnasked(Script script) {
        Cluster copy = script.cluster.copy();
        script.cluster.levels.upgrade(LEVEL);
        script.cluster.machines.forEach(Machine::kill);
        start(copy);
        Node node = copy.serving().get(0);
        node.process()
                .run(
                        () -> {
                            var _ = Upgrades.upgrade(node.member(), LEVEL);
                        });
        time.runFor(1_000);
    }

    private static void start(Cluster copy) {
        copy.machines.forEach(Machine::start);
        new Convergence(copy).await();
    }
}
