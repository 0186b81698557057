package io.walrus.bench.machine;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The processor time of whole JVMs, including the kernel's work for them and garbage collection.
 *
 * @param compilerNanos the part that the JIT compilers have used, which is small once they are warm
 */
public record ProcessorTime(long nanos, long compilerNanos) {
    private static final long TICK_NANOS = 10_000_000;

    /** Returns what these processes have used so far. */
    public static ProcessorTime of(List<ProcessHandle> processes) throws IOException {
        long nanos = 0;
        long compilerNanos = 0;
        for (ProcessHandle process : processes) {
            nanos +=
                    process.info()
                            .totalCpuDuration()
                            .orElseThrow(() -> new IOException(process + " has exited"))
                            .toNanos();
            try (Stream<Path> threads = Files.list(Path.of("/proc/" + process.pid(), "task"))) {
                compilerNanos += threads.mapToLong(ProcessorTime::nanosIfCompiler).sum();
            }
        }
        return new ProcessorTime(nanos, compilerNanos);
    }

    /** A JVM with many processors ends idle compiler threads, whose time is then not listed. */
    public ProcessorTime since(ProcessorTime before) {
        return new ProcessorTime(
                nanos - before.nanos, Math.max(0, compilerNanos - before.compilerNanos));
    }

    public ProcessorTime plus(ProcessorTime other) {
        return new ProcessorTime(nanos + other.nanos, compilerNanos + other.compilerNanos);
    }

    /** A JVM that has run for hours no longer compiles, but Kafka's still does after minutes. */
    public long nanosWithoutCompiler() {
        return nanos - compilerNanos;
    }

    /** Returns the end of a progress line, which shows how warm the JVMs are. */
    public String compilerNote() {
        long percent = 100 * compilerNanos / Math.max(1, nanosWithoutCompiler());
        return ", and " + percent + "% more for the JIT compiler";
    }

    private static long nanosIfCompiler(Path thread) {
        try {
            String stat = Files.readString(thread.resolve("stat"));
            if (!stat.contains("CompilerThre")) {
                return 0;
            }
            // The user and system times are the 12th and 13th field after the thread's name.
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) * TICK_NANOS;
        } catch (IOException threadHasEnded) {
            return 0;
        }
    }
}
