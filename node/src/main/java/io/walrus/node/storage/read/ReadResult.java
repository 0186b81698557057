package io.walrus.node.storage.read;

import io.walrus.metadata.CursorPosition;

/**
 * How a read ended.
 *
 * @param next where to continue. It is after any holes that the read has crossed, and in the
 *     segment of the entries if there are any
 * @param count the number of entries that the sink has taken
 */
public record ReadResult(CursorPosition next, Stop stop, int count) {

    /** Why a read stopped. */
    public enum Stop {
        /** The sink or a reply was full. There may be more entries. */
        LIMIT,
        /** The segment has no further readable entries. */
        END_OF_SEGMENT,
        /**
         * The topic's leader has confirmed that there are no further entries yet, or an open
         * transaction holds them back.
         */
        END_OF_TOPIC,
        /** An operator has given up the segment before {@code next}, so nothing was read. */
        LOST
    }

    /** Returns the same result with another reason. */
    public ReadResult stoppedAt(Stop reason) {
        return new ReadResult(next, reason, count);
    }
}
