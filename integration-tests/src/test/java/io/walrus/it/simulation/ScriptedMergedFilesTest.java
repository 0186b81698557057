package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.internal.BatchCodec;
import io.walrus.internal.WholeBatch;
import io.walrus.internal.ZstdLibrary;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.segment.compaction.CleanerOptions;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.wal.Backend;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A merge makes a topic neither larger nor more vulnerable. */
@Tag("slow")
final class ScriptedMergedFilesTest {
    private static final int MERGED = 8;
    private static final int SECTOR_BYTES = 512;

    private final Timeline time = new Timeline(1, Optional.empty());
    private final List<String> written = new ArrayList<>();

    @Test
    void batchesStaySmallInAMergeABackupAndARestoreWithCompressionOff(@TempDir Path dir) {
        run(
                1,
                script -> {
                    for (int i = 0; i < 10; i++) {
                        appendCopies(script, noise(i, 200_000));
                    }
                    script.clients.insist(
                            new ConfigCommand(TOPIC, Map.of("compression.type", "uncompressed")));
                    long allowedBytes = storedBytes(script) * 9 / 8;

                    merge(script);
                    assertThat(storedBytes(script)).isLessThan(allowedBytes);

                    script.backUp(dir);
                    assertThat(dir.resolve("packs/00000001.pack").toFile())
                            .size()
                            .isLessThan(allowedBytes);

                    script.deleteAndRestore(dir);
                    assertThat(storedBytes(script)).isLessThan(allowedBytes);
                    assertThat(script.read(script.cluster.machine(1)).equals(written)).isTrue();
                });
    }

    /** The backup has one compressed batch, in a topic whose compression was then turned off. */
    @Test
    void goldenBackupStaysCompressedAndIsMarkedAgain(@TempDir Path golden, @TempDir Path next)
            throws IOException {
        Backups.copyGolden("compressed-backup", golden);
        run(
                1,
                script -> {
                    script.deleteAndRestore(golden);

                    assertThat(script.read(script.cluster.machine(1)))
                            .isEqualTo(Collections.nCopies(3, noise(0, 8_000)));
                    assertThat(storedBytes(script)).isLessThan(8_000);
                    script.backUp(next);
                });
        assertThat(next.resolve("snapshots/00000001.jsonl"))
                .content(UTF_8)
                .contains("\"compressed\":true");
    }

