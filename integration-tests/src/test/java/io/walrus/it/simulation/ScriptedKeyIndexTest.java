package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.internal.KeyPage;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.segment.compaction.CleanerOptions;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.UsageCommand;
import io.walrus.protocol.Verb;
import io.walrus.wal.Backend;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * What a read by key costs once it has an index, and how that index meets faults. Each round
 * appends every key once.
 */
final class ScriptedKeyIndexTest {
    private static final int KEYS = 100;
    private static final Setup.Rewriting SMALL_BLOCKS =
            new Setup.Rewriting(
                    new PackOptions(1 << 20, 2_000, 0, 0.9, true), 0, CleanerOptions.DEFAULTS);

    private record Load(List<Long> offsets, long scannedBytes, int requests) {}

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void loadReadsOnlyTheRecordsOfItsKey() {
        run(
                1,
                script -> {
                    appendRounds(script, 45);
                    assertThat(indexStreams(script)).as("no client has read by key").isEmpty();
                    Load first = load(script, "key-17");
                    Load second = load(script, "key-42");
                    assertThat(first.offsets()).isEqualTo(offsetsOf(17, 45));
                    assertThat(second.offsets()).isEqualTo(offsetsOf(42, 45));
                    assertThat(second.scannedBytes()).isEqualTo(first.scannedBytes() / KEYS);
                    assertThat(load(script, "absent")).isEqualTo(new Load(List.of(), 0, 1));
                });
    }

    @Test
    void runsAreMergedAsTheTopicGrowsAndEndWithIt() {
        run(
                1,
                script -> {
                    for (int round = 1; round <= 90; round++) {
                        appendRounds(script, 1);
                        assertThat(load(script, "key-42").offsets())
                                .isEqualTo(offsetsOf(42, round));
                    }
                    assertThat(indexStreams(script)).hasSizeBetween(1, 9);
                    script.clients.insist(new Command.Delete(TOPIC));
                    time.runFor(30_000);
                    assertThat(indexStreams(script)).isEmpty();
                });
    }

    @Test
    void concurrentFirstLoadsShareOneScan() {
        run(
                1,
                script -> {
                    appendRounds(script, 45);
                    List<Future<Reply>> replies =
                            Stream.generate(
                                            () ->
                                                    script.clients
                                                            .connect()
                                                            .send(request("absent", 0)))
                                    .limit(8)
                                    .toList();
                    long scanned =
                            replies.stream()
                                    .mapToLong(
                                            reply ->
                                                    KeyPage.of(script.clients.await(reply))
                                                            .scannedBytes())
                                    .sum();
                    assertThat(scanned).isEqualTo(KEYS * load(script, "key-42").scannedBytes());
                });
    }

    @Test
    void keyWithMoreRecordsThanAPageIsComplete() {
        run(
                1,
                script -> {
                    for (int batch = 0; batch < 9; batch++) {
                        append(script, Collections.nCopies(500, "hot"));
                    }
                    for (int attempt = 0; attempt < 2; attempt++) {
                        assertThat(load(script, "hot").offsets())
                                .isEqualTo(LongStream.range(0, 4_500).boxed().toList());
                    }
                });
    }

    @Test
    void indexOfSealedSegmentsSurvivesAPowerCut() {
        run(
                1,
                script -> {
                    appendRounds(script, 35);
                    long whole = load(script, "absent").scannedBytes();
                    Machine machine = script.cluster.machine(1);
                    machine.cutPower();
                    machine.start();
                    time.runFor(10_000);
                    assertThat(load(script, "absent").scannedBytes())
                            .as("the formerly open segment")
                            .isEqualTo(whole * 5 / 35);
                    assertThat(load(script, "key-42").offsets()).isEqualTo(offsetsOf(42, 35));
                });
    }

