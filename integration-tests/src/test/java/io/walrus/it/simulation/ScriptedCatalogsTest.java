package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.internal.PartitionGrowth;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.command.store.AttachPlan;
import io.walrus.node.command.store.StoreContents;
import io.walrus.node.observe.TopicTiers;
import io.walrus.node.storage.remote.CatalogKey;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The object store describes its history, which other clusters and older copies can read. */
final class ScriptedCatalogsTest {
    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void catalogListsASegmentBeforeItsReplicasAreDropped() {
        run(
                tiered -> {
                    tiered.cluster.consensus.whenApplied(
                            command -> {
                                if (command instanceof TieringCommand.Offload offload
                                        && !listedKeys(tiered).contains(offload.key())) {
                                    time.fail("no catalog lists " + offload.key());
                                }
                            });
                    for (int round = 0; round < 4; round++) {
                        tiered.offload(1);
                    }
                    tiered.store.set(SimulatedStore.Condition.FLAKY);
                    tiered.fill(2);
                    time.runFor(10_000);
                    tiered.store.set(SimulatedStore.Condition.UP);
                    tiered.awaitOffloaded();
                });
    }

    @Test
    void clusterThatIsKilledWithNothingLeftToUploadIsAttachedWhole() {
        run(
                tiered -> {
                    tiered.cluster.levels.upgrade(FeatureLevel.RESILIENCE);
                    tiered.script.clients.insist(
                            new ConfigCommand(
                                    Script.TOPIC, Map.of(TopicSettings.REMOTE_STORAGE, "true")));
                    tiered.store.set(SimulatedStore.Condition.SLOW);
                    tiered.fill(4);
                    tiered.await("the first upload", () -> copies(tiered).findAny().isPresent());
                    tiered.cluster
                            .machine(tiered.script.topic().lastSegment().leaderNode())
                            .cutPower();

                    tiered.await("the other uploads", () -> hasNothingToUpload(tiered));
                    tiered.cluster.machines.forEach(Machine::cutPower);

                    tiered.store.set(SimulatedStore.Condition.UP);
                    tiered.startEmpty().attachFrom(tiered).assertEveryNodeReadsAll();
                    tiered.cluster.machines.forEach(Machine::start);
                });
    }

