package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.internal.PartitionGrowth;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.node.command.store.AttachPlan;
import io.walrus.node.command.store.StoreContents.History;
import io.walrus.node.segment.compaction.CleanerOptions;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.read.UnfinishedTransactions;
import io.walrus.node.storage.read.UnfinishedTransactions.Result;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.node.storage.remote.PartitionCatalog.Row;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.TopicRecord;
import io.walrus.wal.Backend;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An attach keeps transactions whole in segments that were rewritten before their upload. */
@Tag("slow")
final class ScriptedRewrittenTransactionsTest {
    private static final int NO_MERGES = 1;
    private static final int LARGE_MERGES = 1 << 20;

    private final Timeline time = new Timeline(1, Optional.empty());

    /** The values that compaction keeps, and the segment in which each was committed. */
    private final Map<String, Integer> committedIn = new HashMap<>();

    private final Map<String, Producer> producers = new HashMap<>();

    private record Producer(ScriptedProducer session, List<String> values) {}

    /** With five nodes, the cleaner reads some inputs from other nodes. */
    @ParameterizedTest
    @ValueSource(ints = {FeatureLevel.RECOVERY, FeatureLevel.NEWEST})
    void compactedHistoryCanEndAtAnySegment(int level) {
        run(
                5,
                NO_MERGES,
                level,
                source -> {
                    writeOverlapping(source, "");
                    end(source, "bridge", true);
                    compact(source);
                    List<Long> once = source.segments().map(SegmentMetadata::generation).toList();
                    assertThat(once).startsWith(1L, 1L, 0L, 1L, 0L, 1L, 1L);
                    List.of("second", "fourth", "sixth").forEach(key -> replace(source, key));
                    roll(source);
                    compact(source);
                    assertThat(source.segments().map(SegmentMetadata::generation))
                            .startsWith(1L, 2L, 0L, 2L, 0L, 2L, 1L);

                    assertEveryPrefixIsWhole(source, tier(source));
                });
    }

    @Test
    void mergedAndFoldedHistoryCanEndAtAnySegment() {
        run(
                5,
                LARGE_MERGES,
                FeatureLevel.NEWEST,
                source -> {
                    for (int round = 0; round < 5; round++) {
                        writeOverlapping(source, "-" + round);
                        merge(source);
                    }
                    end(source, "bridge", true);
                    PartitionCatalog merged = tier(source);
                    assertThat(merged.rows().get(0).compacted().orElseThrow().parts())
                            .hasSizeGreaterThan(3);
                    assertEveryPrefixIsWhole(source, merged);

                    source.script.pauseCleaners(TOPIC, 0);
                    source.fill(100);
                    source.awaitManifest();
                    time.runFor(11_000);
                    PartitionCatalog folded = catalogOf(source);
                    while (!endsWithManifestBefore(folded, merged.endOffset())) {
                        folded = firstRows(folded, folded.rows().size() - 1);
                    }
                    assertThat(abortIn(source, folded).catalog().rows())
                            .as("the pieces of a manifest")
                            .hasSizeGreaterThan(folded.rows().size());
                    assertEveryPrefixIsWhole(source, folded);
                });
    }

    @Test
    void transactionIsLeftOutOfEverySliceOfADamagedObject() {
        run(
                3,
                LARGE_MERGES,
                FeatureLevel.NEWEST,
                source -> {
                    append(source, "cut", "debit");
                    roll(source);
                    append(source, "lost", "damaged " + "~".repeat(2_000));
                    end(source, "lost", true);
                    committedIn.clear();
                    roll(source);
                    append(source, "cut", "fee");
                    commit(source, "whole");
                    roll(source);
                    append(source, "cut", "credit");
                    end(source, "cut", true);
                    compact(source);
                    tier(source);
                    RemoteCopy object = source.script.segment(1).remote().orElseThrow();
                    source.store.flipBit(
                            object.key(), (int) (object.bytes() - object.tailBytes()) / 2);
                    source.script.clients.insist(new Command.Scrub(true));
                    time.runFor(8_000);
                    new LossFaults(source.script.clients).acceptLoss(TOPIC);
                    time.runFor(11_000);
                    PartitionCatalog slices = firstRows(catalogOf(source), 3);
                    assertThat(slices.copies()).hasSize(2).allMatch(RemoteCopy::isSlice);

                    Result result = abortIn(source, slices);

                    TieredScript target = startTarget(source, FeatureLevel.NEWEST);
                    target.attach(planOf(source, TOPIC, result));
                    assertThat(valuesOf(target, TOPIC)).containsExactly("whole");
                    assertThat(result.records()).isEqualTo(2);
                    assertThat(result.mayBeTorn()).isFalse();
                });
    }