    /**
     * The leader has indexed entries that the seal leaves out, and others then get their offsets.
     */
    @Test
    void offsetsThatALossReusesAreIndexedAgain() {
        run(
                3,
                script -> {
                    script.clients.insist(new Command.Replicas(TOPIC, 1));
                    append(script, List.of("first"));
                    script.clients.insist(new Command.Roll(TOPIC));
                    time.runFor(200);
                    appendRounds(script, 2);
                    List<Machine> lost = script.replicas();
                    Machine reader = indexAtAnotherNode(script, lost);
                    assertThat(load(script, reader, "absent").scannedBytes()).isZero();

                    var faults = new LossFaults(script.clients);
                    faults.replaceDisks(lost);
                    faults.acceptLoss(TOPIC);
                    append(script, Collections.nCopies(300, "new"));
                    script.clients.insist(new Command.Roll(TOPIC));
                    time.runFor(200);
                    script.cluster
                            .serving()
                            .forEach(node -> node.refusePeers(Verb.READKEY, ErrorCode.NO_COMMAND));
                    assertThat(load(script, reader, "new").offsets()).hasSize(300);
                });
    }

    @Test
    void everyReplicaIsReadyToLeadAfterRepeatedLoads() {
        run(
                3,
                script -> {
                    appendRounds(script, 45);
                    long whole = load(script, script.replicas().get(0), "absent").scannedBytes();
                    assertThat(script.cluster.serving())
                            .filteredOn(node -> indexBytes(node) > 0)
                            .as("after one load")
                            .hasSize(1);

                    loadRepeatedly(script);
                    appendRounds(script, 12);
                    time.runFor(1_000);
                    script.cluster
                            .serving()
                            .forEach(node -> node.refusePeers(Verb.READKEY, ErrorCode.NO_COMMAND));
                    script.clients.insist(new Command.Roll(TOPIC));
                    for (Machine machine : script.cluster.machines) {
                        assertThat(load(script, machine, "absent").scannedBytes())
                                .isLessThan(whole / 45);
                        assertThat(load(script, machine, "key-42").offsets())
                                .isEqualTo(offsetsOf(42, 57));
                    }
                });
    }

    @Test
    void dropFreesTheIndexOfEveryNode() {
        run(
                3,
                script -> {
                    appendRounds(script, 45);
                    loadRepeatedly(script);
                    assertThat(script.cluster.serving()).allMatch(node -> indexBytes(node) > 0);
                    assertThat(script.clients.insist(new UsageCommand(TOPIC)))
                            .asString()
                            .contains("index_bytes");
                    Machine absent = script.replicas().get(2);
                    absent.cutPower();

                    script.clients.insist(new RecordCommand.DropKeyIndex(TOPIC));
                    absent.start();
                    appendRounds(script, 12);
                    time.runFor(10_000);

                    assertThat(indexStreams(script)).isEmpty();
                    assertThat(load(script, "key-42").offsets()).isEqualTo(offsetsOf(42, 57));
                });
    }

    @Test
    void replicasCopyThePostingsOfOffloadedHistory() {
        TieredScript.run(
                time,
                tiered -> {
                    Script script = tiered.script;
                    tiered.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    appendRounds(script, 20);
                    tiered.offload(17);
                    tiered.awaitManifest();
                    Machine leader = script.replicas().get(0);
                    Set<String> objects = Set.copyOf(tiered.store.keys());
                    var downloaders = new HashSet<Integer>();
                    tiered.store.afterRequest =
                            (node, request) -> {
                                // An upload reads the marker, and verifies its own object.
                                if (objects.contains(request.replace("reads ", ""))
                                        && !request.endsWith("/cluster")) {
                                    downloaders.add(node);
                                }
                            };

                    loadRepeatedly(script);

                    for (Machine replica : script.replicas()) {
                        assertThat(load(script, replica, "absent").scannedBytes()).isZero();
                    }
                    assertThat(downloaders).containsExactly(leader.id);
                    assertThat(load(script, script.replicas().get(1), "key-42").offsets())
                            .isEqualTo(offsetsOf(42, 20));
                });
    }

