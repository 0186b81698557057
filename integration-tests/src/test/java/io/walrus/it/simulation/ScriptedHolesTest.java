package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.CommandTransport;
import io.walrus.client.Entry;
import io.walrus.client.Place;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.WalrusClient;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand.RemoveSegments;
import io.walrus.metadata.MetadataCommand.RemoveWithHoles;
import io.walrus.metadata.SegmentId;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.Verb;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Every kind of reader on a topic with holes. Its segments have one replica each and different
 * leaders, so most reads go to another node.
 */
final class ScriptedHolesTest {

    private static final String TOPIC = HiddenEntries.FILTERED;
    private static final int SEGMENT_ENTRIES = 20;
    private static final int SEGMENTS = 5;
    private static final int END = SEGMENTS * SEGMENT_ENTRIES;
    private static final int HOLD_MILLIS = 1_000;

    private final Timeline time = new Timeline(1, Optional.empty());

    /** The entries that are not hidden. Each value is its topic offset. */
    private final NavigableMap<CursorPosition, String> visible = new TreeMap<>();

    /** For each topic offset, a time after the previous append and not after its own. */
    private final List<Long> millisBefore = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(ints = {1, 7, 1 << 20})
    void readsReturnEachEntryAtItsPlaceAndPassTrailingHoles(int bytes) {
        run(
                script -> {
                    for (Machine node : script.cluster.machines) {
                        assertThat(
                                        follow(
                                                script,
                                                node,
                                                at ->
                                                        new PlacedRead(
                                                                TOPIC,
                                                                at.segment(),
                                                                at.offset(),
                                                                bytes),
                                                SparseTopic::placed))
                                .isEqualTo(visible);
                        assertThat(
                                        follow(
                                                script,
                                                node,
                                                at ->
                                                        new Command.Read(
                                                                TOPIC,
                                                                at.segment(),
                                                                at.offset(),
                                                                bytes),
                                                SparseTopic::consecutive))
                                .isEqualTo(visible);
                        assertThat(
                                        follow(
                                                script,
                                                node,
                                                at ->
                                                        new RecordCommand.Read(
                                                                TOPIC,
                                                                at.segment(),
                                                                at.offset(),
                                                                bytes),
                                                ScriptedHolesTest::records))
                                .isEqualTo(visible);
                    }
                });
    }

    @Test
    void readsOfOneSegmentStartAfterAHole() {
        run(
                script -> {
                    for (int offset = 0; offset < END; offset++) {
                        CursorPosition at = placeOf(offset);
                        var entry = visible.ceilingEntry(at);
                        Reply fetched =
                                script.clients.insist(
                                        new Command.Fetch(TOPIC, at.segment(), at.offset()));
                        Reply timed =
                                script.clients.insist(
                                        new Command.ReadTimed(
                                                TOPIC, at.segment(), at.offset(), 1 << 20));
                        if (entry == null || entry.getKey().segment() > at.segment()) {
                            assertThat(List.of(fetched, timed)).containsOnly(Reply.empty());
                        } else {
                            assertThat(fetched)
                                    .isEqualTo(
                                            new Reply.Fetched(
                                                    entry.getKey().offset() + 1,
                                                    Buffer.buffer(entry.getValue())));
                            assertThat(SparseTopic.consecutive((Reply.Batch) timed).firstKey())
                                    .isEqualTo(entry.getKey());
                        }
                    }
                });
    }

    @Test
    void sharedCursorReturnsEachEntryOnceAndMissesNone() {
        run(
                script -> {
                    var got = new ArrayList<String>();
                    while (script.clients.insist(new Command.Peek(TOPIC))
                            instanceof Reply.OkPayload peeked) {
                        var counted =
                                (Reply.Entries)
                                        script.clients.insist(
                                                new Command.GetCounted(TOPIC, 3, 1 << 20));
                        assertThat(counted.entries().get(0).getLong(0)).isZero();
                        assertThat(counted.entries().get(1)).isEqualTo(peeked.payload());
                        counted.entries().stream().skip(1).map(Buffer::toString).forEach(got::add);
                        if (script.clients.insist(new RecordCommand.Get(TOPIC, 3, 1 << 20))
                                instanceof Reply.Batch batch) {
                            assertThat(visible).containsAllEntriesOf(records(batch));
                            got.addAll(records(batch).values());
                        }
                    }
                    assertThat(got).containsExactlyElementsOf(visible.values());
                });
    }

