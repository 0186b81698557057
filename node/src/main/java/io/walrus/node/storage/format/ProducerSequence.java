package io.walrus.node.storage.format;

/**
 * The producer that numbered some entries, and the number of the first one; the others follow
 * without a gap. {@link #NONE} for entries without numbers.
 *
 * @param producer an id that the producer has drawn at random, from 0, or a packed {@link
 *     ProducerEpoch}
 * @param sequence from 0, one more for each entry
 * @param origin determines how the leader checks the number; the log stores only whether it is
 *     Kafka's
 */
public record ProducerSequence(long producer, long sequence, Origin origin) {

    /** Entries without numbers. */
    public static final ProducerSequence NONE = new ProducerSequence(-1, -1);

    /** Who sent an append. Nodes send each other the ordinal, so add new constants at the end. */
    public enum Origin {
        /** APPENDP or APPENDR, which have no epochs. */
        NATIVE,
        /** A Kafka producer. The batch must continue its sequence, or start an epoch at 0. */
        KAFKA,
        /**
         * A Kafka producer that seems to have no earlier batch in flight. The batch may start at
         * any number if the partition does not know where the producer left off.
         */
        KAFKA_OLDEST;

        /** Returns the origin with this ordinal, or {@link #NATIVE} if there is none. */
        public static Origin of(long ordinal) {
            return ordinal < values().length ? values()[(int) ordinal] : NATIVE;
        }
    }

    /** The numbers of a native producer. */
    public ProducerSequence(long producer, long sequence) {
        this(producer, sequence, Origin.NATIVE);
    }

    /** Whether the entries have no numbers. */
    public boolean isNone() {
        return producer < 0;
    }

    /** Whether the producer is a packed {@link ProducerEpoch}. */
    public boolean isKafka() {
        return origin != Origin.NATIVE;
    }

    /** The same numbers from another origin. */
    public ProducerSequence from(Origin other) {
        return new ProducerSequence(producer, sequence, other);
    }

    /** The sequence of the entry that is so many behind the first. */
    public ProducerSequence plus(long entries) {
        return isNone() ? this : new ProducerSequence(producer, sequence + entries, origin);
    }
}
