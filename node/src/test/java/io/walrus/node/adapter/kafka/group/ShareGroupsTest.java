package io.walrus.node.adapter.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.BlockingClient;
import io.walrus.client.BlockingGroup;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroupOptions;
import io.walrus.node.adapter.kafka.KafkaCluster;
import io.walrus.protocol.Command;
import io.walrus.protocol.TopicRecord;
import io.walrus.report.GroupReport;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ShareGroupDescription;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.InvalidGroupIdException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Kafka's share consumer and admin client, against three nodes. Each test has its own topic, and a
 * group of the same name.
 */
@Tag("slow")
final class ShareGroupsTest {
    @RegisterExtension static final KafkaCluster CLUSTER = KafkaCluster.nodes(3);

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String DELIVERY_LIMIT = "share.delivery.count.limit";
    private static final String MODE = "share.acknowledgement.mode";

    private final Admin admin = CLUSTER.admin();
    private final BlockingClient walrus = CLUSTER.walrus().blocking();

    @Test
    void consumersShareSeveralTopicsAndPartitionsFromTheirEnd() throws Exception {
        walrus.setPartitions("mail", 6);
        topicWith("post", "too early");
        var first = CLUSTER.shareConsumer("mail", "mail", "max.poll.records", 7);
        var second = CLUSTER.shareConsumer("mail", "mail");
        first.subscribe(List.of("mail", "post"));
        var received = new ArrayList<ConsumerRecord<String, String>>();
        until(() -> queuesOf("mail").size() == 7, received, first, second);

        var producer = CLUSTER.producer("compression.type", "lz4");
        for (int i = 0; i < 300; i++) {
            var record =
                    new ProducerRecord<>(
                            i % 10 == 0 ? "post" : "mail",
                            null,
                            1_000L + i,
                            "key " + i,
                            "value " + i);
            record.headers().add("n", new byte[] {(byte) i});
            var _ = producer.send(record);
        }
        producer.flush();
        until(() -> received.size() >= 300 && lagOf("mail") == 0, received, first, second);

        assertThat(received)
                .extracting(
                        ConsumerRecord::key,
                        ConsumerRecord::value,
                        ConsumerRecord::timestamp,
                        one -> one.headers().lastHeader("n").value()[0],
                        ConsumerRecord::deliveryCount)
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, 300)
                                .mapToObj(
                                        i ->
                                                tuple(
                                                        "key " + i,
                                                        "value " + i,
                                                        1_000L + i,
                                                        (byte) i,
                                                        Optional.of((short) 1)))
                                .toList());
        GroupReport queue = walrus.group("mail", "mail").report();
        assertThat(queue.maxDeliveries()).isEqualTo(5);
        assertThat(queue.deadLetterTopic()).isEqualTo("mail.mail.dead");
    }

    @Test
    void releasedRecordIsRedeliveredAndRejectedOneIsADeadLetterThatCanBeRedriven()
            throws Exception {
        BlockingGroup queue =
                queueWith("jobs", new TopicGroupOptions(), "accept", "release", "reject", "renew");
        var consumer = CLUSTER.shareConsumer("jobs", "jobs", MODE, "explicit");

        take(consumer, 4)
                .forEach(
                        one ->
                                consumer.acknowledge(
                                        one,
                                        AcknowledgeType.valueOf(
                                                one.value().toUpperCase(Locale.ROOT))));
        assertThat(consumer.commitSync().values()).containsExactly(Optional.empty());
        assertThat(queue.report().deadLetters()).isOne();
        assertThat(CLUSTER.consume("jobs.jobs.dead", 1).get(0).value())
                .contains("rejected by a share consumer")
                .endsWith("\nreject");

        assertThat(queue.redrive()).isOne();
        assertThat(accept(consumer, 3))
                .extracting(
                        ConsumerRecord::offset,
                        ConsumerRecord::value,
                        one -> one.deliveryCount().orElseThrow().intValue())
                .containsExactlyInAnyOrder(
                        tuple(1L, "release", 2), tuple(2L, "reject", 1), tuple(3L, "renew", 1));
        assertThat(lagOf("jobs")).isZero();
    }

    @Test
    void acknowledgementsOfOneCommitApplyToTheirOwnPartitions() throws Exception {
        List<String> topics = List.of("left", "right");
        for (String topic : topics) {
            walrus.setPartitions(topic, 3);
            walrus.group(topic, "mixed").create(new TopicGroupOptions());
            walrus.put(topic + "@0", Buffer.buffer("ACCEPT"));
            walrus.put(topic + "@1", Buffer.buffer("RELEASE"));
            walrus.put(topic + "@2", Buffer.buffer("REJECT"));
        }
        var consumer = CLUSTER.shareConsumer("mixed", "left", MODE, "explicit");
        consumer.subscribe(topics);

        var received = new ArrayList<ConsumerRecord<String, String>>();
        while (received.size() < 8) {
            for (var one : next(consumer)) {
                received.add(one);
                boolean isFirst = one.deliveryCount().orElseThrow() == 1;
                consumer.acknowledge(
                        one,
                        isFirst ? AcknowledgeType.valueOf(one.value()) : AcknowledgeType.ACCEPT);
            }
            assertThat(consumer.commitSync().values()).containsOnly(Optional.empty());
        }

        assertThat(lagOf("mixed")).isZero();
        for (String topic : topics) {
            assertThat(received)
                    .filteredOn(one -> one.topic().equals(topic))
                    .extracting(ConsumerRecord::value)
                    .containsExactlyInAnyOrder("ACCEPT", "RELEASE", "RELEASE", "REJECT");
            assertThat(walrus.group(topic, "mixed").report().deadLetters()).isOne();
        }
    }

    @Test
    void configsSetTheStartTheLockAndTheDeliveryLimit() throws Exception {
        topicWith("poison", "crashes its consumer");
        KafkaCluster.configureGroup(
                admin,
                "poison",
                Map.of(
                        "share.auto.offset.reset",
                        "by_duration:PT1H",
                        "share.delivery.count.limit",
                        "2",
                        "share.record.lock.duration.ms",
                        "45000"));

        for (short delivery = 1; delivery <= 2; delivery++) {
            var consumer = CLUSTER.shareConsumer("poison", "poison", MODE, "explicit");
            assertThat(take(consumer, 1).get(0).deliveryCount()).contains(delivery);
            assertThat(consumer.acquisitionLockTimeoutMs()).contains(45_000);
            consumer.close();
        }

        await().atMost(PATIENCE)
                .until(() -> walrus.group("poison", "poison").report().deadLetters() == 1);
    }

    @Test
    void consumerThatClosesAtABadRecordBuriesNoneOfOtherPartitions() throws Exception {
        walrus.setPartitions("spread", 9);
        for (int i = 0; i < 9; i++) {
            walrus.appendRecord("spread@" + i, TopicRecord.of(null, i == 8 ? "bad" : "good"));
        }
        BlockingGroup queue = walrus.group("spread", "spread");
        queue.create(new TopicGroupOptions().setDeliveriesMax(2));
        for (int held = 0; held < 9; ) {
            held += queue.take(new TakeOptions().setHoldMillis(2_000).setWaitMillis(1_000)).size();
        }

        var consumer = CLUSTER.shareConsumer("spread", "spread", MODE, "explicit");
        for (int seen = 0; seen < 9; seen++) {
            ConsumerRecord<String, String> only = take(consumer, 1).get(0);
            if (only.value().equals("bad")) {
                consumer.close();
                consumer = CLUSTER.shareConsumer("spread", "spread", MODE, "explicit");
            } else {
                consumer.acknowledge(only);
                assertThat(consumer.commitSync().values()).containsOnly(Optional.empty());
            }
        }

        await().atMost(PATIENCE).until(() -> queue.report().deadLetters() == 1);
    }

    @Test
    void durationStartsAtTheTimestampsOfTheRecords() throws Exception {
        walrus.register("mirrored");
        var producer = CLUSTER.producer();
        for (int hours : new int[] {48, 2, 0}) {
            long timestamp = Instant.now().minus(Duration.ofHours(hours)).toEpochMilli();
            producer.send(new ProducerRecord<>("mirrored", 0, timestamp, "key", hours + " h"))
                    .get();
        }
        KafkaCluster.configureGroup(
                admin, "mirrored", Map.of("share.auto.offset.reset", "by_duration:PT1H"));

        assertThat(next(CLUSTER.shareConsumer("mirrored", "mirrored")))
                .extracting(ConsumerRecord::value)
                .containsExactly("0 h");
    }

    @Test
    void deliveryLimitFollowsItsConfigWhenThatIsChangedOrRemoved() throws Exception {
        BlockingGroup queue = queueWith("limited", new TopicGroupOptions(), "job");
        KafkaCluster.configureGroup(admin, "limited", Map.of(DELIVERY_LIMIT, "2"));
        var consumer = CLUSTER.shareConsumer("limited", "limited");
        until(() -> queue.report().maxDeliveries() == 2, new ArrayList<>(), consumer);
        consumer.close();

        KafkaCluster.configureGroup(admin, "limited", Map.of(DELIVERY_LIMIT, "3"));
        assertThat(queue.report().maxDeliveries()).isEqualTo(3);

        var removal =
                new AlterConfigOp(new ConfigEntry(DELIVERY_LIMIT, ""), AlterConfigOp.OpType.DELETE);
        admin.incrementalAlterConfigs(
                        Map.of(
                                new ConfigResource(ConfigResource.Type.GROUP, "limited"),
                                List.of(removal)))
                .all()
                .get();
        assertThat(queue.report().maxDeliveries()).isEqualTo(5);
    }

    @Test
    void onlyTheRecordThatEndsItsConsumersBecomesADeadLetter() {
        BlockingGroup queue = queueWith("crashing", new TopicGroupOptions().setDeliveriesMax(3));
        walrus.appendBatch(
                "crashing",
                IntStream.range(0, 40).mapToObj(i -> Buffer.buffer("job " + i)).toList());
        var done = new HashSet<String>();

        for (int crashes = 0; crashes < 3; crashes++) {
            try (var consumer = CLUSTER.shareConsumer("crashing", "crashing", MODE, "explicit")) {
                List<ConsumerRecord<String, String>> records = next(consumer);
                while (records.stream().noneMatch(one -> one.value().equals("job 3"))) {
                    records.forEach(consumer::acknowledge);
                    records.forEach(one -> done.add(one.value()));
                    records = next(consumer);
                }
            }
        }
        var last = CLUSTER.shareConsumer("crashing", "crashing", MODE, "explicit");
        accept(last, 39 - done.size()).forEach(one -> done.add(one.value()));

        assertThat(done).hasSize(39).doesNotContain("job 3");
        await().atMost(PATIENCE).until(() -> queue.report().deadLetters() == 1);
    }

    /** Waiting out the fetches at the other brokers would take longer than the test's patience. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void consumerWithARecordLimitDoesNotWaitAtBrokersWithoutWork(boolean hasSeveralTopics) {
        String group = "skewed-" + hasSeveralTopics;
        List<String> topics =
                IntStream.range(0, hasSeveralTopics ? 3 : 1).mapToObj(i -> group + i).toList();
        for (String topic : topics) {
            walrus.setPartitions(topic, hasSeveralTopics ? 1 : 3);
            walrus.group(topic, group).create(new TopicGroupOptions());
        }
        walrus.appendBatch(topics.get(0) + "@0", Collections.nCopies(100, Buffer.buffer("job")));
        var consumer =
                CLUSTER.shareConsumer(
                        group,
                        topics.get(0),
                        "share.acquire.mode",
                        "record_limit",
                        "max.poll.records",
                        1,
                        "fetch.max.wait.ms",
                        2_000);
        consumer.subscribe(topics);

        var received = new ArrayList<ConsumerRecord<String, String>>();
        until(() -> received.size() >= 100, received, consumer);

        assertThat(received).extracting(ConsumerRecord::offset).doesNotHaveDuplicates();
    }

    @Test
    void nativeWorkerAndShareConsumerKeepTheOrderOfAKeyAndItsDelays() {
        BlockingGroup queue = queueWith("keyed", new TopicGroupOptions().setOrderedByKey(true));
        walrus.appendRecords(
                "keyed",
                List.of(
                        TopicRecord.of("a", "a1"), TopicRecord.of("a", "a2"),
                        TopicRecord.of("later", "delayed")
                                        .withNotBefore(Instant.now().plusSeconds(3_600)),
                                TopicRecord.of("b", "b1")));
        List<TakenEntry> taken = queue.take(new TakeOptions().setEntriesMax(1));
        var consumer = CLUSTER.shareConsumer("keyed", "keyed", MODE, "explicit");

        assertThat(accept(consumer, 1)).extracting(ConsumerRecord::value).containsExactly("b1");
        queue.acknowledge(taken);
        assertThat(accept(consumer, 1)).extracting(ConsumerRecord::value).containsExactly("a2");
        assertThat(queue.report().delayed()).isOne();
    }

    @Test
    void abortedRecordsAreSkipped() throws Exception {
        queueWith("ledger", new TopicGroupOptions());
        var producer = CLUSTER.producer("transactional.id", "ledger");
        producer.initTransactions();
        for (String value : List.of("first", "aborted", "last")) {
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("ledger", value)).get();
            if (value.equals("aborted")) {
                producer.abortTransaction();
            } else {
                producer.commitTransaction();
            }
        }

        assertThat(accept(CLUSTER.shareConsumer("ledger", "ledger", MODE, "explicit"), 2))
                .extracting(ConsumerRecord::offset, ConsumerRecord::value)
                .containsExactly(tuple(0L, "first"), tuple(4L, "last"));
    }

    @Test
    void rolloversRedeliverNothing() {
        queueWith("rolling", new TopicGroupOptions());
        var consumer = CLUSTER.shareConsumer("rolling", "rolling", "metadata.max.age.ms", 10);
        var received = new ArrayList<ConsumerRecord<String, String>>();

        for (int i = 1; i <= 6; i++) {
            int count = i;
            walrus.appendRecord("rolling", TopicRecord.of(null, "value " + i));
            until(() -> received.size() >= count, received, consumer);
            KafkaCluster.await(CLUSTER.walrus().send(new Command.Roll("rolling")));
        }
        until(() -> lagOf("rolling") == 0, received, consumer);

        assertThat(received)
                .extracting(ConsumerRecord::offset)
                .containsExactly(0L, 1L, 2L, 3L, 4L, 5L);
        assertThat(
                        Set.copyOf(
                                KafkaCluster.await(CLUSTER.walrus().topicState("rolling"))
                                        .segmentLeaders()
                                        .values()))
                .hasSize(1);
    }

    @Test
    void adminClientListsDescribesMovesAndDeletesAQueue() throws Exception {
        queueWith("tasks", new TopicGroupOptions(), "zero", "one", "two");
        var partition = new TopicPartition("tasks", 0);
        assertThat(listed()).containsEntry("tasks", Optional.of(GroupState.EMPTY));
        assertThat(admin.listGroups(ListGroupsOptions.forConsumerGroups()).all().get()).isEmpty();

        var consumer =
                CLUSTER.shareConsumer("tasks", "tasks", MODE, "explicit", "client.id", "worker");
        accept(consumer, 3);
        ShareGroupDescription described =
                admin.describeShareGroups(List.of("tasks")).all().get().values().iterator().next();
        assertThat(described.members())
                .extracting(
                        member -> member.clientId(),
                        member -> member.assignment().topicPartitions())
                .containsExactly(tuple("worker", Set.of(partition)));
        assertThat(listed()).containsEntry("tasks", Optional.of(GroupState.STABLE));
        assertThatThrownBy(
                        () ->
                                admin.alterShareGroupOffsets("tasks", Map.of(partition, 1L))
                                        .all()
                                        .get())
                .hasCauseInstanceOf(GroupNotEmptyException.class);
        assertThatThrownBy(() -> admin.deleteShareGroups(List.of("tasks")).all().get())
                .hasCauseInstanceOf(GroupNotEmptyException.class);
        consumer.close();

        admin.alterShareGroupOffsets("tasks", Map.of(partition, 1L)).all().get();
        assertThat(queuesOf("tasks").values())
                .extracting(SharePartitionOffsetInfo::startOffset, SharePartitionOffsetInfo::lag)
                .containsExactly(tuple(1L, Optional.of(2L)));

        admin.deleteShareGroupOffsets("tasks", Set.of("tasks")).all().get();
        assertThat(queuesOf("tasks")).isEmpty();

        admin.alterShareGroupOffsets("tasks", Map.of(partition, 2L)).all().get();
        assertThat(lagOf("tasks")).isOne();
        admin.deleteShareGroups(List.of("tasks")).all().get();
        assertThatThrownBy(() -> admin.describeShareGroups(List.of("tasks")).all().get())
                .hasCauseInstanceOf(GroupIdNotFoundException.class);
    }

    @Test
    void queueOfNativeWorkersIsSafeFromKafkasCleanUp() throws Exception {
        BlockingGroup queue = queueWith("busy", new TopicGroupOptions(), "work");
        queue.take(new TakeOptions());

        assertThat(admin.listGroups().all().get())
                .map(GroupListing::groupId)
                .doesNotContain("busy");
        assertThatThrownBy(() -> admin.deleteConsumerGroups(List.of("busy")).all().get())
                .hasCauseInstanceOf(GroupIdNotFoundException.class);
        Map<TopicPartition, Long> end = Map.of(new TopicPartition("busy", 0), 1L);
        assertThat(
                        List.of(
                                admin.deleteShareGroupOffsets("busy", Set.of("busy")).all(),
                                admin.alterShareGroupOffsets("busy", end).all()))
                .allSatisfy(
                        change ->
                                assertThatThrownBy(change::get)
                                        .hasCauseInstanceOf(GroupNotEmptyException.class));
        assertThat(queue.report().taken()).isOne();
    }

    @Test
    void groupIdThatNoQueueCanHaveIsRefusedWithTheRule() {
        var consumer = CLUSTER.shareConsumer("my workers", "mail");

        assertThatThrownBy(() -> take(consumer, 1))
                .isInstanceOf(InvalidGroupIdException.class)
                .hasMessageContaining("must be 1 to 64 letters");
    }

    private void topicWith(String topic, String... values) {
        walrus.register(topic);
        Stream.of(values).forEach(value -> walrus.appendRecord(topic, TopicRecord.of(null, value)));
    }

    private BlockingGroup queueWith(String name, TopicGroupOptions options, String... values) {
        topicWith(name, values);
        BlockingGroup queue = walrus.group(name, name);
        queue.create(options);

        return queue;
    }

    private Map<String, Optional<GroupState>> listed() throws Exception {
        return admin.listGroups(ListGroupsOptions.forShareGroups()).all().get().stream()
                .collect(Collectors.toMap(GroupListing::groupId, GroupListing::groupState));
    }

    private Map<TopicPartition, SharePartitionOffsetInfo> queuesOf(String group) throws Exception {
        return admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo(group)
                .get();
    }

    private long lagOf(String group) throws Exception {
        return queuesOf(group).values().stream().mapToLong(one -> one.lag().orElseThrow()).sum();
    }

    private static List<ConsumerRecord<String, String>> next(
            ShareConsumer<String, String> consumer) {
        var records = new ArrayList<ConsumerRecord<String, String>>();
        until(() -> !records.isEmpty(), records, consumer);
        return records;
    }

    /** Returns the next records, which must all arrive in one poll. */
    private static List<ConsumerRecord<String, String>> take(
            ShareConsumer<String, String> consumer, int count) {
        List<ConsumerRecord<String, String>> records = next(consumer);
        assertThat(records).hasSize(count);
        return records;
    }

    private static List<ConsumerRecord<String, String>> accept(
            ShareConsumer<String, String> consumer, int count) {
        var accepted = new ArrayList<ConsumerRecord<String, String>>();
        while (accepted.size() < count) {
            List<ConsumerRecord<String, String>> records = next(consumer);
            records.forEach(consumer::acknowledge);
            assertThat(consumer.commitSync().values()).containsOnly(Optional.empty());
            accepted.addAll(records);
        }
        return accepted;
    }

    @SafeVarargs
    private static void until(
            Callable<Boolean> condition,
            List<ConsumerRecord<String, String>> received,
            ShareConsumer<String, String>... consumers) {
        await().atMost(PATIENCE)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .until(
                        () -> {
                            for (ShareConsumer<String, String> consumer : consumers) {
                                consumer.poll(Duration.ofMillis(20)).forEach(received::add);
                            }
                            return condition.call();
                        });
    }
}
