package io.walrus.node.observe.health;

import io.walrus.text.ByteSize;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * When a disk will be full if it goes on as in the last day, and which retention would prevent it.
 * Pure.
 *
 * @param freeBytes what is left
 * @param logBytes what the log takes, which retention can give back
 * @param bytesADay how much less is free each day; 0 or less: the disk does not fill up
 */
public record DiskOutlook(long freeBytes, long logBytes, long bytesADay) {

    /** What lies further away is not worth a word. */
    private static final Duration SHOWN = Duration.ofDays(30);

    private static final double DAY_MILLIS = TimeUnit.DAYS.toMillis(1);

    /** The part of the space that a rule may count on: it keeps a quarter more than it says. */
    private static final double USABLE = 0.7;

    /** Empty if the disk does not fill up within a month. */
    public Optional<Duration> untilFull() {
        return bytesADay <= 0
                ? Optional.empty()
                : Optional.of(lasting(freeBytes)).filter(left -> left.compareTo(SHOWN) < 0);
    }

    private Duration lasting(double bytes) {
        return Duration.ofMillis((long) (bytes / bytesADay * DAY_MILLIS));
    }

    /** When it will be full, and what to set; empty if there is nothing to say. */
    public Optional<String> sentence() {
        return untilFull()
                .map(
                        left ->
                                "the disk will be full in %s at the current rate of %s a day; 'walrus cluster retention --keep-age %s' keeps only as much as fits (add --dry-run to see what it would remove)"
                                        .formatted(
                                                inWords(left),
                                                ByteSize.text(bytesADay),
                                                asOption(
                                                        lasting(USABLE * (freeBytes + logBytes)))));
    }

    private static String inWords(Duration left) {
        return left.toDays() > 1
                ? left.toDays() + " days"
                : left.toHours() > 1 ? left.toHours() + " hours" : left.toMinutes() + " minutes";
    }

    private static String asOption(Duration age) {
        return age.toDays() > 1 ? age.toDays() + "d" : Math.max(1, age.toHours()) + "h";
    }
}