    @Test
    void trimAndCompactionFreeTheIndex() {
        run(
                1,
                script -> {
                    appendRounds(script, 30);
                    load(script, "absent");
                    script.clients.insist(new RecordCommand.Trim(TOPIC, 3_000));
                    time.runFor(5_000);
                    assertThat(indexStreams(script)).isEmpty();

                    appendRounds(script, 30);
                    load(script, "absent");
                    assertThat(indexStreams(script)).isNotEmpty();
                    script.compact();
                    time.runFor(20_000);
                    assertThat(indexStreams(script)).isEmpty();
                    assertThat(load(script, "key-42").offsets()).containsExactly(5_942L);
                });
    }

    @Test
    void offloadedHistoryIsScannedOnceByEachNode() {
        TieredScript.run(
                time,
                tiered -> {
                    Script script = tiered.script;
                    appendRounds(script, 20);
                    tiered.offload(17);
                    tiered.awaitManifest();
                    for (Machine machine : script.cluster.machines) {
                        assertThat(load(script, machine, "absent").scannedBytes()).isPositive();
                        assertThat(load(script, machine, "another").scannedBytes()).isZero();
                        assertThat(load(script, machine, "key-42").offsets())
                                .isEqualTo(offsetsOf(42, 20));
                    }
                });
    }

    private void loadRepeatedly(Script script) {
        for (int count = 0; count < 16; count++) {
            load(script, script.replicas().get(0), "absent");
        }
        time.runFor(10_000);
    }

    private static long indexBytes(Node node) {
        return node.plane().observed().keys().diskBytes();
    }

    /** Returns a node that has scanned the holders' segments itself. */
    private Machine indexAtAnotherNode(Script script, List<Machine> holders) {
        Machine reader =
                script.cluster.machines.stream()
                        .filter(one -> !holders.contains(one))
                        .findFirst()
                        .orElseThrow();
        script.cluster
                .serving()
                .forEach(node -> node.refusePeers(Verb.READKEY, ErrorCode.NO_COMMAND));
        load(script, reader, "absent");
        return reader;
    }

    private void run(int nodes, Consumer<Script> steps) {
        Script.run(
                time,
                () -> new Script(time, nodes, Backend.MAPPED, SMALL_BLOCKS, cluster -> {}),
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    steps.accept(script);
                });
    }

    private Load load(Script script, String key) {
        return load(script, script.cluster.machine(1), key);
    }

    /** It also lets the background work finish. */
    private Load load(Script script, Machine through, String key) {
        var offsets = new ArrayList<Long>();
        long scannedBytes = 0;
        int requests = 0;
        KeyPage page = null;
        while (page == null || !page.isAtEnd()) {
            Command request = request(key, page == null ? 0 : page.nextOffset());
            page = KeyPage.of(script.clients.await(script.clients.connect(through).send(request)));
            offsets.addAll(KeyLoads.offsetsIn(page));
            scannedBytes += page.scannedBytes();
            requests++;
        }
        time.runFor(500);
        return new Load(offsets, scannedBytes, requests);
    }

    private static Command request(String key, long from) {
        return new RecordCommand.ReadKey(TOPIC, from, 1 << 20, Buffer.buffer(key));
    }

    private void appendRounds(Script script, int rounds) {
        for (int round = 0; round < rounds; round++) {
            append(
                    script,
                    IntStream.range(0, KEYS)
                            .mapToObj(key -> "key-" + key / 10 + key % 10)
                            .toList());
        }
        time.runFor(500);
    }

    private static void append(Script script, List<String> keys) {
        List<Buffer> records =
                keys.stream()
                        .map(key -> RecordFormat.encode(TopicRecord.of(key, "event")))
                        .toList();
        script.clients.insist(new RecordCommand.Append(TOPIC, 0, 0, 0, records));
    }

    private static List<Long> offsetsOf(int key, int rounds) {
        return LongStream.range(0, rounds).mapToObj(round -> round * KEYS + key).toList();
    }

    private static List<String> indexStreams(Script script) {
        return script.cluster.serving().stream()
                .flatMap(node -> node.streams().stream())
                .filter(stream -> SegmentStreams.indexedIn(stream).isPresent())
                .toList();
    }
}
