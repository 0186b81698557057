package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.backup.BackupCommands;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Stalls;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.Reply;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A simulated cluster with one topic, for tests that choose each step. */
final class Script {

    static final String TOPIC = "orders";

    private final Timeline time;
    final Cluster cluster;
    final Clients clients;

    /** Starts a cluster, runs the steps, and fails if a node has logged an error. */
    static void run(Timeline time, int nodes, Consumer<Script> steps) {
        run(time, nodes, Backend.MAPPED, steps);
    }

    static void run(Timeline time, int nodes, Backend backend, Consumer<Script> steps) {
        run(
                time,
                () ->
                        new Script(
                                time,
                                nodes,
                                backend,
                                Setup.Rewriting.AS_IN_PRODUCTION,
                                cluster -> {}),
                steps);
    }

    static void run(Timeline time, Supplier<Script> start, Consumer<Script> steps) {
        ProductionLog.diverted(
                () -> {
                    ProductionLog.follow(time);
                    Script script = start.get();
                    steps.accept(script);
                    script.cluster.awaitUnusedMemory();
                    return script;
                });
        assertThat(time.failures()).isEmpty();
    }

    /**
     * @param prepare changes the cluster before its nodes start
     */
    Script(
            Timeline time,
            int nodes,
            Backend backend,
            Setup.Rewriting rewriting,
            Consumer<Cluster> prepare) {
        this(
                time,
                new Setup(
                        nodes,
                        FsyncPolicy.each(),
                        backend,
                        1_000,
                        Setup.Risk.ONE_BAD_DISK,
                        Setup.Rebalancing.OFF,
                        0,
                        rewriting),
                prepare);
    }

    Script(Timeline time, Setup setup, Consumer<Cluster> prepare) {
        this.time = time;
        cluster = new Cluster(time, setup);
        clients = new Clients(cluster);
        prepare.accept(cluster);
        cluster.start();
        new Convergence(cluster).await();
        clients.insist(new Command.Register(TOPIC));
        time.runFor(200);
    }

    void append(List<String> entries) {
        for (String entry : entries) {
            Reply reply =
                    clients.await(
                            clients.connect(replicas().get(0))
                                    .send(new Command.Append(TOPIC, Buffer.buffer(entry))));
            assertThat(reply).isInstanceOf(Reply.Place.class);
        }
        time.runFor(100);
    }

    /** Appends and rolls over until a node leads the topic. */
    void rollTo(String topic, int node) {
        for (int rolls = 0; rolls < 8 && cluster.leaderOf(topic).id != node; rolls++) {
            clients.insist(new Command.Append(topic, Buffer.buffer("before a rollover")));
            time.runFor(100);
            clients.insist(new Command.Roll(topic));
        }
        assertThat(cluster.leaderOf(topic).id).isEqualTo(node);
    }

    List<String> read(Machine through) {
        return new TopicClients(clients, TOPIC)
                .readAll(through).stream().map(entry -> entry.value()).toList();
    }

    /** Of the open segment, its leader first. */
    List<Machine> replicas() {
        return cluster
                .consensus
                .state()
                .topic(TOPIC)
                .orElseThrow()
                .lastSegment()
                .replicas()
                .stream()
                .map(cluster::machine)
                .toList();
    }

    TopicMetadata topic() {
        return cluster.consensus.state().topic(TOPIC).orElseThrow();
    }

    /** Upgrades the cluster, and has the topic compacted within a second of each append. */
    void compact() {
        compact(Map.of("max.compaction.lag.ms", "1000"));
    }

    /** Upgrades the cluster, and has the topic compacted with these settings. */
    void compact(Map<String, String> settings) {
        var all = new HashMap<>(Map.of("cleanup.policy", "compact"));
        all.putAll(settings);
        cluster.levels.upgrade(FeatureLevel.RECOVERY);
        clients.insist(new ConfigCommand(TOPIC, all));
    }

    SegmentMetadata segment(int number) {
        return cluster.consensus.state().segment(new SegmentId(TOPIC, number)).orElseThrow();
    }

    List<Stalls.Stall> stalls() {
        return cluster.serving().stream()
                .flatMap(node -> node.plane().observed().stalls().stalled().stream())
                .toList();
    }

    /** Begins no pass of compaction for this long; 0 ends the pause. */
    void pauseCleaners(String topic, long millis) {
        var partition = StoredTopic.of(cluster.consensus.state().topic(topic).orElseThrow());
        cluster.serving()
                .forEach(node -> node.plane().observed().cleaner().pause(partition, 0, millis));
    }

    void backUp(Path dir) {
        var result = clients.await(BlockingClient.start(clients, new BackupCommands(dir)::backUp));
        assertThat(result.isDone()).as(result.messages()).isTrue();
    }

    /** Replaces the topic with its state in the first snapshot of a backup. */
    void deleteAndRestore(Path dir) {
        clients.insist(new Command.Delete(TOPIC));
        restore(dir, Map.of(TOPIC, TOPIC));
    }

    /** Restores some topics under the given names, or the whole cluster if there are none. */
    void restore(Path dir, Map<String, String> names) {
        restore(dir, names, "");
    }

    void restore(Path dir, Map<String, String> names, String expectedMessages) {
        time.runFor(500);
        var backup = new BackupCommands(dir);
        var restore = BlockingClient.start(clients, link -> backup.restore(link, 1, names));
        assertThat(clients.await(restore))
                .isEqualTo(new BackupCommands.Result(1, expectedMessages));
        time.runFor(500);
    }

    void expel(Machine machine) {
        String store = cluster.consensus.state().node(machine.id).orElseThrow().storeId();
        cluster.consensus
                .leader()
                .orElseThrow()
                .propose(new MetadataCommand.ExpelNode(machine.id, store));
        time.runFor(100);
    }
}
