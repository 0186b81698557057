package io.walrus.wal.uring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoRegistration;
import io.netty.channel.uring.IoUringIoHandler;
import io.walrus.wal.Backend;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** With a Netty other than the build's, io_uring works or fails with the cause. It never hangs. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OtherNettyTest {

    /** The build copies the jars of the oldest supported Netty here. */
    private static final Path OLDEST_NETTY = Path.of("target", "oldest-netty");

    private final AtomicReference<String> missingMethod = new AtomicReference<>("");

    @BeforeEach
    void needsIoUring() {
        assumeTrue(Uring.obstacle().isEmpty(), "io_uring does not work here");
    }

    @Test
    void logWorksWithTheOldestSupportedNetty(@TempDir Path dir) throws Exception {
        List<URL> path = new ArrayList<>();
        for (Class<?> type : List.of(Wal.class, Program.class)) {
            path.add(type.getProtectionDomain().getCodeSource().getLocation());
        }
        try (Stream<Path> jars = Files.list(OLDEST_NETTY)) {
            for (Path jar : jars.toList()) {
                path.add(jar.toUri().toURL());
            }
        }
        try (var loader =
                new URLClassLoader(
                        path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            var append = loader.loadClass(Program.class.getName()).getMethod("append", Path.class);
            append.setAccessible(true);
            append.invoke(null, dir);
        }

        try (Wal wal = Wal.open(WalOptions.in(dir))) {
            assertThat(wal.readAt("orders", 0, 100)).hasSize(1);
        }
    }

    static final class Program {
        private Program() {}

        public static void append(Path dir) {
            try (Wal wal = Wal.open(WalOptions.in(dir).backend(Backend.IO_URING))) {
                wal.append("orders", new byte[10]);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"initialize", "run", "register", "submit"})
    void linkageErrorOnTheRingsThreadFailsTheOpening(String method) {
        missingMethod.set(method);

        assertThatThrownBy(() -> new Ring(brokenNetty()).close())
                .satisfies(
                        refused ->
                                assertThat(Uring.reason(refused))
                                        .contains(
                                                "between 4.2.13 and",
                                                "NoSuchMethodError: " + method,
                                                "give all Netty jars"));
    }

    @Test
    void laterLinkageErrorFailsTheRequestAndAllAfterIt() throws IOException {
        try (Ring ring = new Ring(brokenNetty())) {
            missingMethod.set("submit");
            Request request = Request.close(-1);
            ring.run(List.of(request));

            assertThat(request.result).as("EIO").isEqualTo(-5);
            assertThatThrownBy(() -> ring.run(List.of(Request.close(-1))))
                    .hasMessageContaining("NoSuchMethodError: submit");
        }
    }

    /** The real handlers of Netty, less the method in {@link #missingMethod}. */
    private IoHandlerFactory brokenNetty() {
        return executor ->
                broken(IoHandler.class, IoUringIoHandler.newFactory().newHandler(executor));
    }

    private <T> T broken(Class<T> type, T real) {
        return type.cast(
                Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (proxy, method, arguments) -> {
                            if (method.getName().equals(missingMethod.get())) {
                                throw new NoSuchMethodError(method.getName());
                            }
                            try {
                                Object result = method.invoke(real, arguments);
                                return result instanceof IoRegistration registration
                                        ? broken(IoRegistration.class, registration)
                                        : result;
                            } catch (InvocationTargetException thrown) {
                                throw thrown.getTargetException();
                            }
                        }));
    }
}
