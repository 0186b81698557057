package io.walrus.node.segment.scrub;

import java.util.concurrent.TimeUnit;

/**
 * When and how fast a node scrubs.
 *
 * @param intervalMillis from the end of one pass to the start of the next; 0 if passes start only
 *     on request
 * @param bytesPerSecond the rate while entries are being appended
 */
public record ScrubOptions(long intervalMillis, long bytesPerSecond) {

    public static final ScrubOptions DEFAULTS =
            new ScrubOptions(TimeUnit.DAYS.toMillis(7), 8 << 20);
}
