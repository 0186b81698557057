package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.backup.BackupCommands;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.command.store.AttachPlan;
import io.walrus.node.segment.compaction.CleanerOptions;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.read.ColdReadException;
import io.walrus.node.storage.read.RemoteReads;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.LossCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.wal.Backend;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Damage in the object of a merged segment costs only the original segments that it touches. */
@Tag("slow")
final class ScriptedDamagedObjectsTest {
    private static final int MERGED = 8;

    /** Each original segment has two records, and then the hole that their marker has left. */
    private static final int OFFSETS = 3;

    private static final int END = 6 * MERGED * OFFSETS;

    private final Timeline time = new Timeline(1, Optional.empty());
    private final List<String> written = new ArrayList<>();
    private List<Buffer> blocks = List.of();
    private String key = "";

    @Test
    void everyReaderPassesOnlyTheDamagedSegments(@TempDir Path dir) {
        run(
                tiered -> {
                    Script script = tiered.script;
                    script.clients.insist(
                            new GroupCommand.Set(TOPIC, ScriptedLossTest.GROUP, 1, 0, 0, "dead"));
                    damage(tiered, 3, 4, 7);
                    assertThat(dryRun(script)).containsExactly("3: 6", "7: 3");

                    new LossFaults(script.clients).acceptLoss(TOPIC);
                    scrub(script);

                    List<String> kept = without(3, 4, 7);
                    assertReads(script, kept);
                    assertThat(ScriptedLossTest.getAll(script)).isEqualTo(kept);
                    assertThat(ScriptedLossTest.takeAll(script)).isEqualTo(kept);
                    assertThat(fetchAll(script)).isEqualTo(kept);
                    assertThat(tiered.missing()).isEmpty();
                    NodeHealthCheck.awaitHealthy(script.cluster);
                    script.backUp(dir);
                });
    }

    @Test
    void objectThatIsPutBackEndsTheLoss(@TempDir Path dir) {
        run(
                tiered -> {
                    Script script = tiered.script;
                    damage(tiered, 1);
                    damage(tiered, MERGED, 4);
                    new LossFaults(script.clients).acceptLoss(TOPIC);
                    assertReads(script, without(1, 4, MERGED));

                    tiered.store.repair();
                    tiered.awaitOffloaded();
                    time.runFor(5_000);

                    assertReads(script, written);
                    script.backUp(dir);
                    script.deleteAndRestore(dir);
                    assertReads(script, written);
                });
    }

    @Test
    void nothingIsGivenUpBeforeTheCheckWhichSurvivesAFailover() {
        run(
                tiered -> {
                    Script script = tiered.script;
                    flip(tiered, 3);
                    script.clients.insist(new Command.Scrub(true));
                    tiered.await("the mark", () -> !tiered.missing().isEmpty());
                    tiered.store.set(SimulatedStore.Condition.DOWN);
                    script.replicas().get(0).kill();
                    time.runFor(5_000);

                    assertThat(dryRun(script)).isEmpty();

                    var reads = new ArrayList<String>();
                    tiered.store.afterRequest =
                            (node, request) -> {
                                if (request.equals("reads " + key)
                                        && !script.segment(1).isUploaded()) {
                                    reads.add(request);
                                }
                            };
                    tiered.store.set(SimulatedStore.Condition.UP);
                    tiered.await("the division", () -> script.segment(1).isUploaded());
                    assertThat(reads).as("one for the index, and one for the blocks").hasSize(2);
                    assertThat(dryRun(script)).containsExactly("3: 3");
                });
    }

    @Test
    void absentObjectIsGivenUpAsAWholeUntilADamagedCopyReturns() {
        run(
                tiered -> {
                    Script script = tiered.script;
                    tiered.store.lose(key);
                    scrub(script);
                    assertThat(dryRun(script)).containsExactly("1: " + MERGED * OFFSETS);
                    new LossFaults(script.clients).acceptLoss(TOPIC);

                    flip(tiered, 3);
                    tiered.await("the division", () -> script.segment(1).isUploaded());
                    time.runFor(1_000);

                    assertReads(script, without(3));
                });
    }

