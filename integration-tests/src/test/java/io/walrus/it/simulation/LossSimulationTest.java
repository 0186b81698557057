package io.walrus.it.simulation;

import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.LossCommand;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Destroys more than the replicas cover while clients work. Whether or not the data returns, one
 * command must bring the topics back into use, and {@link Jobs} and {@link TransactionsUnderLoss}
 * judge what the clients saw.
 */
@Tag("seeds")
final class LossSimulationTest {

    static LongStream seeds() {
        return Seeds.of(4);
    }

    @ParameterizedTest(name = "-Dwalrus.seed={0}")
    @MethodSource("seeds")
    void offsetsStayAndOnlyWhatWasGivenUpIsSkipped(long seed) {
        var time = new Timeline(seed, Seeds.trace());
        Script.run(time, time.oneOf(List.of(3, 3, 5)), script -> run(time, script));
    }

    private static void run(Timeline time, Script script) {
        Clients clients = script.clients;
        script.cluster.batches.enable();
        script.cluster.levels.upgrade(
                time.oneOf(List.of(FeatureLevel.RECOVERY, FeatureLevel.NEWEST)));
        List<Jobs> topics =
                List.of(new Jobs(clients, "single", 1, true), new Jobs(clients, "triple", 3, true));
        var transactions = new TransactionsUnderLoss(clients);
        var faults = new LossFaults(clients);
        for (int left = time.between(1, 3); left > 0; left--) {
            time.runFor(time.between(500, 5_000));
            lose(time, script.cluster, faults);
            if (time.chance(0.3)) {
                time.runFor(time.between(0, 3_000));
                faults.acceptLoss(time.oneOf(List.of("single", "triple", LossCommand.ALL)));
            }
        }
        time.runFor(5_000);
        clients.stop();
        time.runUntil(clients::isIdle, 60_000);

        faults.acceptLoss(LossCommand.ALL);

        new Convergence(script.cluster).await();
        topics.forEach(Jobs::check);
        transactions.check();
        NodeHealthCheck.awaitHealthy(script.cluster);
    }

    private static void lose(Timeline time, Cluster cluster, LossFaults faults) {
        Machine machine = cluster.anyMachine();
        switch (time.between(1, 5)) {
            case 1 -> {
                Machine neighbour = cluster.machine(machine.id % cluster.machines.size() + 1);
                faults.replaceDisks(
                        cluster.machines.size() == 5
                                ? List.of(machine, neighbour)
                                : List.of(machine));
            }
            case 2 -> {
                Machine.Backup copy = faults.copyOf(machine);
                faults.replaceDisks(List.of(machine));
                time.runFor(time.between(0, 6_000));
                faults.putBack(machine, copy);
            }
            case 3 -> {
                faults.removeByForce(machine);
                time.runFor(time.between(0, 4_000));
                faults.rejoin(machine);
            }
            case 4 -> faults.swapDisk(machine, time.between(500, 6_000));
            default -> faults.recover(machine, time.oneOf(List.of(LossFaults.Joining.values())));
        }
    }
}
