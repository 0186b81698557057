package io.walrus.node.observe.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.observe.health.FakeNodeStatus;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TopicCensusTest {

    private final FakeNodeStatus node = new FakeNodeStatus();
    private final Queue<ViewChange> unreported = new ArrayDeque<>();

    private void apply(MetadataCommand command) {
        ClusterMetadata before = node.view;
        node.view = before.apply(command).next();
        unreported.add(ViewChange.of(before, command, node.view));
    }

    @Test
    void countsEqualAFullCountHoweverLateChangesAreReported() {
        apply(new MetadataCommand.FoundCluster("c", 1, 1));
        for (int id = 1; id <= 2; id++) {
            apply(
                    new MetadataCommand.RegisterNode(
                            new NodeMetadata(id, "h:" + id, "h", id, "s" + id, 1), ""));
        }
        var census = new TopicCensus();
        var random = new Random(1);
        for (int step = 0; step < 1_000; step++) {
            String name = "t" + random.nextInt(20);
            apply(
                    node.view
                            .topic(name)
                            .<MetadataCommand>map(
                                    topic -> new MetadataCommand.DeleteTopic(name, topic.id()))
                            .orElse(
                                    new MetadataCommand.CreateTopic(
                                            name, Placement.single(1 + random.nextInt(2)))));
            node.away = step / 100 % 2 == 0 ? Set.of() : Set.of(2);
            while (!unreported.isEmpty() && random.nextInt(4) > 0) {
                census.onChange(unreported.remove());
            }
            if (random.nextBoolean()) {
                TopicCensus.Counts counts = census.count(node);
                TopicCensus.Counts full = new TopicCensus().count(node);
                assertThat(counts.topics()).isEqualTo(node.view.topics().size());
                assertThat(counts.ledBy(2)).isEqualTo(full.ledBy(2));
                assertThat(counts.replicas()).isEqualTo(full.replicas());
            }
        }
    }
}
