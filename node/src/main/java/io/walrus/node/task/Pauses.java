package io.walrus.node.task;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The overlapping pauses of one activity, which resumes when the last of them ends. Each owner can
 * change only its own pause. Immutable; all times are monotonic.
 */
public final class Pauses {

    public static final Pauses NONE = new Pauses(List.of());

    /** Beyond this, the pause that ends first is forgotten, since the others cover it. */
    private static final int OWNERS_MAX = 64;

    private record Pause(long owner, long untilMillis) {}

    private final List<Pause> longestFirst;

    private Pauses(List<Pause> longestFirst) {
        this.longestFirst = longestFirst;
    }

    /** Replaces the owner's pause. A time that has been reached ends it. */
    public Pauses with(long owner, long untilMillis) {
        Stream<Pause> others = longestFirst.stream().filter(pause -> pause.owner() != owner);
        return new Pauses(
                Stream.concat(others, Stream.of(new Pause(owner, untilMillis)))
                        .sorted(Comparator.comparingLong(Pause::untilMillis).reversed())
                        .limit(OWNERS_MAX)
                        .toList());
    }

    /** Returns 0 if the activity may continue. */
    public long remainingMillis(long nowMillis) {
        return longestFirst.isEmpty()
                ? 0
                : Math.max(0, longestFirst.get(0).untilMillis() - nowMillis);
    }
}
