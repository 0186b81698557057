package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.client.Entry;
import io.walrus.client.OffsetRange;
import io.walrus.client.RecordPlace;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import io.walrus.node.ThreeNodes;
import io.walrus.protocol.Retention;
import io.walrus.protocol.TopicRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Topic offsets and record appends on three nodes, with segments of five entries. */
@Tag("slow")
class ClientOffsetsClusterTest {

    private static ThreeNodes nodes;
    private static Vertx vertx;

    @BeforeAll
    static void startCluster(@TempDir Path dir) {
        nodes = ThreeNodes.start(dir, draft -> draft.segmentEntriesMax = 5);
        vertx = Vertx.vertx();
    }

    @AfterAll
    static void stopCluster() {
        await(vertx.close());
        nodes.close();
    }

    @Test
    void everyNodeConvertsBetweenPlacesAndOffsetsAcrossRollovers() {
        List<RecordPlace> places = fill("rolled", 17);

        assertThat(places.get(16).place().segment()).isGreaterThan(2);
        for (int id = 1; id <= 3; id++) {
            WalrusClient client = nodes.node(id).client();
            for (int i = 0; i < places.size(); i++) {
                RecordPlace stored = places.get(i);
                long offset = i;
                assertThat(retried(() -> client.topicOffset(stored))).isEqualTo(offset);
                assertThat(retried(() -> client.locate("rolled", offset)))
                        .isEqualTo(stored.place());
            }
            assertThat(retried(() -> client.offsets("rolled"))).isEqualTo(new OffsetRange(0, 17));
            assertThat(offsetsFrom(client, "rolled", 17)).isEmpty();
            assertThat(offsetsFrom(client, "rolled", 13)).containsExactly(13L, 14L, 15L, 16L);
            assertThatThrownBy(() -> retried(() -> client.locate("rolled", 18)))
                    .hasMessageContainingAll("BAD_REQUEST", "17");
        }
    }

    @Test
    void offsetsSurviveRetentionAndTrimming() {
        fill("kept", 22);
        WalrusClient client = nodes.node(2).client();

        await(client.setRetention("kept", new Retention(0, 0, 10, false)));
        Awaitility.await().until(() -> retried(() -> client.offsets("kept")).start() > 0);
        assertThatThrownBy(() -> offsetsFrom(client, "kept", 0)).hasMessageContaining("GONE");
        retried(() -> client.trim("kept", 19));

        assertThat(retried(() -> client.offsets("kept"))).isEqualTo(new OffsetRange(19, 22));
        assertThat(offsetsFrom(client, "kept", 19)).containsExactly(19L, 20L, 21L);
        assertThatThrownBy(() -> retried(() -> client.locate("kept", 18)))
                .hasMessageContainingAll("GONE", "19");
    }

    @Test
    void appendsInFlightAreStoredOnceWhileTheTopicGrowsAndRollsOver() {
        WalrusClient writer = connect(1);
        await(writer.register("grown"));
        await(writer.appendRecord("grown", record(0)));

        Future<Void> grown = connect(2).setPartitions("grown", 3);
        var sent = new ArrayList<Future<?>>();
        for (int i = 1; i < 40; i++) {
            sent.add(writer.appendRecord("grown", record(i)));
        }
        await(Future.all(sent));
        await(grown);
        List<Entry> entries =
                await(
                        connect(2)
                                .reader("grown", new TopicReaderOptions().setEndingAtEnd(true))
                                .collect(Collectors.toList()));

        assertThat(entries)
                .extracting(Entry::record)
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, 40).mapToObj(ClientOffsetsClusterTest::record).toList());
        entries.stream()
                .collect(Collectors.groupingBy(Entry::partition))
                .values()
                .forEach(
                        some ->
                                assertThat(some)
                                        .extracting(entry -> entry.payload().toString())
                                        .isSorted());
    }

    private static List<RecordPlace> fill(String topic, int count) {
        WalrusClient client = connect(1);
        await(client.register(topic));
        return IntStream.range(0, count)
                .mapToObj(i -> await(client.appendRecord(topic, record(i))))
                .toList();
    }

    private static TopicRecord record(int number) {
        return TopicRecord.of("key-" + number, "%03d".formatted(number));
    }

    private static WalrusClient connect(int id) {
        return WalrusClient.create(
                vertx,
                new WalrusClientOptions()
                        .setAddresses("127.0.0.1:" + nodes.node(id).clientPort())
                        .setRequestTimeoutMillis(60_000));
    }

    private static List<Long> offsetsFrom(WalrusClient client, String topic, long start) {
        return await(
                client.reader(
                                topic,
                                new TopicReaderOptions().setStartOffset(start).setEndingAtEnd(true))
                        .collect(Collectors.mapping(Entry::topicOffset, Collectors.toList())));
    }

    /** An offset is unknown for a moment while an earlier segment is being sealed. */
    private static <T> T retried(Supplier<Future<T>> request) {
        return await(
                Awaitility.await()
                        .pollInSameThread()
                        .pollDelay(Duration.ZERO)
                        .until(
                                () -> {
                                    Future<T> answer = request.get();
                                    await(answer.otherwiseEmpty());
                                    return answer;
                                },
                                answer ->
                                        !(answer.cause() instanceof WalrusClientException failure
                                                && failure.mayRetry())));
    }
}
