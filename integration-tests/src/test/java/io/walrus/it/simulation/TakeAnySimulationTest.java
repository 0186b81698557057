package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.internal.wire.TakenPart;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.KnownFields;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Workers that wait in all partitions of a topic, while it grows and the cluster has faults. */
@Tag("seeds")
final class TakeAnySimulationTest {
    private static final String JOBS = "jobs";
    private static final String GROUP = "workers";
    private static final int WAIT_MILLIS = 30_000;

    private final Set<String> appended = new HashSet<>();
    private final Set<String> worked = new HashSet<>();
    private final Set<String> acknowledged = new HashSet<>();
    private int appends;

    static LongStream seeds() {
        return Seeds.of(2);
    }

    @Test
    void entryInAnyPartitionEndsTheWaitAtAnyNode() {
        Script.run(
                new Timeline(1, Seeds.trace()),
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    Clients clients = script.clients;
                    createGroup(clients, 12);
                    for (int partition = 0; partition < 12; partition++) {
                        clients.await(work(clients, 500));
                        Future<?> waiting = work(clients, WAIT_MILLIS);
                        clients.time.runFor(1_000);
                        assertThat(waiting.isComplete()).isFalse();

                        clients.await(append(clients, JOBS + "@" + partition));

                        assertThat(clients.time.runUntil(waiting::isComplete, 200)).isTrue();
                        assertThat(worked).hasSize(partition + 1);
                    }
                });
    }

    @Test
    void coordinatorsStartBesideTheirPartitionsAndFollowThem() {
        Script.run(
                new Timeline(1, Seeds.trace()),
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    Clients clients = script.clients;
                    // The rotation alone would put each coordinator one node further.
                    createGroup(clients, 4);
                    assertThat(coordinatorsElsewhere(script)).isEmpty();

                    for (int index = 0; index < 4; index++) {
                        clients.await(append(clients, JOBS + "@" + index));
                        clients.insist(new Command.Roll(partition(index)));
                    }
                    assertThat(coordinatorsElsewhere(script)).isNotEmpty();
                    coordinatorsElsewhere(script)
                            .forEach(state -> clients.insist(new Command.Roll(state)));
                    assertThat(coordinatorsElsewhere(script)).isEmpty();
                });
    }

    private static List<String> coordinatorsElsewhere(Script script) {
        ClusterMetadata view = script.cluster.consensus.state();
        var elsewhere = new ArrayList<String>();
        for (TopicMetadata partition : view.partitionsOf(JOBS)) {
            String state = new GroupTopic(partition.id(), GROUP).name();
            if (view.topic(state).orElseThrow().lastSegment().leaderNode()
                    != partition.lastSegment().leaderNode()) {
                elsewhere.add(state);
            }
        }
        return elsewhere;
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void nothingAcknowledgedReturnsAndNothingElseIsLost(long seed) {
        ConditionSimulationTest.simulate(
                seed,
                clients -> {
                    Timeline time = clients.time;
                    createGroup(clients, 4);
                    for (int i = 0; i < 3; i++) {
                        clients.repeat(50, () -> work(clients, time.oneOf(List.of(0, 20, 1_000))));
                    }
                    clients.repeat(100, () -> append(clients, JOBS));
                    clients.repeat(3_000, () -> clients.connect().send(new Command.Roll(JOBS)));
                    time.runFor(2_000);
                    clients.insist(new RecordCommand.Partitions(JOBS, 6));
                    new Faults(clients.cluster).runFor(15_000);
                    clients.stop();
                    assertThat(time.runUntil(clients::isIdle, 60_000)).isTrue();
                    time.runFor(Network.DELAY_MILLIS_MAX);
                    new Convergence(clients.cluster).await();

                    long deadlineMillis = time.millis() + 120_000;
                    while (!IntStream.range(0, 6)
                            .allMatch(index -> Workers.isDone(clients, partition(index), GROUP))) {
                        assertThat(time.millis())
                                .as("the queue is finished in time")
                                .isLessThan(deadlineMillis);
                        clients.await(work(clients, 1_000));
                    }
                    assertThat(appended).isNotEmpty().isSubsetOf(worked);
                });
    }

    private static void createGroup(Clients clients, int partitions) {
        clients.insist(new RecordCommand.Partitions(JOBS, partitions));
        for (int index = 0; index < partitions; index++) {
            clients.insist(new GroupCommand.Set(partition(index), GROUP, 1, 0, 0, "dead"));
        }
    }

    /** The simulation's clients use the stored names. */
    private static String partition(int index) {
        return new Partition(JOBS, index).storedName();
    }

    private Future<?> append(Clients clients, String topic) {
        String value = "job " + ++appends;
        return clients.connect()
                .send(new Command.Put(topic, Buffer.buffer(value)))
                .onSuccess(
                        reply -> {
                            if (reply instanceof Reply.Ok) {
                                appended.add(value);
                            }
                        });
    }

    private Future<?> work(Clients clients, int waitMillis) {
        Timeline time = clients.time;
        var take =
                new GroupCommand.Take(JOBS, GROUP, time.between(1, 8), 1 << 16, 2_000, waitMillis);
        Set<String> finishedBefore = Set.copyOf(acknowledged);
        long partsMax = time.between(1, 4);
        Fields fields = partsMax == 1 ? Fields.NONE : Fields.NONE.with(KnownFields.PARTS, partsMax);
        return clients.connect()
                .send(fields.on(new GroupCommand.TakeAny(take, time.between(0, 100))))
                .compose(
                        reply -> {
                            if (!(reply instanceof Reply.Entries some)) {
                                return Future.succeededFuture();
                            }
                            List<TakenPart> parts = TakenPart.decode(some.entries());
                            if (parts.size() > partsMax
                                    || some.entries().size() - 1 > take.maxEntries()) {
                                time.fail("a reply exceeds the limits of " + take + ": " + parts);
                            }
                            return Future.join(
                                    parts.stream()
                                            .map(part -> finish(clients, part, finishedBefore))
                                            .toList());
                        });
    }

    private Future<Reply> finish(Clients clients, TakenPart origin, Set<String> finishedBefore) {
        List<Buffer> entries = origin.entries();
        List<String> values =
                entries.stream()
                        .map(
                                entry ->
                                        StoredRecord.decode(Receipt.payloadOf(entry))
                                                .record()
                                                .payload()
                                                .toString())
                        .toList();
        if (values.stream().anyMatch(finishedBefore::contains)) {
            clients.time.fail("an acknowledged entry was redelivered among " + values);
        }
        worked.addAll(values);
        var ack =
                new GroupCommand.Acknowledge(
                        partition(origin.partition()),
                        GROUP,
                        entries.stream().map(Receipt::of).toList());
        return clients.connect()
                .send(new PinnedCommand(origin.topicId(), origin.groupId(), ack))
                .onSuccess(
                        answer -> {
                            if (answer instanceof Reply.Ok) {
                                acknowledged.addAll(values);
                            }
                        });
    }
}
