package io.walrus.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.fuzz.Corpus;
import io.walrus.fuzz.Fuzzed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.DataFormatException;
import org.junit.jupiter.api.Test;

final class BatchCodecFuzzTest {

    private static final int PLAIN_BYTES_MAX = 8 << 10;

    @Test
    void librariesAgreeOnAnyInput() {
        Corpus.of(getClass(), "fuzz-codecs").feed(BatchCodecFuzzTest::isDecompressedAlike);
    }

    /** The input is a codec and its data. Every node must read the data that one accepts. */
    @Fuzzed("fuzz-codecs")
    private static void isDecompressedAlike(byte[] input) {
        if (input.length == 0) {
            return;
        }
        BatchCodec codec = BatchCodec.withId(1 + Math.floorMod(input[0] - 1, 4));
        ByteBuffer data = ByteBuffer.wrap(input, 1, input.length - 1);
        if (codec == BatchCodec.ZSTD
                && codec.tryDecompress(data, new byte[PLAIN_BYTES_MAX]).isEmpty()) {
            // Its libraries agree only after this check.
            return;
        }
        for (boolean isNative : new boolean[] {true, false}) {
            Optional<ByteBuffer> plain = decompress(codec, isNative, data, PLAIN_BYTES_MAX);
            if (plain.isPresent()) {
                assertThat(decompress(codec, !isNative, data, plain.get().limit()))
                        .isEqualTo(plain);
            }
        }
    }

    private static Optional<ByteBuffer> decompress(
            BatchCodec codec, boolean isNative, ByteBuffer data, int room) {
        var to = new byte[room];
        // The result must not depend on what the buffer held before.
        Arrays.fill(to, (byte) (isNative ? 1 : 2));
        try {
            int length = codec.framing(isNative).decompress(data.slice(), to, room);
            return Optional.of(ByteBuffer.wrap(to, 0, length));
        } catch (IOException | DataFormatException | RuntimeException refused) {
            return Optional.empty();
        }
    }
}
