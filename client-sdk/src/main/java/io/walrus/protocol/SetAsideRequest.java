package io.walrus.protocol;

/** The requests with which an operator saves what a returning node has set aside. */
public interface SetAsideRequest extends Command.OfBackups {
    /** Returns a topic, a partition, or {@link LossCommand#ALL}. */
    String topics();

    /**
     * Lists the copies of segments that the receiving node has set aside.
     *
     * <p>The reply has their {@code count}, and up to 1,000 {@code copies}. Each has a {@code
     * "topic"}, {@code partition}, {@code segment} and {@code generation}, and the lost offsets in
     * the segment as {@code from} and the exclusive {@code end}. It also says whether the topic is
     * {@code partitioned} or {@code compacted}. A copy that was moved aside whole has a number as
     * {@code copy}, which the other two requests take in the optional field of that name.
     *
     * @param skipped the number of copies that earlier replies have listed
     */
    record ListSetAside(String topics, int skipped) implements SetAsideRequest {
        public ListSetAside {
            if (!topics.equals(LossCommand.ALL)) {
                TopicName.check(topics);
            }
            Range.offset(skipped);
        }
    }

    /**
     * Reads a copy that the receiving node has set aside, without markers and aborted records.
     *
     * <p>The reply is a batch, or {@code GONE} if there is no such copy. Its first entry is the
     * number of damaged offsets that were skipped, as a big-endian i64. Each other one consists of
     * an offset in the same form, a byte that is 1 if the outcome of the record's transaction is
     * unknown, and a {@link StoredRecord}.
     *
     * @param topics one partition
     */
    record ReadSetAside(String topics, int segment, long generation, long offset)
            implements SetAsideRequest {
        public ReadSetAside {
            checkCopy(topics, segment, generation);
            Range.offset(offset);
        }
    }

    /**
     * Permanently deletes the entries that the receiving node has set aside of a segment, if any.
     *
     * @param topics one partition
     */
    record DeleteSetAside(String topics, int segment, long generation) implements SetAsideRequest {
        public DeleteSetAside {
            checkCopy(topics, segment, generation);
        }
    }

    private static void checkCopy(String partition, int segment, long generation) {
        TopicName.check(partition);
        Range.segment(segment);
        if (generation < 0) {
            throw new IllegalArgumentException(
                    "the generation must not be negative, got " + generation);
        }
    }
}
