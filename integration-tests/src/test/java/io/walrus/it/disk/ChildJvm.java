package io.walrus.it.disk;

import io.walrus.wal.Backend;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;

/** A {@link WritingChild} in a process of its own, and the acks it has reported. */
final class ChildJvm implements AutoCloseable {

    private static final int PATIENCE_SECONDS = 60;

    private final Process process;
    private final AckLog told;
    private final Thread listener;
    private final CountDownLatch opened = new CountDownLatch(1);

    ChildJvm(Path dir, String policy, String backend, int topics, AckLog told) throws IOException {
        this.told = told;
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
        command.add("-cp");
        command.add(classPath(backend));
        command.add(WritingChild.class.getName());
        command.addAll(List.of(dir.toString(), policy, backend, Integer.toString(topics)));
        process =
                new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        listener = new Thread(this::listen, "listens-to-child");
        listener.start();
    }

    /** Skips the test, loudly, where a backend does not work. */
    static void requireBackend(String backend) {
        Wal.obstacle(Backend.valueOf(backend))
                .ifPresent(
                        reason -> {
                            String why =
                                    "SKIPPED, %s was NOT tested: %s".formatted(backend, reason);
                            System.err.println("[WARN] " + why);
                            Assumptions.abort(why);
                        });
    }

    /** The log needs the JDK alone, but for one backend. */
    private static String classPath(String backend) {
        String own = home(Wal.class) + File.pathSeparator + home(ChildJvm.class);
        return backend.equals("IO_URING")
                ? own + File.pathSeparator + System.getProperty("java.class.path")
                : own;
    }

    private static String home(Class<?> type) {
        try {
            return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI())
                    .toString();
        } catch (URISyntaxException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private void listen() {
        try (var in = new DataInputStream(process.getInputStream())) {
            while (true) {
                byte kind = in.readByte();
                int topic = in.readInt();
                long offset = in.readLong();
                switch (kind) {
                    case WritingChild.OPENED -> opened.countDown();
                    case WritingChild.ACKED -> told.acked(topic, offset);
                    case WritingChild.DELIVERED -> told.delivered(topic, offset);
                    case WritingChild.REFUSED ->
                            told.refused(WalException.Kind.values()[(int) offset]);
                    default -> throw new IOException("a child says " + kind);
                }
            }
        } catch (EOFException itIsGone) {
            opened.countDown();
        } catch (IOException broken) {
            throw new UncheckedIOException(broken);
        }
    }

    void awaitOpened() throws InterruptedException {
        if (!opened.await(PATIENCE_SECONDS, TimeUnit.SECONDS)) {
            throw new AssertionError("the child did not open its log in time");
        }
    }

    /** Waits for its own end. */
    void awaitEnd() throws InterruptedException {
        if (!process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)) {
            throw new AssertionError("the child did not end in time");
        }
        listener.join();
    }

    /** SIGKILL; everything it reported before is known afterwards. */
    @Override
    public void close() {
        // By its handle: Process.destroyForcibly would close the pipe and lose what is in it.
        process.toHandle().destroyForcibly();
        process.onExit().join();
        try {
            listener.join();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
