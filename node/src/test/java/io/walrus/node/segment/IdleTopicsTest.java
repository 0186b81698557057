package io.walrus.node.segment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Idle topics gain neither segments nor streams while their nodes stop, fail and return. */
@Tag("slow")
class IdleTopicsTest {

    private static final int TOPICS = FeatureLevel.MANY_TOPICS + 2;

    @Test
    void failoversAndRestartsAddOneSegmentAndNoStream(@TempDir Path dir) {
        try (ThreeNodes three = ThreeNodes.start(dir, draft -> draft.rpcTimeoutMillis = 60_000)) {
            askAll(three, 1, "REGISTER %s", "OK");

            assertThat(three.node(1).logStats().topics()).isZero();
            askAll(three, 1, "PUT %s first", "OK");
            ClusterMetadata written = three.node(1).view();

            three.stop(1);
            three.startAgain(1);
            three.stopAtOnce(2);
            await().until(() -> isSettled(three.node(3).view(), 2));
            three.startAgain(2);
            three.stop(3);
            three.startAgain(3);
            awaitThreeReplicas(three);
            three.stop(1);
            await().until(() -> isSettled(three.node(2).view(), 1));

            for (TopicMetadata topic : three.node(2).view().topics().values()) {
                int before = written.topic(topic.name()).orElseThrow().segments().size();
                assertThat(topic.segments()).as(topic.name()).hasSizeLessThanOrEqualTo(before + 1);
                assertThat(topic.lastSegment().isUnused()).isTrue();
            }
            assertThat(three.node(2).logStats().topics()).isLessThanOrEqualTo(TOPICS);

            askAll(three, 2, "GET %s", "OK first");
            askAll(three, 3, "PUT %s second", "OK");
            three.startAgain(1);
            awaitThreeReplicas(three);
            three.stop(2);
            await().until(() -> isSettled(three.node(1).view(), 2));
            askAll(three, 1, "GET %s", "OK second");
        }
    }

    /** Until then, stopping another node could leave an open segment without a majority. */
    private static void awaitThreeReplicas(ThreeNodes three) {
        await().until(
                        () ->
                                three.node(1).view().topics().values().stream()
                                        .allMatch(
                                                topic ->
                                                        topic.lastSegment().replicas().size()
                                                                == 3));
    }

    private static boolean isSettled(ClusterMetadata view, int stopped) {
        return view.topics().values().stream()
                .allMatch(
                        topic ->
                                topic.lastSegment().leaderNode() != stopped
                                        && topic.segments().stream()
                                                .noneMatch(
                                                        segment ->
                                                                segment.state()
                                                                        == SegmentState.SEALING));
    }

    private static void askAll(ThreeNodes three, int node, String request, String reply) {
        String[] requests =
                IntStream.range(0, TOPICS)
                        .mapToObj(i -> request.replace("%s", "topic-" + i))
                        .toArray(String[]::new);
        try (RawClient client = three.connect(node)) {
            client.sendBytes(RawClient.frames(requests));
            for (String sent : requests) {
                assertThat(client.receive()).as(sent).isEqualTo(reply);
            }
        }
    }
}
