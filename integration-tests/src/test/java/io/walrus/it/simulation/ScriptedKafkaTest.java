package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.walrus.node.storage.engine.WriteFault;
import io.walrus.node.task.MemoryOwner;
import io.walrus.node.task.NodeMemory.Use;
import io.walrus.node.task.Reservation;
import io.walrus.protocol.RecordCommand;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Kafka clients of a simulated cluster, in chosen faults. */
final class ScriptedKafkaTest {

    private final Timeline time = new Timeline(1, Optional.empty());
    private final MemoryOwner others = new MemoryOwner();

    @Test
    void commitIsNotAcknowledgedUntilAMajorityHasStoredIt() {
        run(
                (script, partition) -> {
                    KafkaCommits commits = partition.newReader().commits;
                    insist(script, () -> commits.commit(1));
                    Machine coordinator =
                            script.cluster.machine(commits.coordinatorId().orElseThrow());
                    script.cluster.machines.forEach(
                            other -> script.cluster.network.cut(coordinator.id, other.id, true));

                    Future<Boolean> isAcknowledged = commits.commit(2);
                    time.runFor(500);
                    coordinator.kill();
                    insist(script, commits::verify);

                    assertThat(time.failures()).isEmpty();
                    assertThat(isAcknowledged.result()).isFalse();
                });
    }

    @Test
    void acknowledgedCommitsSurviveTheLossOfEachCoordinatorInTurn() {
        run(
                (script, partition) -> {
                    KafkaCommits commits = partition.newReader().commits;
                    for (int round = 1; round <= 3; round++) {
                        long offset = round;
                        insist(script, () -> commits.commit(offset));
                        Machine coordinator =
                                script.cluster.machine(commits.coordinatorId().orElseThrow());

                        coordinator.cutPower();
                        insist(script, commits::verify);

                        coordinator.start();
                        new Convergence(script.cluster).await();
                    }
                });
    }

    @Test
    void groupResumesAtItsCommitAndFencesItsEarlierMembersThroughFailovers() {
        run(
                (script, partition) -> {
                    KafkaReader reader = partition.newReader();
                    KafkaMember member = reader.subscribe();
                    KafkaCommits commits = reader.commits;
                    var writer = new KafkaWriter(partition);
                    for (Runnable change : List.<Runnable>of(member::rebalance, member::restart)) {
                        consumeMore(script, writer, reader);
                        long committed = reader.position();
                        insist(script, () -> commits.commit(committed));
                        consumeMore(script, writer, reader);

                        change.run();
                        insist(
                                script,
                                () ->
                                        commits.commit(committed)
                                                .map(done -> member.identity().isPresent()));
                        Machine coordinator =
                                script.cluster.machine(commits.coordinatorId().orElseThrow());
                        coordinator.cutPower();
                        insist(script, commits::verify);
                        insist(script, commits::commitAsFenced);
                        insist(script, commits::verify);

                        Future<?> resumed = reader.poll();
                        assertThat(reader.position()).isEqualTo(committed);
                        script.clients.await(resumed);
                        coordinator.start();
                        new Convergence(script.cluster).await();
                    }
                    reader.finish();
                    partition.records.check();
                    partition.check();
                });
    }

    private static void consumeMore(Script script, KafkaWriter writer, KafkaReader reader) {
        script.clients.await(reader.poll());
        long before = reader.position();
        insist(
                script,
                () ->
                        writer.sendUnnumbered()
                                .compose(sent -> reader.poll())
                                .map(polled -> reader.position() > before));
    }

    @ParameterizedTest
    @EnumSource(WriteFault.class)
    void coordinatorThatCannotWriteHandsOverItsCommits(WriteFault fault) {
        run(
                (script, partition) -> {
                    KafkaCommits commits = partition.newReader().commits;
                    insist(script, () -> commits.commit(1));
                    Machine sick = script.cluster.machine(commits.coordinatorId().orElseThrow());

                    DiskFaults.inject(sick, fault, 0);
                    script.clients.await(commits.commit(2));
                    time.runFor(DiskFaults.HANDOVER_MILLIS_MAX);

                    insist(script, commits::verify);
                    insist(script, () -> commits.commit(3));
                    assertThat(commits.coordinatorId().orElseThrow()).isNotEqualTo(sick.id);
                    insist(script, commits::verify);
                    DiskFaults.repair(sick);
                });
    }

    @Test
    void batchesThatWaitForMemoryKeepTheirOrderThroughAFailover() {
        run(
                (script, partition) -> {
                    Machine leader =
                            script.cluster.machine(
                                    partition.records.metadata().lastSegment().leaderNode());
                    leader.kill();
                    var writer = new KafkaWriter(partition);
                    Node node = script.cluster.serving().get(0);
                    occupy(node, Use.SMALL_REQUESTS, 0);
                    occupy(node, Use.REQUESTS, 1_000);
                    Reservation batches = occupy(node, Use.BATCHES, 0);
                    while (node.memory.budget(Use.BATCHES).waiting() < 1
                            && time.millis() < 60_000) {
                        var _ = writer.sendUnnumbered();
                        time.runFor(50);
                    }
                    assertThat(node.memory.budget(Use.BATCHES).waiting()).isPositive();

                    batches.close();
                    others.close();
                    time.runFor(Node.RPC_MILLIS);
                    partition.newReader().finish();

                    partition.records.check();
                    partition.check();
                    assertThat(partition.records.recordAt(0)).isPresent();
                });
    }

    private Reservation occupy(Node node, Use use, long bytesLeft) {
        Reservation occupied = others.newReservation(node.memory.budget(use));
        occupied.add(occupied.budget().limitBytes() - bytesLeft);
        return occupied;
    }

    private void run(BiConsumer<Script, KafkaPartition> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.clients.insist(new RecordCommand.Partitions("payments", 1));
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(500);
                    steps.accept(
                            script,
                            new KafkaPartition(
                                    new RecordClients(script.clients, "payments", 0), ports));
                });
    }

    private static void insist(Script script, Supplier<Future<Boolean>> attempt) {
        for (int tries = 0; !script.clients.await(attempt.get()); tries++) {
            assertThat(tries).isLessThan(100);
        }
    }
}
