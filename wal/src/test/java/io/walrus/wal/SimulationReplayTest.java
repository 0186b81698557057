package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.testing.Effort;
import io.walrus.wal.proof.Simulation;
import io.walrus.wal.schedule.Scheduler;
import io.walrus.wal.sim.SimulatedDisk;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A seed of {@link SimulationProofTest} repeats exactly, and decides the races of its threads. */
final class SimulationReplayTest {

    @Test
    void aSeedDeterminesEveryDiskCallEveryByteAndEveryResult() {
        List<String> settings =
                LongStream.rangeClosed(1, Effort.of(100, 2_000))
                        .parallel()
                        .mapToObj(SimulationReplayTest::requireSameTraceTwice)
                        .toList();

        for (String policy : List.of("Each", "PT1H", "Every[interval=PT0.001S", "Window", "None")) {
            for (String backend : List.of("MAPPED", "FILE_CHANNEL", "IO_URING")) {
                assertThat(settings)
                        .as("a life with %s and %s", policy, backend)
                        .anyMatch(setting -> setting.contains(policy) && setting.contains(backend));
            }
        }
    }

    /** Returns the life's setting. */
    private static String requireSameTraceTwice(long seed) {
        List<String> first = Scheduler.run(seed, () -> traceOf(seed));
        List<String> second = Scheduler.run(seed, () -> traceOf(seed));
        int line = Arrays.mismatch(first.toArray(), second.toArray());
        assertThat(line)
                .as(() -> "seed %s: %s or %s".formatted(seed, at(first, line), at(second, line)))
                .isNegative();
        return first.get(first.size() - 1).lines().findFirst().orElseThrow();
    }

    private static String at(List<String> trace, int line) {
        return line < trace.size() ? trace.get(line) : "the end";
    }

    /** Returns the files at each opening, every disk call, and at last the story of the life. */
    static List<String> traceOf(long seed) {
        List<String> trace = new ArrayList<>();
        Simulation life = SeededLife.of(seed, disk -> record(disk, trace));
        life.run();
        trace.add(life.story());
        return trace;
    }

    private static void record(SimulatedDisk disk, List<String> trace) {
        disk.files().forEach((path, bytes) -> trace.add(path + " " + Arrays.hashCode(bytes)));
        disk.onCall(
                (call, path) -> {
                    String thread = Thread.currentThread().getName();
                    trace.add(System.nanoTime() + " " + thread + " " + call + " " + path);
                });
    }

    @Test
    void theSeedDecidesARace() {
        assertThat(LongStream.range(0, 200).mapToObj(seed -> countOfTwoThreads(seed, false)))
                .contains(40)
                .anyMatch(count -> count < 40);
    }

    @Test
    void aMonitorStillExcludesOtherThreads() {
        assertThat(LongStream.range(0, 200).mapToObj(seed -> countOfTwoThreads(seed, true)))
                .containsOnly(40);
    }

    private static int countOfTwoThreads(long seed, boolean isLocked) {
        return Scheduler.run(
                seed,
                () -> {
                    var count = new AtomicInteger();
                    Runnable adder = () -> addTwenty(count, isLocked ? count : new Object());
                    Thread other = Scheduler.current().start("adder", adder);
                    adder.run();
                    Scheduler.current().join(other);
                    return count.get();
                });
    }

    private static void addTwenty(AtomicInteger count, Object monitor) {
        for (int n = 0; n < 20; n++) {
            synchronized (monitor) {
                count.set(count.get() + 1);
            }
        }
    }

    @Test
    void aWaitThatNothingEndsFailsTheRun() {
        assertThatThrownBy(() -> Scheduler.run(1, () -> new CompletableFuture<String>().join()))
                .hasMessageStartingWith("deadlock")
                .hasMessageContaining("SimulationReplayTest");
    }
}
