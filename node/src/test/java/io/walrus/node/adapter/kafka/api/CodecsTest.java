package io.walrus.node.adapter.kafka.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.ZstdLibrary;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.Optional;
import java.util.stream.Stream;
import net.jpountz.lz4.LZ4Factory;
import org.apache.kafka.common.record.internal.CompressionType;
import org.junit.jupiter.api.Test;

class CodecsTest {

    @Test
    void completeClassPathNeedsNoAdvice() {
        assertThat(Codecs.advice()).isEmpty();
    }

    @Test
    void adviceNamesOnlyTheMissingLibraries() throws Exception {
        URL[] withOnlyLz4 =
                Stream.of(Codecs.class, ZstdLibrary.class, CompressionType.class, LZ4Factory.class)
                        .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                        .toArray(URL[]::new);
        try (var loader = new URLClassLoader(withOnlyLz4, ClassLoader.getPlatformClassLoader())) {
            assertThat(adviceFor(loader, "gzip")).isEmpty();
            assertThat(adviceFor(loader, "lz4")).isEmpty();
            assertThat(adviceFor(loader, "zstd").orElseThrow())
                    .asString()
                    .contains("add com.github.luben:zstd-jni to its class path")
                    .doesNotContain("snappy");
        }
    }

    private static Optional<?> adviceFor(ClassLoader loader, String codec)
            throws ReflectiveOperationException {
        Class<?> types = loader.loadClass(CompressionType.class.getName());
        Object type = types.getMethod("forName", String.class).invoke(null, codec);
        return (Optional<?>)
                loader.loadClass(Codecs.class.getName())
                        .getMethod("adviceFor", types)
                        .invoke(null, type);
    }
}