    @Test
    void clusterWhoseNodesMayServeTheOmittedRecordsIsRefused() {
        run(
                3,
                NO_MERGES,
                FeatureLevel.NEWEST,
                source -> {
                    commit(source, "whole");
                    append(source, "cut", "debit");
                    roll(source);
                    append(source, "cut", "credit");
                    end(source, "cut", true);
                    compact(source);
                    tier(source);
                    AttachPlan plan = source.plan();
                    TieredScript target = startTarget(source, FeatureLevel.RESILIENCE);

                    assertThat(plan.warnings())
                            .containsExactly(
                                    "Left out 1 record in orders@0, because the store lacks the end of 1 transaction.");
                    assertThatThrownBy(() -> target.attach(plan))
                            .hasMessageContaining(
                                    "requires feature level 13, but the cluster is at level 12")
                            .hasMessageContaining("walrus cluster upgrade");
                    assertThat(target.cluster.consensus.state().restore()).isEmpty();

                    target.cluster.levels.upgrade(FeatureLevel.INTEGRITY);
                    target.attach(plan);
                    assertThat(valuesOf(target, TOPIC)).containsExactly("whole");
                    PartitionCatalog attached =
                            PartitionCatalog.of(
                                    source.cluster.consensus.state(), target.script.topic());
                    assertThat(abortIn(source, attached).featureLevel())
                            .isEqualTo(FeatureLevel.INTEGRITY);

                    roll(source);
                    assertThat(abortIn(source, catalogOf(source)).featureLevel())
                            .isEqualTo(FeatureLevel.OWNERSHIP);
                });
    }

    /** A restored segment shows as little about its transactions as one of an earlier release. */
    @Test
    void olderObjectCausesAWarningOnlyWhileATransactionMayContinueAfterTheEnd(@TempDir Path dir) {
        run(
                3,
                NO_MERGES,
                FeatureLevel.NEWEST,
                source -> {
                    append(source, "repeats", "early");
                    end(source, "repeats", true);
                    append(source, "crosses", "debit");
                    roll(source);
                    append(source, "crosses", "fee");
                    append(source, "repeats", "late");
                    roll(source);
                    append(source, "crosses", "credit");
                    end(source, "crosses", true);
                    end(source, "repeats", true);
                    compact(source);
                    source.script.backUp(dir);
                    source.script.deleteAndRestore(dir);
                    PartitionCatalog all = tier(source);
                    PartitionCatalog older = firstRows(all, 1);
                    PartitionCatalog cut = firstRows(all, 2);

                    assertThat(abortIn(source, older).mayBeTorn()).isTrue();
                    assertThat(abortIn(source, endedHoursLater(older)).mayBeTorn()).isFalse();
                    assertThat(source.plan().warnings()).isEmpty();
                    Result result = abortIn(source, cut);
                    assertThat(result.mayBeTorn()).isFalse();
                    TieredScript target = startTarget(source, FeatureLevel.NEWEST);
                    target.attach(planOf(source, "cut", result));
                    assertThat(valuesOf(target, "cut")).containsExactly("early");
                });
    }