    @Test
    void catalogFollowsAnUpgradeANewNameAndADeletion() {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.offload(2);
                    assertThat(catalogKeys(tiered)).isEmpty();

                    tiered.cluster.levels.upgrade(FeatureLevel.OWNERSHIP);
                    awaitCatalog(tiered);
                    List<String> former = catalogKeys(tiered);
                    tiered.cluster
                            .consensus
                            .leader()
                            .orElseThrow()
                            .propose(
                                    new TieringCommand.ChangeOwner(
                                            tiered.owner(), "renamed", false));
                    tiered.await("the new name", () -> tiered.owner().equals("renamed"));
                    awaitCatalog(tiered);
                    assertThatThrownBy(
                                    () ->
                                            new StoredCatalogs(tiered.store)
                                                    .plan(Optional.empty(), Map.of()))
                            .hasMessageContaining("--cluster");

                    tiered.deleteTopic();
                    time.runFor(6_000);
                    tiered.checks.skipToDeletion();
                    tiered.await("the removal", () -> catalogKeys(tiered).equals(former));
                });
    }

    @Test
    void delayedWriteDoesNotReplaceANewerCatalog() {
        run(
                tiered -> {
                    tiered.offload(1);
                    String old = catalogKeys(tiered).get(0);
                    byte[] bytes = tiered.store.stored(old).orElseThrow();
                    tiered.offload(1);
                    assertThat(catalogKeys(tiered)).doesNotContain(old);

                    tiered.cluster
                            .serving()
                            .get(0)
                            .store()
                            .remote()
                            .call(
                                    RemoteStore.Lane.BACKGROUND,
                                    objects -> {
                                        objects.create(old, bytes);
                                        return true;
                                    });
                    tiered.await("the late write", () -> catalogKeys(tiered).contains(old));

                    assertThat(listedKeys(tiered)).hasSize(2);
                    tiered.offload(1);
                    assertThat(catalogKeys(tiered)).doesNotContain(old);
                });
    }

    @Test
    void lostCatalogIsWrittenAgain() {
        run(
                tiered -> {
                    tiered.offload(1);
                    time.runFor(11_000);
                    catalogKeys(tiered).forEach(tiered.store::lose);
                    assertThat(listedKeys(tiered)).isEmpty();

                    time.skipTo(time.millis() + TimeUnit.HOURS.toMillis(25));

                    awaitCatalog(tiered);
                });
    }

    @Test
    void attachedHistoryIsContinuedButNeverChanged() {
        run(
                tiered -> {
                    tiered.offload(16);
                    tiered.awaitManifest();
                    awaitCatalog(tiered);
                    TieredScript other = tiered.startEmpty().attachFrom(tiered);
                    tiered.cluster.machines.forEach(Machine::cutPower);
                    List<String> before = objectsOf(tiered);
                    long attachedRows = attached(other).count();

                    assertThat(other.script.topic().lastSegment().baseOffset()).hasValue(32);
                    other.offload(16);
                    time.runFor(15_000);
                    other.assertEveryNodeReadsAll();
                    assertThat(attached(other).count()).isEqualTo(attachedRows);

                    // The catalog of the second cluster leads to the objects of both.
                    awaitCatalog(other);
                    AttachPlan both = other.plan();
                    other.script.clients.insist(new Command.Delete(Script.TOPIC));
                    other.attach(both);
                    other.assertEveryNodeReadsAll();

                    other.deleteTopic();
                    assertThat(other.cluster.consensus.state().tiering().orElseThrow().garbage())
                            .isEmpty();
                    assertThat(objectsOf(tiered)).isEqualTo(before);
                    tiered.cluster.machines.forEach(Machine::start);
                });
    }

    @Test
    void olderCopyAndStaleCatalogSurviveTheReplacementOfManifests() {
        Script.run(
                time,
                () -> TieredScript.start(time, new SimulatedStore(time)),
                script -> {
                    var tiered = new TieredScript(script);
                    tiered.cluster.levels.upgrade(FeatureLevel.OWNERSHIP);
                    tiered.offload(16);
                    tiered.awaitManifest();
                    awaitCatalog(tiered);
                    Cluster copy = tiered.cluster.copy();
                    AttachPlan stale = tiered.plan();
                    List<String> written = List.copyOf(tiered.written);
                    Set<String> keys = tiered.checks.referenced();
                    tiered.checks.skipProbes(1);
                    tiered.offload(24);
                    tiered.await(
                            "another fold", () -> !tiered.checks.referenced().containsAll(keys));
                    tiered.cluster.machines.forEach(Machine::cutPower);
                    keys.removeAll(tiered.checks.referenced());
                    // This stands for their deletion, which the copy's checks would not expect.
                    keys.forEach(tiered.store::lose);

                    TieredScript other = tiered.startEmpty();
                    other.attach(stale);
                    assertEventuallyReads(other.script.clients, written);

                    List<String> before = objectsOf(tiered);
                    copy.machines.forEach(Machine::start);
                    new Convergence(copy).await();
                    assertEventuallyReads(new Clients(copy), written);
                    assertThat(objectsOf(tiered)).isEqualTo(before);
                });
    }

    @Test
    void outageOfAnAttachedStoreIsNoLoss() {
        run(
                tiered -> {
                    tiered.offload(1);
                    TieredScript other = tiered.startEmpty().attachFrom(tiered);

                    tiered.store.set(SimulatedStore.Condition.UNMOUNTED);
                    assertThat(other.read(1)).isInstanceOf(Reply.Err.class);
                    time.runFor(500);
                    assertThat(other.missing()).isEmpty();
                    assertThatThrownBy(() -> other.attach(tiered.plan()))
                            .hasStackTraceContaining("every node must be able to read");

                    tiered.store.set(SimulatedStore.Condition.UP);
                    String key = tiered.checks.referenced().first();
                    tiered.store.lose(key);
                    other.awaitMissing(1, attached(other).findFirst().orElseThrow().key());
                    time.runFor(500);
                    assertThat(other.read(1)).asString().contains(key).doesNotContain("s3://");
                    tiered.store.repair();
                    other.await("the object's return", () -> other.missing().isEmpty());
                });
    }

    @Test
    void interruptedAttachShowsNothingAndStartsOver() {
        run(
                tiered -> {
                    tiered.offload(2);
                    TieredScript other = tiered.startEmpty();

                    assertThatThrownBy(
                                    () ->
                                            other.attach(
                                                    tiered.plan(),
                                                    cluster ->
                                                            command -> {
                                                                if (isStep(command, "finish")) {
                                                                    throw new IllegalStateException(
                                                                            "killed");
                                                                }
                                                                return cluster.apply(command);
                                                            }))
                            .hasStackTraceContaining("killed");
                    assertThat(other.cluster.consensus.state().topic(Script.TOPIC)).isEmpty();

                    tiered.offload(1);
                    other.attachFrom(tiered).assertEveryNodeReadsAll();
                });
    }

    @Test
    void longHistoryWithAGapIsStagedInStepsThatMayBeRepeated() {
        run(
                tiered -> {
                    tiered.offload(1);
                    AttachPlan plan = withGap(tiered.plan(), 450);
                    tiered.script.clients.insist(new Command.Delete(Script.TOPIC));
                    var steps = new ArrayList<Command>();

                    tiered.attach(
                            plan,
                            cluster ->
                                    command -> {
                                        if (isStep(command, "attach")) {
                                            steps.add(command);
                                        } else if (isStep(command, "finish")) {
                                            assertThat(cluster.apply(steps.get(0)))
                                                    .isEqualTo(Reply.ok());
                                            assertThat(cluster.apply(command))
                                                    .isEqualTo(Reply.ok());
                                        }
                                        return cluster.apply(command);
                                    });

                    assertThat(steps).hasSize(3);
                    assertThat(tiered.script.topic().lastSegment().baseOffset()).hasValue(900);
                    assertThat(tiered.script.read(tiered.cluster.machine(1))).hasSize(898);
                    tiered.deleteTopic();
                });
    }

    /** Repeats the only row of a plan, and leaves the second one without an object. */
    private static AttachPlan withGap(AttachPlan plan, int count) {
        PartitionCatalog catalog = plan.topics().values().iterator().next().newest();
        PartitionCatalog.Row row = catalog.rows().get(0);
        PartitionCatalog longer =
                catalog.withRows(
                        IntStream.range(0, count)
                                .mapToObj(
                                        at ->
                                                new PartitionCatalog.Row(
                                                        at + 1,
                                                        2L * at,
                                                        row.epoch() + at,
                                                        row.size(),
                                                        Optional.empty(),
                                                        row.copy().filter(copy -> at != 1)))
                                .toList());
        var history =
                new StoreContents.History(
                        longer,
                        new TreeMap<>(Map.of(0, longer)),
                        new PartitionGrowth(List.of(1)),
                        List.of());
        return new AttachPlan(
                plan.location(),
                plan.cluster(),
                new TreeMap<>(Map.of(Script.TOPIC, history)),
                List.of(),
                List.of(),
                plan.featureLevel());
    }

    private void run(Consumer<TieredScript> steps) {
        TieredScript.run(
                time,
                tiered -> {
                    tiered.cluster.levels.upgrade(FeatureLevel.OWNERSHIP);
                    steps.accept(tiered);
                });
    }

    private static void assertEventuallyReads(Clients clients, List<String> written) {
        var entries = new ArrayList<String>();
        for (int segment = 1; segment <= written.size() / 2; segment++) {
            var read = new Command.Read(Script.TOPIC, segment, 0, 1 << 20);
            Reply reply =
                    clients.await(
                            BlockingClient.start(
                                    clients, link -> StoredCatalogs.retrying(link).apply(read)));
            assertThat(reply)
                    .isInstanceOfSatisfying(
                            Reply.Batch.class,
                            batch ->
                                    batch.entries()
                                            .forEach(entry -> entries.add(entry.toString())));
        }
        assertThat(entries).isEqualTo(written);
    }

    private void awaitCatalog(TieredScript tiered) {
        for (int seconds = 0;
                !listedKeys(tiered).equals(copies(tiered).map(RemoteCopy::key).toList());
                seconds++) {
            assertThat(seconds).as("seconds without a current catalog").isLessThan(60);
            time.runFor(1_000);
        }
    }

    private static boolean hasNothingToUpload(TieredScript tiered) {
        return TopicTiers.of(tiered.cluster.consensus.state(), tiered.script.topic())
                .filter(tiers -> tiers.pendingBytes() == 0)
                .isPresent();
    }

    private static boolean isStep(Command command, String name) {
        return command instanceof BackupCommand.Restore restore
                && restore.step().toJsonObject().getString("step").equals(name);
    }

    private static Stream<RemoteCopy> copies(TieredScript tiered) {
        return tiered.segments().flatMap(row -> row.remote().stream());
    }

    private static Stream<RemoteCopy> attached(TieredScript tiered) {
        return copies(tiered).filter(RemoteCopy::isAttached);
    }

    private static List<String> listedKeys(TieredScript tiered) {
        return new StoredCatalogs(tiered.store)
                .of(tiered.owner(), Script.TOPIC).stream()
                        .flatMap(PartitionCatalog::copies)
                        .map(RemoteCopy::key)
                        .toList();
    }

    private static List<String> catalogKeys(TieredScript tiered) {
        return tiered.store.keys().stream()
                .filter(key -> CatalogKey.parse(key).isPresent())
                .toList();
    }

    private static List<String> objectsOf(TieredScript tiered) {
        return tiered.store.keys().stream()
                .filter(key -> key.startsWith(tiered.owner() + "/") && !TieringChecks.isClaim(key))
                .toList();
    }
}
