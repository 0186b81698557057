package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.node.ThreeNodes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A group goes on where it was when its coordinator dies. */
@Tag("slow")
class GroupFailoverTest {

    private static final int COUNT = 300;

    @TempDir private Path dir;

    @Test
    void nextCoordinatorKnowsWhatIsDoneAndWhatIsNot() {
        try (ThreeNodes nodes = ThreeNodes.start(dir)) {
            WalrusClient client = nodes.node(1).client();
            TopicGroup group = client.group("orders", "billing");
            NodeFixture.await(client.register("orders"));
            NodeFixture.await(group.create(new TopicGroupOptions()));
            NodeFixture.await(
                    client.appendBatch(
                            "orders",
                            IntStream.range(0, COUNT)
                                    .mapToObj(i -> Buffer.buffer("" + i))
                                    .toList()));
            List<TakenEntry> first = take(group, 200);
            List<TakenEntry> odd =
                    first.stream().filter(entry -> entry.place().offset() % 2 == 1).toList();
            NodeFixture.await(group.acknowledge(odd));

            int coordinator = coordinatorOf(client, nodes);
            nodes.stopAtOnce(coordinator);
            WalrusClient other = nodes.node(coordinator % 3 + 1).client();
            TopicGroup after = other.group("orders", "billing");

            assertThat(offsets(take(after, 2_000)))
                    .containsExactlyElementsOf(IntStream.range(200, COUNT).boxed().toList());
            var even = new ArrayList<>(first);
            even.removeAll(odd);
            assertThat(NodeFixture.await(after.giveBack(even, 0, ""))).isEmpty();
            List<TakenEntry> again = take(after, 2_000);
            assertThat(offsets(again)).isEqualTo(offsets(even));
            assertThat(again).allMatch(entry -> entry.deliveries() == 2);
            NodeFixture.await(after.acknowledge(again));
            assertThat(NodeFixture.await(after.state()).getInteger("taken")).isEqualTo(100);
        }
    }

    /** The leader of the group's own topic. */
    private static int coordinatorOf(WalrusClient client, ThreeNodes nodes) {
        JsonObject topic = NodeFixture.await(client.state("orders"));
        String own = "__group." + topic.getLong("topic_id") + ".billing";
        return NodeFixture.await(client.state(own)).getInteger("leader_node");
    }

    private static List<TakenEntry> take(TopicGroup group, int count) {
        return NodeFixture.await(
                group.take(
                        new TakeOptions()
                                .setEntriesMax(count)
                                .setHoldMillis(3_600_000)
                                .setWaitMillis(60_000)));
    }

    private static List<Integer> offsets(List<TakenEntry> entries) {
        return entries.stream().map(entry -> (int) entry.place().offset()).toList();
    }
}
