package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.routing.wait.Watches;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordCommand.WaitAny;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.junit.jupiter.api.Test;

/** Requests wait on node 1 for partitions and groups that other nodes lead. */
final class ScriptedWaitsTest {

    private static final String WIDE = "wide";

    /** Other nodes lead more than 256 of them. */
    private static final int PARTITIONS = 420;

    /** Much shorter than any interval at which a node could poll. */
    private static final int AT_ONCE_MILLIS = 20;

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void idlePartitionsCostNoRequests() {
        run(
                PARTITIONS,
                script -> {
                    List<Future<Reply>> waits = waitInAll(script);
                    time.runFor(500);
                    int before = requests(script);
                    assertThat(requests(script, Verb.WATCH)).isLessThan(PARTITIONS / 10);

                    time.runFor(11_000);
                    assertThat(requests(script)).isEqualTo(before);

                    TopicMetadata last = lastElsewhere(script);
                    append(script, last);
                    time.runFor(AT_ONCE_MILLIS);
                    assertThat(waits.get(waits.size() - 1).result())
                            .isEqualTo(new Reply.Json("[" + last.partition() + "]"));

                    int beforeNext = requests(script);
                    var _ = send(script, waitAny(0, WaitAny.PLACES_MAX));
                    time.runFor(500);
                    assertThat(requests(script)).as("watched places").isEqualTo(beforeNext);
                });
    }

    @Test
    void idleFetchCostsNoRequests() {
        run(
                PARTITIONS,
                script -> {
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(500);
                    Future<Optional<FetchResponseData>> reply =
                            ports.connect(1).send(fetchOfAll(), 12, FetchResponseData.class);
                    time.runFor(600);
                    int before = requests(script);

                    time.runFor(1_000);
                    assertThat(requests(script)).isEqualTo(before);
                    assertThat(reply.isComplete()).isFalse();

                    TopicMetadata last = lastElsewhere(script);
                    append(script, last);
                    FetchResponseData fetched = script.clients.await(reply).orElseThrow();
                    assertThat(requests(script) - before)
                            .as("requests for one entry")
                            .isLessThan(5);
                    assertThat(fetched.responses().get(0).partitions())
                            .filteredOn(partition -> partition.records().sizeInBytes() > 0)
                            .extracting(FetchResponseData.PartitionData::partitionIndex)
                            .containsExactly(last.partition());
                });
    }

    @Test
    void idleWorkersCostNoRequests() {
        run(
                6,
                script -> {
                    TopicMetadata partition = lastElsewhere(script);
                    List<Future<Reply>> takes = takeInGroups(script, partition, 12);
                    time.runFor(500);
                    int before = requests(script);

                    time.runFor(11_000);
                    assertThat(requests(script)).isEqualTo(before);

                    append(script, partition);
                    time.runFor(AT_ONCE_MILLIS);
                    assertThat(takes).allMatch(take -> take.result() instanceof Reply.Entries);
                });
    }

    @Test
    void entryHereDoesNotHideThoseElsewhere() {
        run(
                6,
                script -> {
                    partitions(script).forEach(partition -> append(script, partition));

                    assertThat(script.clients.await(send(script, waitAny(0, 6))))
                            .isEqualTo(new Reply.Json("[0,1,2,3,4,5]"));
                });
    }

    @Test
    void waitFollowsItsPartitionToTheNextLeader() {
        run(
                6,
                script -> {
                    TopicMetadata partition = lastElsewhere(script);
                    Future<Reply> wait =
                            send(script, new Command.Wait(partition.name(), 0, 0, 60_000));
                    time.runFor(500);
                    leaderOf(script, partition).kill();
                    time.runFor(5_000);
                    assertThat(wait.isComplete()).isFalse();

                    append(script, partition);
                    time.runFor(AT_ONCE_MILLIS);

                    assertThat(wait.result()).isEqualTo(Reply.ok());
                });
    }

    @Test
    void watchesAndSignalsAreResentUntilTheyArrive() {
        run(
                6,
                script -> {
                    TopicMetadata partition = lastElsewhere(script);
                    Node leader = leaderOf(script, partition).running().orElseThrow();
                    Node here = script.cluster.machine(1).running().orElseThrow();
                    leader.refusePeers(Verb.WATCH, ErrorCode.BUSY);
                    here.refusePeers(Verb.WATCH, ErrorCode.BUSY);
                    Future<Reply> wait =
                            send(script, new Command.Wait(partition.name(), 1, 0, 60_000));
                    time.runFor(500);
                    append(script, partition);
                    leader.servePeers(Verb.WATCH);
                    time.runFor(3_000);
                    assertThat(wait.isComplete()).isFalse();

                    here.servePeers(Verb.WATCH);
                    time.runFor(1_000 + AT_ONCE_MILLIS);

                    assertThat(wait.result()).isEqualTo(Reply.ok());
                });
    }

    @Test
    void watchWhoseSignalIsLostEndsByItself() {
        run(
                6,
                script -> {
                    TopicMetadata partition = lastElsewhere(script);
                    var first = new Command.Wait(partition.name(), 1, 0, 100);
                    assertThat(script.clients.await(send(script, first))).isEqualTo(Reply.empty());
                    script.cluster
                            .machine(1)
                            .running()
                            .orElseThrow()
                            .refusePeers(Verb.WATCH, ErrorCode.BUSY);
                    append(script, partition);
                    time.runFor(55_000);
                    Future<Reply> wait =
                            send(script, new Command.Wait(partition.name(), 1, 0, 60_000));

                    time.runFor(10_000);

                    assertThat(wait.result()).isEqualTo(Reply.ok());
                });
    }

