package io.walrus.node.observe.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.ViewChange;
import java.util.AbstractSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The faults of topics stay current, although a check examines only the topics that changed. */
final class TopicFaultsTest {

    private static final int TOPICS = 2_000;

    private final TopicFaults faults = new TopicFaults();
    private ClusterMetadata view = ClusterMetadata.EMPTY;
    private int lookups;

    /** Only node 1 can write. Each examined topic asks about its leader. */
    private final Set<Integer> writable =
            new AbstractSet<>() {
                @Override
                public boolean contains(Object node) {
                    lookups++;
                    return node.equals(1);
                }

                @Override
                public Iterator<Integer> iterator() {
                    return List.of(1).iterator();
                }

                @Override
                public int size() {
                    return 1;
                }
            };

    private void apply(MetadataCommand command) {
        ClusterMetadata next = view.apply(command).next();
        faults.onChange(ViewChange.of(view, command, next));
        view = next;
    }

    private void create(String topic, int leader) {
        apply(
                new MetadataCommand.CreateTopic(
                        topic, ReplicaPlacement.first(view, 1, leader, Set.of(1, 2))));
    }

    private List<HealthReason> check() {
        lookups = 0;
        return faults.in(view, new TopicFaults.Nodes(Set.of(1, 2), writable));
    }

    @Test
    void checkExaminesOnlyTheTopicsThatHaveChanged() {
        apply(new MetadataCommand.FoundCluster("c", 1, 1));
        for (int id = 1; id <= 2; id++) {
            apply(
                    new MetadataCommand.RegisterNode(
                            new NodeMetadata(id, "h:" + id, "h", id, "s" + id, 1), ""));
        }
        for (int topic = 0; topic < TOPICS; topic++) {
            create("t" + topic, 1);
        }
        assertThat(check()).isEmpty();
        assertThat(lookups).isGreaterThanOrEqualTo(TOPICS);

        create("orders", 2);
        assertThat(check()).singleElement().returns("orders", HealthReason::topic);
        assertThat(lookups).isLessThan(10);

        apply(new MetadataCommand.DeleteTopic("orders", view.topic("orders").orElseThrow().id()));
        assertThat(check()).isEmpty();
        assertThat(lookups).isLessThan(10);
    }
}