    @Test
    void warningOutlastsARewriteOfTheOlderSegment(@TempDir Path dir) {
        run(
                3,
                NO_MERGES,
                FeatureLevel.NEWEST,
                source -> {
                    commit(source, "obsolete");
                    append(source, "id", "debit");
                    end(source, "id", true);
                    roll(source);
                    compact(source);
                    source.script.backUp(dir);
                    source.script.deleteAndRestore(dir);
                    long restored = source.script.segment(1).generation();
                    producers.clear();
                    replace(source, "obsolete");
                    roll(source);
                    compact(source);
                    assertThat(source.script.segment(1).generation()).isGreaterThan(restored);
                    tier(source);

                    assertThat(source.plan().warnings())
                            .singleElement()
                            .asString()
                            .startsWith("orders@0 may have only a part of one of its last");
                });
    }

    /**
     * Writes seven segments, of which the third and the fifth have no marker. The transaction of
     * "bridge" stays open until the next call.
     */
    private void writeOverlapping(TieredScript source, String suffix) {
        append(source, "short", "short1" + suffix);
        commit(source, "first" + suffix);
        roll(source);
        append(source, "short", "short2" + suffix);
        end(source, "short", true);
        append(source, "short", "again" + suffix);
        end(source, "short", true);
        List.of("long", "idle", "aborted").forEach(id -> append(source, id, id + 1 + suffix));
        commit(source, "second" + suffix);
        roll(source);
        append(source, "long", "long2" + suffix);
        roll(source);
        append(source, "aborted", "aborted2" + suffix);
        end(source, "aborted", false);
        commit(source, "fourth" + suffix);
        append(source, "bridge", "bridge2" + suffix);
        end(source, "bridge", true);
        roll(source);
        append(source, "short", "plain1" + suffix);
        roll(source);
        end(source, "long", true);
        append(source, "short", "plain2" + suffix);
        end(source, "short", true);
        commit(source, "sixth" + suffix);
        append(source, "bridge", "bridge1" + suffix);
        roll(source);
        append(source, "idle", "idle2" + suffix);
        end(source, "idle", true);
        roll(source);
    }

    private void append(TieredScript source, String id, String value) {
        append(source, id, value, value);
    }

    private void append(TieredScript source, String id, String key, String value) {
        Producer producer =
                producers.computeIfAbsent(
                        id,
                        first ->
                                new Producer(
                                        new ScriptedProducer(source.script, id),
                                        new ArrayList<>()));
        producer.session().append(TOPIC, TopicRecord.of(key, value));
        producer.values().add(value);
    }

    private void end(TieredScript source, String id, boolean commits) {
        Producer producer = Objects.requireNonNull(producers.get(id));
        producer.session().end(commits);
        time.runFor(200);
        if (commits) {
            int segment = source.script.topic().lastSegment().number();
            producer.values().forEach(value -> committedIn.put(value, segment));
        }
        producer.values().clear();
    }

    private void commit(TieredScript source, String value) {
        append(source, "single", value);
        end(source, "single", true);
    }

    private void replace(TieredScript source, String key) {
        append(source, "replacing", key, "new " + key);
        end(source, "replacing", true);
        committedIn.remove(key);
    }

    private static void roll(TieredScript source) {
        source.script.clients.insist(new Command.Roll(TOPIC));
    }

    private void compact(TieredScript source) {
        source.script.compact(Map.of("min.cleanable.dirty.ratio", "0"));
        merge(source);
    }

    /** Lets the cleaner work only here, so that its passes are known. */
    private void merge(TieredScript source) {
        time.runFor(2_000);
        source.script.pauseCleaners(TOPIC, 0);
        time.runFor(3_000);
        source.script.pauseCleaners(TOPIC, 600_000);
    }

    private static PartitionCatalog tier(TieredScript source) {
        source.script.clients.insist(new ConfigCommand(TOPIC, Map.of("cleanup.policy", "delete")));
        source.cluster.levels.upgrade(FeatureLevel.NEWEST);
        source.tier();
        return catalogOf(source);
    }

    private static PartitionCatalog catalogOf(TieredScript source) {
        source.await(
                "offloading",
                () -> source.segments().allMatch(one -> one.records() == 0 || one.isOffloaded()));
        return new StoredCatalogs(source.store).of(source.owner(), TOPIC).orElseThrow();
    }

