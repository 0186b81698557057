package io.walrus.internal;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.airlift.compress.zstd.ZstdDecompressor;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.commons.compress.compressors.lz4.BlockLZ4CompressorInputStream;
import org.apache.commons.io.IOUtils;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class BatchCodecTest {

    @ParameterizedTest
    @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void bothLibrariesReadWhatEitherWrites(BatchCodec codec) throws Exception {
        for (int length : new int[] {0, 1, 13, 65_535, 65_536, 65_537, 300_000}) {
            var noise = new byte[length];
            new Random(length).nextBytes(noise);
            for (ByteBuffer plain : new ByteBuffer[] {text(length), ByteBuffer.wrap(noise)}) {
                ByteBuffer compressed = codec.compress(plain);
                var restored = new byte[length];
                codec.framing(false).decompress(compressed.slice(), restored, length);

                assertThat(ByteBuffer.wrap(restored)).isEqualTo(plain);
                assertThat(codec.decompress(compressed.asReadOnlyBuffer(), length))
                        .isEqualTo(plain);
                assertThat(codec.decompress(codec.framing(false).compress(plain.slice()), length))
                        .isEqualTo(plain);
                assertThat(codec.tryDecompress(compressed, new byte[length + 1])).contains(plain);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void refusesAnotherLengthAndASecondFrame(BatchCodec codec) {
        ByteBuffer once = codec.compress(text(500));
        ByteBuffer twice =
                ByteBuffer.allocate(2 * once.limit()).put(once.slice()).put(once.slice()).flip();

        assertThatIllegalArgumentException().isThrownBy(() -> codec.decompress(once, 499));
        assertThatIllegalArgumentException().isThrownBy(() -> codec.decompress(once, 501));
        assertThatIllegalArgumentException().isThrownBy(() -> codec.decompress(twice, 500));
    }

    @ParameterizedTest
    @EnumSource
    void decompressesWithoutTheNativeLibraries(BatchCodec codec) throws Exception {
        try (var loader =
                loaderOf(
                        BatchCodec.class,
                        BlockLZ4CompressorInputStream.class,
                        IOUtils.class,
                        ZstdDecompressor.class)) {
            Class<?> type = loader.loadClass(BatchCodec.class.getName());
            Object plain =
                    type.getMethod("decompress", ByteBuffer.class, int.class)
                            .invoke(
                                    type.getEnumConstants()[codec.id()],
                                    codec.compress(text(500)),
                                    500);

            assertThat(plain).isEqualTo(text(500));
        }
    }

    @ParameterizedTest
    @EnumSource
    void reportsThatItsLibrariesAreMissing(BatchCodec codec) throws Exception {
        try (var loader = loaderOf(BatchCodec.class)) {
            Class<?> type = loader.loadClass(BatchCodec.class.getName());
            Object alone = type.getEnumConstants()[codec.id()];

            assertThat(type.getMethod("canCompress").invoke(alone))
                    .isEqualTo(type.getMethod("canDecompress").invoke(alone))
                    .isEqualTo(codec.artifact().isEmpty());
        }
    }

    private static URLClassLoader loaderOf(Class<?>... libraries) {
        URL[] path =
                Stream.of(libraries)
                        .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                        .toArray(URL[]::new);
        return new URLClassLoader(path, ClassLoader.getPlatformClassLoader());
    }

    /** The result does not start at the beginning of its array. */
    static ByteBuffer text(int length) {
        var random = new Random(length);
        var text = new StringBuilder();
        while (text.length() <= length) {
            text.append("{\"order\":").append(random.nextInt(5_000)).append('}');
        }
        return ByteBuffer.wrap(text.toString().getBytes(US_ASCII)).slice(1, length);
    }
}
