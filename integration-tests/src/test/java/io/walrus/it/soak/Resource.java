package io.walrus.it.soak;

import java.util.List;
import java.util.Optional;

/**
 * What a node may run out of, and how much it may vary without counting as growth. Segments are
 * merged a few dozen at a time, so whatever follows their number rises and falls by that much.
 */
enum Resource {
    HEAP("heap MiB", 8),
    DIRECT("direct MiB", 16),
    MAPPINGS("mappings", 70),
    OPEN_FILES("open files", 70),
    THREADS("threads", 8),
    DISK("disk MiB", 40),
    FILES("files", 100),
    STREAMS("streams", 60),
    SEGMENTS("segments", 100),

    /** The metadata's objects on the heap, without the arrays and strings that they refer to. */
    METADATA("metadata KiB", 256);

    private final String heading;
    private final long tolerance;

    Resource(String heading, long tolerance) {
        this.heading = heading;
        this.tolerance = tolerance;
    }

    String heading() {
        return heading;
    }

    /**
     * Describes the growth if it looks like a leak. The first quarter of the samples is the
     * warm-up. A leak exceeds the tolerance between the second quarter and the last, and continues
     * after the third. A cache or a history that has filled up by then does not.
     *
     * @param allowance the growth that is expected of bounded state which fills for longer than a
     *     run
     */
    Optional<String> growthIn(List<Long> samples, long allowance) {
        long second = level(samples, 2);
        long third = level(samples, 3);
        long last = level(samples, 4);
        long growthMax = tolerance + allowance;
        return last - second > growthMax && last - third > growthMax / 4
                ? Optional.of(
                        "%s grew from %d to %d and then to %d; expected at most %d"
                                .formatted(heading, second, third, last, second + growthMax))
                : Optional.empty();
    }

    /**
     * The median, which ignores peaks; for open files the lowest value, since sockets come and go.
     */
    private long level(List<Long> samples, int quarter) {
        List<Long> part =
                samples.subList((quarter - 1) * samples.size() / 4, quarter * samples.size() / 4);
        return part.stream().sorted().toList().get(this == OPEN_FILES ? 0 : part.size() / 2);
    }
}
