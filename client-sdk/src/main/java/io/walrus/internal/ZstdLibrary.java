package io.walrus.internal;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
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

    private static final boolean IS_USABLE =
            Framing.hasClass("com.github.luben.zstd.Zstd") && survivesRoundTrip();

    private ZstdLibrary() {}

    /** Whether the library is on the class path, and its native code works on this machine. */
    public static boolean isUsable() {
        return IS_USABLE;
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

        private Calls() {}

        public static byte[] compress(byte[] bytes) {
            return Zstd.compress(bytes, LEVEL);
        }

        @SuppressWarnings("ByteBufferBackingArray") // startOf adds the offset of the array.
        static ByteBuffer compress(ByteBuffer plain) {
            var out = new byte[Math.toIntExact(Zstd.compressBound(plain.remaining()))];
            long length =
                    Zstd.compressByteArray(
                            out,
                            0,
                            out.length,
                            plain.array(),
                            Framing.startOf(plain),
                            plain.remaining(),
                            LEVEL);
            return ByteBuffer.wrap(out, 0, (int) length);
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
