package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.command.store.AttachPlan;
import io.walrus.node.segment.compaction.CleanerOptions;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.remote.ObjectKey;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.Reply;
import io.walrus.wal.Backend;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** A {@link Script} whose topic is tiered, with two entries in each sealed segment. */
final class TieredScript {
    private static final int STEP_MILLIS_MAX = 120_000;

    /** The age leaves time to tier the topic before the cleaner merges its segments. */
    private static final Setup.Rewriting EARLY_FOLDING =
            new Setup.Rewriting(
                    PackOptions.DEFAULTS,
                    0,
                    new CleanerOptions(
                            1_000, 1 << 20, 1 << 20, new OldSegments(2, 1, 10_000, 1 << 20)));

    final Script script;
    final Cluster cluster;
    final TieringChecks checks;
    final SimulatedStore store;
    final List<String> written = new ArrayList<>();
    private final Timeline time;

    TieredScript(Script script) {
        this.script = script;
        this.cluster = script.cluster;
        this.time = cluster.time;
        this.checks = cluster.tiering.orElseThrow();
        this.store = checks.store;
    }

    /** Runs the steps, and then checks that the store holds exactly the referenced objects. */
    static void run(Timeline time, Consumer<TieredScript> steps) {
        Script.run(
                time,
                () -> start(time, new SimulatedStore(time)),
                script -> {
                    var tiered = new TieredScript(script);
                    steps.accept(tiered);
                    tiered.checks.awaitSettled();
                });
    }

    /** The cluster records the store only after {@link #tier}. */
    static Script start(Timeline time, SimulatedStore store) {
        return new Script(
                time,
                3,
                Backend.MAPPED,
                EARLY_FOLDING,
                cluster -> TieringChecks.attach(cluster, store));
    }

    /** Starts another cluster on the same store, which is ready to attach the topic. */
    TieredScript startEmpty() {
        var other = new TieredScript(start(time, store));
        other.prepareToAttach();
        return other;
    }

    void prepareToAttach() {
        cluster.levels.upgrade(FeatureLevel.OWNERSHIP);
        script.clients.insist(new Command.Delete(Script.TOPIC));
    }

    String owner() {
        return cluster.consensus.state().tiering().orElseThrow().owner();
    }

    /** Returns the plan for attaching this cluster's topics. */
    AttachPlan plan() {
        return new StoredCatalogs(store).plan(Optional.of(owner()), Map.of());
    }

    /** Attaches the source's topic, and from then on expects its entries. */
    TieredScript attachFrom(TieredScript source) {
        attach(source.plan());
        written.addAll(source.written);
        return this;
    }

    void attach(AttachPlan plan) {
        attach(plan, UnaryOperator.identity());
    }

    void attach(AttachPlan plan, UnaryOperator<Function<Command, Reply>> fault) {
        Future<Boolean> run = StoredCatalogs.attach(script.clients, plan, fault);
        await("the command", run::isComplete);
        if (run.failed()) {
            throw new IllegalStateException(run.cause());
        }
        time.runFor(500);
    }

    void tier() {
        script.clients.insist(new ConfigCommand(Script.TOPIC, TieredTopics.SETTINGS));
        cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
    }

    void fill(int segments) {
        for (int i = 0; i < segments; i++) {
            append();
            script.clients.insist(new Command.Roll(Script.TOPIC));
            time.runFor(20);
        }
    }

    void append() {
        List<String> entries = List.of("a" + written.size(), "b" + written.size());
        script.append(entries);
        written.addAll(entries);
    }

    /** Tiers the topic with this many more segments, and waits until only the store has them. */
    void offload(int segments) {
        fill(segments);
        tier();
        awaitOffloaded();
    }

    void awaitOffloaded() {
        await(
                "offloading",
                () ->
                        segments()
                                .allMatch(
                                        one ->
                                                one.records() == 0
                                                        || (one.isOffloaded()
                                                                && one.isUploaded())));
    }

    /** Returns the key of the first manifest, once there is one. */
    String awaitManifest() {
        await("folding", () -> manifest().isPresent());
        return manifest().orElseThrow();
    }

    private Optional<String> manifest() {
        return segments()
                .flatMap(one -> one.remote().stream())
                .filter(RemoteCopy::isManifest)
                .map(RemoteCopy::key)
                .findFirst();
    }

    /** Loses the second piece of a folded segment, and reads until only that piece is missing. */
    SegmentMetadata losePiece() {
        String piece = checks.piecesOf(awaitManifest()).get(1);
        store.lose(piece);
        return awaitMissing(ObjectKey.parse(piece).orElseThrow().first(), piece);
    }

    SegmentMetadata awaitMissing(int number, String key) {
        await(
                "the loss of " + key,
                () -> {
                    assertThat(read(number)).as("LossIsDecided").isInstanceOf(Reply.Err.class);
                    time.runFor(200);
                    return missing().stream()
                            .map(one -> one.remote().orElseThrow().key())
                            .toList()
                            .equals(List.of(key));
                });
        return missing().get(0);
    }

    List<SegmentMetadata> missing() {
        return segments().filter(one -> one.isMissing(cluster.consensus.state())).toList();
    }

    Reply read(int segment) {
        return script.clients.await(
                script.clients.connect().send(new Command.Read(Script.TOPIC, segment, 0, 1 << 20)));
    }

    void assertEveryNodeReadsAll() {
        new Convergence(cluster).await();
        time.runFor(Consensus.HEARTBEAT_MILLIS);
        cluster.machines.forEach(machine -> assertThat(script.read(machine)).isEqualTo(written));
    }

    void deleteTopicAndLoseManifests() {
        script.clients.insist(new Command.Delete(Script.TOPIC));
        checks.loseExpiredManifests();
    }

    void deleteTopic() {
        script.clients.insist(new Command.Delete(Script.TOPIC));
        checks.awaitSettled();
    }

    void await(String what, BooleanSupplier condition) {
        boolean isReached = time.runUntil(condition, STEP_MILLIS_MAX);
        assertThat(time.failures()).isEmpty();
        assertThat(isReached).as("%s, with %s", what, cluster.consensus.state().tiering()).isTrue();
    }

    Stream<SegmentMetadata> segments() {
        return script.topic().segments().stream();
    }
}
