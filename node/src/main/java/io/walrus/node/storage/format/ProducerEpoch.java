package io.walrus.node.storage.format;

/**
 * One epoch of a Kafka producer. Each epoch numbers its records from 0, so the log stores it as a
 * producer of its own:
 *
 * <pre>
 *  63  62  61            15  14       0
 *  +---+---+---------------+----------+
 *  | 0 | 1 | producer id   | epoch    |
 *  +---+---+---------------+----------+
 * </pre>
 *
 * The epochs of one producer are therefore neighbours in a sorted map. A native producer may have a
 * number of the same form, so only {@link ProducerSequence#isKafka} shows which kind one is.
 */
public record ProducerEpoch(long id, short epoch) {

    private static final int EPOCH_BITS = 15;

    /** Only the bits of a producer id below this are stored. */
    public static final long ID_END = 1L << (62 - EPOCH_BITS);

    /** Returns the epoch that an entry header names as its producer. */
    public static ProducerEpoch unpack(long producer) {
        return new ProducerEpoch(
                (producer >> EPOCH_BITS) % ID_END, (short) (producer & Short.MAX_VALUE));
    }

    /** Returns the numbers of a batch of this epoch that starts at {@code sequence}. */
    public ProducerSequence at(int sequence) {
        long packed = ((ID_END + id % ID_END) << EPOCH_BITS) | epoch;
        return new ProducerSequence(packed, sequence, ProducerSequence.Origin.KAFKA);
    }

    /** The lowest number that an epoch of the same producer can have. */
    public static long firstOf(long producer) {
        return producer & ~Short.MAX_VALUE;
    }

    /** The highest number that an epoch of the same producer can have. */
    public static long lastOf(long producer) {
        return producer | Short.MAX_VALUE;
    }

    @Override
    public String toString() {
        return id + " at epoch " + epoch;
    }
}
