package io.walrus.internal.wire;

import io.vertx.core.buffer.Buffer;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.RandomAccess;
import org.jspecify.annotations.Nullable;

/**
 * An unmodifiable list of entries, whose small entries are already encoded for a reply: each one
 * follows its length, a little-endian u32. A reply then needs no object for each of them. They get
 * buffers of their own only when an element is accessed. Thread-safe.
 */
public final class EncodedEntries extends AbstractList<Buffer> implements RandomAccess {
    /** A longer entry always has its own buffer, which costs little compared with its bytes. */
    static final int SMALL_BYTES_MAX = 512;

    private static final int ARRAY_BYTES_MAX = 32 << 10;
    private static final VarHandle LENGTH =
            MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private final List<Piece> pieces;
    private final int size;
    private final long bytes;
    private volatile @Nullable List<Buffer> decoded;

    private EncodedEntries(Builder built) {
        pieces = List.copyOf(built.pieces);
        size = built.size;
        bytes = built.bytes;
    }

    /** Like {@link List#copyOf}, but leaves encoded entries as they are. */
    public static List<Buffer> unmodifiable(List<Buffer> entries) {
        return entries instanceof EncodedEntries ? entries : List.copyOf(entries);
    }

    /** Returns the total length of the entries of any list. */
    public static long bytesOf(List<Buffer> entries) {
        if (entries instanceof EncodedEntries encoded) {
            return encoded.bytes;
        }
        long sum = 0;
        for (int i = 0; i < entries.size(); i++) {
            sum += entries.get(i).length();
        }
        return sum;
    }

    /** Returns the length of an entry of any list, without decoding the others. */
    public static int lengthAt(List<Buffer> entries, int index) {
        return entries instanceof EncodedEntries encoded
                ? encoded.lengthAt(index)
                : entries.get(index).length();
    }

    /** Appends the entries of any list, each after its length. */
    public static void append(Buffer out, List<Buffer> entries) {
        if (entries instanceof EncodedEntries encoded) {
            for (Piece piece : encoded.pieces) {
                piece.appendTo(out);
            }
        } else {
            for (Buffer entry : entries) {
                appendOne(out, entry);
            }
        }
    }

    private static void appendOne(Buffer out, Buffer entry) {
        out.appendIntLE(entry.length()).appendBuffer(entry);
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public Buffer get(int index) {
        List<Buffer> all = decoded;
        if (all == null) {
            all = new ArrayList<>(size);
            for (Piece piece : pieces) {
                piece.decodeTo(all);
            }
            decoded = all;
        }
        return all.get(index);
    }

    private int lengthAt(int index) {
        int left = Objects.checkIndex(index, size);
        int at = 0;
        while (left >= pieces.get(at).count()) {
            left -= pieces.get(at++).count();
        }
        return pieces.get(at).lengthAt(left);
    }

    /** Collects entries in order. Used by one thread at a time. */
    public static final class Builder {
        private final List<Piece> pieces = new ArrayList<>();
        private int size;
        private long bytes;

        /** The entries in {@code [from, to)} of this array are not in a piece yet. */
        private byte[] array = {};

        private int from;
        private int to;
        private int runCount;

        /** Creates an empty builder. */
        public Builder() {}

        /** Adds an entry without copying it. */
        public Builder add(Buffer entry) {
            endRun();
            pieces.add(new Single(entry));
            size++;
            bytes += entry.length();
            return this;
        }

        /** Adds the entries of any list without copying them. */
        public Builder addAll(List<Buffer> entries) {
            if (entries instanceof EncodedEntries encoded) {
                endRun();
                pieces.addAll(encoded.pieces);
                size += encoded.size;
                bytes += encoded.bytes;
            } else {
                entries.forEach(this::add);
            }
            return this;
        }

        /** Copies an entry that consists of a head, and of a buffer from an index to its limit. */
        public void copy(byte[] head, int headBytes, ByteBuffer rest, int start) {
            int restBytes = rest.limit() - start;
            int length = headBytes + restBytes;
            if (length > SMALL_BYTES_MAX) {
                add(
                        Buffer.buffer(length)
                                .appendBytes(head, 0, headBytes)
                                .setBytes(headBytes, rest.slice(start, restBytes)));
                return;
            }
            if (Integer.BYTES + length > array.length - to) {
                startArray(Integer.BYTES + length);
            }
            LENGTH.set(array, to, length);
            if (headBytes > 0) {
                System.arraycopy(head, 0, array, to + Integer.BYTES, headBytes);
            }
            rest.get(start, array, to + Integer.BYTES + headBytes, restBytes);
            to += Integer.BYTES + length;
            runCount++;
            size++;
            bytes += length;
        }

        /** Returns the number of entries so far. */
        public int size() {
            return size;
        }

        /** Returns the entries so far. */
        public List<Buffer> build() {
            endRun();
            return new EncodedEntries(this);
        }

        private void startArray(int bytesMin) {
            endRun();
            array = new byte[Math.max(bytesMin, Math.min(ARRAY_BYTES_MAX, 2 * array.length))];
            from = 0;
            to = 0;
        }

        private void endRun() {
            if (runCount > 0) {
                pieces.add(new Run(array, from, to, runCount));
                from = to;
                runCount = 0;
            }
        }
    }

    private sealed interface Piece {
        int count();

        int lengthAt(int index);

        void appendTo(Buffer out);

        void decodeTo(List<Buffer> entries);
    }

    private record Single(Buffer entry) implements Piece {
        @Override
        public int count() {
            return 1;
        }

        @Override
        public int lengthAt(int index) {
            return entry.length();
        }

        @Override
        public void appendTo(Buffer out) {
            appendOne(out, entry);
        }

        @Override
        public void decodeTo(List<Buffer> entries) {
            entries.add(entry);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // Runs are never compared.
    private record Run(byte[] array, int from, int to, int count) implements Piece {
        @Override
        public int lengthAt(int index) {
            int at = from;
            for (int i = 0; i < index; i++) {
                at += Integer.BYTES + (int) LENGTH.get(array, at);
            }
            return (int) LENGTH.get(array, at);
        }

        @Override
        public void appendTo(Buffer out) {
            out.appendBytes(array, from, to - from);
        }

        /** Copies them, so that whoever keeps one entry does not keep the whole array. */
        @Override
        public void decodeTo(List<Buffer> entries) {
            int at = from;
            while (at < to) {
                int length = (int) LENGTH.get(array, at);
                entries.add(Buffer.buffer(length).appendBytes(array, at + Integer.BYTES, length));
                at += Integer.BYTES + length;
            }
        }
    }
}
