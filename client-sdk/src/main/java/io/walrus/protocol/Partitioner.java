package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Chooses the partition of a record. A key maps to the same partition as with the default
 * partitioner of Kafka's Java producer. Records without a key stay with one partition for 16 KiB,
 * so that they can share requests, and then move to the next one.
 *
 * <p>This class is thread-safe.
 */
public final class Partitioner {

    private static final int STICKY_BYTES = 16 << 10;

    /** Added to the size of each append, so that empty records also move on. */
    private static final int OVERHEAD_BYTES = 64;

    // MurmurHash2's multiplier, and the seed that Kafka clients use.
    private static final int MULTIPLIER = 0x5bd1e995;
    private static final int SEED = 0x9747b28c;

    private long turn = ThreadLocalRandom.current().nextInt(Partition.COUNT_MAX);
    private long turnBytes;

    /** Creates a partitioner that starts at a random partition. */
    public Partitioner() {}

    /** Returns the partition of a key, from 0 to {@code partitions - 1}. */
    public static int ofKey(Buffer key, int partitions) {
        Range.partitions(partitions);
        return (murmur2(key) & Integer.MAX_VALUE) % partitions;
    }

    /** Returns the partition of a key, from 0 to {@code partitions - 1}. */
    public static int ofKey(byte[] key, int partitions) {
        return ofKey(Buffer.buffer(key), partitions);
    }

    /**
     * Returns the partition for the next records that have no key.
     *
     * @param bytes their total size
     */
    public synchronized int withoutKey(long bytes, int partitions) {
        Range.partitions(partitions);
        int partition = (int) (turn % partitions);
        turnBytes += bytes + OVERHEAD_BYTES;
        if (turnBytes >= STICKY_BYTES) {
            turnBytes = 0;
            turn++;
        }
        return partition;
    }

    private static int murmur2(Buffer key) {
        int length = key.length();
        int hash = SEED ^ length;
        int at = 0;
        for (; length - at >= Integer.BYTES; at += Integer.BYTES) {
            int word = key.getIntLE(at) * MULTIPLIER;
            hash = (hash * MULTIPLIER) ^ ((word ^ (word >>> 24)) * MULTIPLIER);
        }
        if (at < length) {
            for (int shift = 0; at < length; shift += Byte.SIZE) {
                hash ^= key.getUnsignedByte(at++) << shift;
            }
            hash *= MULTIPLIER;
        }
        hash = (hash ^ (hash >>> 13)) * MULTIPLIER;
        return hash ^ (hash >>> 15);
    }
}
