package io.walrus.node.storage.packed;

import io.walrus.internal.BatchCodec;
import io.walrus.internal.ZstdLibrary;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;

/** The format of a {@link StoredBlock}, and how its sections are compressed. Thread-safe. */
enum BlockCodec {
    /** The JDK's zlib framing, which Kafka does not use. */
    DEFLATE(1, 1, BatchCodec.NONE),
    ZSTD(2, 1, BatchCodec.ZSTD),
    BATCH_GZIP(3, 2, BatchCodec.GZIP),
    BATCH_ZSTD(4, 2, BatchCodec.ZSTD),
    BATCH_PLAIN(5, 2, BatchCodec.NONE);

    final byte id;
    final int format;
    final BatchCodec batchCodec;

    BlockCodec(int id, int format, BatchCodec batchCodec) {
        this.id = (byte) id;
        this.format = format;
        this.batchCodec = batchCodec;
    }

    static BlockCodec withId(byte id) {
        for (BlockCodec codec : values()) {
            if (codec.id == id) {
                return codec;
            }
        }
        throw StoredBlock.damaged("expected a codec from 1 to 5, found " + id);
    }

    static WalException zstdMissing(Object what) {
        return new WalException(
                WalException.Kind.IO,
                "%s is compressed with zstd, but that library is missing or cannot load its native code; %s"
                        .formatted(what, ZstdLibrary.ADVICE));
    }

    /** A library that an application has excluded must not look like damage. */
    static void requireLibrary(BatchCodec codec) {
        if (!codec.canDecompress()) {
            throw zstdMissing("a block");
        }
    }

    BlockCodec inFormat2(boolean compresses) {
        if (!compresses) {
            return BATCH_PLAIN;
        }
        return batchCodec == BatchCodec.ZSTD ? BATCH_ZSTD : BATCH_GZIP;
    }

    /** Returns the compressed bytes if they are shorter, and otherwise the given ones. */
    ByteBuffer shorten(byte[] bytes) {
        ByteBuffer plain = ByteBuffer.wrap(bytes);
        ByteBuffer compressed = this == DEFLATE ? deflate(bytes) : batchCodec.compress(plain);
        return compressed.remaining() < bytes.length ? compressed : plain;
    }

    /** Reports damage unless the result has exactly this length. */
    void decompress(ByteBuffer stored, byte[] to, int length) {
        requireLibrary(batchCodec);
        try {
            if (this != DEFLATE) {
                batchCodec.decompress(stored, length, bytes -> to);
            } else if (inflate(stored, to, length) != length) {
                throw StoredBlock.damaged("a section is shorter than its " + length + " bytes");
            }
        } catch (DataFormatException | IllegalArgumentException malformed) {
            throw StoredBlock.damaged(
                    "a section cannot be decompressed: " + malformed.getMessage());
        }
    }

    private static int inflate(ByteBuffer stored, byte[] to, int room) throws DataFormatException {
        var inflater = new Inflater();
        try {
            inflater.setInput(stored);
            return inflater.inflate(to, 0, room);
        } finally {
            inflater.end();
        }
    }

    /** The result is valid only if it is shorter than the input. */
    private static ByteBuffer deflate(byte[] bytes) {
        var deflater = new Deflater(Deflater.BEST_SPEED);
        try {
            deflater.setInput(bytes);
            deflater.finish();
            ByteBuffer out = ByteBuffer.allocate(bytes.length);
            while (!deflater.finished() && out.hasRemaining()) {
                deflater.deflate(out);
            }
            return out.flip();
        } finally {
            deflater.end();
        }
    }
}
