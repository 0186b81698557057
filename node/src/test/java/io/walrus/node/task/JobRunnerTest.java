package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.ViewChange;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class JobRunnerTest {

    private final ManualScheduler timers = new ManualScheduler();
    private final ClusterClock clock = new ClusterClock(timers);
    private final FailingWork failing = new FailingWork();
    private final Set<String> led = new HashSet<>(Set.of("a", "b"));
    private final List<String> turns = new ArrayList<>();
    private final List<String> forgotten = new ArrayList<>();
    private final JobRunner job = new Job();
    private CompletionStage<?> turnEnd = CompletableFuture.completedStage(null);
    private ToLongFunction<String> turn = partition -> JobRunner.NEVER;

    @BeforeEach
    void start() {
        job.addTickers((period, ticker) -> ticker.start(timers, 500));
    }

    @Test
    void partitionsTakeTurnsAndThenNeedNoTimer() {
        turn = partition -> turns.size() <= 2 ? 0 : JobRunner.NEVER;
        change("a", "b", "elsewhere");
        runFor(500);

        assertThat(turns).containsExactly("a", "b", "a", "b");
        change("elsewhere");
        assertThat(timers.isIdle()).isTrue();
    }

    @Test
    void changeDuringATurnLeadsToAnotherAtTheNextTick() {
        turn =
                partition -> {
                    change(partition);
                    return JobRunner.NEVER;
                };
        change("a");
        runFor(1_000);

        assertThat(turns).hasSize(2);
    }

    @Test
    void changesDoNotShortenTheBackoff() {
        turn = JobRunnerTest::fail;
        for (int tick = 0; tick < 20; tick++) {
            change("a");
            runFor(500);
        }

        assertThat(turns).as("with pauses of 1, 2 and 4 seconds").hasSize(4);
    }

    @Test
    void failuresBeforeAFailoverDoNotCountAfterIt() {
        turn = JobRunnerTest::fail;
        change("a");
        runFor(50_000);
        led.clear();
        job.onChange(ViewChange.whole(ClusterMetadata.EMPTY));
        runFor(500);
        assertThat(forgotten).containsExactly("a");

        led.add("a");
        change("a");
        runFor(50_000);
        assertThat(failing.current()).isEmpty();
    }

    @Test
    void lastingFailureIsReportedUntilTheStop() {
        turn = partition -> partition.equals("a") ? fail(partition) : 1_000;
        change("a", "b");
        runFor(70_000);
        assertThat(failing.current())
                .map(FailingWork.Failure::message)
                .containsExactly("checking a has failed: a has no leader");

        job.stop();
        turns.clear();
        runFor(20_000);
        assertThat(failing.current()).isEmpty();
        assertThat(turns).isEmpty();
    }

    @Test
    void postponedTurnsDoNotHideAFailure() {
        turn =
                partition ->
                        turns.size() % 2 == 0
                                ? job.postpone(1_000).toCompletableFuture().join()
                                : fail(partition);
        change("a");

        runFor(90_000);

        assertThat(failing.current()).hasSize(1);
    }

    @Test
    void hangingTurnIsReportedUntilItEnds() {
        var answer = new CompletableFuture<Boolean>();
        turnEnd = answer;
        runFor(90_000);
        change("a", "b");
        runFor(50_000);
        assertThat(failing.current()).isEmpty();

        // The turn still blocks the other partitions after its own has moved.
        led.remove("a");
        runFor(20_000);
        assertThat(failing.current())
                .map(FailingWork.Failure::message)
                .singleElement()
                .asString()
                .startsWith("checking a has failed: it has made no progress");
        assertThat(turns).containsExactly("a");

        answer.complete(true);
        assertThat(failing.current()).isEmpty();
        assertThat(turns).containsExactly("a", "b");
    }

    @Test
    void longTurnHangsOnlyAfterItsProgressHasEnded() {
        turnEnd =
                job.outcomes
                        .progress()
                        .during(new Throttle(timers, 1).after(200))
                        .thenCompose(over -> new CompletableFuture<>());
        change("a");

        for (int step = 0; step < 5; step++) {
            runFor(50_000);
            assertThat(failing.current()).isEmpty();
        }
        runFor(20_000);
        assertThat(failing.current()).hasSize(1);
    }

    private static long fail(String partition) {
        throw new IllegalStateException(partition + " has no leader");
    }

    private void change(String... partitions) {
        job.onChange(new ViewChange(ClusterMetadata.EMPTY, Optional.of(Set.of(partitions))));
    }

    private void runFor(long millis) {
        for (long passed = 0; passed < millis; passed += 500) {
            timers.advance(500);
        }
    }

    private final class Job extends JobRunner {

        Job() {
            super(
                    new JobOutcomes(failing, clock, "checking", "a topic"),
                    () -> new Backoff(clock, 1_000, 16_000));
        }

        @Override
        protected boolean concerns(String partition) {
            return led.contains(partition);
        }

        @Override
        protected CompletionStage<Long> takeTurn(String partition) {
            turns.add(partition);
            long millis = turn.applyAsLong(partition);
            return turnEnd.thenApply(over -> millis);
        }

        @Override
        protected void forget(String partition) {
            forgotten.add(partition);
        }
    }
}