    @Test
    void olderNodesWaitForWorkEndsInTimeBesideALongerWatch() {
        run(
                6,
                script -> {
                    TopicMetadata partition = lastElsewhere(script);
                    takeInGroups(script, partition, 1);
                    time.runFor(500);
                    String state = new GroupTopic(partition.id(), "group-0").name();
                    Machine coordinator =
                            leaderOf(
                                    script,
                                    script.cluster.consensus.state().topic(state).orElseThrow());
                    var replies = new ArrayList<Reply>();
                    var wait = new Command.Wait(state, Watches.GROUP_SEGMENT, 0, 4_000);

                    coordinator.running().orElseThrow().serve(wait, true, replies::add);
                    time.runFor(3_900);
                    assertThat(replies).isEmpty();
                    time.runFor(200);

                    assertThat(replies).containsExactly(Reply.ok());
                });
    }

    @Test
    void watchAtAHigherOffsetDoesNotHideALowerOne() {
        run(
                6,
                script -> {
                    TopicMetadata partition = lastElsewhere(script);
                    Future<Reply> later =
                            send(script, new Command.Wait(partition.name(), 1, 1, 60_000));
                    time.runFor(100);
                    Future<Reply> next =
                            send(script, new Command.Wait(partition.name(), 1, 0, 60_000));
                    time.runFor(100);

                    append(script, partition);
                    time.runFor(AT_ONCE_MILLIS);
                    assertThat(next.result()).isEqualTo(Reply.ok());
                    assertThat(later.isComplete()).isFalse();

                    append(script, partition);
                    time.runFor(AT_ONCE_MILLIS);
                    assertThat(later.result()).isEqualTo(Reply.ok());
                });
    }

    @Test
    void olderNodesAreWatchedOnALimitedNumberOfConnectionsAndOtherwisePolled() {
        run(
                PARTITIONS,
                script -> {
                    script.cluster
                            .serving()
                            .forEach(node -> node.refusePeers(Verb.WATCH, ErrorCode.NO_COMMAND));
                    TopicMetadata last = lastElsewhere(script);
                    List<Future<Reply>> waits = waitInAll(script);
                    List<Future<Reply>> takes = takeInGroups(script, last, 3);
                    time.runFor(500);
                    int before = requests(script, Verb.WAIT);

                    time.runFor(1_000);
                    assertThat(requests(script, Verb.WAIT) - before).isBetween(10, PARTITIONS);

                    append(script, last);
                    time.runFor(400);
                    assertThat(waits.get(waits.size() - 1).result())
                            .isEqualTo(new Reply.Json("[" + last.partition() + "]"));
                    assertThat(takes).allMatch(take -> take.result() instanceof Reply.Entries);
                });
    }

    private void run(int partitions, Consumer<Script> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.clients.insist(new RecordCommand.Partitions(WIDE, partitions));
                    time.runFor(500);
                    steps.accept(script);
                });
    }

    private static List<Future<Reply>> waitInAll(Script script) {
        return IntStream.iterate(0, from -> from < PARTITIONS, from -> from + WaitAny.PLACES_MAX)
                .mapToObj(from -> waitAny(from, Math.min(PARTITIONS, from + WaitAny.PLACES_MAX)))
                .map(wait -> send(script, wait))
                .toList();
    }

    private static WaitAny waitAny(int from, int end) {
        return new WaitAny(
                WIDE,
                30_000,
                IntStream.range(from, end).mapToObj(index -> WaitAny.place(index, 1, 0)).toList());
    }

    private static List<Future<Reply>> takeInGroups(
            Script script, TopicMetadata partition, int count) {
        List<String> groups = IntStream.range(0, count).mapToObj(n -> "group-" + n).toList();
        for (String group : groups) {
            script.clients.insist(new GroupCommand.Set(partition.name(), group, 1, 0, 5, "dead"));
        }
        return groups.stream()
                .map(
                        group ->
                                new GroupCommand.Take(
                                        partition.name(), group, 1, 100, 60_000, 30_000))
                .map(take -> send(script, take))
                .toList();
    }

    private static FetchRequestData fetchOfAll() {
        var topic = new FetchRequestData.FetchTopic().setTopic(WIDE);
        for (int index = 0; index < PARTITIONS; index++) {
            topic.partitions()
                    .add(
                            new FetchRequestData.FetchPartition()
                                    .setPartition(index)
                                    .setPartitionMaxBytes(1_000));
        }
        // The client gives up long before that.
        return new FetchRequestData().setMinBytes(1).setMaxWaitMs(30_000).setTopics(List.of(topic));
    }

    private static Future<Reply> send(Script script, Command command) {
        return script.clients.connect(script.cluster.machine(1)).send(command);
    }

    private static void append(Script script, TopicMetadata partition) {
        var append = new Command.Append(WIDE + "@" + partition.partition(), Buffer.buffer("x"));
        assertThat(script.clients.await(send(script, append))).isInstanceOf(Reply.Place.class);
    }

    private static List<TopicMetadata> partitions(Script script) {
        return script.cluster.consensus.state().partitionsOf(WIDE);
    }

    private static TopicMetadata lastElsewhere(Script script) {
        return partitions(script).stream()
                .filter(partition -> partition.lastSegment().leaderNode() != 1)
                .reduce((earlier, later) -> later)
                .orElseThrow();
    }

    private static Machine leaderOf(Script script, TopicMetadata partition) {
        return script.cluster.machine(partition.lastSegment().leaderNode());
    }

    /** Counts the requests between nodes with which one could find out about new entries. */
    private static int requests(Script script) {
        return requests(script, Verb.WAIT, Verb.WATCH, Verb.OFFSETS, Verb.TAKE);
    }

    private static int requests(Script script, Verb... verbs) {
        return script.cluster.serving().stream().mapToInt(node -> node.peerRequests(verbs)).sum();
    }
}
