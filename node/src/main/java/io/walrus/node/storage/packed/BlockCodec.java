package io.walrus.node.storage.packed;

import io.walrus.internal.ZstdLibrary;
import io.walrus.wal.WalException;
import java.util.Arrays;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;

/** Compresses the sections of a {@link StoredBlock}. Thread-safe. */
enum BlockCodec {
    /** The JDK's zlib format. */
    DEFLATE(1) {
        @Override
        byte[] compress(byte[] bytes) {
            var deflater = new Deflater(Deflater.BEST_SPEED);
            try {
                deflater.setInput(bytes);
                deflater.finish();
                var out = new byte[bytes.length];
                int length = 0;
                while (!deflater.finished() && length < out.length) {
                    length += deflater.deflate(out, length, out.length - length);
                }
                return Arrays.copyOf(out, length);
            } finally {
                deflater.end();
            }
        }

        @Override
        int decompress(byte[] from, int start, int length, byte[] to, int at, int room)
                throws DataFormatException {
            var inflater = new Inflater();
            try {
                inflater.setInput(from, start, length);
                return inflater.inflate(to, at, room);
            } finally {
                inflater.end();
            }
        }
    },

    ZSTD(2) {
        @Override
        byte[] compress(byte[] bytes) {
            return ZstdLibrary.Calls.compress(bytes);
        }

        @Override
        int decompress(byte[] from, int start, int length, byte[] to, int at, int room)
                throws DataFormatException {
            if (!ZstdLibrary.isUsable()) {
                throw zstdMissing("a block");
            }
            return ZstdLibrary.Calls.decompress(from, start, length, to, at, room);
        }
    };

    final byte id;

    BlockCodec(int id) {
        this.id = (byte) id;
    }

    static BlockCodec withId(byte id) {
        for (BlockCodec codec : values()) {
            if (codec.id == id) {
                return codec;
            }
        }
        throw StoredBlock.damaged("expected codec 1 or 2, found " + id);
    }

    static WalException zstdMissing(Object what) {
        return new WalException(
                WalException.Kind.IO,
                "%s is compressed with zstd, but that library is missing or cannot load its native code; %s"
                        .formatted(what, ZstdLibrary.ADVICE));
    }

    /** The result is valid only if it is shorter than the input. */
    abstract byte[] compress(byte[] bytes);

    /** Returns the number of bytes that it has written, at most {@code room}. */
    abstract int decompress(byte[] from, int start, int length, byte[] to, int at, int room)
            throws DataFormatException;
}
