package io.walrus.wal.uring;

import io.netty.channel.unix.Buffer;
import io.netty.channel.uring.IoUringIoOps;
import java.nio.ByteBuffer;

/**
 * One request to the kernel, and its result. The names are those of io_uring's opcodes; the numbers
 * are the kernel's and never change.
 */
final class Request {

    private static final byte FSYNC = 3;
    private static final byte OPENAT = 18;
    private static final byte CLOSE = 19;
    private static final byte READ = 22;
    private static final byte WRITE = 23;

    /** The next request starts when this one is done, and only if it did all that it was to do. */
    private static final byte LINK = 1 << 2;

    private static final int DATA_ONLY = 1;
    private static final int WORKING_DIRECTORY = -100;
    private static final int OWNER_ONLY = 0600;

    private final byte opcode;
    private final byte flags;
    private final int descriptor;
    private final long offset;
    private final long address;
    private final int length;
    private final int operationFlags;

    /** Keeps the memory until the kernel is done with it. */
    private final ByteBuffer memory;

    /** What the kernel returned; negative: the number of an error. */
    int result;

    private Request(
            byte opcode,
            byte flags,
            int descriptor,
            long offset,
            long address,
            int length,
            int operationFlags,
            ByteBuffer memory) {
        this.opcode = opcode;
        this.flags = flags;
        this.descriptor = descriptor;
        this.offset = offset;
        this.address = address;
        this.length = length;
        this.operationFlags = operationFlags;
        this.memory = memory;
    }

    /**
     * @param path ends with a zero
     */
    static Request open(ByteBuffer path, int openFlags) {
        return new Request(
                OPENAT,
                (byte) 0,
                WORKING_DIRECTORY,
                0,
                addressOf(path),
                OWNER_ONLY,
                openFlags,
                path);
    }

    static Request close(int descriptor) {
        return new Request(CLOSE, (byte) 0, descriptor, 0, 0, 0, 0, null);
    }

    /** Reads into the remaining bytes of a direct buffer. */
    static Request read(int descriptor, long position, ByteBuffer into) {
        return transfer(READ, (byte) 0, descriptor, position, into);
    }

    /** Writes the remaining bytes of a direct buffer. */
    static Request write(int descriptor, long position, ByteBuffer from) {
        return transfer(WRITE, (byte) 0, descriptor, position, from);
    }

    /** As {@link #write}; the next request waits for it, and is cancelled if it writes less. */
    static Request linkedWrite(int descriptor, long position, ByteBuffer from) {
        return transfer(WRITE, LINK, descriptor, position, from);
    }

    private static Request transfer(
            byte opcode, byte flags, int descriptor, long position, ByteBuffer memory) {
        return new Request(
                opcode,
                flags,
                descriptor,
                position,
                addressOf(memory) + memory.position(),
                memory.remaining(),
                0,
                memory);
    }

    /** Syncs a range of a file's data; up to its end if the length is 0. */
    static Request sync(int descriptor, long from, int length) {
        return new Request(FSYNC, (byte) 0, descriptor, from, 0, length, DATA_ONLY, null);
    }

    private static long addressOf(ByteBuffer memory) {
        return Buffer.memoryAddress(memory);
    }

    /** Bytes to transfer. */
    int length() {
        return length;
    }

    /**
     * @param slot comes back with the result
     */
    @SuppressWarnings(
            "deprecation") // The Netty of Vert.x 5.0 lacks the constructor for a long slot.
    IoUringIoOps forKernel(short slot) {
        return new IoUringIoOps(
                opcode,
                flags,
                (short) 0,
                descriptor,
                offset,
                address,
                length,
                operationFlags,
                slot,
                (short) 0,
                (short) 0,
                0,
                0);
    }

    @Override
    public String toString() {
        String doing =
                switch (opcode) {
                    case FSYNC -> "sync";
                    case OPENAT -> "open";
                    case CLOSE -> "close";
                    case READ -> "read";
                    default -> "write";
                };
        return "%s %d bytes at %d%s: %d"
                .formatted(doing, length, offset, flags == LINK ? ", then" : "", result);
    }
}