    @Test
    void objectExpiresWithItsLastSlice() {
        run(
                tiered -> {
                    Script script = tiered.script;
                    damage(tiered, 3);

                    script.clients.insist(new RecordCommand.Trim(TOPIC, 3 * OFFSETS));
                    tiered.await("the removal", () -> script.topic().firstSegment().number() == 4);
                    tiered.checks.skipToDeletion();
                    assertReads(script, without(1, 2, 3));

                    tiered.deleteTopic();
                    assertThat(tiered.store.keys()).doesNotContain(key);
                });
    }

    @Test
    void backupKeepsItsEarlierCopyOfTheDamagedSegment(@TempDir Path dir) {
        run(
                tiered -> {
                    Script script = tiered.script;
                    script.backUp(dir);
                    damage(tiered, 3);

                    script.backUp(dir);

                    script.clients.insist(new Command.Delete(TOPIC));
                    time.runFor(500);
                    var backup = new BackupCommands(dir);
                    var restore =
                            BlockingClient.start(
                                    script.clients,
                                    link -> backup.restore(link, 2, Map.of(TOPIC, TOPIC)));
                    assertThat(script.clients.await(restore).messages()).isEmpty();
                    time.runFor(500);
                    assertReads(script, written);
                });
    }

    @Test
    void searchesByTimeStayWithinASlice() {
        run(
                tiered -> {
                    Script script = tiered.script;
                    damage(tiered, 3, 6);
                    StoredSegment slice = StoredSegment.of(script.topic(), 4);
                    long newest = script.segment(4).size().orElseThrow().newestMillis();
                    long latest = script.segment(4).remote().orElseThrow().timestampMillisMax();
                    RemoteReads reads = script.cluster.serving().get(0).store().remoteReads();

                    assertThat(await(script, () -> reads.offsetAtTime(slice, newest))).isEqualTo(4);
                    assertThat(await(script, () -> reads.maxTimestamp(slice, 1))).hasValue(latest);
                    assertThat(await(script, () -> reads.offsetAtTimestamp(slice, 0, latest)))
                            .hasValue(4);
                    assertThat(await(script, () -> reads.offsetAtTimestamp(slice, 5, 0)))
                            .hasValue(6);
                });
    }

    @Test
    void anotherClusterAttachesSlicesAndDividesThemFurther() {
        run(
                tiered -> {
                    damage(tiered, 3);
                    new LossFaults(tiered.script.clients).acceptLoss(TOPIC);
                    time.runFor(30_000);
                    AttachPlan plan = tiered.plan();
                    tiered.cluster.machines.forEach(Machine::cutPower);
                    TieredScript other = tiered.startEmpty();
                    Clients clients = other.script.clients;
                    other.attach(plan);

                    flip(other, 6);
                    time.runFor(500);
                    assertThat(other.read(6)).isInstanceOf(Reply.Err.class);
                    time.runFor(3_000);
                    assertThat(dryRun(other.script)).containsExactly("6: 3");
                    new LossFaults(clients).acceptLoss(TOPIC);

                    assertReads(other.script, without(3, 6));
                });
    }

    private void run(Consumer<TieredScript> steps) {
        var cleaning =
                new CleanerOptions(1_000, 1 << 20, 1 << 30, new OldSegments(1, 1, 500, 1 << 30));
        var rewriting = new Setup.Rewriting(PackOptions.DEFAULTS, 0, cleaning);
        Consumer<Cluster> withStore =
                cluster -> TieringChecks.attach(cluster, new SimulatedStore(time));
        Script.run(
                time,
                () -> new Script(time, 3, Backend.MAPPED, rewriting, withStore),
                script -> {
                    fillAndMerge(script);
                    var tiered = new TieredScript(script);
                    script.clients.insist(new ConfigCommand(TOPIC, TieredTopics.SETTINGS));
                    tiered.await("the upload", () -> script.segment(1).isUploaded());
                    key = script.segment(1).remote().orElseThrow().key();
                    tiered.awaitOffloaded();
                    steps.accept(tiered);
                });
    }

