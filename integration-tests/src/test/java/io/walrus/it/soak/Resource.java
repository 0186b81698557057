package io.walrus.it.soak;

import java.util.List;
import java.util.Optional;

/** What a node may run out of, and how much it may vary without counting as growth. */
enum Resource {
    HEAP("heap MiB", 12),
    DIRECT("direct MiB", 16),
    MAPPINGS("mappings", 20),
    OPEN_FILES("open files", 25),
    DISK("disk MiB", 40);

    private final String heading;
    private final long tolerance;

    Resource(String heading, long tolerance) {
        this.heading = heading;
        this.tolerance = tolerance;
    }

    String heading() {
        return heading;
    }

    /** Compares the last quarter of the samples with the second. The first is the warm-up. */
    Optional<String> growthIn(List<Long> samples) {
        int quarter = samples.size() / 4;
        return growth(
                level(samples.subList(quarter, 2 * quarter)),
                level(samples.subList(samples.size() - quarter, samples.size())));
    }

    /** Describes the growth if it exceeds the tolerance. */
    Optional<String> growth(long before, long after) {
        return after > before + tolerance
                ? Optional.of(
                        "%s grew from %d to %d; expected at most %d"
                                .formatted(heading, before, after, before + tolerance))
                : Optional.empty();
    }

    /**
     * The median, which ignores peaks; for open files the lowest value, since sockets come and go.
     */
    private long level(List<Long> samples) {
        return samples.stream().sorted().toList().get(this == OPEN_FILES ? 0 : samples.size() / 2);
    }
}
