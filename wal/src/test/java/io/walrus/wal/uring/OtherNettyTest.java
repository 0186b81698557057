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
import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** With a Netty other than the build's, io_uring works or fails with the cause. It never hangs. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
class OtherNettyTest {

    /** The build copies the jars of the oldest supported Netty here. */
    private static final Path OLDEST_NETTY = Path.of("target", "oldest-netty");

    private final AtomicReference<String> missingMethod = new AtomicReference<>("");

    @BeforeEach
    void needsIoUring() {
        assumeTrue(Uring.obstacle().isEmpty(), "io_uring does not work here");
    }

    /** Uses a process, because unloading a second Netty unregisters the first one's native code. */
    @Test
    void logWorksWithTheOldestSupportedNetty(@TempDir Path dir) throws Exception {
        var path = new StringJoiner(File.pathSeparator).add(OLDEST_NETTY + File.separator + "*");
        for (Class<?> type : List.of(Wal.class, Program.class)) {
            path.add(
                    Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI())
                            .toString());
        }
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process child =
                new ProcessBuilder(
                                java,
                                "-cp",
                                path.toString(),
                                Program.class.getName(),
                                dir.toString())
                        .redirectErrorStream(true)
                        .start();
        try {
            assertThat(child.waitFor(50, TimeUnit.SECONDS)).isTrue();
            String output =
                    new String(child.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(child.exitValue()).as(output).isZero();
        } finally {
            child.destroyForcibly();
        }

        try (Wal wal = Wal.open(WalOptions.in(dir))) {
            assertThat(wal.readAt("orders", 0, 100)).hasSize(1);
        }
    }

    static final class Program {
        private Program() {}

        public static void main(String[] arguments) {
            Path dir = Path.of(arguments[0]);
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
                                                "use the Netty version that Vert.x 5 depends on"));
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

    /** That step corrupts the heap too rarely to provoke; see {@link FileIoHandler}. */
    @Test
    void closingSkipsNettysShutdownOfSockets() {
        missingMethod.set("prepareToDestroy");
        var ring = new Ring(brokenNetty());
        ring.close();

        assertThatThrownBy(() -> ring.run(List.of(Request.close(-1))))
                .hasMessage("the log was closed");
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
