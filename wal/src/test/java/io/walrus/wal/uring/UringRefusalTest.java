package io.walrus.wal.uring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.wal.Backend;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A refusal of io_uring names its cause. */
class UringRefusalTest {

    @Test
    void onlyARefusedRingBlamesTheKernel() {
        assertThat(reason(new IllegalStateException("Only supported on Linux")))
                .endsWith("io_uring requires Linux");
        assertThat(reason(new UnsatisfiedLinkError("failed to map segment")))
                .contains("native library could not be loaded")
                .doesNotContain("kernel");
        assertThat(reason(new UnsupportedOperationException("Unsafe is not supported")))
                .doesNotContain("kernel");
        assertThat(
                        reason(
                                new RuntimeException(
                                        "failed to create io_uring ring fd: Operation not permitted")))
                .contains("the kernel or the container forbids io_uring");
    }

    @Test
    void explicitChoiceIsRefusedWithoutNetty(@TempDir Path dir) throws Exception {
        URL[] path = {locationOf(Wal.class), locationOf(Program.class)};
        try (var loader = new URLClassLoader(path, ClassLoader.getPlatformClassLoader())) {
            var open =
                    loader.loadClass(Program.class.getName()).getDeclaredMethod("open", Path.class);
            open.setAccessible(true);

            assertThatThrownBy(() -> open.invoke(null, dir))
                    .cause()
                    .hasMessageContainingAll(
                            "IO_URING is not available",
                            "netty-transport-native-io_uring",
                            "use the AUTO backend");
        }
        assertThat(dir).isEmptyDirectory();
    }

    private static final class Program {
        static void open(Path dir) {
            Wal.open(WalOptions.in(dir).backend(Backend.IO_URING)).close();
        }
    }

    private static URL locationOf(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }

    private static String reason(Throwable cause) {
        return Uring.reason(new ExceptionInInitializerError(cause));
    }
}
