package io.walrus.node.observe.health;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The free space of the last day, a sample a minute. The lock guards the samples. */
public final class DiskForecast {

    /** How often to add a sample. */
    public static final long SAMPLE_MILLIS = TimeUnit.MINUTES.toMillis(1);

    private static final long WINDOW_MILLIS = TimeUnit.DAYS.toMillis(1);

    /** Less says nothing about a day. */
    private static final long WINDOW_MILLIS_MIN = TimeUnit.MINUTES.toMillis(30);

    private record Sample(long millis, long freeBytes, long logBytes) {}

    private final Deque<Sample> samples = new ArrayDeque<>();

    /**
     * @param millis by a clock that never goes back
     */
    public synchronized void add(long millis, long freeBytes, long logBytes) {
        samples.addLast(new Sample(millis, freeBytes, logBytes));
        while (millis - samples.getFirst().millis() > WINDOW_MILLIS) {
            samples.removeFirst();
        }
    }

    /** Empty as long as too little is known. */
    public synchronized Optional<DiskOutlook> outlook() {
        if (samples.isEmpty()) {
            return Optional.empty();
        }
        Sample first = samples.getFirst();
        Sample last = samples.getLast();
        long millis = last.millis() - first.millis();
        if (millis < WINDOW_MILLIS_MIN) {
            return Optional.empty();
        }
        double taken = first.freeBytes() - last.freeBytes();
        long bytesADay = (long) (taken / millis * WINDOW_MILLIS);
        return Optional.of(new DiskOutlook(last.freeBytes(), last.logBytes(), bytesADay));
    }
}
