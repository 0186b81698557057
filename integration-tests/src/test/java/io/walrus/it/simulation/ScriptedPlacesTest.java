package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.read.EntryCollector;
import io.walrus.node.segment.read.EntryForm;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every kind of reader on segments that the cleaner has merged. */
final class ScriptedPlacesTest {

    private static final String TOPIC = "changes";
    private static final int WIDTH = 4;
    private static final int HOLD_MILLIS = 1_000;

    /**
     * The keys of each segment. Only letters survive, so the first segment is left empty, the third
     * and the last are dropped, and the topic ends with holes.
     */
    private static final List<String> KEYS =
            List.of("....", ".ab.", "....", "c.de", "f...", "....");

    private static final int END = WIDTH * KEYS.size();

    private final Timeline time = new Timeline(1, Optional.empty());

    /** The records that compaction leaves. Each value is its topic offset. */
    private final NavigableMap<CursorPosition, String> survivors = new TreeMap<>();

    private int level = FeatureLevel.RECOVERY;

    @ParameterizedTest
    @ValueSource(ints = {1, 1 << 20})
    void everyNodeContinuesFromEveryOriginalPlace(int bytes) {
        runCompacted(
                script -> {
                    for (Machine node : script.cluster.machines) {
                        for (int offset = 0; offset < END; offset++) {
                            CursorPosition from = placeOf(offset);
                            assertThat(follow(script, node, from, bytes, true))
                                    .isEqualTo(survivors.tailMap(from));
                            assertThat(follow(script, node, from, bytes, false))
                                    .isEqualTo(survivors.tailMap(from));
                        }
                    }
                });
    }

    @Test
    void blocksFromAnotherNodeKeepTheirPlaces() {
        level = FeatureLevel.SAFEGUARDS;
        everyNodeContinuesFromEveryOriginalPlace(1 << 20);
    }

    @Test
    void blockWithAHoleIsDividedForAReaderWithoutOffsets() {
        level = FeatureLevel.SAFEGUARDS;
        run(
                1,
                script -> {
                    List.of("b", "a", "b", "c", "b").forEach(key -> put(script, key, key));
                    roll(script);
                    compact(script);
                    for (Machine node : script.cluster.machines) {
                        Clients.Session session = script.clients.connect(node);
                        var placed =
                                (Reply.Batch)
                                        script.clients.await(
                                                session.send(new PlacedRead(TOPIC, 1, 0, 1_000)));
                        var counted =
                                (Reply.Batch)
                                        script.clients.await(
                                                session.send(new Command.Read(TOPIC, 1, 0, 1_000)));

                        assertThat(SparseTopic.placed(placed))
                                .isEqualTo(
                                        Map.of(
                                                placeOf(1),
                                                "a",
                                                placeOf(3),
                                                "c",
                                                new CursorPosition(1, 4),
                                                "b"));
                        assertThat(SparseTopic.consecutive(counted))
                                .isEqualTo(Map.of(placeOf(1), "a"));
                    }
                });
    }

    @Test
    void placesKeepTheirMeaningForSingleReadsAndCursors() {
        runCompacted(
                script -> {
                    for (int offset = 0; offset < END; offset++) {
                        CursorPosition at = placeOf(offset);
                        var next = survivors.ceilingEntry(at);
                        assertThat(
                                        script.clients.insist(
                                                new Command.Fetch(
                                                        TOPIC, at.segment(), at.offset())))
                                .isEqualTo(
                                        next == null || next.getKey().segment() > at.segment()
                                                ? Reply.empty()
                                                : new Reply.Fetched(
                                                        next.getKey().offset() + 1,
                                                        Buffer.buffer(next.getValue())));
                        assertThat(
                                        script.clients.insist(
                                                new Command.Commit(
                                                        TOPIC, "c", at.segment(), at.offset())))
                                .isEqualTo(Reply.ok());
                        if (next != null) {
                            assertThat(
                                            script.clients.insist(
                                                    new Command.Wait(
                                                            TOPIC, at.segment(), at.offset(), 0)))
                                    .isEqualTo(Reply.ok());
                        }

                        var located =
                                (Reply.Place)
                                        script.clients.insist(
                                                new RecordCommand.Locate(TOPIC, offset));
                        assertThat(
                                        survivors.ceilingEntry(
                                                new CursorPosition(
                                                        located.segment(), located.offset())))
                                .isEqualTo(next);
                        var back =
                                new RecordCommand.OffsetOf(
                                        TOPIC, located.segment(), located.offset());
                        assertThat(json(script, back).getLong("offset")).isEqualTo(offset);
                    }
                });
    }

