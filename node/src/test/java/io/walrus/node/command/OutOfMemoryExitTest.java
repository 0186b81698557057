package io.walrus.node.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.walrus.node.task.logging.NodeLogging;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Real errors, each in a small JVM of its own. */
@Tag("slow")
class OutOfMemoryExitTest {

    private static final int TOO_MANY_BYTES = 1 << 30;

    /** How the process runs out of memory. */
    enum Fault {
        HEAP_SWALLOWED_BY_A_FUTURE,
        HEAP_THAT_STAYS_FULL,
        DIRECT_ON_AN_EVENT_LOOP,
        DIRECT_ON_A_PLAIN_THREAD
    }

    @TempDir private Path dir;

    @ParameterizedTest
    @EnumSource(Fault.class)
    void processEndsWithAClearLastLine(Fault fault) throws Exception {
        Path output = dir.resolve("output");
        Process child =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx32m",
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Child.class.getName(),
                                fault.name())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            assertThat(child.waitFor(1, TimeUnit.MINUTES)).as("the process has ended").isTrue();
        } finally {
            child.destroyForcibly();
        }

        assertThat(child.exitValue()).isEqualTo(1);
        assertThat(Files.readAllLines(output))
                .last()
                .asString()
                .startsWith("walrus node: out of memory (")
                .contains(fault.name().startsWith("HEAP") ? "heap space" : "direct buffer memory")
                .endsWith("memoryBytesMax");
    }

    /** Runs out of memory, and would then keep running. */
    static final class Child {

        private static final List<byte[]> HELD = new ArrayList<>(100_000);

        private Child() {}

        public static void main(String[] args) {
            NodeLogging.toStandardError();
            OutOfMemoryExit.install();
            cause(Fault.valueOf(args[0]));
            while (true) {
                LockSupport.park();
            }
        }

        @SuppressWarnings("FutureReturnValueIgnored") // Ignoring them is the fault.
        private static void cause(Fault fault) {
            Runnable direct =
                    () -> HELD.add(new byte[ByteBuffer.allocateDirect(TOO_MANY_BYTES).get()]);
            switch (fault) {
                case HEAP_SWALLOWED_BY_A_FUTURE ->
                        CompletableFuture.runAsync(() -> HELD.add(new byte[TOO_MANY_BYTES]));
                case HEAP_THAT_STAYS_FULL -> fillHeap();
                case DIRECT_ON_AN_EVENT_LOOP -> Vertx.vertx().runOnContext(turn -> direct.run());
                case DIRECT_ON_A_PLAIN_THREAD -> new Thread(direct).start();
            }
        }

        private static void fillHeap() {
            try {
                while (true) {
                    HELD.add(new byte[1_000]);
                }
            } catch (OutOfMemoryError swallowed) {
                // The error is deliberately not reported.
            }
        }
    }
}
