package io.walrus.node.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.DrainNode;
import io.walrus.metadata.MetadataCommand.FoundCluster;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicSettings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class RecoveryPlanTest {

    @Test
    void keepsAllTopicsAndNamesWhatTheSurvivorLacks() {
        ClusterMetadata last = ClusterMetadata.EMPTY;
        for (MetadataCommand command :
                List.of(
                        new FoundCluster("old", 1, 1),
                        new RegisterNode(node(1), ""),
                        new RegisterNode(node(2), ""),
                        new CreateTopic("here", Placement.single(1)),
                        new CreateTopic("elsewhere", Placement.single(2)),
                        new DrainNode(1, "store-1", 1))) {
            last = last.apply(command).next();
        }

        RecoveryPlan plan = RecoveryPlan.of(last, 1, "store-1", "new");

        assertThat(plan.missing()).containsExactly(new SegmentId("elsewhere", 1));
        assertThat(plan.unsealed()).containsExactly(new SegmentId("here", 1));
        assertThat(plan.removedNodes()).containsExactly(node(2));
        assertThat(plan.recovered().clusterId()).isEqualTo("new");
        assertThat(plan.recovered().nodes().values()).containsExactly(node(1));
        assertThat(plan.recovered().draining()).isEmpty();
        assertThat(plan.recovered().topic("here")).isEqualTo(last.topic("here"));
        assertThat(plan.recovered().topic("elsewhere").orElseThrow().firstSegment().isGivenUp())
                .isTrue();
    }

    @Test
    void unusedSegmentIsRecoveredAsOneThatMayHaveEntries() {
        ClusterMetadata last = ClusterMetadata.EMPTY;
        for (MetadataCommand command :
                List.of(
                        new FoundCluster("old", 1, 1),
                        new RegisterNode(node(1), ""),
                        new MetadataCommand.UseFeatureLevel(FeatureLevel.BATCHES),
                        new CreateTopic("a", Placement.single(1)))) {
            last = last.apply(command).next();
        }
        long epoch = last.topic("a").orElseThrow().epoch();
        last =
                last.apply(
                                new MetadataCommand.BeginSeal(
                                        new SegmentId("a", 1),
                                        epoch,
                                        Optional.of(Placement.single(1))))
                        .next();
        assertThat(last.topic("a").orElseThrow().lastSegment().isUnused()).isTrue();

        RecoveryPlan plan = RecoveryPlan.of(last, 1, "store-1", "new");

        assertThat(plan.recovered().topic("a").orElseThrow().lastSegment().isUnused()).isFalse();
    }

    @Test
    void uploadedSegmentSurvivesWithoutItsReplicaAndUnderANewOwner() {
        var first = new SegmentId("a", 1);
        ClusterMetadata last = ClusterMetadata.EMPTY;
        for (MetadataCommand command :
                List.of(
                        new FoundCluster("old", 1, 1),
                        new RegisterNode(node(1), ""),
                        new RegisterNode(node(2), ""),
                        new CreateTopic("a", Placement.single(2)),
                        new PartitionCommand.ChangeSettings(
                                "a",
                                4,
                                new TreeMap<>(Map.of(TopicSettings.REMOTE_STORAGE, "true")),
                                new TreeSet<>()),
                        new MetadataCommand.RollOver(
                                first, 1, "store-2", 7, CursorPosition.START, Placement.single(1)),
                        new TieringCommand.UseObjectStore("/store", "o"),
                        new TieringCommand.BeginUpload(
                                "o/1", new Tiering.Upload(2, 1, first, 4, 0)),
                        new TieringCommand.PublishUpload(
                                first,
                                RemoteCopy.of("o/1", 99, 40, 7, 1),
                                new SegmentSize(7, 70, 1, 1)))) {
            last = last.apply(command).next();
        }

        RecoveryPlan plan = RecoveryPlan.of(last, 1, "store-1", "new");

        assertThat(plan.missing()).isEmpty();
        assertThat(plan.recovered().segment(first))
                .get()
                .matches(row -> row.isOffloaded() && !row.isLost(plan.recovered()));
        assertThat(plan.recovered().tiering().orElseThrow().owns("o/1")).isFalse();
        assertThat(RecoveryPlan.of(last, 1, "store-1", "new")).isEqualTo(plan);
    }

    private static NodeMetadata node(int id) {
        return new NodeMetadata(id, "h:" + id, "h", id, "store-" + id, 1);
    }
}
