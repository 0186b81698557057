package io.walrus.wal.health;

import java.io.IOException;

/** What recovery has found at the end of a file, by the mildest failure that explains it. */
public enum Finding {
    /** The last write is incomplete, as any crash may leave it. */
    TORN_WRITE,
    /**
     * A write is missing although a later one is there. A power cut explains that, and so does a
     * process crash under {@code each()}, which buffers unacknowledged frames in memory.
     */
    LOST_WRITES,
    /** A file ends in the middle of a write, which only a power cut explains. */
    SHORTENED_FILE,
    /** No crash explains it. */
    DAMAGE;

    /** Hears of each finding before recovery removes the evidence. */
    public interface Judge {

        /** Returns whether it must be damage, given the way in which the previous run ended. */
        boolean found(Finding finding) throws IOException;
    }
}
