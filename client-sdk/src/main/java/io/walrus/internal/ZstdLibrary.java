package io.walrus.internal;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.function.IntFunction;
import java.util.zip.DataFormatException;

/** The zstd library, which has native code and which an embedded node may lack. Thread-safe. */
public final class ZstdLibrary {

    /** The Maven coordinates of the library. */
    public static final String ARTIFACT = "com.github.luben:zstd-jni";

    /** What to do if the library is not usable. */
    public static final String ADVICE =
            "add " + ARTIFACT + " to the class path, and " + NativeLibraries.ADVICE;

    /** On blocks of JSON, level 3 saves almost no space and takes a quarter longer. */
    private static final int LEVEL = 1;

    /** The level that most producers use. */
    private static final int THOROUGH_LEVEL = 3;

    /** 4 MiB, which every decoder supports. */
    private static final int THOROUGH_WINDOW_LOG = 22;

    private static final boolean IS_USABLE =
            Framing.hasClass("com.github.luben.zstd.Zstd") && survivesRoundTrip();

    private ZstdLibrary() {}

    /** Whether the library is on the class path, and its native code works on this machine. */
    public static boolean isUsable() {
        return IS_USABLE;
    }

    /**
     * Like {@link BatchCodec#compress} for zstd, but takes the time to find repetitions that are
     * megabytes apart. The buffer must have an array.
     */
    public static ByteBuffer compressThoroughly(ByteBuffer plain) {
        return IS_USABLE ? Calls.compressThoroughly(plain) : BatchCodec.ZSTD.compress(plain);
    }

    /** Like {@link BatchCodec#compress} for zstd, into an array of at least the given length. */
    static ByteBuffer compress(ByteBuffer plain, IntFunction<byte[]> arrays) {
        return IS_USABLE ? Calls.compress(plain, arrays) : BatchCodec.ZSTD.compress(plain);
    }

    private static boolean survivesRoundTrip() {
        byte[] sample = {1, 2, 3};
        var restored = new byte[sample.length];
        try {
            byte[] packed = Calls.compress(sample);
            Calls.decompress(packed, 0, packed.length, restored, 0, restored.length);
            return Arrays.equals(sample, restored);
        } catch (LinkageError | DataFormatException | RuntimeException unusable) {
            return false;
        }
    }

    /** A class of its own, so that the outer one loads without the library. */
    public static final class Calls {

        /** Each has about 100 KiB of native memory. Reusing them saves a sixth of the time. */
        private static final Queue<ZstdDecompressCtx> IDLE = new ArrayBlockingQueue<>(8);

        /** Creating one takes longer than compressing a small block. */
        private static final Queue<ZstdCompressCtx> IDLE_COMPRESSORS = new ArrayBlockingQueue<>(8);

        private Calls() {}

        public static byte[] compress(byte[] bytes) {
            ByteBuffer packed = compress(ByteBuffer.wrap(bytes));
            var exact = new byte[packed.remaining()];
            packed.get(exact);
            return exact;
        }

        static ByteBuffer compress(ByteBuffer plain) {
            return compress(plain, byte[]::new);
        }

        static ByteBuffer compress(ByteBuffer plain, IntFunction<byte[]> arrays) {
            ZstdCompressCtx context =
                    Objects.requireNonNullElseGet(
                            IDLE_COMPRESSORS.poll(), () -> new ZstdCompressCtx().setLevel(LEVEL));
            try {
                return compress(plain, context, arrays);
            } finally {
                if (!IDLE_COMPRESSORS.offer(context)) {
                    context.close();
                }
            }
        }

        static ByteBuffer compressThoroughly(ByteBuffer plain) {
            try (var context = new ZstdCompressCtx()) {
                context.setLevel(THOROUGH_LEVEL).setLong(THOROUGH_WINDOW_LOG);
                return compress(plain, context, byte[]::new);
            }
        }

        @SuppressWarnings("ByteBufferBackingArray") // startOf adds the offset of the array.
        private static ByteBuffer compress(
                ByteBuffer plain, ZstdCompressCtx context, IntFunction<byte[]> arrays) {
            byte[] out = arrays.apply(Math.toIntExact(Zstd.compressBound(plain.remaining())));
            int length =
                    context.compressByteArray(
                            out,
                            0,
                            out.length,
                            plain.array(),
                            Framing.startOf(plain),
                            plain.remaining());
            return ByteBuffer.wrap(out, 0, length);
        }

        public static int decompress(
                byte[] from, int start, int length, byte[] to, int at, int room)
                throws DataFormatException {
            ZstdDecompressCtx context =
                    Objects.requireNonNullElseGet(IDLE.poll(), ZstdDecompressCtx::new);
            try {
                return context.decompressByteArray(to, at, room, from, start, length);
            } catch (ZstdException malformed) {
                throw new DataFormatException(malformed.getMessage());
            } finally {
                if (!IDLE.offer(context)) {
                    context.close();
                }
            }
        }
    }
}
