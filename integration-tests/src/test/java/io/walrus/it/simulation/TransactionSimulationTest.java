package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.it.simulation.TransactionChecker.Outcome;
import io.walrus.metadata.FeatureLevel;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Runs the transactional workload with one failover, so that enough transactions end in every way.
 */
final class TransactionSimulationTest {

    @Test
    void everyKindOfProducerCommitsAndAbortsAndAllChecksHold() {
        var time = new Timeline(1, Optional.empty());
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    script.cluster.batches.enable();
                    var workload =
                            new TransactionWorkload(
                                    script.clients, Optional.of(new KafkaPorts(script.cluster)));
                    time.runFor(15_000);
                    script.cluster.machine(1).cutPower();
                    script.cluster.machine(1).start();
                    time.runFor(15_000);
                    script.clients.stop();
                    time.runUntil(script.clients::isIdle, 60_000);

                    workload.check();

                    assertThat(time.failures()).isEmpty();
                    assertThat(script.cluster.batches.observed)
                            .contains(
                                    "forwarded transactional",
                                    "read KAFKA",
                                    "read RECORDS",
                                    "fetched lz4");
                    var attempts = workload.checker.attempts();
                    for (String producer : List.of("cursor", "worker", "kafka-1", "kafka-2")) {
                        assertThat(attempts)
                                .as(producer)
                                .filteredOn(
                                        one ->
                                                one.producer.startsWith(producer)
                                                        && one.input.isPresent())
                                .extracting(one -> one.outcome)
                                .contains(Outcome.COMMITTED, Outcome.ABORTED);
                    }
                    assertThat(attempts)
                            .extracting(one -> one.outcome)
                            .contains(Outcome.OPEN, Outcome.REFUSED);
                });
    }
}
