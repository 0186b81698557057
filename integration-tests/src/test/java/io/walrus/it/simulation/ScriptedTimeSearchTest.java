package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.BatchCodec;
import io.walrus.internal.WholeBatch;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.node.segment.compaction.CleanerOptions;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.Verb;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What Kafka's lookups by time find, and how much they read for it. */
final class ScriptedTimeSearchTest {

    private static final String TOPIC = Script.TOPIC;
    private static final long MAX = ListOffsetsRequest.MAX_TIMESTAMP;
    private static final int UNCOMMITTED = 0;
    private static final int COMMITTED = 1;

    /** At this rate of compression, a sealed segment has no stored index for half a minute. */
    private static final int SLOWLY = 20_000;

    private record Dated(long offset, long millis) {
        static final Dated NONE = new Dated(-1, -1);
    }

    private Timeline time = new Timeline(1, Optional.empty());

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void everyNodeFindsWhatAScanOfTheFetchedRecordsFinds(int seed) {
        time = new Timeline(seed, Optional.empty());
        run(
                seed == 1 ? SLOWLY : 1 << 20,
                topic -> {
                    Script script = topic.script;
                    topic.appendAnything(25);
                    topic.compareWithScan();

                    topic.producer.append(TOPIC, topic.nativeRecord(topic.anyTime()));
                    topic.produce(Compression.lz4().build(), 10, topic.now() + 50_000);
                    topic.compareWithScan();
                    topic.producer.abort();

                    script.clients.insist(new RecordCommand.Trim(TOPIC, time.between(20, 60)));
                    topic.compareWithScan();

                    topic.restart(List.of(script.cluster.leaderOf(TOPIC)), Machine::kill);
                    topic.appendAnything(15);
                    topic.compareWithScan();

                    Machine follower = script.replicas().get(1);
                    topic.restart(List.of(follower), Machine::shutDown);
                    topic.appendAnything(10);
                    script.clients.insist(new Command.Roll(TOPIC));
                    topic.appendAnything(10);
                    topic.restart(script.cluster.machines, Machine::shutDown);
                    topic.compareWithScan();

                    script.compact();
                    assertThat(time.runUntil(() -> script.topic().wasCompacted(), 60_000)).isTrue();
                    time.runFor(5_000);
                    topic.compareWithScan();
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "failover", "restart", "crash"})
    void lookupReadsLittleOfASegmentWithoutAStoredIndex(String after) {
        run(
                SLOWLY,
                topic -> {
                    Script script = topic.script;
                    for (int i = 1; i <= 60; i++) {
                        topic.produce(Compression.lz4().build(), 40, 1_000L * i);
                    }
                    // The marker is later than every record.
                    topic.producer.append(TOPIC, topic.nativeRecord(500));
                    topic.producer.commit();
                    List<Machine> all = script.cluster.machines;
                    switch (after) {
                        case "failover" ->
                                topic.restart(
                                        List.of(script.cluster.leaderOf(TOPIC)), Machine::kill);
                        case "restart" -> topic.restart(all, Machine::shutDown);
                        case "crash" -> {
                            topic.restart(all, Machine::kill);
                            all.forEach(one -> topic.find(one, 1, UNCOMMITTED));
                        }
                        default -> {}
                    }
                    topic.expectLittleReading(after.equals("failover"));
                });
    }

    @Test
    void sealAfterACrashDoesNotWaitForTheReadThatMeasuresTheSegment() {
        Script.run(
                time,
                () ->
                        new Script(
                                time,
                                1,
                                Backend.FILE_CHANNEL,
                                Setup.Rewriting.AS_IN_PRODUCTION,
                                cluster -> cluster.segmentBytes = 16 << 20),
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.INTEGRITY);

                    script.append(Collections.nCopies(100, "x".repeat(50_000)));
                    Machine only = script.cluster.leaderOf(TOPIC);
                    var wasMeasured = new ArrayList<Boolean>();
                    script.cluster.consensus.whenApplied(
                            command -> {
                                if (script.segment(1).count().isPresent()) {
                                    wasMeasured.add(script.segment(1).size().isPresent());
                                }
                            });
                    only.kill();
                    only.start();
                    time.runFor(15_000);

                    assertThat(wasMeasured).startsWith(false).endsWith(true);
                    assertThat(script.segment(1).size().orElseThrow().bytes())
                            .isBetween(5_000_000L, 5_100_000L);
                });
    }

    @Test
    void leaderIndexesTheCompressedRecordsOfANativeClient() {
        run(
                SLOWLY,
                topic -> {
                    for (int i = 1; i <= 60; i++) {
                        topic.appendBatch(topic.script.cluster.leaderOf(TOPIC), 40, 1_000L * i);
                    }
                    topic.expectLittleReading(false);
                });
    }

    @Test
    void requestSearchesSeveralPartitionsAtOnce() {
        run(
                SLOWLY,
                topic -> {
                    Script script = topic.script;
                    script.clients.insist(new RecordCommand.Partitions("wide", 12));
                    var wanted = new ListOffsetsRequestData.ListOffsetsTopic().setName("wide");
                    for (int i = 0; i < 12; i++) {
                        String name = "wide@" + i;
                        Buffer record = RecordFormat.encode(topic.nativeRecord(i));
                        script.clients.insist(
                                new RecordCommand.Append(name, 0, 0, 0, List.of(record)));
                        wanted.partitions()
                                .add(
                                        new ListOffsetsPartition()
                                                .setPartitionIndex(i)
                                                .setTimestamp(MAX));
                    }
                    time.runFor(500);
                    List<Node> nodes = script.cluster.serving();
                    List<Runnable> releases =
                            nodes.stream().map(node -> node.holdPeerReplies(Verb.TIMEIN)).toList();

                    var request = new ListOffsetsRequestData().setTopics(List.of(wanted));
                    var reply =
                            topic.ports.connect(1).send(request, 7, ListOffsetsResponseData.class);
                    time.runFor(100);

                    assertThat(
                                    nodes.stream()
                                            .mapToInt(node -> node.peerRequests(Verb.TIMEIN))
                                            .sum())
                            .isGreaterThan(1);
                    releases.forEach(Runnable::run);
                    assertThat(
                                    script.clients
                                            .await(reply)
                                            .orElseThrow()
                                            .topics()
                                            .get(0)
                                            .partitions())
                            .hasSize(12)
                            .allMatch(found -> found.timestamp() == found.partitionIndex());
                });
    }

    private void run(long packedBytesPerSecond, Consumer<Topic> steps) {
        var packing = new PackOptions(packedBytesPerSecond, 1_000, 0, 2, true);
        var setup =
                new Setup(
                        3,
                        FsyncPolicy.each(),
                        Backend.FILE_CHANNEL,
                        100_000,
                        Setup.Risk.NONE,
                        Setup.Rebalancing.OFF,
                        0,
                        new Setup.Rewriting(packing, 0, CleanerOptions.DEFAULTS));
        Script.run(
                time,
                () -> new Script(time, setup, cluster -> {}),
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.INTEGRITY);
                    var topic = new Topic(script);
                    time.runFor(500);
                    steps.accept(topic);
                });
    }

    private final class Topic {
        final Script script;
        final ScriptedProducer producer;
        final KafkaPorts ports;

        Topic(Script script) {
            this.script = script;
            this.ports = new KafkaPorts(script.cluster);
            this.producer = new ScriptedProducer(script, "a");
        }

        long now() {
            return script.cluster.serving().get(0).process().currentTimeMillis();
        }

        /** Returns a time around the present or long before it, with many repetitions. */
        long anyTime() {
            return (time.chance(0.5) ? now() / 1_000 : 30) * 1_000 + 100L * time.between(0, 9);
        }

        void appendAnything(int times) {
            for (int i = 0; i < times; i++) {
                int count = time.between(1, 20);
                switch (time.between(0, 5)) {
                    case 0 -> produce(Compression.NONE, count, anyTime());
                    case 1 -> produce(Compression.lz4().build(), count, anyTime());
                    case 2 -> produce(Compression.NONE, count, -1);
                    case 3 -> appendBatch(script.cluster.anyMachine(), count, anyTime());
                    case 4 -> appendBatch(script.cluster.anyMachine(), count, -1);
                    default -> {
                        producer.append(TOPIC, nativeRecord(anyTime()));
                        producer.end(time.chance(0.5));
                    }
                }
            }
        }

        /** Sends records that are dated shortly after a time, or not at all if that is -1. */
        void produce(Compression compression, int count, long millis) {
            SimpleRecord[] records =
                    Stream.generate(() -> new SimpleRecord(near(millis), key(), value()))
                            .limit(count)
                            .toArray(SimpleRecord[]::new);
            var data =
                    new ProduceRequestData.PartitionProduceData()
                            .setRecords(MemoryRecords.withRecords(compression, records));
            var request = new ProduceRequestData().setAcks((short) -1);
            request.topicData()
                    .add(
                            new ProduceRequestData.TopicProduceData()
                                    .setName(TOPIC)
                                    .setPartitionData(List.of(data)));
            var reply = ask(leader(), request, 12, ProduceResponseData.class);
            assertThat(reply.responses().iterator().next().partitionResponses().get(0).errorCode())
                    .isZero();
        }

        /** Likewise, as the native client does. */
        void appendBatch(Machine through, int count, long millis) {
            List<ByteBuffer> records =
                    Stream.generate(() -> RecordFormat.encode(nativeRecord(near(millis))))
                            .map(encoded -> ByteBuffer.wrap(encoded.getBytes()))
                            .limit(count)
                            .toList();
            Buffer batch = WholeBatch.of(records, true, BatchCodec.LZ4).appendTo(Buffer.buffer());
            var append = new BatchCommand.Append(TOPIC, 0, 0, 0, Optional.empty(), batch);
            assertThat(script.clients.await(script.clients.connect(through).send(append)))
                    .isInstanceOf(Reply.Place.class);
        }

        TopicRecord nativeRecord(long millis) {
            TopicRecord record =
                    TopicRecord.of(Buffer.buffer(value())).withKey(Buffer.buffer(key()));
            return millis < 0 ? record : record.withTimestamp(Instant.ofEpochMilli(millis));
        }

        private long near(long millis) {
            return millis < 0 ? millis : millis + time.between(0, 5);
        }

        private byte[] key() {
            return new byte[] {(byte) time.between(0, 100)};
        }

        /** Half of it can be compressed. */
        private byte[] value() {
            var noise = new byte[150];
            time.random().nextBytes(noise);
            return ByteBuffer.allocate(300).put(noise).array();
        }

        void restart(List<Machine> machines, Consumer<Machine> stop) {
            time.runFor(200);
            machines.forEach(stop);
            time.runFor(3_000);
            machines.forEach(Machine::start);
            new Convergence(script.cluster).await();
            assertThat(time.runUntil(this::isRecovered, 30_000)).isTrue();
            time.runFor(2_000);
        }

        private boolean isRecovered() {
            return script.topic().segments().stream()
                    .map(SegmentMetadata::state)
                    .noneMatch(SegmentState.SEALING::equals);
        }

        void compareWithScan() {
            time.runFor(200);
            List<Dated> all = fetchAll();
            for (int isolation : List.of(UNCOMMITTED, COMMITTED)) {
                long end = find(leader(), ListOffsetsRequest.LATEST_TIMESTAMP, isolation).offset();
                List<Dated> visible = all.stream().filter(one -> one.offset() < end).toList();
                for (Machine machine : script.cluster.machines) {
                    assertThat(find(machine, MAX, isolation)).isEqualTo(latestOf(visible));
                    for (int i = 0; i < 8; i++) {
                        Dated near = i == 0 ? latestOf(all) : time.oneOf(all);
                        long millis = Math.max(0, near.millis() + time.between(0, 1));
                        assertThat(find(machine, millis, isolation))
                                .as("the first record since %d", millis)
                                .isEqualTo(firstOf(visible, millis));
                    }
                }
            }
        }

        /**
         * @param skipsFormerLeader whether the segment's first leader has lost its index
         */
        void expectLittleReading(boolean skipsFormerLeader) {
            int former = script.topic().firstSegment().leaderNode();
            var found = new ArrayList<Dated>();
            var bytes = new ArrayList<Long>();
            List<Machine> asked =
                    script.cluster.machines.stream()
                            .filter(machine -> !skipsFormerLeader || machine.id != former)
                            .toList();
            for (Machine machine : asked) {
                for (long millis : List.of(MAX, 50_000L, 70_000L)) {
                    long before = bytesRead();
                    found.add(find(machine, millis, COMMITTED));
                    bytes.add(bytesRead() - before);
                }
            }
            long before = bytesRead();
            List<Dated> all = fetchAll();
            long scanBytes = bytesRead() - before;

            assertThat(script.cluster.serving())
                    .flatMap(Node::streams)
                    .filteredOn(stream -> stream.toString().startsWith("e." + TOPIC))
                    .hasSize(3);
            assertThat(scanBytes).isGreaterThan(300_000);
            assertThat(bytes).allSatisfy(read -> assertThat(read).isLessThan(scanBytes / 2));
            assertThat(found.stream().distinct())
                    .containsExactly(latestOf(all), firstOf(all, 50_000), Dated.NONE);
        }

        private long bytesRead() {
            return script.cluster.machines.stream().mapToLong(one -> one.disk().bytesRead()).sum();
        }

        private static Dated firstOf(List<Dated> records, long millis) {
            return records.stream()
                    .filter(one -> one.millis() >= millis)
                    .findFirst()
                    .orElse(Dated.NONE);
        }

        private static Dated latestOf(List<Dated> records) {
            Dated any = records.stream().max(Comparator.comparingLong(Dated::millis)).orElseThrow();
            return firstOf(records, Math.max(0, any.millis()));
        }

        Dated find(Machine machine, long millis, int isolation) {
            var wanted = new ListOffsetsRequestData.ListOffsetsTopic().setName(TOPIC);
            wanted.partitions().add(new ListOffsetsPartition().setTimestamp(millis));
            var request =
                    new ListOffsetsRequestData()
                            .setIsolationLevel((byte) isolation)
                            .setTopics(List.of(wanted));
            var found =
                    ask(machine, request, 7, ListOffsetsResponseData.class)
                            .topics()
                            .get(0)
                            .partitions()
                            .get(0);
            assertThat(found.errorCode()).isZero();
            return new Dated(found.offset(), found.timestamp());
        }

        /** Includes the records of open and aborted transactions, which a lookup finds too. */
        private List<Dated> fetchAll() {
            var all = new ArrayList<Dated>();
            long start =
                    find(leader(), ListOffsetsRequest.EARLIEST_TIMESTAMP, UNCOMMITTED).offset();
            long end = find(leader(), ListOffsetsRequest.LATEST_TIMESTAMP, UNCOMMITTED).offset();
            long next = start;
            while (next < end) {
                long from = next;
                for (var batch : FetchResponse.recordsOrFail(fetch(from)).batches()) {
                    for (Record record : batch) {
                        if (!batch.isControlBatch() && record.offset() >= from) {
                            all.add(new Dated(record.offset(), record.timestamp()));
                        }
                    }
                    next = batch.nextOffset();
                }
                assertThat(next).isGreaterThan(from);
            }
            return all;
        }

        private FetchResponseData.PartitionData fetch(long offset) {
            var wanted = new FetchRequestData.FetchTopic().setTopic(TOPIC);
            wanted.partitions()
                    .add(
                            new FetchRequestData.FetchPartition()
                                    .setFetchOffset(offset)
                                    .setPartitionMaxBytes(100_000));
            var request =
                    new FetchRequestData()
                            .setMinBytes(1)
                            .setMaxWaitMs(500)
                            .setTopics(List.of(wanted));
            return ask(leader(), request, 12, FetchResponseData.class)
                    .responses()
                    .get(0)
                    .partitions()
                    .get(0);
        }

        private Machine leader() {
            return script.cluster.leaderOf(TOPIC);
        }

        private <T extends ApiMessage> T ask(
                Machine machine, ApiMessage request, int version, Class<T> reply) {
            KafkaLink link = ports.connect(machine.id);
            T answer = script.clients.await(link.send(request, version, reply)).orElseThrow();
            link.close();
            return answer;
        }
    }
}
