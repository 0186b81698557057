package io.walrus.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.BatchCodec;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class PackFileTest {

    @Test
    void blockIsCompressedWithGzipIfZstdIsMissing() throws Exception {
        byte[] block = "compressible ".repeat(1_000).getBytes(StandardCharsets.UTF_8);
        URL[] onlyWalrus = {PackFile.class.getProtectionDomain().getCodeSource().getLocation()};
        try (var loader = new URLClassLoader(onlyWalrus, ClassLoader.getPlatformClassLoader())) {
            Method compress =
                    loader.loadClass(PackFile.class.getName())
                            .getDeclaredMethod("compress", byte[].class);
            compress.setAccessible(true);

            var stored = (byte[]) compress.invoke(null, (Object) block);

            assertThat(stored).startsWith(BatchCodec.GZIP.id()).hasSizeLessThan(200);
            assertThat(PackFile.expand(stored, block.length).orElseThrow()).isEqualTo(block);
            assertThat(PackFile.expand(Arrays.copyOf(stored, 20), block.length)).isEmpty();
        }
    }
}
