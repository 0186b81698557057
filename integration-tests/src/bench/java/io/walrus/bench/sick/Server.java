package io.walrus.bench.sick;

import static java.util.Objects.requireNonNull;

import io.walrus.bench.machine.ControlGroup;
import io.walrus.bench.machine.Programs;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The process of one node, which can be paused, killed and limited. Its lock guards all its state,
 * since a timer repeats the pauses and kills.
 */
final class Server implements Closeable {
    /** The default period of a CPU quota. */
    private static final long PERIOD_MICROS = 100_000;

    private static final String QUOTA = "cpu.cfs_quota_us";
    private static final String WRITE_LIMIT = "blkio.throttle.write_bps_device";

    private interface Step {
        void run() throws IOException, InterruptedException;
    }

    private final ProcessBuilder command;
    private final Path dataDir;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private Process process;
    private @Nullable Future<?> repetition;
    private @Nullable Exception repetitionFailure;
    private @Nullable ControlGroup processor;
    private @Nullable ControlGroup disk;
    private boolean isPaused;
    private boolean isKilled;
    private long pausesAndKills;

    Server(ProcessBuilder command, Path dataDir) throws IOException {
        this.command = command;
        this.dataDir = dataDir;
        this.process = command.start();
    }

    synchronized void kill() {
        if (process.isAlive()) {
            isKilled = true;
            pausesAndKills++;
            end();
        }
    }

    /** Kills the server now and after every period, and restarts it at once each time. */
    void crashEvery(Duration period) {
        repeat(period, this::restart);
    }

    /** A server that has exited unasked stays down, so that the trial reports it. */
    private void restart() throws IOException {
        kill();
        if (isKilled) {
            process = command.start();
            isKilled = false;
            if (processor != null) {
                processor.add(process);
            }
        }
    }

    /** Stops the server for this long, lets it run for as long, and repeats that. */
    void pauseRepeatedly(Duration pause) {
        repeat(pause, this::togglePause);
    }

    private void togglePause() throws IOException, InterruptedException {
        Programs.run(
                List.of("sh", "-c", "kill -" + (isPaused ? "CONT " : "STOP ") + process.pid()));
        isPaused = !isPaused;
        pausesAndKills += isPaused ? 1 : 0;
    }

    private synchronized void repeat(Duration period, Step step) {
        repetition =
                timer.scheduleAtFixedRate(
                        () -> runUnlessHealed(step), 0, period.toMillis(), TimeUnit.MILLISECONDS);
    }

    private synchronized void runUnlessHealed(Step step) {
        try {
            if (repetition != null) {
                step.run();
            }
        } catch (IOException | InterruptedException failure) {
            repetitionFailure = failure;
        }
    }

    /** Gives the server a cgroup, so that its share does not depend on how many threads it runs. */
    synchronized void isolateProcessor() throws IOException {
        if (processor == null) {
            processor = new ControlGroup("cpu");
            processor.add(process);
        }
    }

    synchronized void limitProcessor(int percentOfCore) throws IOException {
        isolateProcessor();
        requireNonNull(processor).set(QUOTA, Long.toString(PERIOD_MICROS * percentOfCore / 100));
    }

    /** Returns the total length of the periods in which the server has used up its quota. */
    synchronized double throttledSeconds() throws IOException {
        return throttledPeriods() * PERIOD_MICROS / 1e6;
    }

    private long throttledPeriods() throws IOException {
        return processor == null ? 0 : processor.count("cpu.stat", "nr_throttled");
    }

    /** The data directory must be on a device of its own. */
    synchronized void limitWrites(long bytesPerSecond) throws IOException {
        if (disk == null) {
            disk = new ControlGroup("blkio");
        }
        disk.set(WRITE_LIMIT, ControlGroup.deviceOf(dataDir) + " " + bytesPerSecond);
        disk.add(process);
    }

    /** Returns what the server has written under its limit. */
    synchronized long writtenBytes() throws IOException {
        return requireNonNull(disk)
                .count(
                        "blkio.throttle.io_service_bytes",
                        ControlGroup.deviceOf(dataDir) + " Write");
    }

    /** Ends all faults except a kill, and returns how often the server has been hit so far. */
    synchronized long heal() throws IOException, InterruptedException {
        if (repetition != null) {
            repetition.cancel(false);
            repetition = null;
        }
        if (repetitionFailure != null) {
            throw new IOException("could not pause or restart a server", repetitionFailure);
        }
        if (isPaused) {
            togglePause();
        }
        if (processor != null) {
            processor.set(QUOTA, "-1");
        }
        if (disk != null) {
            limitWrites(0);
        }
        return pausesAndKills + throttledPeriods();
    }

    synchronized boolean isRunning() {
        return process.isAlive();
    }

    /** Returns true if the server has exited without being killed. */
    synchronized boolean hasCrashed() {
        return !process.isAlive() && !isKilled;
    }

    @Override
    public synchronized void close() throws IOException {
        repetition = null;
        timer.shutdown();
        end();
        if (processor != null) {
            processor.close();
        }
        if (disk != null) {
            disk.close();
        }
    }

    private void end() {
        process.destroyForcibly().onExit().join();
    }
}
