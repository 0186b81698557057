package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.LeaderPins;
import io.walrus.node.storage.format.StoredTopic;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class LeaderBalanceTest {
    private ClusterMetadata view = ClusterMetadata.EMPTY;

    @Test
    void topicWithShareConsumersMovesAfterTheOthers() {
        apply(new MetadataCommand.FoundCluster("c", 1, 1));
        apply(new MetadataCommand.RegisterNode(new NodeMetadata(1, "h:1", "h", 1, "s1", 1), ""));
        apply(new MetadataCommand.CreateTopic("jobs", Placement.single(1)));
        apply(new MetadataCommand.CreateTopic("news", Placement.single(1)));
        var pins = new LeaderPins();
        pins.pin(StoredTopic.of(view.topic("jobs").orElseThrow()), nowNanos -> false);

        var balance =
                new LeaderBalance(
                        view,
                        new LeaseHolder(1, "s1", 1),
                        Set.of(1, 2),
                        segment -> false,
                        topic -> false,
                        pins);

        assertThat(balance.acrossTopics(List.of(2, 2), 0))
                .extracting(handover -> handover.segment().topic().name())
                .containsExactly("news", "jobs");
    }

    private void apply(MetadataCommand command) {
        view = view.apply(command).next();
    }
}
