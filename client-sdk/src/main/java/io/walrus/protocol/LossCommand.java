package io.walrus.protocol;

/** The requests with which an operator lists missing segments and accepts their loss. */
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

    private static void check(String topics) {
        if (!topics.equals(ALL)) {
            TopicName.check(topics);
        }
    }
}
