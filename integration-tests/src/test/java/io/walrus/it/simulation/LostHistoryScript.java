package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.HealthCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import io.walrus.wal.Backend;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** The steps of the tests in which the metadata of three nodes goes back to an earlier state. */
// Each test sets the fields through run.
@SuppressWarnings("NullAway.Init")
abstract class LostHistoryScript {
    static final String TOPIC = Script.TOPIC;

    /** Long enough for a node to have swept its log. */
    static final int SETTLE_MILLIS = 6_000;

    final Timeline time = new Timeline(1, Optional.empty());
    Cluster cluster;
    Clients clients;

    void run(Runnable steps) {
        run(FeatureLevel.INTEGRITY, steps);
    }

    void run(int level, Runnable steps) {
        Script.run(
                time,
                () ->
                        new Script(
                                time,
                                3,
                                Backend.MAPPED,
                                Setup.Rewriting.AS_IN_PRODUCTION,
                                fresh -> fresh.consensus.useFeatureLevel(level)),
                script -> {
                    cluster = script.cluster;
                    clients = script.clients;
                    steps.run();
                });
    }

    /**
     * Stops all nodes, and has the metadata continue from an earlier state. Their logs keep
     * everything.
     */
    void goBack(ClusterMetadata earlier) {
        cluster.machines.forEach(Machine::kill);
        cluster = cluster.copy(earlier);
        clients = new Clients(cluster);
    }

    void goBackWithoutNode1(ClusterMetadata earlier) {
        goBack(earlier);
        startNodes2And3();
    }

    void startNodes2And3() {
        Stream.of(2, 3).map(cluster::machine).forEach(Machine::start);
        await(() -> cluster.serving().size() == 2);
        time.runFor(3_000);
    }

    void restart(int id) {
        cluster.machine(id).kill();
        cluster.machine(id).start();
        time.runFor(SETTLE_MILLIS);
    }

    void propose(MetadataCommand command) {
        assertThat(
                        clients.await(Future.fromCompletionStage(node(2).member().propose(command)))
                                .isApplied())
                .isTrue();
    }

    void compact() {
        roll();
        clients.insist(
                new ConfigCommand(
                        TOPIC,
                        Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "1000")));
        await(() -> topic().firstSegment().generation() > 0);
    }

    void put(String topic, String... values) {
        for (String value : values) {
            clients.insist(new Command.Append(topic, Buffer.buffer(value)));
        }
        time.runFor(200);
    }

    void putRecords(String key, String value, String otherKey, String otherValue) {
        List<Buffer> records =
                Stream.of(TopicRecord.of(key, value), TopicRecord.of(otherKey, otherValue))
                        .map(RecordFormat::encode)
                        .toList();
        clients.insist(new RecordCommand.Append(TOPIC, 0, 0, 0, records));
        time.runFor(200);
    }

    void roll() {
        clients.insist(new Command.Roll(TOPIC));
        time.runFor(200);
    }

    /** Sealed segments are read from each node's own copy. */
    void assertAllNodesRead(String topic, String... values) {
        clients.insist(new Command.Roll(topic));
        new Convergence(cluster).await();
        cluster.machines.forEach(
                machine -> assertThat(read(topic, machine)).containsExactly(values));
    }

    List<String> read(String topic, Machine through) {
        return new TopicClients(clients, topic)
                .readAll(through).stream().map(entry -> entry.value()).toList();
    }

    boolean reportsSetAsideEntries() {
        return node(3).health().verdict().has(HealthCode.ENTRIES_SET_ASIDE);
    }

    SetAsideEntries setAside(int id) {
        return new SetAsideEntries(clients, cluster.machine(id));
    }

    Node node(int id) {
        return cluster.machine(id).running().orElseThrow();
    }

    ClusterMetadata state() {
        return cluster.consensus.state();
    }

    TopicMetadata topic() {
        return state().topic(TOPIC).orElseThrow();
    }

    void await(BooleanSupplier condition) {
        assertThat(time.runUntil(condition, 90_000)).isTrue();
    }
}
