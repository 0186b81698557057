package io.walrus.protocol;

/**
 * The requests with which an operator lists missing segments, accepts their loss, and saves what a
 * returning node has set aside.
 */
public sealed interface LossCommand extends Command.OfBackups {
    /** Stands for all topics. */
    String ALL = "*";

    /**
     * Returns the topic, one of its partitions, or {@link #ALL}. The state of its groups is
     * included. The committed offsets of Kafka groups are not, because all topics share them.
     */
    String topics();

    /**
     * Lists the segments that {@link GiveUp} would give up.
     *
     * <p>{@code MISSING} includes the state of the topic's groups, and {@code *} also covers
     * Kafka's committed offsets. The reply has a {@code count} and up to 1,000 {@code segments}.
     * Each has a {@code "topic"}, {@code partition}, {@code segment}, {@code remaining_replicas},
     * {@code given_up} and, if it is sealed, {@code entries}. Its {@code holds} is {@code entries},
     * {@code kafka_offsets}, {@code cursors}, {@code transactions} or {@code group}, and the last
     * comes with the name in {@code group}.
     */
    record Missing(String topics) implements LossCommand {
        public Missing {
            check(topics);
        }
    }

    /**
     * Permanently gives up the missing segments, and moves all readers past them.
     *
     * @param segmentsMax the number that the operator has agreed to; if more segments are missing,
     *     the request is refused
     */
    record GiveUp(String topics, int segmentsMax) implements LossCommand {
        public GiveUp {
            check(topics);
            if (segmentsMax < 0) {
                throw new IllegalArgumentException(
                        "the number of segments must not be negative, got " + segmentsMax);
            }
        }
    }

    /**
     * Lists the copies of segments that the receiving node has set aside.
     *
     * <p>The reply has their {@code count}, and up to 1,000 {@code copies}. Each has a {@code
     * "topic"}, {@code partition}, {@code segment} and {@code generation}, and the lost offsets in
     * the segment as {@code from} and the exclusive {@code end}. It also says whether the topic is
     * {@code partitioned} or {@code compacted}.
     *
     * @param skipped the number of copies that earlier replies have listed
     */
    record ListSetAside(String topics, int skipped) implements LossCommand {
        public ListSetAside {
            check(topics);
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
            implements LossCommand {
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
    record DeleteSetAside(String topics, int segment, long generation) implements LossCommand {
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

    private static void check(String topics) {
        if (!topics.equals(ALL)) {
            TopicName.check(topics);
        }
    }
}
