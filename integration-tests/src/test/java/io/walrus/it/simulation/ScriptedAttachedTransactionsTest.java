package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.storage.read.UnfinishedTransactions;
import io.walrus.node.storage.read.UnfinishedTransactions.Result;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.protocol.Command;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** A reader of an attached partition gets all records of a transaction, or none of them. */
final class ScriptedAttachedTransactionsTest {
    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void onlyTheLastOfManyOverlappingTransactionsIsLeftOut() {
        run(
                tiered -> {
                    tiered.tier();
                    var producers =
                            List.of(
                                    new ScriptedProducer(tiered.script, "even"),
                                    new ScriptedProducer(tiered.script, "odd"));
                    producers.get(0).append(TOPIC, "-0");
                    for (int i = 0; i < 4; i++) {
                        roll(tiered);
                        producers.get((i + 1) % 2).append(TOPIC, "-" + (i + 1));
                        producers.get(i % 2).append(TOPIC, "+" + i);
                        producers.get(i % 2).end(i != 1);
                    }

                    Result result = abortIn(tiered, catalogOf(tiered));

                    tiered.written.addAll(List.of("-0", "+0", "-2", "+2"));
                    assertAttachesWritten(tiered);
                    assertThat(result.transactions()).isOne();
                });
    }

    @Test
    void transactionThatIdlesSinceAFoldedSegmentIsLeftOut() {
        run(
                tiered -> {
                    tiered.tier();
                    var cut = new ScriptedProducer(tiered.script, "cut");
                    var whole = new ScriptedProducer(tiered.script, "whole");
                    whole.append(TOPIC, "whole");
                    tiered.written.add("whole");
                    tiered.fill(1);
                    cut.append(TOPIC, "debit");
                    cut.append(TOPIC, "fee");
                    tiered.fill(1);
                    cut.append(TOPIC, "tax");
                    tiered.fill(2);
                    whole.commit();
                    tiered.fill(66);
                    cut.append(TOPIC, "credit");
                    cut.commit();
                    tiered.awaitOffloaded();
                    tiered.awaitManifest();
                    time.runFor(11_000);
                    PartitionCatalog catalog = catalogOf(tiered);
                    assertThat(catalog.rows().get(0).copy())
                            .map(RemoteCopy::isManifest)
                            .contains(true);

                    Result result = abortIn(tiered, catalog);

                    assertAttachesWritten(tiered);
                    assertThat(result.records()).isEqualTo(3);
                });
    }

    @Test
    void transactionIsLeftOutBeforeAGapButNotBeforeAnObjectThatMayReturn() {
        run(
                tiered -> {
                    tiered.tier();
                    var producer = new ScriptedProducer(tiered.script, "id");
                    producer.append(TOPIC, "debit");
                    roll(tiered);
                    producer.append(TOPIC, "credit");
                    producer.commit();
                    tiered.fill(2);
                    PartitionCatalog catalog = catalogOf(tiered);
                    RemoteCopy second = catalog.rows().get(1).copy().orElseThrow();
                    RemoteCopy damaged =
                            RemoteCopy.of(
                                    second.key(), second.bytes() - 1, second.tailBytes(), 3, 0);
                    RemoteCopy absent =
                            RemoteCopy.of("absent", second.bytes(), second.tailBytes(), 3, 0);

                    assertThat(abortIn(tiered, withSecond(catalog, Optional.empty())).records())
                            .isOne();
                    for (RemoteCopy copy : List.of(second, damaged, absent)) {
                        PartitionCatalog stored = withSecond(catalog, Optional.of(copy));
                        boolean isUnreadable = !copy.equals(second);
                        assertThat(abortIn(tiered, stored))
                                .isEqualTo(
                                        new Result(
                                                stored,
                                                0,
                                                0,
                                                isUnreadable,
                                                FeatureLevel.OWNERSHIP));
                    }
                });
    }

    /** This level has the catalogs of 0.5.0. */
    private void run(Consumer<TieredScript> steps) {
        Script.run(
                time,
                () -> TieredScript.start(time, new SimulatedStore(time)),
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.OWNERSHIP);
                    steps.accept(new TieredScript(script));
                });
    }

    private static void roll(TieredScript tiered) {
        tiered.script.clients.insist(new Command.Roll(TOPIC));
    }

    private static PartitionCatalog catalogOf(TieredScript tiered) {
        tiered.awaitOffloaded();
        String owner = tiered.owner();
        return new StoredCatalogs(tiered.store).of(owner, TOPIC).orElseThrow();
    }

    private static PartitionCatalog withSecond(
            PartitionCatalog catalog, Optional<RemoteCopy> copy) {
        var rows = new ArrayList<>(catalog.rows());
        PartitionCatalog.Row old = rows.get(1);
        rows.set(
                1,
                new PartitionCatalog.Row(
                        old.number(),
                        old.baseOffset(),
                        old.epoch(),
                        old.size(),
                        old.compacted(),
                        copy));
        return catalog.withRows(rows);
    }

    private static Result abortIn(TieredScript tiered, PartitionCatalog catalog) {
        try {
            return UnfinishedTransactions.abortIn(catalog, new StoredCatalogs(tiered.store));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static void assertAttachesWritten(TieredScript source) {
        source.cluster.machines.forEach(Machine::cutPower);
        TieredScript target = source.startEmpty().attachFrom(source);
        target.assertEveryNodeReadsAll();
        assertThat(target.segments().mapToLong(SegmentMetadata::records).sum())
                .isEqualTo(source.written.size());
    }
}
