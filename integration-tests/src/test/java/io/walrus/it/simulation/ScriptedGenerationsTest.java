package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.Verb;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * How compacted segments are copied, repaired and deleted. Each script ends with the same blocks on
 * all replicas, and with no stream that the metadata does not refer to.
 */
final class ScriptedGenerationsTest {

    private static final String TOPIC = Script.TOPIC;
    private static final int TOMBSTONE_MILLIS = 20_000;
    private static final Map<String, String> COMPACTED =
            Map.of(
                    "cleanup.policy", "compact",
                    "min.cleanable.dirty.ratio", "0",
                    "delete.retention.ms", Integer.toString(TOMBSTONE_MILLIS));

    private final Timeline time = new Timeline(1, Optional.empty());

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nodeThatMissedADeletionReplacesItsSegments(boolean isOldCopy) {
        run(
                3,
                (script, faults) -> {
                    seal(script, "a=1", "b=1");
                    seal(script, "a=2", "c=1");
                    Machine late = script.cluster.machine(2);
                    late.kill();
                    Machine.Backup copy = late.backUp();
                    if (isOldCopy) {
                        late.start();
                    }
                    time.runFor(4_000);
                    seal(script, "a");
                    compact(script);
                    awaitRecords(script, 2);

                    faults.putBack(late, copy);
                    settle(script.clients);
                    faults.recover(late, LossFaults.Joining.AFTER);

                    assertThat(read(script)).containsExactly("1 b=1", "3 c=1");
                });
    }

    @Test
    void givenUpSegmentThatReturnsIsCleanedBeforeItsTombstoneExpires() {
        run(
                3,
                (script, faults) -> {
                    Machine only = giveUpSegmentTwo(script, faults);
                    seal(script, "a");
                    compact(script);
                    awaitCleaned(script, 4);

                    faults.rejoin(only);
                    time.runFor(3 * TOMBSTONE_MILLIS);

                    assertThat(read(script)).containsExactly("0 first=1", "2 b=1");
                });
    }

    @Test
    void givenUpSegmentDoesNotReturnAfterItsTombstoneHasExpired() {
        run(
                3,
                (script, faults) -> {
                    Machine only = giveUpSegmentTwo(script, faults);
                    seal(script, "a");
                    compact(script);
                    time.runFor(2 * TOMBSTONE_MILLIS);

                    faults.rejoin(only);
                    settle(script.clients);

                    assertThat(read(script)).containsExactly("0 first=1");
                });
    }

    @Test
    void givenUpSegmentStillReturnsIfNoTombstoneWasRemoved() {
        run(
                3,
                (script, faults) -> {
                    Machine only = giveUpSegmentTwo(script, faults);
                    seal(script, "a=2", "a=3");
                    compact(script);
                    awaitCleaned(script, 5);
                    seal(script, "a=4");
                    awaitCleaned(script, 6);

                    faults.rejoin(only);
                    time.runFor(10_000);

                    assertThat(read(script)).containsExactly("0 first=1", "2 b=1", "5 a=4");
                });
    }

    @Test
    void missingSegmentKeepsLaterTombstonesUntilItReturns() {
        run(
                3,
                (script, faults) -> {
                    Machine only = aloneInSegmentTwo(script);
                    Machine.Backup copy = faults.copyOf(only);
                    seal(script, "a");
                    faults.replaceDisks(List.of(only));
                    compact(script);
                    time.runFor(2 * TOMBSTONE_MILLIS);

                    faults.putBack(only, copy);
                    awaitCleaned(script, 4);

                    assertThat(read(script)).containsExactly("0 first=1", "2 b=1", "3 a");
                });
    }

    @ParameterizedTest
    @EnumSource(LossFaults.Joining.class)
    void survivorOfAnUnfinishedPassCompactsAgain(LossFaults.Joining joining) {
        run(
                3,
                (script, faults) -> {
                    Machine survivor = holdPassBeforeItsPublication(script);

                    faults.recover(survivor, joining);
                    awaitRecords(script, 1);

                    assertThat(read(script)).containsExactly("1 b=1");
                });
    }

