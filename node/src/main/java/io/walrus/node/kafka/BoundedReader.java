package io.walrus.node.kafka;

import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/**
 * The input of Kafka's generated parsers, with limits that they lack. They compare an array's count
 * only with the bytes that remain before they allocate it, and accept any number of tagged fields.
 */
final class BoundedReader extends ByteBufferAccessor {

    private final int fieldsMax;
    private int fields;

    BoundedReader(ByteBuffer bytes, int fieldsMax) {
        super(bytes);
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

    @Override
    public byte[] readArray(int size) {
        count();
        return super.readArray(size);
    }

    private void count() {
        if (++fields > fieldsMax) {
            throw new InvalidRequestException("it has more than " + fieldsMax + " fields");
        }
    }
}
