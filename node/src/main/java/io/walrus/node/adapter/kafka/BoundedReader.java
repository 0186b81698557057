package io.walrus.node.adapter.kafka;

import java.nio.ByteBuffer;
import java.util.function.IntPredicate;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/**
 * The input of Kafka's generated parsers, with limits that they lack. They compare an array's count
 * only with the bytes that remain before they allocate it, and accept any number of tagged fields.
 */
final class BoundedReader extends ByteBufferAccessor {

    /** The request has more fields than there is memory for at the moment. */
    static final class ShortOfMemory extends RuntimeException {
        private static final long serialVersionUID = 1;

        ShortOfMemory() {
            super(null, null, false, false);
        }
    }

    /** Memory is reserved after each run of this many fields, so most requests never ask. */
    private static final int STEP_FIELDS = 64;

    private final int fieldsMax;
    private final IntPredicate tryReserve;
    private int fields;

    /**
     * @param tryReserve returns whether there is memory for a total number of fields
     */
    BoundedReader(ByteBuffer bytes, int fieldsMax, IntPredicate tryReserve) {
        super(bytes);
        this.tryReserve = tryReserve;
        this.fieldsMax = fieldsMax;
    }

    /** The number of fields that were read. */
    int fields() {
        return fields;
    }

    /** The parsers use this only as the limit for an array's count. */
    @Override
    public int remaining() {
        return Math.min(
                super.remaining(), Math.min(RequestLimits.ELEMENTS_MAX, fieldsMax - fields));
    }

    @Override
    public byte readByte() {
        count();
        return super.readByte();
    }

    @Override
    public short readShort() {
        count();
        return super.readShort();
    }

    @Override
    public int readInt() {
        count();
        return super.readInt();
    }

    @Override
    public long readLong() {
        count();
        return super.readLong();
    }

    @Override
    public int readUnsignedVarint() {
        count();
        return super.readUnsignedVarint();
    }

    /** An empty array was counted with its length, so there are never more fields than bytes. */
    @Override
    public byte[] readArray(int size) {
        if (size > 0) {
            count();
        }
        return super.readArray(size);
    }

    private void count() {
        if (++fields > fieldsMax) {
            throw new InvalidRequestException("it has more than " + fieldsMax + " fields");
        }
        if (fields % STEP_FIELDS == 0 && !tryReserve.test(fields)) {
            throw new ShortOfMemory();
        }
    }
}