    @Test
    void trimThatHealthNamesGivesUpOnlyTheDamagedPart(@TempDir Path dir) {
        run(
                1,
                script -> {
                    Machine only = script.cluster.machine(1);
                    fillAndMerge(script);
                    restart(only);
                    flip(script, only, 2);
                    scrub(script);
                    assertThat(node(only).health().verdict().toString())
                            .contains("a trim to offset:2 ");

                    script.clients.insist(new RecordCommand.Trim(TOPIC, 2));
                    time.runFor(3_000);
                    assertIntactFrom(script, 2);

                    script.backUp(dir);
                    script.deleteAndRestore(dir);
                    assertIntactFrom(script, 2);
                    assertThat(blocks(script, only))
                            .as("the header, a block for each part, the summary and the index")
                            .hasSize(MERGED - 2 + 3);
                });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, MERGED + 2})
    void damagedHeaderOrIndexOfTheOnlyReplicaCostsNothing(int block) {
        run(
                1,
                script -> {
                    Machine only = script.cluster.machine(1);
                    fillAndMerge(script);
                    restart(only);
                    flip(script, only, block);
                    restart(only);
                    scrub(script);

                    assertIntactFrom(script, 0);
                });
    }

    @Test
    void badFirstSectorCostsOnlyItsOwnBlocks() {
        run(
                1,
                script -> {
                    Machine only = script.cluster.machine(1);
                    fillAndMerge(script);
                    restart(only);
                    Path file = locate(script, only, 1).getKey();
                    for (long at = 0; at < SECTOR_BYTES; at++) {
                        only.disk().flipBit(file, 8 * at);
                    }
                    restart(only);
                    script.clients.insist(new RecordCommand.Trim(TOPIC, 1));
                    scrub(script);

                    assertIntactFrom(script, 1);
                });
    }

    @Test
    void twoReplicasWithDifferentDamageRepairEachOther() {
        run(
                2,
                script -> {
                    fillAndMerge(script);
                    script.cluster.machines.forEach(machine -> flip(script, machine, machine.id));
                    scrub(script);

                    assertIntactFrom(script, 0);
                    assertThat(script.topic().firstSegment().replicas()).hasSize(2);
                });
    }

    @Test
    void damagedBlockOfAnOffloadedSegmentCostsOnlyItsPart(@TempDir Path dir) {
        runWithDamagedObject(
                2,
                script -> {
                    Machine only = script.cluster.machine(1);

                    assertThat(read(script, 1)).isNotInstanceOf(Reply.Err.class);
                    assertThat(read(script, 2).toString()).contains("a trim to offset:2 ");
                    assertThat(read(script, 3)).isNotInstanceOf(Reply.Err.class);

                    script.clients.insist(new RecordCommand.Trim(TOPIC, 2));
                    time.runFor(1_000);
                    assertObjectServesFrom(script, 2);

                    script.backUp(dir);
                    script.backUp(dir);
                    script.deleteAndRestore(dir);
                    assertThat(script.read(only)).isEqualTo(written.subList(2, written.size()));
                });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, MERGED + 1, MERGED + 2})
    void damagedHeaderSummaryOrFooterOfAnObjectCostsNothing(int block) {
        runWithDamagedObject(block, script -> assertObjectServesFrom(script, 0));
    }

    @Test
    void scrubIgnoresDamageThatWasTrimmedBeforeItWasFound() {
        runWithUnnoticedDamage(
                2,
                script -> {
                    script.clients.insist(new RecordCommand.Trim(TOPIC, 2));
                    time.runFor(1_000);

                    assertObjectServesFrom(script, 2);
                });
    }

    private void runWithDamagedObject(int block, Consumer<Script> steps) {
        runWithUnnoticedDamage(
                block,
                script -> {
                    scrub(script);
                    steps.accept(script);
                });
    }

    /** Offloads the merged segment, and changes the last byte of one of its blocks. */
    private void runWithUnnoticedDamage(int block, Consumer<Script> steps) {
        run(
                1,
                cluster -> TieringChecks.attach(cluster, new SimulatedStore(time)),
                script -> {
                    fillAndMerge(script);
                    int end =
                            blocks(script, script.cluster.machine(1)).stream()
                                    .limit(block + 1L)
                                    .mapToInt(Buffer::length)
                                    .sum();
                    var tiered = new TieredScript(script);
                    script.clients.insist(new ConfigCommand(TOPIC, TieredTopics.SETTINGS));
                    tiered.await("the upload", () -> script.topic().firstSegment().isUploaded());
                    String key = script.topic().firstSegment().remote().orElseThrow().key();
                    tiered.awaitOffloaded();
                    tiered.store.flipBit(key, end - 1);
                    steps.accept(script);
                });
    }

    private void assertObjectServesFrom(Script script, int offset) {
        BooleanSupplier isMarked = () -> !script.topic().firstSegment().isUploaded();
        assertThat(isMarked.getAsBoolean()).isFalse();
        assertThat(script.read(script.cluster.machine(1)))
                .isEqualTo(written.subList(offset, written.size()));
        script.clients.insist(new Command.Scrub(true));
        assertThat(time.runUntil(isMarked, 8_000)).as("marked by the scrub").isFalse();
    }

    private static Reply read(Script script, int segment) {
        return new TieredScript(script).read(segment);
    }

    private void run(int nodes, Consumer<Script> steps) {
        run(nodes, cluster -> {}, steps);
    }

    private void run(int nodes, Consumer<Cluster> setUp, Consumer<Script> steps) {
        var cleaning =
                new CleanerOptions(1_000, 1 << 20, 1 << 30, new OldSegments(1, 1, 500, 1 << 30));
        var rewriting = new Setup.Rewriting(PackOptions.DEFAULTS, 0, cleaning);
        Script.run(
                time,
                () -> new Script(time, nodes, Backend.MAPPED, rewriting, setUp),
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    script.pauseCleaners(TOPIC, 600_000);
                    steps.accept(script);
                });
    }

    /** Leaves one merged segment with one entry in each part, and a large one after it. */
    private void fillAndMerge(Script script) {
        for (int segment = 0; segment <= MERGED; segment++) {
            var entries = new ArrayList<Buffer>();
            for (int i = 0; i < (segment < MERGED ? 1 : 6 * MERGED); i++) {
                String entry = noise(written.size(), 1_000);
                written.add(entry);
                entries.add(Buffer.buffer(entry));
            }
            script.clients.insist(new Command.AppendBatch(TOPIC, entries));
            script.clients.insist(new Command.Roll(TOPIC));
        }
        merge(script);
        assertThat(script.topic().firstSegment().parts()).hasSize(MERGED);
    }

    private void merge(Script script) {
        time.runFor(10_000);
        script.pauseCleaners(TOPIC, 0);
        time.runFor(3_000);
        assertThat(script.topic().firstSegment().isMergeOnly()).isTrue();
    }

    /** Fills a segment with one batch, which exceeds a block of a backup. */
    private void appendCopies(Script script, String entry) {
        List<String> entries = Collections.nCopies(3, entry);
        written.addAll(entries);
        WholeBatch plain =
                WholeBatch.of(entries.stream().map(UTF_8::encode).toList(), false, BatchCodec.NONE);
        var batch =
                new WholeBatch(
                        plain.form(),
                        BatchCodec.ZSTD,
                        plain.count(),
                        plain.plainBytes(),
                        plain.payloadBytes(),
                        ZstdLibrary.compressThoroughly(plain.data()));
        var request =
                new AppendRequest(BatchPayloads.of(batch), true, false, 0, ProducerSequence.NONE);
        var stored = new CompletableFuture<Integer>();
        node(script.cluster.machine(1))
                .plane()
                .requests()
                .dataPlane()
                .append(TOPIC, request, (count, outcome) -> stored.complete(count));
        script.clients.await(Future.fromCompletionStage(stored));
        script.clients.insist(new Command.Roll(TOPIC));
    }

    /** The first restart empties the journal, whose replay would undo the damage. */
    private void restart(Machine machine) {
        machine.kill();
        machine.start();
        time.runFor(5_000);
    }

    private void scrub(Script script) {
        script.clients.insist(new Command.Scrub(true));
        time.runFor(8_000);
    }

    private void assertIntactFrom(Script script, int offset) {
        assertThat(script.topic().firstSegment().generation()).isGreaterThan(1);
        for (Machine machine : script.cluster.machines) {
            assertThat(script.read(machine)).isEqualTo(written.subList(offset, written.size()));
            assertThat(node(machine).store().replicas().damaged()).isEmpty();
        }
    }

    private static void flip(Script script, Machine machine, int block) {
        Map.Entry<Path, Integer> place = locate(script, machine, block);
        machine.disk().flipBit(place.getKey(), 8L * place.getValue());
    }

    /** Returns the file and the position of a block of the first segment. */
    private static Map.Entry<Path, Integer> locate(Script script, Machine machine, int block) {
        String wanted = blocks(script, machine).get(block).toString(ISO_8859_1);
        return machine
                .disk()
                .files(file -> file.startsWith(Machine.LOG.resolve("streams")))
                .entrySet()
                .stream()
                .map(
                        file ->
                                Map.entry(
                                        file.getKey(),
                                        new String(file.getValue(), ISO_8859_1).indexOf(wanted)))
                .filter(place -> place.getValue() >= 0)
                .findFirst()
                .orElseThrow();
    }

    private static List<Buffer> blocks(Script script, Machine machine) {
        var read =
                node(machine)
                        .store()
                        .packed()
                        .blocks(StoredSegment.of(script.topic(), 1), 0, 1 << 20, true);
        return script.clients.await(Future.fromCompletionStage(read));
    }

    private static long storedBytes(Script script) {
        return script.topic().segments().stream()
                .map(known -> StoredSegment.of(script.topic(), known.number()))
                .mapToLong(node(script.cluster.machine(1)).store().packed()::storedBytes)
                .sum();
    }

    private static String noise(int seed, int length) {
        var bytes = new byte[length / 2];
        new Random(seed).nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    private static Node node(Machine machine) {
        return machine.running().orElseThrow();
    }
}