    @Test
    void groupDeliversAndRedeliversEachEntryAtItsPlace() {
        run(
                script -> {
                    script.clients.insist(new GroupCommand.Set(TOPIC, "g", 1, 0, 0, "dead"));
                    assertThat(takeAll(script, 3)).isEqualTo(visible);
                    time.runFor(2 * HOLD_MILLIS);
                    assertThat(takeAll(script, 100)).isEqualTo(visible);

                    var state =
                            new JsonObject(
                                    ((Reply.Json)
                                                    script.clients.insist(
                                                            new GroupCommand.State(TOPIC, "g")))
                                            .text());
                    assertThat(state.getLong("missed")).isZero();
                    assertThat(state.getLong("waiting")).as("trailing holes are passed").isZero();
                });
    }

    @Test
    void timeSearchesFindTheFirstEntryAfterAHole() {
        run(
                script -> {
                    KafkaLink kafka = connectKafka(script);
                    for (int offset = 0; offset < END; offset += 3) {
                        var entry = visible.ceilingEntry(placeOf(offset));
                        long millis = millisBefore.get(offset);
                        var place =
                                (Reply.Place)
                                        script.clients.insist(new Command.PlaceAt(TOPIC, millis));

                        assertThat(
                                        visible.ceilingEntry(
                                                new CursorPosition(
                                                        place.segment(), place.offset())))
                                .isEqualTo(entry);
                        assertThat(listOffset(script, kafka, millis))
                                .isEqualTo(entry == null ? -1 : Long.parseLong(entry.getValue()));
                    }
                    assertThat(listOffset(script, kafka, ListOffsetsRequest.MAX_TIMESTAMP))
                            .isEqualTo(Long.parseLong(visible.lastEntry().getValue()));
                });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 150, 1 << 20})
    void kafkaConsumerKeepsTheOffsetsAndReachesTheEnd(int bytes) {
        run(
                script -> {
                    KafkaLink kafka = connectKafka(script);
                    var got = new ArrayList<String>();
                    for (long position = 0; position < END; ) {
                        long from = position;
                        for (RecordBatch batch : fetch(script, kafka, from, bytes)) {
                            batch.ensureValid();
                            batch.forEach(
                                    record -> {
                                        assertThat(Utils.utf8(record.value()))
                                                .isEqualTo("" + record.offset());
                                        got.add("" + record.offset());
                                    });
                            assertThat(batch.lastOffset() / SEGMENT_ENTRIES)
                                    .as("a batch stays in its epoch")
                                    .isEqualTo(batch.baseOffset() / SEGMENT_ENTRIES);
                            position = batch.nextOffset();
                        }
                        assertThat(position).isGreaterThan(from).isLessThanOrEqualTo(END);
                    }
                    assertThat(got).containsExactlyElementsOf(visible.values());
                });
    }

    @ParameterizedTest
    @CsvSource({"other, 0", "librdkafka, 1"})
    void kafkaFetchOfOnlyHolesGetsAnEmptyBatchOrAMarker(String library, int markers) {
        run(
                script -> {
                    KafkaLink kafka = connectKafka(script).as(library);
                    List<RecordBatch> batches = fetch(script, kafka, END - 2, 1 << 20);

                    assertThat(batches).hasSize(1);
                    RecordBatch batch = batches.get(0);
                    batch.ensureValid();
                    assertThat(batch.isControlBatch()).isEqualTo(markers > 0);
                    assertThat(batch.countOrNull()).isEqualTo(markers);
                    assertThat(batch.nextOffset()).isEqualTo(END);
                });
    }

    @Test
    void kafkaFetchAmongRemovedHolesGetsTheReplyForItsLibrary() {
        run(
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
                    script.clients.insist(new Command.Roll(TOPIC));
                    append(script, END, true);
                    time.runFor(500);
                    var removal =
                            new RemoveSegments(
                                    TOPIC,
                                    script.clients.idOf(TOPIC).orElseThrow(),
                                    SEGMENTS + 1,
                                    script.cluster.consensus.state().retention());
                    script.cluster
                            .consensus
                            .leader()
                            .orElseThrow()
                            .propose(new RemoveWithHoles(removal, END - 2));
                    KafkaLink kafka = connectKafka(script).as("librdkafka");

                    assertThat(fetch(script, kafka, END - 2, 1 << 20))
                            .map(RecordBatch::isControlBatch)
                            .containsExactly(true);
                });
    }

    @Test
    void kafkaGoGetsNoBatchWithoutRecords() {
        run(
                script -> {
                    KafkaLink kafka = connectKafka(script);

                    assertThat(fetch(script, kafka, TOPIC, END - 2, 1 << 20, 10)).isEmpty();
                    assertThat(fetch(script, kafka, TOPIC, 0, 1 << 20, 10)).isNotEmpty();
                });
    }

    @ParameterizedTest
    @CsvSource({"1, read_uncommitted", "1048576, read_committed"})
    void realKafkaConsumerReadsAcrossHolesToTheEnd(int bytes, String isolation) {
        run(
                script -> {
                    try (var bridge = new KafkaBridge(script)) {
                        Map<String, Object> config =
                                Map.of(
                                        "bootstrap.servers",
                                        bridge.bootstrapServer(),
                                        "max.partition.fetch.bytes",
                                        bytes,
                                        "isolation.level",
                                        isolation,
                                        "fetch.max.wait.ms",
                                        50,
                                        "auto.offset.reset",
                                        "none");

                        assertThat(bridge.serve(() -> consumeToTheEnd(config, 0)))
                                .containsExactlyElementsOf(visible.values());
                        assertThat(bridge.serve(() -> consumeToTheEnd(config, END - 2))).isEmpty();
                    }
                });
    }

    @Test
    @Tag("slow")
    void kcatReadsAcrossHolesToTheEnd() {
        assumeTrue(
                Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                        .anyMatch(directory -> new File(directory, "kcat").canExecute()),
                "kcat is not installed");
        run(
                script -> {
                    try (var bridge = new KafkaBridge(script)) {
                        assertThat(bridge.serve(() -> kcat(bridge, 0)))
                                .containsExactlyElementsOf(visible.values());
                        assertThat(bridge.serve(() -> kcat(bridge, END - 2))).isEmpty();
                    }
                });
    }

    @Test
    void skipPassesTheHolesBeforeAMissingSegmentButNoEntry() {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    script.clients.insist(new Command.Register(TOPIC));
                    appendAll(script, "a", "hole~");
                    script.clients.insist(new Command.Replicas(TOPIC, 1));
                    script.clients.insist(new Command.Roll(TOPIC));
                    appendAll(script, "lost");
                    script.clients.insist(new Command.Roll(TOPIC));
                    appendAll(script, "b");
                    var lost = script.cluster.consensus.state().segment(new SegmentId(TOPIC, 2));
                    Machine only = script.cluster.machine(lost.orElseThrow().leaderNode());
                    new LossFaults(script.clients).replaceDisks(List.of(only));
                    var skip = new Command.Skip(TOPIC, 0, 0);
                    var get = new Command.Get(TOPIC);

                    assertThat(script.clients.insist(skip)).isEqualTo(new Reply.Place(1, 0));
                    assertThat(script.clients.insist(get))
                            .isEqualTo(new Reply.OkPayload(Buffer.buffer("a")));
                    // The cursor passes the hole only together with an entry, or by a SKIP.
                    assertThat(script.clients.await(script.clients.connect().send(get)))
                            .isInstanceOfSatisfying(
                                    Reply.Err.class,
                                    err -> assertThat(err.code()).isEqualTo(ErrorCode.GONE));
                    assertThat(script.clients.insist(skip)).isEqualTo(new Reply.Place(3, 0));
                    assertThat(script.clients.insist(get))
                            .isEqualTo(new Reply.OkPayload(Buffer.buffer("b")));
                });
    }

    @Test
    void javaReaderReportsTrimmedEntriesAsMissedButNoHoles() {
        run(
                script -> {
                    var missed = new AtomicLong();
                    assertThat(readWithClient(script, missed))
                            .isEqualTo(visible.tailMap(placeOf(1)));
                    assertThat(missed).hasValue(0);

                    script.clients.insist(new RecordCommand.Trim(TOPIC, 25));
                    time.runFor(500);
                    assertThat(readWithClient(script, missed))
                            .isEqualTo(visible.tailMap(placeOf(25)));
                    assertThat(missed).hasValue(24);
                });
    }

    @Test
    void backupStopsBeforeAHoleAndIsRefusedAtIt() {
        Script.run(
                time,
                3,
                script -> {
                    String topic = HiddenEntries.CLEANED;
                    script.clients.insist(new Command.Register(topic));
                    List<Buffer> entries =
                            Stream.of("a", "b", "c~", "d", "e~").map(Buffer::buffer).toList();
                    script.clients.insist(new Command.AppendBatch(topic, entries));

                    var first =
                            (Reply.Batch)
                                    script.clients.insist(
                                            new BackupCommand.Dump(topic, 1, 0, 1 << 20));
                    assertThat(first.nextOffset()).isEqualTo(first.entries().size()).isEqualTo(2);
                    for (Command atHole :
                            List.of(
                                    new BackupCommand.Dump(topic, 1, 2, 1 << 20),
                                    new BackupCommand.Dump(topic, 1, 4, 1 << 20),
                                    new BackupCommand.Digest(topic, 1, 0, 0, 3))) {
                        var refusal =
                                (Reply.Err)
                                        script.clients.await(script.clients.connect().send(atHole));
                        assertThat(refusal.code()).isEqualTo(ErrorCode.UNSUPPORTED);
                        assertThat(refusal.message()).contains("found a hole");
                    }
                });
    }

    /** Nodes of the releases have no holes, and know fewer verbs. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nodeReadsFromPeersWithoutTheNewVerb(boolean hasRecords) {
        run(
                0,
                script -> {
                    Set<Verb> unknown =
                            hasRecords ? Set.of(Verb.READX) : Set.of(Verb.READX, Verb.READR);
                    script.cluster.serving().forEach(node -> node.refuseFromPeers(unknown));
                    Machine node = script.cluster.machine(1);

                    assertThat(
                                    follow(
                                            script,
                                            node,
                                            at ->
                                                    new PlacedRead(
                                                            TOPIC, at.segment(), at.offset(), 7),
                                            SparseTopic::placed))
                            .isEqualTo(visible);
                    assertThat(
                                    follow(
                                            script,
                                            node,
                                            at ->
                                                    new Command.Read(
                                                            TOPIC, at.segment(), at.offset(), 7),
                                            SparseTopic::consecutive))
                            .isEqualTo(visible);
                    assertThat(
                                    script.cluster.serving().stream()
                                            .mapToInt(peer -> peer.peerRequests(Verb.READX))
                                            .max()
                                            .orElseThrow())
                            .as("a peer is asked once with the prefix, and once without")
                            .isEqualTo(2);
                });
    }

    private void run(Consumer<Script> steps) {
        run(0.4, steps);
    }

    /** Besides random entries, all of segment 2 and the ends of segments 3 and 5 are hidden. */
    private void run(double hiddenShare, Consumer<Script> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.clients.insist(new Command.Factor(1));
                    script.clients.insist(new RecordCommand.Partitions(TOPIC, 1));
                    for (int offset = 0; offset < END; offset++) {
                        CursorPosition place = placeOf(offset);
                        if (offset > 0 && place.offset() == 0) {
                            script.clients.insist(new Command.Roll(TOPIC));
                        }
                        boolean isEdge =
                                place.offset() < 2 || place.offset() >= SEGMENT_ENTRIES - 3;
                        boolean isFixed =
                                place.segment() == 2
                                        || (place.segment() % 2 == 1
                                                && place.segment() > 1
                                                && isEdge);
                        append(
                                script,
                                offset,
                                hiddenShare > 0 && (isFixed || time.chance(hiddenShare)));
                    }
                    steps.accept(script);
                });
    }

    private void append(Script script, int offset, boolean isHidden) {
        time.runFor(5);
        millisBefore.add(script.cluster.serving().get(0).process().currentTimeMillis());
        time.runFor(5);
        String value = isHidden ? "" + offset + HiddenEntries.MARK : "" + offset;
        CursorPosition place = placeOf(offset);
        assertThat(script.clients.insist(new Command.Append(TOPIC, Buffer.buffer(value))))
                .isEqualTo(new Reply.Place(place.segment(), place.offset()));
        if (!isHidden) {
            visible.put(place, value);
        }
    }

    private void appendAll(Script script, String... values) {
        time.runFor(200);
        List<Buffer> entries = Stream.of(values).map(Buffer::buffer).toList();
        script.clients.insist(new Command.AppendBatch(TOPIC, entries));
    }

    private static CursorPosition placeOf(int topicOffset) {
        return new CursorPosition(1 + topicOffset / SEGMENT_ENTRIES, topicOffset % SEGMENT_ENTRIES);
    }

    /** Reads until a reply is empty, which must be at the end of the topic. */
    private static Map<CursorPosition, String> follow(
            Script script,
            Machine node,
            Function<CursorPosition, Command> read,
            Function<Reply.Batch, Map<CursorPosition, String>> decode) {
        var all = new TreeMap<CursorPosition, String>();
        CursorPosition next = CursorPosition.START;
        Map<CursorPosition, String> found;
        do {
            var batch =
                    (Reply.Batch)
                            script.clients.await(
                                    script.clients.connect(node).send(read.apply(next)));
            found = decode.apply(batch);
            found.forEach((place, value) -> assertThat(all.put(place, value)).isNull());
            next = new CursorPosition(batch.nextSegment(), batch.nextOffset());
        } while (!found.isEmpty());
        assertThat(next).isEqualTo(new CursorPosition(SEGMENTS, SEGMENT_ENTRIES));
        return all;
    }

    /** Maps each place to the topic offset that the record carries, after comparing its value. */
    private static Map<CursorPosition, String> records(Reply.Batch batch) {
        var values = new ArrayList<Buffer>();
        for (Buffer entry : batch.entries()) {
            StoredRecord stored = StoredRecord.decode(entry);
            assertThat(stored.record().payload()).hasToString("" + stored.topicOffset());
            values.add(stored.record().payload());
        }
        return SparseTopic.consecutive(
                new Reply.Batch(batch.nextSegment(), batch.nextOffset(), values));
    }

    private static Map<CursorPosition, String> takeAll(Script script, int count) {
        var all = new TreeMap<CursorPosition, String>();
        var take = new GroupCommand.Take(TOPIC, "g", count, 1 << 20, HOLD_MILLIS, 0);
        while (script.clients.insist(take) instanceof Reply.Entries taken) {
            for (Buffer entry : taken.entries()) {
                Receipt receipt = Receipt.of(entry);
                var place = new CursorPosition(receipt.segment(), receipt.offset());
                assertThat(all.put(place, Receipt.payloadOf(entry).toString())).isNull();
            }
        }
        return all;
    }

    private KafkaLink connectKafka(Script script) {
        var ports = new KafkaPorts(script.cluster);
        time.runFor(500);
        return ports.connect(
                script.cluster
                        .consensus
                        .state()
                        .topic(TOPIC)
                        .orElseThrow()
                        .lastSegment()
                        .leaderNode());
    }

    private static List<RecordBatch> fetch(Script script, KafkaLink kafka, long offset, int bytes) {
        return fetch(script, kafka, TOPIC, offset, bytes);
    }

    static List<RecordBatch> fetch(
            Script script, KafkaLink kafka, String name, long offset, int bytes) {
        return fetch(script, kafka, name, offset, bytes, 12);
    }

    private static List<RecordBatch> fetch(
            Script script, KafkaLink kafka, String name, long offset, int bytes, int version) {
        var partition =
                new FetchRequestData.FetchPartition()
                        .setFetchOffset(offset)
                        .setPartitionMaxBytes(bytes);
        var topic =
                new FetchRequestData.FetchTopic().setTopic(name).setPartitions(List.of(partition));
        var request =
                new FetchRequestData().setMinBytes(1).setMaxWaitMs(50).setTopics(List.of(topic));
        FetchResponseData reply =
                script.clients
                        .await(kafka.send(request, version, FetchResponseData.class))
                        .orElseThrow();
        var batches = new ArrayList<RecordBatch>();
        FetchResponse.recordsOrFail(reply.responses().get(0).partitions().get(0))
                .batches()
                .forEach(batches::add);
        return batches;
    }

    /** Returns the offsets of the records, once the consumer's position is the topic's end. */
    private static List<String> consumeToTheEnd(Map<String, Object> config, long from) {
        var partition = new TopicPartition(TOPIC, 0);
        var offsets = new ArrayList<String>();
        try (var consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, from);
            Awaitility.await()
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(1))
                    .atMost(Duration.ofMinutes(1))
                    .until(
                            () -> {
                                for (var record : consumer.poll(Duration.ofMillis(20))) {
                                    assertThat(record.value()).isEqualTo("" + record.offset());
                                    offsets.add(record.value());
                                }
                                return consumer.position(partition) == END;
                            });
        }
        return offsets;
    }

    /** Returns the offsets that kcat prints before it reaches the end of the partition. */
    private static List<String> kcat(KafkaBridge bridge, long from)
            throws IOException, InterruptedException {
        String command =
                "kcat -C -q -e -b %s -t %s -p 0 -o %d -X fetch.message.max.bytes=150 -f %%o\\n"
                        .formatted(bridge.bootstrapServer(), TOPIC, from);
        Process kcat = new ProcessBuilder(command.split(" ", -1)).redirectErrorStream(true).start();
        try {
            assertThat(kcat.waitFor(1, TimeUnit.MINUTES)).as("kcat reaches the end").isTrue();
            return kcat.inputReader(StandardCharsets.UTF_8).lines().toList();
        } finally {
            kcat.destroyForcibly();
        }
    }

    private static long listOffset(Script script, KafkaLink kafka, long millis) {
        var partition = new ListOffsetsRequestData.ListOffsetsPartition().setTimestamp(millis);
        var topic =
                new ListOffsetsRequestData.ListOffsetsTopic()
                        .setName(TOPIC)
                        .setPartitions(List.of(partition));
        var request = new ListOffsetsRequestData().setTopics(List.of(topic));
        var found =
                script.clients
                        .await(kafka.send(request, 7, ListOffsetsResponseData.class))
                        .orElseThrow()
                        .topics()
                        .get(0)
                        .partitions()
                        .get(0);
        assertThat(found.errorCode()).isZero();
        return found.offset();
    }

    /** Reads from the second offset on. This thread carries the client's requests to the nodes. */
    private static Map<CursorPosition, String> readWithClient(Script script, AtomicLong missed) {
        BlockingQueue<Runnable> steps = new LinkedBlockingQueue<>();
        var transport =
                new CommandTransport() {
                    @Override
                    public Future<Reply> send(Command command) {
                        Promise<Reply> reply = Promise.promise();
                        steps.add(() -> reply.complete(script.clients.insist(command)));
                        return reply.future();
                    }

                    @Override
                    public Future<Void> close() {
                        return Future.succeededFuture();
                    }
                };
        Vertx vertx = Vertx.vertx();
        try {
            var options =
                    new TopicReaderOptions()
                            .setTopicId(script.clients.idOf(TOPIC).orElseThrow())
                            .setStart(new Place(1, 1))
                            .setReadBytesMax(12)
                            .setEndingAtEnd(true);
            Future<Map<CursorPosition, String>> read =
                    WalrusClient.over(vertx, transport)
                            .reader(TOPIC, options)
                            .missedHandler(missed::addAndGet)
                            .collect(
                                    Collectors.toMap(
                                            (Entry entry) ->
                                                    new CursorPosition(
                                                            entry.segment(), entry.offset()),
                                            entry -> entry.payload().toString()));
            read.onComplete(ended -> steps.add(() -> {}));
            while (!read.isComplete()) {
                Objects.requireNonNull(steps.poll(1, TimeUnit.MINUTES), "the reader hangs").run();
            }
            return read.await();
        } catch (InterruptedException interrupted) {
            throw new AssertionError(interrupted);
        } finally {
            vertx.close().await();
        }
    }
}
