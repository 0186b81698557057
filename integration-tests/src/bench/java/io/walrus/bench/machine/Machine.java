package io.walrus.bench.machine;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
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
                "Machine: %s × %d, %.0f GiB of memory, %s, %s %s, Java %s (%s), %s",
                field("/proc/cpuinfo", "model name", "unknown processor"),
                Runtime.getRuntime().availableProcessors(),
                ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class)
                                .getTotalMemorySize()
                        / (double) (1 << 30),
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

    /** Evicts a directory's files from the page cache. They must be synced, and not be mapped. */
    public static void evict(Path dir) throws IOException, InterruptedException {
        String evict = "find \"$0\" -type f -exec dd if={} iflag=nocache count=0 status=none ';'";
        if (new ProcessBuilder("sh", "-c", evict, dir.toString()).start().waitFor() != 0) {
            throw new IOException("GNU dd could not evict the files of " + dir);
        }
    }

    /** Returns the disk space that the file system has allocated to a directory. */
    public static long diskBytes(Path dir, String... excludedNames) throws IOException {
        var command = new ArrayList<>(List.of("du", "-s", "-B1", dir.toString()));
        for (String name : excludedNames) {
            command.add("--exclude=" + name);
        }
        Process du = new ProcessBuilder(command).start();
        return Long.parseLong(
                new String(du.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                        .split("\\s", 2)[0]);
    }

    /** Returns the command for a JVM like this one, with one more system property. */
    public static List<String> javaCommand(String property, Class<?> main, List<String> arguments) {
        List<String> java = new ArrayList<>();
        java.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        java.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        java.add("-D" + property);
        java.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
        java.addAll(arguments);
        return java;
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
