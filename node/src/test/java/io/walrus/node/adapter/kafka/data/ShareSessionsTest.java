package io.walrus.node.adapter.kafka.data;

import static io.walrus.node.adapter.kafka.data.RawShareSession.GROUP;
import static io.walrus.node.adapter.kafka.data.RawShareSession.batch;
import static io.walrus.node.adapter.kafka.data.RawShareSession.offsetsIn;
import static io.walrus.node.adapter.kafka.data.RawShareSession.partitionsOf;
import static io.walrus.node.adapter.kafka.data.RawShareSession.rawBatch;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RENEW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.BlockingClient;
import io.walrus.client.BlockingGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.node.adapter.kafka.KafkaCluster;
import io.walrus.protocol.TopicRecord;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The rules of share sessions, with requests that Kafka's consumer would not send, or not on
 * demand.
 */
final class ShareSessionsTest {
    @RegisterExtension
    static final KafkaCluster NODE =
            KafkaCluster.nodes(1).with(draft -> draft.memoryBytesMax = 16 << 20);

    private static final AtomicInteger TOPICS = new AtomicInteger();

    private final BlockingClient walrus = NODE.walrus().blocking();
    private final String topic = "topic-" + TOPICS.incrementAndGet();
    private final BlockingGroup queue = walrus.group(topic, GROUP);

    @ParameterizedTest
    @CsvSource({
        "1, 0, 1, INVALID_REQUEST",
        "-1, 0, 1, INVALID_REQUEST",
        "0, 2, 1 1, INVALID_REQUEST",
        "0, 0, 9, INVALID_REQUEST",
        "0, 0, 4, INVALID_REQUEST",
        "0, 3, 1, INVALID_RECORD_STATE",
        "0, 9223372036854775807, 1, INVALID_RECORD_STATE"
    })
    void refusedAcknowledgementChangesNothing(long first, long last, String types, Errors error)
            throws IOException {
        create(1, 3);
        var session = open("a");
        session.fetch(3);

        int[] parsed = Stream.of(types.split(" ")).mapToInt(Integer::parseInt).toArray();
        assertThat(session.acknowledge(rawBatch(first, last, parsed))).isEqualTo(error);

        assertThat(queue.report().taken()).isEqualTo(3);
        assertThat(session.acknowledge(0, 2, ACCEPT)).isEqualTo(Errors.NONE);
        assertThat(queue.report().taken()).isZero();
    }

    @Test
    void requestOutsideItsSessionIsRefused() throws IOException {
        create(1, 1);
        var session = open("a");
        assertThat(session.errorOf(session.request(0).setShareSessionEpoch(1)))
                .isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
        assertThat(session.errorOf(session.request(0, batch(0, 0, ACCEPT)).setShareSessionEpoch(0)))
                .isEqualTo(Errors.INVALID_REQUEST);
        assertThat(session.errorOf(session.request(0).setMemberId(null)))
                .isEqualTo(Errors.INVALID_REQUEST);
        assertThat(session.errorOf(session.request(0).setGroupId("g".repeat(65))))
                .isEqualTo(Errors.INVALID_GROUP_ID);
        assertThat(session.errorOf(session.request(0).setShareSessionEpoch(0)))
                .isEqualTo(Errors.NONE);
        assertThat(session.errorOf(session.request(0).setShareSessionEpoch(2)))
                .isEqualTo(Errors.INVALID_SHARE_SESSION_EPOCH);
    }

    @Test
    void redeliveriesArriveInTheOrderOfTheirOffsets() throws IOException {
        create(1, 4);
        var session = open("a");
        session.fetch(3);
        session.acknowledge(2, 2, RELEASE);
        session.acknowledge(rawBatch(0, 0, 0));

        PartitionData again = session.fetch(3).get(0);

        assertThat(offsetsIn(again)).containsExactly(0L, 2L, 3L);
        assertThat(again.acquiredRecords())
                .map(one -> one.firstOffset() + "-" + one.lastOffset() + " " + one.deliveryCount())
                .containsExactly("0-0 2", "2-2 2", "3-3 1");
    }

    @Test
    void fetchFromManyPartitionsKeepsItsLimitAndServesAll() throws IOException {
        create(12, 2);
        var session = open("a");
        var served = new ArrayList<Integer>();

        while (served.size() < 24) {
            List<Integer> partitions =
                    session.fetch(2).stream()
                            .flatMap(
                                    one ->
                                            offsetsIn(one).stream()
                                                    .map(offset -> one.partitionIndex()))
                            .toList();
            assertThat(partitions).hasSizeBetween(1, 2);
            served.addAll(partitions);
        }

        assertThat(queue.report().taken()).isEqualTo(24);
        assertThat(queue.report().redelivered()).isZero();
    }

    @Test
    void largeRecordsOfManyPartitionsArriveThoughOneReplyCannotHoldThem() throws IOException {
        create(8, 0);
        // A fetch waits for memory only if it starts five takes before the first one ends.
        for (int i = 0; i < 40; i++) {
            walrus.put(topic + "@" + i % 8, Buffer.buffer(new byte[900_000]));
        }
        var session = open("a");

        long received = 0;
        while (received < 40) {
            received += session.fetch(8).stream().mapToLong(one -> offsetsIn(one).size()).sum();
        }

        assertThat(queue.report().taken()).isEqualTo(40);
        assertThat(queue.report().redelivered()).isZero();
    }

