package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.it.history.Exemption;
import io.walrus.it.simulation.Operator.Situation;
import io.walrus.it.simulation.PartitionModel.State;
import io.walrus.metadata.FeatureLevel;
import io.walrus.testing.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs random commands of the real command line on a topic that is compacted, transactional,
 * trimmed and recovered at once, and compares each result with a {@link PartitionModel}.
 *
 * <p>The three default seeds must reach every {@link Operator.Situation}. {@code
 * -Dwalrus.operatorSeeds=N} adds the first N seeds, and {@code -Pthorough} adds 300. A failure
 * prints the steps, the model and the command that repeats the seed. {@code -Dwalrus.trace=true}
 * also prints every request.
 */
final class OperatorSimulationTest {

    /**
     * These few reach every {@link Situation}. If a change to the nodes ends that, spare seeds
     * follow.
     */
    private static final List<Long> SAMPLE = List.of(3L, 13L, 14L, 15L);

    private static final int SPARE_SEEDS = 20;
    private static final int SEEDS = Integer.getInteger("walrus.operatorSeeds", Effort.of(0, 300));
    private static final int STEPS = 100;

    /** An export compares append times with the real clock, so they must always be in its past. */
    private static final Instant START = Instant.parse("2020-01-01T00:00:00Z");

    @TempDir Path directory;

    private final Set<Situation> reached = EnumSet.noneOf(Situation.class);

    @Test
    @Tag("seeds")
    void commandsDoWhatTheModelExpects() throws IOException {
        Long only = Long.getLong("walrus.seed");
        if (only != null) {
            run(only, STEPS);
            return;
        }
        for (long seed : SAMPLE) {
            run(seed, STEPS);
        }
        for (int n = 0; n < SEEDS || (n < SPARE_SEEDS && !hasReachedAll()); n++) {
            long seed = Seeds.FIRST + n;
            if (!SAMPLE.contains(seed)) {
                run(seed, STEPS);
            }
        }
        assertThat(reached)
                .as("the situations that the seeds reached")
                .contains(Situation.values());
    }

    @Test
    @Tag("slow")
    void seedDeterminesTheRun() throws IOException {
        assertThat(run(0, STEPS / 3)).isEqualTo(run(0, STEPS / 3));
    }

    private boolean hasReachedAll() {
        return reached.size() == Situation.values().length;
    }

    /** Returns the fingerprint of the run. */
    long run(long seed, int steps) throws IOException {
        Optional<Consumer<String>> trace =
                Boolean.getBoolean("walrus.trace")
                        ? Optional.of(System.out::println)
                        : Optional.empty();
        var time = new Timeline(seed, trace, START.toEpochMilli());
        Path files = Files.createTempDirectory(directory, "");
        List<String> transcript = new ArrayList<>();
        try {
            Script.run(
                    time,
                    3,
                    script -> {
                        script.cluster.levels.upgrade(
                                seed % 3 == 2 ? FeatureLevel.RECOVERY : FeatureLevel.NEWEST);
                        try (var operator = new Operator(script, seed, transcript, reached)) {
                            play(operator, files, steps);
                        }
                    });
        } catch (AssertionError | RuntimeException failure) {
            throw new AssertionError(
                    """
                Seed %d failed: %s
                %s
                To repeat it, run: mvn test -pl integration-tests -am -Dsurefire.failIfNoSpecifiedTests=false \
                -Dtest=OperatorSimulationTest -Dwalrus.seed=%d"""
                            .formatted(
                                    seed,
                                    failure.getMessage(),
                                    String.join("\n", transcript),
                                    seed),
                    failure);
        }
        return time.fingerprint();
    }

    private static void play(Operator operator, Path files, int count) {
        BatchTraffic batches = operator.clients.cluster.batches;
        batches.enable();
        var kafka = new OperatorKafka(operator);
        var workload = new OperatorWorkload(operator, kafka);
        var readers = new OperatorReaders(operator);
        var settings = new OperatorSettings(operator);
        List<Runnable> steps =
                steps(workload, new OperatorEntries(operator, files), readers, settings);
        boolean grows = operator.chance(0.5);
        if (operator.chance(0.7)) {
            settings.toggleCompaction();
            if (operator.chance(0.7)) {
                workload.writeHistory();
                operator.compare();
            }
        }
        for (int step = 0; step < count; step++) {
            if (step == count / 2 && grows) {
                readers.addPartition();
            }
            operator.step(steps);
            if (step % 5 == 4) {
                kafka.consume();
            }
            operator.reachIf(
                    operator.partitions.stream().anyMatch(OperatorSimulationTest::hasEverything),
                    Situation.ALL_AT_ONCE);
        }
        // Packed blocks use zstd, so another codec shows that a producer's batch was fetched whole.
        operator.reachIf(
                batches.observed.containsAll(List.of("forwarded plain", "fetched zstd"))
                        && !Collections.disjoint(
                                batches.observed, List.of("fetched lz4", "fetched snappy")),
                Situation.WHOLE_BATCHES);
        operator.step(List.of(workload::transact));
        workload.endTransactions();
        readers.replayLastEntries();
        readers.catchUp();
        readers.showLag();
        // Settings can destroy the most now that no reader or transaction holds anything back.
        settings.leaveCompaction();
        for (int step = 0; step < count / 20; step++) {
            operator.step(List.of(settings::changeAny));
        }
        // At earlier levels, a reader before a marker still holds its segment back.
        if (!Exemption.OLDER_FEATURE_LEVEL.appliesIf(!operator.hasSafeguards())) {
            settings.expireEverything();
        }
    }

    /** Lists each step as often as its weight. */
    private static List<Runnable> steps(
            OperatorWorkload workload,
            OperatorEntries entries,
            OperatorReaders readers,
            OperatorSettings settings) {
        List<Runnable> steps = new ArrayList<>();
        BiConsumer<Integer, Runnable> add =
                (weight, step) -> steps.addAll(Collections.nCopies(weight, step));
        add.accept(16, workload::append);
        add.accept(12, workload::transact);
        add.accept(5, workload::endTransactions);
        add.accept(8, workload::roll);
        add.accept(2, workload::pause);
        add.accept(3, workload::failOver);
        add.accept(
                2,
                () -> {
                    workload.loseDisks();
                    readers.afterLoss();
                });
        add.accept(4, entries::tailFrom);
        add.accept(2, entries::tailLast);
        add.accept(1, entries::fetch);
        add.accept(2, entries::count);
        add.accept(3, entries::trim);
        add.accept(2, entries::copy);
        add.accept(3, entries::resumeExport);
        add.accept(4, readers::moveGroup);
        add.accept(3, readers::moveCursor);
        add.accept(2, readers::skip);
        add.accept(5, readers::readSome);
        add.accept(3, readers::showLag);
        add.accept(8, settings::changeAny);
        return steps;
    }

    private static boolean hasEverything(PartitionModel partition) {
        return partition.start() > 0 && Stream.of(State.values()).allMatch(partition::has);
    }
}
