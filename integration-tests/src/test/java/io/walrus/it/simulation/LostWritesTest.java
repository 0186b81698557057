package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** The account has exactly what is on no disk. Each power cut here keeps only what was synced. */
final class LostWritesTest {

    private static final String GROUP = "workers";

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void writesAreLostOnlyWithTheirLastCopy() {
        run(
                clients -> {
                    LostWrites lost = clients.lost;
                    List<Machine> machines = clients.cluster.machines;
                    append(clients, "synced");
                    clients.insist(new Command.Roll(TOPIC));
                    append(clients, "unsynced");
                    clients.insist(new Command.GetBatch(TOPIC, 1, 1 << 10));
                    clients.insist(new Command.GetBatch(TOPIC, 1, 1 << 10));
                    time.runFor(100);

                    machines.get(0).kill();
                    cutPower(clients, machines.subList(1, 3));
                    assertThat(lost.isEmpty()).isTrue();
                    assertThat(lost.hadLastCopy()).isTrue();

                    cutPower(clients, machines.subList(0, 1));
                    assertThat(lost.valuesOf(TOPIC)).containsExactly("unsynced");
                    assertThat(lost.hasEntry(TOPIC, new CursorPosition(2, 0))).isTrue();
                    assertThat(lost.hasEntry(TOPIC, new CursorPosition(2, 1))).isFalse();
                    assertThat(lost.hasCursorMove(TOPIC, new CursorPosition(2, 0))).isTrue();
                    assertThat(lost.firstOffsetSince(TOPIC, 0)).isEqualTo(1);
                    assertThat(lost.firstOffsetSince(TOPIC, time.moment()))
                            .isEqualTo(Long.MAX_VALUE);
                });
    }

    @Test
    void entryThatOnlyTheLeaderHadIsNotLost() {
        run(
                clients -> {
                    append(clients, "first");
                    Machine leader = clients.cluster.leaderOf(TOPIC);
                    clients.cluster.isolate(leader, true);
                    clients.connect(leader).send(new Command.Append(TOPIC, Buffer.buffer("alone")));
                    time.runFor(200);

                    cutPower(clients, clients.cluster.machines);

                    assertThat(clients.lost.valuesOf(TOPIC)).containsExactly("first");
                });
    }

    @Test
    void stateIsLostFromItsFirstUnsyncedChangeUntilThePowerCut() {
        run(
                clients -> {
                    append(clients, "job");
                    clients.insist(new GroupCommand.Set(TOPIC, GROUP, 1, 0, 0, "dead"));
                    String state = clients.lost.stateTopicOf(TOPIC, GROUP);
                    var take = new GroupCommand.Take(TOPIC, GROUP, 1, 1 << 10, 60_000, 0);
                    var taken = (Reply.Entries) clients.insist(take);
                    long takenMoment = time.moment();
                    clients.insist(new Command.Roll(state));
                    clients.insist(
                            new GroupCommand.Acknowledge(
                                    TOPIC, GROUP, List.of(Receipt.of(taken.entries().get(0)))));
                    long acknowledgedMoment = time.moment();

                    cutPower(clients, clients.cluster.machines);

                    assertThat(clients.lost.hasChange(state, 0, takenMoment)).isFalse();
                    assertThat(clients.lost.hasChange(state, 0, acknowledgedMoment)).isTrue();
                    assertThat(clients.lost.hasChange(state, time.moment(), Long.MAX_VALUE))
                            .isFalse();
                });
    }

    private void run(Consumer<Clients> steps) {
        var setup =
                new Setup(
                        3,
                        FsyncPolicy.none(),
                        Backend.MAPPED,
                        1_000,
                        Setup.Risk.UNSYNCED_POWER_CUTS,
                        Setup.Rebalancing.OFF,
                        0);
        ProductionLog.diverted(
                () -> {
                    ProductionLog.follow(time);
                    var cluster = new Cluster(time, setup);
                    cluster.consensus.useFeatureLevel(FeatureLevel.NEWEST);
                    cluster.start();
                    new Convergence(cluster).await();
                    var clients = new Clients(cluster);
                    clients.insist(new Command.Register(TOPIC));
                    steps.accept(clients);
                    return clients;
                });
        assertThat(time.failures()).isEmpty();
    }

    private static void append(Clients clients, String value) {
        clients.insist(new Command.Append(TOPIC, Buffer.buffer(value)));
    }

    private static void cutPower(Clients clients, List<Machine> machines) {
        clients.lost.cutPower(machines, Machine::loseUnsyncedWrites);
    }
}
