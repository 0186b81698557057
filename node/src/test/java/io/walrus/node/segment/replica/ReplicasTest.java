package io.walrus.node.segment.replica;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClient;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.node.NodeOptions;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.node.WalrusNode;
import io.walrus.node.security.PeerToken;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What was acknowledged is there when a node is lost, disk included. */
@Tag("slow")
final class ReplicasTest {

    private static final String TOPIC = "orders";
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir private Path dir;

    @Test
    void leaderThatIsLostWithItsDiskTakesNothingWithIt() {
        try (ThreeNodes three = start(draft -> {})) {
            WalrusClient client = three.node(1).client();
            await(client.register(TOPIC));
            putAll(client, 0, 100);
            assertThat(takeAll(client, 40)).isEqualTo(numbers(0, 40));

            int lost = leader(three.node(1));
            three.wipe(lost);
            WalrusClient other = three.node(lost % 3 + 1).client();

            putAll(other, 100, 150);
            assertThat(takeAll(other, 110)).isEqualTo(numbers(40, 150));
        }
    }

    @Test
    void nodeWithANewDiskGetsAllSegmentsBackAndTheOthersMayBeLostThen() {
        try (ThreeNodes three = start(draft -> {})) {
            WalrusClient client = three.node(1).client();
            await(client.register(TOPIC));
            putAll(client, 0, 100);

            three.wipe(3);
            three.startAgain(3);
            untilAllHaveReplicas(three.node(1), 3);
            three.wipe(2);
            three.startAgain(2);
            untilAllHaveReplicas(three.node(1), 3);
            three.wipe(1);

            assertThat(takeAll(three.node(2).client(), 100)).isEqualTo(numbers(0, 100));
        }
    }

    @Test
    void segmentOfWhichAReplicaCameBackEmptyIsSealedWithItsNewStore() {
        try (ThreeNodes three = start(draft -> {});
                RawClient raw = three.connect(1)) {
            WalrusClient client = three.node(1).client();
            await(client.register(TOPIC));
            putAll(client, 0, 10);

            int follower = leader(three.node(1)) == 3 ? 2 : 3;
            three.wipe(follower);
            three.startAgain(follower);

            assertThat(raw.ask("ROLL " + TOPIC)).isEqualTo("OK");
            assertThat(takeAll(client, 10)).isEqualTo(numbers(0, 10));
        }
    }

    @Test
    void clusterWithOneReplicaGetsThreeOfOldSegmentsToo() {
        try (ThreeNodes three = start(draft -> draft.replicas = 1);
                RawClient raw = three.connect(2)) {
            WalrusClient client = three.node(1).client();
            await(client.register(TOPIC));
            putAll(client, 0, 70);

            assertThat(raw.ask("FACTOR 9"))
                    .startsWith("ERR BAD_REQUEST ")
                    .contains("between 1 and 7");
            assertThat(raw.ask("FACTOR 3")).isEqualTo("OK");
            untilAllHaveReplicas(three.node(1), 3);
            three.wipe(1);

            assertThat(takeAll(three.node(2).client(), 70)).isEqualTo(numbers(0, 70));
        }
    }

