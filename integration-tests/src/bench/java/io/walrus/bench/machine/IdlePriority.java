package io.walrus.bench.machine;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;

/**
 * Lets threads run only while nothing else needs their processor.
 *
 * <p>This is for work that would run on another machine in production. On few cores, it would
 * otherwise delay a node by whole time slices, and that would count as the node's latency. It needs
 * Linux and {@code chrt}. New threads inherit the priority.
 */
public final class IdlePriority {
    private IdlePriority() {}

    /** Applies to the benchmark's own JIT compilers, but not to those of the nodes. */
    public static void setForCompilers() throws IOException, InterruptedException {
        set(ProcessHandle.current().pid(), name -> name.contains("CompilerThre"));
    }

    /** Selects the threads of a process by the first 15 characters of their names. */
    public static void set(long pid, Predicate<String> isSelected)
            throws IOException, InterruptedException {
        Path tasks = Path.of("/proc", Long.toString(pid), "task");
        if (Files.notExists(tasks)) {
            return;
        }
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(tasks)) {
            for (Path thread : threads) {
                try {
                    if (isSelected.test(Files.readString(thread.resolve("comm")))) {
                        set(thread);
                    }
                } catch (IOException failure) {
                    if (Files.exists(thread)) {
                        throw failure;
                    }
                }
            }
        }
    }

    private static void set(Path thread) throws IOException, InterruptedException {
        var chrt =
                new ProcessBuilder("chrt", "--idle", "--pid", "0", thread.getFileName().toString());
        if (chrt.start().waitFor() != 0) {
            throw new IOException("chrt could not lower the priority of " + thread);
        }
    }
}
