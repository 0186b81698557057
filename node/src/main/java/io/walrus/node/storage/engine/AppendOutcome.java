package io.walrus.node.storage.engine;

import io.walrus.metadata.SegmentId;
import java.util.List;

/**
 * The outcome of an append in this node's log. Each kind says whether the append may be retried and
 * whether it may have been stored.
 */
public sealed interface AppendOutcome {

    /**
     * The first {@code count} entries are stored as the fsync policy promises, at {@code
     * [firstOffset, firstOffset + count)} of {@code segment}. If it is fewer than were appended,
     * the segment is full and the rest was not written.
     *
     * @param isRepeat they had been stored before and were not written again
     */
    record Appended(SegmentId segment, long firstOffset, int count, boolean isRepeat)
            implements AppendOutcome {

        /** Entries that were written. */
        public Appended(SegmentId segment, long firstOffset, int count) {
            this(segment, firstOffset, count, false);
        }

        /** A repeated append, at the place of its first try. */
        public static Appended again(SegmentId segment, long firstOffset, int count) {
            return new Appended(segment, firstOffset, count, true);
        }
    }

    /**
     * Nothing was written: this node takes no more entries for the segment. Find its next leader.
     */
    record NotHere(SegmentId segment, String why) implements AppendOutcome {}

    /** Nothing was written, because the records do not continue their producer's sequence. */
    record OutOfOrder(String why) implements AppendOutcome {}

    /** Nothing was written, because a later epoch of the Kafka producer has records. */
    record OldEpoch(String why) implements AppendOutcome {}

    /**
     * Nothing was written, because the condition of the append does not hold.
     *
     * @param grownTo the topic's number of partitions if the key was routed by a lower one, or else
     *     0
     */
    record WrongOffset(long expected, long end, int grownTo) implements AppendOutcome {}

    /** Nothing was written, because the records were not routed by this number of partitions. */
    record Misrouted(int partitions) implements AppendOutcome {}

    /**
     * Nothing was written, and a retry fails too until the cause is removed, such as a full disk.
     */
    record Refused(String why, boolean diskFull) implements AppendOutcome {}

    /**
     * The entries may or may not be stored: a sync failed, or the lease ran out between the write
     * and the ack.
     */
    record Unknown(String why) implements AppendOutcome {}

    /** Joined records were handled one by one, and each has its own outcome. */
    record Split(List<AppendOutcome> outcomes) implements AppendOutcome {}
}