    @Test
    void outputOfACancelledPassIsDeletedEverywhere() {
        run(
                3,
                (script, faults) -> {
                    // The sweeps that follow a node's start would delete the output anyway.
                    time.runFor(70_000);
                    holdPassBeforeItsPublication(script);

                    script.clients.insist(
                            new ConfigCommand(TOPIC, Map.of("cleanup.policy", "delete")));
                    settle(script.clients);

                    assertThat(read(script)).containsExactly("0 a=1", "1 b=1", "2 a");
                });
    }

    @Test
    void nodeThatRefusesTheOutputIsNoReplicaUntilItIsRepaired() {
        run(
                3,
                (script, faults) -> {
                    holdPassBeforeItsPublication(script);
                    List<Integer> before = script.segment(1).replicas();

                    await("the publication", () -> script.segment(1).generation() > 0);

                    assertThat(script.segment(1).replicas()).isEqualTo(before.subList(0, 2));
                });
    }

    @Test
    void outputThatNoMajorityStoresIsNotPublished() {
        run(
                3,
                (script, faults) -> {
                    seal(script, "a=1", "a=2");
                    List<Node> nodes = script.cluster.serving();
                    nodes.forEach(node -> node.refusePeers(Verb.BLOCKS, ErrorCode.STORAGE_FAILED));
                    compact(script);
                    time.runFor(30_000);
                    assertThat(script.segment(1).generation()).isZero();

                    nodes.forEach(node -> node.servePeers(Verb.BLOCKS));

                    awaitRecords(script, 1);
                });
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4})
    void replicasThatAreDamagedInDifferentBlocksAreCombined(int nodes) {
        run(
                nodes,
                (script, faults) -> {
                    put(script, "k0=old");
                    for (int block = 0; block < 3; block++) {
                        put(script, List.of(incompressible("k" + block, "marker " + block)));
                    }
                    seal(script, "last=1");
                    compact(script);
                    awaitRecords(script, 4);
                    settle(script.clients);
                    List<String> before = read(script);
                    List<Integer> holders = script.segment(1).replicas();
                    for (int block = 0; block < 3; block++) {
                        Machine holder = script.cluster.machine(holders.get(block));
                        ScriptedFaultsTest.flip(holder, "marker " + block);
                    }
                    for (int holder : holders) {
                        assertThat(
                                        blocksAt(
                                                script.clients,
                                                holder,
                                                StoredSegment.of(topic(script), 1)))
                                .isEmpty();
                    }

                    settle(script.clients);

                    assertThat(read(script)).isEqualTo(before);
                });
    }

    @Test
    void leavingNodeHandsOverItsCompactedSegment() {
        run(
                3,
                (script, faults) -> {
                    script.clients.insist(new Command.Replicas(TOPIC, 1));
                    seal(script, "a=1", "a=2");
                    compact(script);
                    awaitRecords(script, 1);
                    Machine only = script.cluster.machine(script.segment(1).replicas().get(0));
                    var plane = only.running().orElseThrow().plane();

                    script.clients.await(
                            Future.fromCompletionStage(
                                    plane.membership()
                                            .drain()
                                            .request()
                                            .thenCompose(
                                                    drained ->
                                                            plane.membership().transfer().begin())
                                            .thenCompose(
                                                    moved ->
                                                            plane.membership()
                                                                    .replication()
                                                                    .copyToOthers())));
                    faults.replaceDisks(List.of(only));

                    assertThat(read(script)).containsExactly("1 a=2");
                });
    }

    @Test
    void newNodesTakeOverSegmentsThatAreBeingCompacted() {
        List<String> topics = IntStream.range(0, 8).mapToObj(number -> "t" + number).toList();
        new BalanceRun(time)
                .play(
                        5,
                        3,
                        Setup.Rebalancing.DEFAULT,
                        0,
                        clients -> {
                            Cluster cluster = clients.cluster;
                            cluster.consensus.useFeatureLevel(FeatureLevel.NEWEST);
                            cluster.growTo(3);
                            new Convergence(cluster).await();
                            for (String topic : topics) {
                                clients.insist(new Command.Register(topic));
                                clients.insist(new ConfigCommand(topic, COMPACTED));
                            }
                            for (int round = 0; round < 10; round++) {
                                cluster.growTo(round < 2 ? 3 : 5);
                                Buffer record =
                                        RecordFormat.encode(TopicRecord.of("a", "x".repeat(2_000)));
                                for (String topic : topics) {
                                    clients.insist(
                                            new RecordCommand.Append(
                                                    topic, 0, 0, 0, List.of(record)));
                                    clients.insist(new Command.Roll(topic));
                                }
                                time.runFor(1_000);
                            }

                            await(
                                    "a compacted segment on each new node",
                                    () ->
                                            cluster.consensus.state().topics().values().stream()
                                                    .map(TopicMetadata::firstSegment)
                                                    .filter(segment -> segment.generation() > 0)
                                                    .flatMap(segment -> segment.replicas().stream())
                                                    .toList()
                                                    .containsAll(List.of(4, 5)));
                            settle(clients);

                            for (String topic : topics) {
                                assertThat(Backups.read(clients, topic).values())
                                        .hasSize(1)
                                        .allMatch(one -> one.topicOffset() == 9);
                            }
                        });
    }

    @Test
    void formerLeaderDoesNotTakeTheCountOfAMergedSegmentForItsOwn() {
        run(
                3,
                (script, faults) -> {
                    put(script, "a=1");
                    Machine leader = script.replicas().get(0);
                    for (Machine other : script.cluster.machines) {
                        script.cluster.network.cut(leader.id, other.id, true);
                        script.cluster.network.cut(other.id, leader.id, true);
                    }
                    var reply = new CompletableFuture<Reply>();
                    Node node = leader.running().orElseThrow();
                    node.serve(
                            new Command.Append(TOPIC, Buffer.buffer("x")), false, reply::complete);
                    time.runFor(50);
                    node.process().pause();
                    time.runFor(6_000);
                    seal(script, "b=1", "b=2");
                    seal(script, "b=3");
                    compact(script);
                    awaitRecords(script, 2);
                    put(script, "c=1", "d=1");
                    script.clients.insist(
                            new Command.Keep(TOPIC, Optional.of(new Retention(0, 0, 1, false))));
                    await("the removal", () -> topic(script).isRemoved(1));
                    assertThat(topic(script).removedCount(1)).hasValue(3);

                    script.cluster.network.heal();
                    node.process().resume();

                    assertThat(script.clients.await(Future.fromCompletionStage(reply)))
                            .isNotEqualTo(new Reply.Place(1, 1));
                });
    }

    private void run(int nodes, BiConsumer<Script, LossFaults> steps) {
        Script.run(
                time,
                nodes,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    steps.accept(script, new LossFaults(script.clients));
                    settle(script.clients);
                });
    }

    private static void compact(Script script) {
        script.clients.insist(new ConfigCommand(TOPIC, COMPACTED));
    }

    /** Returns the only node that holds a=1 and b=1, at the offsets 1 and 2. */
    private Machine aloneInSegmentTwo(Script script) {
        put(script, "first=1");
        script.clients.insist(new Command.Replicas(TOPIC, 1));
        script.clients.insist(new Command.Roll(TOPIC));
        seal(script, "a=1", "b=1");
        assertThat(script.segment(2).replicas()).hasSize(1);
        return script.cluster.machine(script.segment(2).leaderNode());
    }

    private Machine giveUpSegmentTwo(Script script, LossFaults faults) {
        Machine only = aloneInSegmentTwo(script);
        faults.removeByForce(only);
        faults.acceptLoss(TOPIC);
        return only;
    }

    /** Returns a node that has copied the output, while the cleaner waits for the third one. */
    private Machine holdPassBeforeItsPublication(Script script) {
        seal(script, "a=1", "b=1", "a");
        List<Integer> holders = script.segment(1).replicas();
        node(script, holders.get(2)).refusePeers(Verb.COPYGEN, ErrorCode.STORAGE_FAILED);
        compact(script);
        StoredSegment output = StoredSegment.of(topic(script), 1).withGeneration(1);
        await("the copy", () -> node(script, holders.get(1)).store().packed().isPacked(output));
        assertThat(script.segment(1).generation()).isZero();
        return script.cluster.machine(holders.get(1));
    }

    private void seal(Script script, String... records) {
        put(script, records);
        script.clients.insist(new Command.Roll(TOPIC));
        time.runFor(200);
    }

    /** A record is written as key=value, and a tombstone as its key. */
    private static void put(Script script, String... records) {
        put(
                script,
                Arrays.stream(records)
                        .map(text -> text.split("=", 2))
                        .map(one -> TopicRecord.of(one[0], one.length == 1 ? null : one[1]))
                        .toList());
    }

    /** Only a node that runs is asked, since the outcome at another one would be unknown. */
    private static void put(Script script, List<TopicRecord> records) {
        var append =
                new RecordCommand.Append(
                        TOPIC, 0, 0, 0, records.stream().map(RecordFormat::encode).toList());
        Machine leader = script.replicas().get(0);
        assertThat(script.clients.await(script.clients.connect(leader).send(append)))
                .isInstanceOf(Reply.Place.class);
    }

    /** The record fills a block, in which the marker stays readable. */
    private TopicRecord incompressible(String key, String marker) {
        var bytes = new byte[270_000];
        time.random().nextBytes(bytes);
        return TopicRecord.of(
                        Buffer.buffer(bytes)
                                .setBytes(20_000, marker.getBytes(StandardCharsets.US_ASCII)))
                .withKey(Buffer.buffer(key));
    }

    private static List<String> read(Script script) {
        return Backups.read(script.clients, TOPIC).values().stream()
                .map(
                        one ->
                                one.topicOffset()
                                        + " "
                                        + one.record().key()
                                        + (one.record().value() == null
                                                ? ""
                                                : "=" + one.record().value()))
                .toList();
    }

    private void awaitRecords(Script script, long count) {
        await(
                count + " records",
                () ->
                        topic(script).segments().stream().mapToLong(SegmentMetadata::records).sum()
                                == count);
    }

    private void awaitCleaned(Script script, long offset) {
        await(
                "a pass up to offset " + offset,
                () ->
                        topic(script)
                                .compaction()
                                .filter(passes -> passes.cleanedOffset() == offset)
                                .isPresent());
    }

    private void await(String what, BooleanSupplier condition) {
        assertThat(time.runUntil(condition, 90_000)).as(what).isTrue();
    }

    private void settle(Clients clients) {
        for (int seconds = 0; seconds < 90 && !flaws(clients).isEmpty(); seconds++) {
            time.runFor(1_000);
        }
        assertThat(flaws(clients)).isEmpty();
    }

    private static List<String> flaws(Clients clients) {
        ClusterMetadata state = clients.cluster.consensus.state();
        var flaws = new ArrayList<String>();
        for (Node node : clients.cluster.serving()) {
            node.store().segments().stream()
                    .filter(held -> !held.isAt(node.id(), node.member().holder.storeId(), state))
                    .filter(held -> !node.store().setAside().keeps(held, state))
                    .forEach(held -> flaws.add("node " + node.id() + " keeps " + held));
        }
        for (TopicMetadata topic : state.topics().values()) {
            for (SegmentMetadata segment : topic.segments()) {
                if (segment.generation() == 0 || segment.isGivenUp()) {
                    continue;
                }
                StoredSegment stored = StoredSegment.of(topic, segment.number());
                List<List<Buffer>> copies =
                        segment.holders(state).stream()
                                .map(holder -> blocksAt(clients, holder, stored))
                                .toList();
                if (copies.size() < state.replicasOf(topic)
                        || copies.stream()
                                .anyMatch(one -> one.isEmpty() || !one.equals(copies.get(0)))) {
                    flaws.add(stored + " lacks identical replicas");
                }
            }
        }
        return flaws;
    }

    /** Returns no blocks unless the node can read all of them. */
    private static List<Buffer> blocksAt(Clients clients, int holder, StoredSegment stored) {
        var packed = clients.cluster.machine(holder).running().orElseThrow().store().packed();
        List<Buffer> blocks =
                clients.await(
                        Future.fromCompletionStage(
                                        packed.blocks(stored, 0, Integer.MAX_VALUE, true))
                                .otherwise(List.of()));
        return blocks.size() == packed.blockCount(stored) ? blocks : List.of();
    }

    private static Node node(Script script, int id) {
        return script.cluster.machine(id).running().orElseThrow();
    }

    private static TopicMetadata topic(Script script) {
        return script.cluster.consensus.state().topic(TOPIC).orElseThrow();
    }
}