    @Test
    void waitingFetchGetsARecordFromAnyPartition() throws IOException {
        create(3, 0);
        var session = open("a");
        session.client.send(session.request(1), 2);
        await().until(() -> queue.report().lastTakeMillis() != null);

        walrus.put(topic + "@2", Buffer.buffer("news"));

        assertThat(partitionsOf(session.client.receive(ShareFetchResponseData.class)))
                .filteredOn(one -> !offsetsIn(one).isEmpty())
                .map(PartitionData::partitionIndex)
                .containsExactly(2);
    }

    @Test
    void waitingFetchGetsADelayedRecordWhenItIsDue() throws IOException {
        create(1, 0);
        Instant due = Instant.ofEpochMilli(System.currentTimeMillis() + 500);
        walrus.appendRecord(topic, TopicRecord.of(null, "later").withNotBefore(due));

        assertThat(offsetsIn(open("a").fetch(1).get(0))).containsExactly(0L);
        assertThat(Instant.now()).isAfterOrEqualTo(due);
    }

    /** A connection allows no bytes while its user is above a quota. */
    @Test
    void fetchThatAllowsNoBytesTakesNothing() throws IOException {
        create(1, 1);
        var session = open("a");

        assertThat(session.errorOf(session.request(1).setMaxBytes(0))).isEqualTo(Errors.NONE);

        assertThat(queue.report().taken()).isZero();
        assertThat(offsetsIn(session.fetch(1).get(0))).containsExactly(0L);
    }

    @Test
    void fetchFromADeletedTopicIsRefused() throws IOException {
        create(1, 1);
        var session = open("a");
        walrus.delete(topic);

        assertThat(Errors.forCode(session.fetch(1).get(0).errorCode()))
                .isEqualTo(Errors.UNKNOWN_TOPIC_ID);
    }

    @Test
    void configsLimitTheLocksAndForbidRenewals() throws Exception {
        create(1, 150);
        walrus.group(topic, "strict").create(new TopicGroupOptions());
        KafkaCluster.configureGroup(
                NODE.admin(),
                "strict",
                Map.of(
                        "share.partition.max.record.locks", "100",
                        "share.renew.acknowledge.enable", "false"));
        var session = open("a");
        session.group = "strict";

        assertThat(offsetsIn(session.fetch(150).get(0))).hasSize(100);
        var renewal =
                session.request(0, batch(0, 0, RENEW))
                        .setIsRenewAck(true)
                        .setMaxBytes(0)
                        .setMaxWaitMs(0);
        var reply = session.client.call(renewal, 2, ShareFetchResponseData.class);
        assertThat(partitionsOf(reply).get(0).acknowledgeErrorMessage())
                .contains("share.renew.acknowledge.enable");
    }

    @Test
    void lostConnectionGivesItsRecordsBack() throws IOException {
        create(1, 2);
        var lost = open("a");
        lost.fetch(2);

        lost.client.close();

        assertThat(open("b").fetch(2).get(0).acquiredRecords())
                .map(one -> (int) one.deliveryCount())
                .containsExactly(2);
    }

    @Test
    void receiptOfADeletedQueueDoesNotTouchItsSuccessor() throws IOException {
        create(1, 1);
        var old = open("a");
        old.fetch(1);
        queue.delete();
        queue.create(new TopicGroupOptions());
        open("b").fetch(1);

        assertThat(old.acknowledge(0, 0, ACCEPT)).isEqualTo(Errors.INVALID_RECORD_STATE);
        assertThat(queue.report().taken()).isOne();
    }

    @Test
    void consumerWithoutRoomTakesNothingAndBlocksNobody() throws IOException {
        create(1, 2_000);
        walrus.put(topic, Buffer.buffer("one more"));
        var full = open("a");
        assertThat(offsetsIn(full.fetch(2_000).get(0))).hasSize(2_000);

        assertThat(offsetsIn(full.fetch(1).get(0))).isEmpty();
        assertThat(offsetsIn(open("b").fetch(1).get(0))).containsExactly(2_000L);
    }

    @Test
    void sessionBeyondTheMemoryIsRefusedAndKeepsNone() throws IOException {
        create(1, 0);
        var greedy = open("a");
        ShareFetchRequestData huge = greedy.request(0).setMaxWaitMs(0);
        FetchTopic unknown = new FetchTopic().setTopicId(new Uuid(1, 1));
        IntStream.range(0, 5_000)
                .forEach(
                        index ->
                                unknown.partitions()
                                        .add(new FetchPartition().setPartitionIndex(index)));
        huge.topics().add(unknown);

        assertThat(greedy.errorOf(huge)).isEqualTo(Errors.SHARE_SESSION_LIMIT_REACHED);
        var modest = open("b");
        assertThat(modest.errorOf(modest.request(0))).isEqualTo(Errors.NONE);
    }

    private void create(int partitions, int entriesEach) {
        walrus.setPartitions(topic, partitions);
        queue.create(new TopicGroupOptions());
        for (int index = 0; entriesEach > 0 && index < partitions; index++) {
            walrus.appendBatch(
                    topic + "@" + index, Collections.nCopies(entriesEach, Buffer.buffer("entry")));
        }
    }

    private RawShareSession open(String member) throws IOException {
        return new RawShareSession(NODE.connect(1), topic, member);
    }
}
