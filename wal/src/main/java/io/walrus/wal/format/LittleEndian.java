package io.walrus.wal.format;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Buffers in the byte order of every file of a log. A loop over many small fields reads an array
 * directly, because a buffer checks its state, limit and byte order for each.
 */
public final class LittleEndian {
    private static final VarHandle INTS =
            MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle LONGS =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private LittleEndian() {}

    public static ByteBuffer allocate(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    public static ByteBuffer allocateDirect(int bytes) {
        return ByteBuffer.allocateDirect(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    public static int getInt(byte[] from, int at) {
        return (int) INTS.get(from, at);
    }

    public static long getLong(byte[] from, int at) {
        return (long) LONGS.get(from, at);
    }

    public static void putInt(byte[] to, int at, int value) {
        INTS.set(to, at, value);
    }

    public static void putLong(byte[] to, int at, long value) {
        LONGS.set(to, at, value);
    }
}
