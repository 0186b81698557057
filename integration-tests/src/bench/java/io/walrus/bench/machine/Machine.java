package io.walrus.bench.machine;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** The machine under the numbers. */
public final class Machine {
    private static final double BUSY_LOAD = 0.5;

    private Machine() {}

    /** One line: processor, memory, file system, system, Java, day. */
    public static String describe(Path directory) throws IOException {
        Files.createDirectories(directory);
        return String.format(
                Locale.ROOT,
                "Machine: %s × %d, %s of memory, %s, %s %s, Java %s (%s), %s",
                field("/proc/cpuinfo", "model name", "unknown processor"),
                Runtime.getRuntime().availableProcessors(),
                field("/proc/meminfo", "MemTotal", "?"),
                Files.getFileStore(directory).type(),
                System.getProperty("os.name"),
                System.getProperty("os.version"),
                System.getProperty("java.version"),
                System.getProperty("java.vm.vendor"),
                LocalDate.now());
    }

    /** Warns if something else runs now. The load average would still include the last suite. */
    public static void warnIfBusy(PrintStream progress) {
        var system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        // Each call reports the load since the previous one.
        system.getCpuLoad();
        system.getProcessCpuLoad();
        LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
        double cores =
                (system.getCpuLoad() - system.getProcessCpuLoad())
                        * system.getAvailableProcessors();
        if (cores > BUSY_LOAD) {
            progress.printf(
                    Locale.ROOT,
                    "other processes are using %.1f cores, so the results are unreliable%n",
                    cores);
        }
    }

    /**
     * Writes out what a run has left in the page cache, so that the next one finds an idle disk.
     */
    public static void sync() throws IOException, InterruptedException {
        if (Files.isExecutable(Path.of("/bin/sync"))) {
            new ProcessBuilder("/bin/sync").start().waitFor();
        }
    }

    private static String field(String file, String name, String otherwise) throws IOException {
        Path path = Path.of(file);
        if (Files.notExists(path)) {
            return otherwise;
        }
        return Files.readAllLines(path).stream()
                .filter(line -> line.startsWith(name))
                .map(line -> line.substring(line.indexOf(':') + 1).trim())
                .findFirst()
                .orElse(otherwise);
    }
}