    /** Each entry is its own offset. The last segment is too large to be merged. */
    private void fillAndMerge(Script script) {
        script.cluster.levels.upgrade(FeatureLevel.NEWEST);
        script.pauseCleaners(TOPIC, 600_000);
        var producer = new ScriptedProducer(script, "writer");
        for (int segment = 0; segment < MERGED; segment++) {
            for (int i = 0; i < OFFSETS - 1; i++) {
                String entry = Integer.toString(segment * OFFSETS + i);
                written.add(entry);
                producer.append(TOPIC, entry);
                time.runFor(10);
            }
            producer.commit();
            time.runFor(200);
            script.clients.insist(new Command.Roll(TOPIC));
        }
        List<String> large =
                IntStream.range(MERGED * OFFSETS, END)
                        .mapToObj(offset -> offset + " ".repeat(200))
                        .toList();
        written.addAll(large);
        script.append(large);
        script.clients.insist(new Command.Roll(TOPIC));
        time.runFor(15_000);
        script.pauseCleaners(TOPIC, 0);
        time.runFor(3_000);
        assertThat(script.segment(1).parts()).hasSize(MERGED);
        var packed = script.cluster.serving().get(0).store().packed();
        blocks =
                await(
                        script,
                        () -> packed.blocks(StoredSegment.of(script.topic(), 1), 0, 1 << 20, true));
    }

    private void damage(TieredScript tiered, int... segments) {
        for (int segment : segments) {
            flip(tiered, segment);
        }
        scrub(tiered.script);
    }

    /** The header is followed by one block for each segment. */
    private void flip(TieredScript tiered, int segment) {
        int end = blocks.stream().limit(segment + 1L).mapToInt(Buffer::length).sum();
        tiered.store.flipBit(key, end - 1);
    }

    private void scrub(Script script) {
        script.clients.insist(new Command.Scrub(true));
        time.runFor(8_000);
    }

    private List<String> without(Integer... segments) {
        return written.stream()
                .filter(entry -> !List.of(segments).contains(offsetIn(entry) / OFFSETS + 1))
                .toList();
    }

    private static int offsetIn(String entry) {
        return Integer.parseInt(entry.strip());
    }

    private static void assertReads(Script script, List<String> entries) {
        script.cluster.machines.forEach(one -> assertThat(script.read(one)).isEqualTo(entries));
    }

    /** Returns the number and the entry count of each segment that would be given up. */
    private static List<String> dryRun(Script script) {
        var reply = (Reply.Json) script.clients.insist(new LossCommand.Missing(TOPIC));
        return new JsonObject(reply.text())
                .getJsonArray("segments").stream()
                        .map(JsonObject.class::cast)
                        .map(one -> one.getInteger("segment") + ": " + one.getLong("entries"))
                        .toList();
    }

    private List<String> fetchAll(Script script) {
        var ports = new KafkaPorts(script.cluster);
        time.runFor(500);
        KafkaLink link = ports.connect(script.replicas().get(0).id);
        var entries = new ArrayList<String>();
        long offset = 0;
        for (int fetches = 0; fetches < 50 && offset < END; fetches++) {
            for (var batch : ScriptedHolesTest.fetch(script, link, TOPIC, offset, 1 << 20)) {
                for (var record : batch) {
                    String entry = Utils.utf8(record.value());
                    assertThat(record.offset()).isEqualTo(offsetIn(entry));
                    entries.add(entry);
                }
                offset = batch.nextOffset();
            }
        }
        return entries;
    }

    private static <T> T await(Script script, Supplier<CompletionStage<T>> read) {
        return script.clients.await(Future.fromCompletionStage(ColdReadException.retrying(read)));
    }
}