    /** The cluster may be lost after any upload, so this attaches each prefix of the catalog. */
    private void assertEveryPrefixIsWhole(TieredScript source, PartitionCatalog catalog) {
        TieredScript target = startTarget(source, FeatureLevel.NEWEST);
        int affected = 0;
        for (int end = 1; end <= catalog.rows().size(); end++) {
            Result result = abortIn(source, firstRows(catalog, end));
            String name = "prefix-" + end;
            target.attach(planOf(source, name, result));
            var topic = target.cluster.consensus.state().topic(name).orElseThrow();
            var expected = new HashMap<>(committedIn);
            expected.values().removeIf(segment -> segment >= topic.lastSegment().number());

            assertThat(valuesOf(target, name))
                    .as(name)
                    .containsExactlyInAnyOrderElementsOf(expected.keySet());
            assertThat(topic.segments().stream().mapToLong(SegmentMetadata::records).sum())
                    .as(name)
                    .isEqualTo(expected.size());
            assertThat(result.mayBeTorn()).as(name).isFalse();
            affected += result.featureLevel() == FeatureLevel.INTEGRITY ? 1 : 0;
        }
        assertThat(affected).as("prefixes that omit rewritten records").isPositive();
        target.cluster.machines.forEach(Machine::kill);
    }

    private static boolean endsWithManifestBefore(PartitionCatalog catalog, long offset) {
        Row last = catalog.rows().get(catalog.rows().size() - 1);
        return last.endOffset() < offset && last.copy().filter(RemoteCopy::isManifest).isPresent();
    }

    private static PartitionCatalog firstRows(PartitionCatalog catalog, int count) {
        return catalog.withRows(catalog.rows().subList(0, count));
    }

    private static TieredScript startTarget(TieredScript source, int level) {
        TieredScript target = source.startEmpty();
        target.cluster.levels.upgrade(level);
        return target;
    }

    private static AttachPlan planOf(TieredScript source, String name, Result result) {
        var history =
                new History(
                        result.catalog(),
                        new TreeMap<>(Map.of(0, result.catalog())),
                        new PartitionGrowth(List.of(1)),
                        List.of());
        return new AttachPlan(
                StoredCatalogs.LOCATION,
                source.owner(),
                new TreeMap<>(Map.of(name, history)),
                List.of(),
                List.of(),
                result.featureLevel());
    }

    private static PartitionCatalog endedHoursLater(PartitionCatalog ofOneRow) {
        Row row = ofOneRow.rows().get(0);
        SegmentSize size = row.size();
        long laterMillis = size.newestMillis() + Duration.ofHours(3).toMillis();
        return ofOneRow.withRows(
                List.of(
                        new Row(
                                row.number(),
                                row.baseOffset(),
                                row.epoch(),
                                new SegmentSize(
                                        size.entries(),
                                        size.bytes(),
                                        size.oldestMillis(),
                                        laterMillis),
                                row.compacted(),
                                row.copy())));
    }

    private static Result abortIn(TieredScript source, PartitionCatalog catalog) {
        try {
            return UnfinishedTransactions.abortIn(catalog, new StoredCatalogs(source.store));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static List<String> valuesOf(TieredScript target, String topic) {
        return Backups.read(target.script.clients, topic).values().stream()
                .map(stored -> stored.record().payload().toString())
                .toList();
    }

    private void run(int nodes, int mergedBytesMax, int level, Consumer<TieredScript> steps) {
        var old =
                mergedBytesMax == NO_MERGES
                        ? OldSegments.DEFAULTS
                        : new OldSegments(1, 1, 500, 1 << 20);
        var rewriting =
                new Setup.Rewriting(
                        PackOptions.DEFAULTS,
                        0,
                        new CleanerOptions(1_000, mergedBytesMax, 1 << 30, old));
        Consumer<Cluster> withStore =
                cluster -> TieringChecks.attach(cluster, new SimulatedStore(time));
        Script.run(
                time,
                () -> new Script(time, nodes, Backend.MAPPED, rewriting, withStore),
                script -> {
                    script.cluster.levels.upgrade(level);
                    script.pauseCleaners(TOPIC, 600_000);
                    steps.accept(new TieredScript(script));
                });
    }
}