    @Test
    void lastNodeGoesOnWhenAllOthersHaveLeft() {
        try (ThreeNodes three = start(draft -> {})) {
            WalrusClient client = three.node(1).client();
            await(client.register(TOPIC));
            putAll(client, 0, 10);

            for (int node : List.of(3, 2)) {
                try (RawClient leaving = three.connect(node)) {
                    Awaitility.await()
                            .atMost(PATIENCE)
                            .until(() -> leaving.ask("LEAVE safe").equals("OK"));
                }
                await(three.node(node).left());
                three.stop(node);
            }

            assertThat(takeAll(client, 10)).isEqualTo(numbers(0, 10));
            putAll(client, 10, 20);
            assertThat(takeAll(client, 10)).isEqualTo(numbers(10, 20));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void nodeThatLeavesHasItsEntriesCopiedFirst(int replicas) {
        try (ThreeNodes three = start(draft -> {});
                RawClient raw = three.connect(1)) {
            assertThat(raw.ask("FACTOR " + replicas)).isEqualTo("OK");
            WalrusClient client = three.node(1).client();
            await(client.register(TOPIC));
            putAll(client, 0, 100);

            try (RawClient leaving = three.connect(3)) {
                Awaitility.await()
                        .atMost(PATIENCE)
                        .until(() -> leaving.ask("LEAVE safe").equals("OK"));
            }
            await(three.node(3).left());
            three.stop(3);
            three.wipe(3);

            assertThat(takeAll(client, 100)).isEqualTo(numbers(0, 100));
        }
    }

    @Test
    void clusterThatStopsAtOnceGoesOnWithAllItHasAcknowledged() {
        try (ThreeNodes three = start(draft -> {})) {
            WalrusClient client = three.node(1).client();
            await(client.register(TOPIC));
            putAll(client, 0, 50);
            assertThat(takeAll(client, 10)).isEqualTo(numbers(0, 10));

            List.of(1, 2, 3).forEach(three::stopAtOnce);
            await(
                    Future.all(
                            three.startAgainQuietly(1),
                            three.startAgainQuietly(2),
                            three.startAgainQuietly(3)));

            WalrusClient again = three.node(2).client();
            putAll(again, 50, 60);
            assertThat(takeAll(again, 50)).isEqualTo(numbers(10, 60));
        }
    }

    @Test
    void topicGoesOnWithoutALiveFollowerThatStoresNothing() {
        try (ThreeNodes three = start(draft -> draft.replicas = 2)) {
            WalrusClient client = three.node(1).client();
            await(client.register(TOPIC));
            putAll(client, 0, 10);
            sealAtOneFollower(three, 10);

            putAll(client, 10, 20);

            assertThat(takeAll(client, 20)).isEqualTo(numbers(0, 20));
        }
    }

    @Test
    void leaderReportsAFollowerThatLags() {
        try (ThreeNodes three = start(draft -> {})) {
            WalrusClient client = three.node(1).client();
            await(client.register(TOPIC));
            untilAllHaveReplicas(three.node(1), 3);
            putAll(client, 0, 10);
            sealAtOneFollower(three, 10);

            putAll(client, 10, 20);

            try (RawClient leader = three.connect(leader(three.node(1)))) {
                Awaitility.await()
                        .until(() -> leader.ask("METRICS").contains("\"lagging_segments\":1"));
            }
        }
    }

    /** The follower stays live and refuses further entries, as it does with a full disk. */
    private static void sealAtOneFollower(ThreeNodes three, int count) {
        ClusterMetadata view = three.node(1).view();
        SegmentMetadata open = view.topic(TOPIC).orElseThrow().lastSegment();
        String token = PeerToken.of(view.clusterId(), three.node(1).options().clusterSecret());
        String copy = "COPY %s %d %d %d".formatted(TOPIC, open.number(), count, open.leaderNode());
        try (RawClient follower = three.connect(open.replicas().get(1))) {
            assertThat(follower.ask("AUTH " + token)).isEqualTo("OK");
            Awaitility.await().untilAsserted(() -> assertThat(follower.ask(copy)).isEqualTo("OK"));
        }
    }

    private ThreeNodes start(Consumer<NodeOptions.Draft> change) {
        ThreeNodes three =
                ThreeNodes.start(
                        dir,
                        draft -> {
                            draft.segmentEntriesMax = 30;
                            change.accept(draft);
                        });
        Awaitility.await()
                .atMost(PATIENCE)
                .until(
                        () ->
                                IntStream.rangeClosed(1, 3)
                                        .allMatch(id -> three.node(id).view().nodes().size() == 3));
        return three;
    }

    private static int leader(WalrusNode node) {
        return node.view().topic(TOPIC).orElseThrow().lastSegment().leaderNode();
    }

    private static void untilAllHaveReplicas(WalrusNode node, int replicas) {
        Awaitility.await()
                .atMost(PATIENCE)
                .until(
                        () -> {
                            ClusterMetadata view = node.view();
                            return view.topic(TOPIC).orElseThrow().segments().stream()
                                    .allMatch(segment -> hasReplicas(view, segment, replicas));
                        });
    }

    private static boolean hasReplicas(
            ClusterMetadata view, SegmentMetadata segment, int replicas) {
        return segment.state() != SegmentState.SEALING
                && (segment.isSealedEmpty() || segment.holders(view).size() == replicas);
    }

    private static void putAll(WalrusClient client, int from, int to) {
        List<Future<Void>> puts = new ArrayList<>();
        for (int i = from; i < to; i++) {
            puts.add(client.put(TOPIC, Buffer.buffer(Integer.toString(i))));
        }
        await(Future.join(puts));
    }

    private static List<String> takeAll(WalrusClient client, int count) {
        var taken = new ArrayList<String>();
        Awaitility.await()
                .atMost(PATIENCE)
                .until(
                        () -> {
                            Optional<Buffer> next;
                            do {
                                next = await(client.get(TOPIC));
                                next.ifPresent(entry -> taken.add(entry.toString()));
                            } while (next.isPresent() && taken.size() < count);
                            return taken.size() == count;
                        });
        return taken;
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(Integer::toString).toList();
    }
}
