package io.walrus.bench.machine;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Optional;

/**
 * Finds the second in which the host of a virtual machine withheld the most processor time. That
 * delays every process, and would otherwise look like a fault of the system under test.
 */
public final class StolenTime {
    private static final Path STATISTICS = Path.of("/proc/stat");

    /** The first line of that file counts the ticks of eight states, and the last one is steal. */
    private static final int STATES = 8;

    private static final int NOTABLE_PERCENT = 10;

    private record Ticks(long all, long stolen) {}

    private final Thread sampler = Thread.ofPlatform().daemon().unstarted(this::sample);
    private long peakPercent;
    private Instant peakEnd = Instant.EPOCH;

    private StolenTime() {}

    /** Starts to watch. This needs Linux. */
    public static StolenTime watch() {
        var stolen = new StolenTime();
        stolen.sampler.start();
        return stolen;
    }

    /** Stops watching, and describes the worst second if it could have affected a latency. */
    public Optional<String> stop() throws InterruptedException {
        sampler.interrupt();
        sampler.join();
        return peakPercent < NOTABLE_PERCENT
                ? Optional.empty()
                : Optional.of(
                        "The host withheld %d%% of the processor time in the second before %s."
                                .formatted(peakPercent, peakEnd.truncatedTo(ChronoUnit.SECONDS)));
    }

    private void sample() {
        try {
            Ticks before = read();
            while (true) {
                Thread.sleep(Duration.ofSeconds(1));
                Ticks now = read();
                long all = Math.max(1, now.all - before.all);
                long percent = 100 * (now.stolen - before.stolen) / all;
                if (percent > peakPercent) {
                    peakPercent = percent;
                    peakEnd = Instant.now();
                }
                before = now;
            }
        } catch (InterruptedException | IOException _) {
            // An interrupt during a read closes the file, so both mean that the watch has ended.
        }
    }

    private static Ticks read() throws IOException {
        long[] ticks =
                Arrays.stream(Files.readAllLines(STATISTICS).getFirst().split(" +", -1))
                        .skip(1)
                        .limit(STATES)
                        .mapToLong(Long::parseLong)
                        .toArray();
        return new Ticks(Arrays.stream(ticks).sum(), ticks[STATES - 1]);
    }
}