    @Test
    void sharedCursorResumesInADroppedSegmentAndMissesNothing() {
        run(
                1,
                script -> {
                    fill(script);
                    script.clients.insist(new Command.Skip(TOPIC, 3, 2));
                    compact(script);

                    var got = new ArrayList<String>();
                    while (script.clients.insist(new Command.GetCounted(TOPIC, 2, 1 << 20))
                            instanceof Reply.Entries counted) {
                        assertThat(counted.entries().get(0).getLong(0)).isZero();
                        counted.entries().stream().skip(1).map(Buffer::toString).forEach(got::add);
                    }
                    assertThat(got).containsExactly("12", "14", "15", "16");
                });
    }

    @Test
    void groupRedeliversOnlySurvivorsAndMissesNothing() {
        run(
                1,
                script -> {
                    fill(script);
                    script.clients.insist(new GroupCommand.Set(TOPIC, "old", 1, 0, 0, "dead"));
                    assertThat(takeAll(script, "old")).hasSize(END);
                    compact(script);
                    script.clients.insist(new GroupCommand.Set(TOPIC, "new", 1, 0, 0, "dead"));
                    assertThat(
                                    json(script, new GroupCommand.State(TOPIC, "new"))
                                            .getLong("waiting"))
                            .isEqualTo(survivors.size());

                    for (String group : List.of("old", "new")) {
                        Map<CursorPosition, Buffer> taken = takeAll(script, group);
                        assertThat(taken.keySet()).isEqualTo(survivors.keySet());
                        taken.forEach(
                                (place, entry) ->
                                        assertThat(Receipt.payloadOf(entry))
                                                .hasToString(survivors.get(place)));
                        script.clients.insist(
                                new GroupCommand.Acknowledge(
                                        TOPIC,
                                        group,
                                        taken.values().stream().map(Receipt::of).toList()));
                        time.runFor(2 * HOLD_MILLIS);

                        assertThat(takeAll(script, group)).isEmpty();
                        JsonObject state = json(script, new GroupCommand.State(TOPIC, group));
                        assertThat(state.getLong("missed")).isZero();
                        assertThat(state.getLong("waiting")).isZero();
                    }
                });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 1 << 20})
    void kafkaConsumerReachesTheEndFromEveryOffset(int bytes) {
        runCompacted(
                script -> {
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(500);
                    KafkaLink kafka = ports.connect(topic(script).lastSegment().leaderNode());
                    for (int start = 0; start < END; start++) {
                        var got = new ArrayList<String>();
                        for (long position = start; position < END; ) {
                            long from = position;
                            for (RecordBatch batch :
                                    ScriptedHolesTest.fetch(script, kafka, TOPIC, from, bytes)) {
                                batch.ensureValid();
                                batch.forEach(
                                        record -> {
                                            assertThat(Utils.utf8(record.value()))
                                                    .isEqualTo("" + record.offset());
                                            got.add("" + record.offset());
                                        });
                                position = batch.nextOffset();
                            }
                            assertThat(position).isGreaterThan(from).isLessThanOrEqualTo(END);
                        }
                        assertThat(got)
                                .containsExactlyElementsOf(
                                        survivors.tailMap(placeOf(start)).values());
                    }
                });
    }

    @Test
    void kafkaConsumerGetsNoRecordThatWasReadAheadBeforeAPassRemovedIt() {
        run(
                1,
                script -> {
                    String value = "x".repeat(100);
                    put(script, "a", value);
                    put(script, "b", value);
                    put(script, "b", null);
                    roll(script);
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(2_000);
                    KafkaLink kafka = ports.connect(topic(script).lastSegment().leaderNode());
                    assertThat(ScriptedHolesTest.fetch(script, kafka, TOPIC, 0, 200))
                            .flatMap(batch -> Utils.toList(batch.iterator()))
                            .map(record -> record.offset())
                            .containsExactly(0L);

                    script.pauseCleaners(TOPIC, 0);
                    time.runFor(800);
                    assertThat(topic(script).firstSegment().records()).isEqualTo(2);

                    assertThat(ScriptedHolesTest.fetch(script, kafka, TOPIC, 1, 200))
                            .flatMap(batch -> Utils.toList(batch.iterator()))
                            .map(record -> record.offset())
                            .containsExactly(2L);
                });
    }

    @Test
    void trimInAMergedSegmentStartsTheTopicAtThatOffset() {
        runCompacted(
                script -> {
                    for (int offset : List.of(6, 9, 15, END - 1)) {
                        script.clients.insist(new RecordCommand.Trim(TOPIC, offset));
                        time.runFor(500);

                        assertThat(json(script, new RecordCommand.Offsets(TOPIC)).getLong("start"))
                                .isEqualTo(offset);
                        var batch =
                                (Reply.Batch) script.clients.insist(new PlacedRead(TOPIC, 1, 0, 1));
                        assertThat(SparseTopic.placed(batch).firstEntry())
                                .isEqualTo(survivors.ceilingEntry(placeOf(offset)));
                    }
                });
    }

    @Test
    void readWithAViewFromBeforeTheMergeMustBeRetried() {
        run(
                1,
                script -> {
                    fill(script);
                    TopicMetadata before = topic(script);
                    compact(script);

                    for (Node node : script.cluster.serving()) {
                        for (int segment = 1; segment <= KEYS.size(); segment++) {
                            var sink = EntryCollector.of(EntryForm.PAYLOAD, 10, 100);
                            var read =
                                    node.plane()
                                            .requests()
                                            .reads()
                                            .collect(before, new CursorPosition(segment, 0), sink);
                            assertThat(
                                            script.clients.await(
                                                    Future.fromCompletionStage(read)
                                                            .map("read")
                                                            .otherwise(
                                                                    failure ->
                                                                            Refusals.of(failure)
                                                                                    .code()
                                                                                    .name())))
                                    .isEqualTo(ErrorCode.NO_LEADER.name());
                        }
                    }
                });
    }

    /** Its reader would continue at another node, and never learn of the deletion. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void isolatedNodeDoesNotServeAValueWhoseTombstoneIsGone(boolean isSealed) {
        run(
                3,
                script -> {
                    put(script, "a", "deleted");
                    Machine isolated =
                            script.cluster.machine(topic(script).lastSegment().leaderNode());
                    if (isSealed) {
                        roll(script);
                    }
                    var read = new Command.Read(TOPIC, 1, 0, 100);
                    assertThat(
                                    ((Reply.Batch)
                                                    script.clients.await(
                                                            script.clients
                                                                    .connect(isolated)
                                                                    .send(read)))
                                            .entries())
                            .hasSize(1);

                    for (Machine other : script.cluster.machines) {
                        if (other != isolated) {
                            script.cluster.network.cut(isolated.id, other.id, true);
                            script.cluster.network.cut(other.id, isolated.id, true);
                        }
                    }
                    time.runFor(10_000);
                    put(script, "a", null);
                    roll(script);
                    compact(script);
                    assertThat(topic(script).segments())
                            .allMatch(segment -> segment.records() == 0);

                    assertThat(script.clients.await(script.clients.connect(isolated).send(read)))
                            .as("the node retries until the client gives up")
                            .isInstanceOf(Reply.Err.class);
                    script.cluster.network.heal();
                    time.runFor(10_000);
                    assertThat(
                                    ((Reply.Batch)
                                                    script.clients.await(
                                                            script.clients
                                                                    .connect(isolated)
                                                                    .send(read)))
                                            .entries())
                            .isEmpty();
                });
    }

    /** With one replica, two of the three nodes read from another one. */
    private void runCompacted(Consumer<Script> steps) {
        run(
                1,
                script -> {
                    fill(script);
                    compact(script);
                    assertThat(topic(script).segments()).hasSize(2);
                    assertThat(topic(script).firstSegment().parts())
                            .extracting(part -> part.number())
                            .containsExactly(1, 2, 4, 5);
                    steps.accept(script);
                });
    }

    private void run(int replicas, Consumer<Script> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(level);
                    script.clients.insist(new Command.Factor(replicas));
                    script.clients.insist(new Command.Register(TOPIC));
                    script.clients.insist(
                            new ConfigCommand(
                                    TOPIC,
                                    Map.of(
                                            "cleanup.policy",
                                            "compact",
                                            "min.cleanable.dirty.ratio",
                                            "0",
                                            "delete.retention.ms",
                                            "1000")));
                    time.runFor(500);
                    script.pauseCleaners(TOPIC, 600_000);
                    steps.accept(script);
                });
    }

    private void fill(Script script) {
        for (int offset = 0; offset < END; offset++) {
            char key = KEYS.get(offset / WIDTH).charAt(offset % WIDTH);
            put(script, "" + key, offset == END - 1 ? null : "" + offset);
            if (key != '.') {
                survivors.put(placeOf(offset), "" + offset);
            }
            if (offset % WIDTH == WIDTH - 1) {
                roll(script);
            }
        }
    }

    private void compact(Script script) {
        script.pauseCleaners(TOPIC, 0);
        time.runFor(15_000);
    }

    private void roll(Script script) {
        script.clients.insist(new Command.Roll(TOPIC));
        time.runFor(200);
    }

    private static void put(Script script, String key, @Nullable String value) {
        List<Buffer> record = List.of(RecordFormat.encode(TopicRecord.of(key, value)));
        script.clients.insist(new RecordCommand.Append(TOPIC, 0, 0, 0, record));
    }

    /** Reads with READX, or with READ as the released clients do, until the topic's end. */
    private static Map<CursorPosition, String> follow(
            Script script, Machine node, CursorPosition from, int bytes, boolean isPlaced) {
        var all = new TreeMap<CursorPosition, String>();
        Clients.Session session = script.clients.connect(node);
        CursorPosition next = from;
        Map<CursorPosition, String> found;
        do {
            Command read =
                    isPlaced
                            ? new PlacedRead(TOPIC, next.segment(), next.offset(), bytes)
                            : new Command.Read(TOPIC, next.segment(), next.offset(), bytes);
            var batch = (Reply.Batch) script.clients.await(session.send(read));
            assertThat(isPlaced ? PlacedRead.missedIn(batch) : 0).isZero();
            found = isPlaced ? SparseTopic.placed(batch) : SparseTopic.consecutive(batch);
            found.forEach((place, value) -> assertThat(all.put(place, value)).isNull());
            next = new CursorPosition(batch.nextSegment(), batch.nextOffset());
        } while (!found.isEmpty());
        assertThat(next).isEqualTo(placeOf(END));
        return all;
    }

    private static Map<CursorPosition, Buffer> takeAll(Script script, String group) {
        var all = new TreeMap<CursorPosition, Buffer>();
        var take = new GroupCommand.Take(TOPIC, group, 100, 1 << 20, HOLD_MILLIS, 0);
        while (script.clients.insist(take) instanceof Reply.Entries taken) {
            for (Buffer entry : taken.entries()) {
                Receipt receipt = Receipt.of(entry);
                assertThat(all.put(new CursorPosition(receipt.segment(), receipt.offset()), entry))
                        .isNull();
            }
        }
        return all;
    }

    private static JsonObject json(Script script, Command command) {
        return new JsonObject(((Reply.Json) script.clients.insist(command)).text());
    }

    private static CursorPosition placeOf(int topicOffset) {
        return new CursorPosition(1 + topicOffset / WIDTH, topicOffset % WIDTH);
    }

    private static TopicMetadata topic(Script script) {
        return script.cluster.consensus.state().topic(TOPIC).orElseThrow();
    }
}
