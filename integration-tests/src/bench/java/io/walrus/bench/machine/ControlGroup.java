package io.walrus.bench.machine;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;

/** A new cgroup in one controller of cgroup v1. */
public final class ControlGroup implements Closeable {
    static final Path CONTROLLERS = Path.of("/sys/fs/cgroup");

    private static final AtomicInteger CREATED = new AtomicInteger();

    private final Path dir;

    public ControlGroup(String controller) throws IOException {
        Path parent = CONTROLLERS.resolve(controller);
        if (!Files.isWritable(parent)) {
            throw new IOException(
                    "expected the " + controller + " controller of cgroup v1 at " + parent);
        }
        String name = ProcessHandle.current().pid() + "-" + CREATED.incrementAndGet();
        dir = Files.createDirectory(parent.resolve("walrus-bench-" + name));
    }

    /** Returns the {@code MAJOR:MINOR} by which the blkio controller names a directory's device. */
    public static String deviceOf(Path dir) throws IOException {
        long number = (Long) Files.getAttribute(dir, "unix:dev");
        return (number >> 8 & 0xfff) + ":" + ((number & 0xff) | (number >> 12 & 0xfff00));
    }

    /** Moves all threads of a process into the group. */
    public void add(Process process) throws IOException {
        Files.writeString(processList(), Long.toString(process.pid()));
    }

    Path processList() {
        return dir.resolve("cgroup.procs");
    }

    public void set(String file, String value) throws IOException {
        Files.writeString(dir.resolve(file), value);
    }

    /** Returns the number that follows a key in a file of statistics, or 0 if it has none yet. */
    public long count(String file, String key) throws IOException {
        return Files.readAllLines(dir.resolve(file)).stream()
                .filter(line -> line.startsWith(key + " "))
                .mapToLong(line -> Long.parseLong(line.substring(key.length() + 1)))
                .sum();
    }

    /** Its processes must have ended. The kernel may still count their threads for a moment. */
    @Override
    public void close() {
        Awaitility.await("the removal of " + dir)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .dontCatchUncaughtExceptions()
                .ignoreExceptionsInstanceOf(FileSystemException.class)
                .untilAsserted(() -> Files.deleteIfExists(dir));
    }
}
