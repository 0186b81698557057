package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs a simulated cluster for each of the {@link Seeds}. {@code -Dwalrus.tiered=true} skips those
 * without tiered topics.
 */
final class ClusterSimulationTest {

    private static final int DEFAULT_SEEDS = 6;

    /** This many seeds must reach every form of a batch, and every step of tiering. */
    private static final int COVERING_SEEDS = 12;

    private static final boolean ONLY_TIERED = Boolean.getBoolean("walrus.tiered");

    @Test
    @Tag("seeds")
    void everyRunKeepsItsPromisesAndRecovers() {
        List<Simulation.Result> results =
                ProductionLog.diverted(ClusterSimulationTest::runUntilOneFails);

        assertThat(results)
                .filteredOn(result -> !result.failures().isEmpty())
                .map(ClusterSimulationTest::report)
                .as("the failures in %d runs", results.size())
                .isEmpty();
        assertThat(results)
                .as("every run has clients at work")
                .allMatch(result -> result.operations() > 100);
        if (results.size() >= COVERING_SEEDS) {
            assertThat(results)
                    .flatMap(Simulation.Result::batchEvents)
                    .contains(
                            "forwarded plain",
                            "forwarded idempotent",
                            "read by a peer",
                            "read RECORDS",
                            "read SEALED");
            assertThat(results)
                    .flatMap(Simulation.Result::tieringCommands)
                    .contains("Offload", "Fold", "ForgetObjects");
        }
    }

    @Test
    @Tag("slow")
    void seedDeterminesTheWholeRun() {
        List<String> first = traceOf(10);

        assertThat(first).hasSizeGreaterThan(1_000).isEqualTo(traceOf(10)).isNotEqualTo(traceOf(7));
    }

    @Test
    @Tag("slow")
    void kafkaClientsGetWorkDoneAndKeepTheRunDeterministic() {
        for (long seed = 0; seed < 100; seed++) {
            List<String> trace = traceOf(seed);
            if (trace.stream().anyMatch(line -> line.contains("answers Kafka: SyncGroup"))) {
                assertThat(trace).isEqualTo(traceOf(seed));
                assertThat(String.join("\n", trace))
                        .containsPattern("ProduceResponseData.*errorCode=0")
                        .containsPattern("FetchResponseData.*MemoryRecords\\(size=[1-9]")
                        .containsPattern("OffsetCommitResponseData.*errorCode=0");
                return;
            }
        }
        throw new AssertionError("no run has a Kafka consumer that joins its group");
    }

    private static List<Simulation.Result> runUntilOneFails() {
        var hasFailed = new AtomicBoolean();
        return Seeds.of(DEFAULT_SEEDS)
                .parallel()
                .filter(seed -> !hasFailed.get() && (!ONLY_TIERED || Simulation.isTiered(seed)))
                .mapToObj(
                        seed -> {
                            Simulation.Result result = Simulation.run(seed, Seeds.trace());
                            hasFailed.compareAndSet(false, !result.failures().isEmpty());
                            return result;
                        })
                .toList();
    }

    private static List<String> traceOf(long seed) {
        List<String> lines = new ArrayList<>();
        Simulation.Result result =
                ProductionLog.diverted(() -> Simulation.run(seed, Optional.of(lines::add)));
        lines.add("fingerprint " + result.fingerprint());
        return lines;
    }

    private static String report(Simulation.Result result) {
        return "%nseed %d, %s%n%s%nRepeat it with: mvn test -pl integration-tests -am -Dtest=ClusterSimulationTest -Dsurefire.failIfNoSpecifiedTests=false -Dwalrus.seed=%d"
                .formatted(result.seed(), result.setup(), result.failures().get(0), result.seed());
    }
}
