package io.walrus.node.command.doctor;

import com.sun.management.OperatingSystemMXBean;
import io.walrus.node.observe.status.OpenFiles;
import java.lang.management.ManagementFactory;
import java.util.List;

/** Checks Java, memory and the limit of open files. */
final class MachineCheck {

    private static final long MIB = 1 << 20;
    private static final long HEAP_MIB_MIN = 64;
    private static final long HEAP_MIB_GOOD = 128;
    private static final long FILES_MIN = 1_024;
    private static final long FILES_GOOD = 16_384;

    private MachineCheck() {}

    static List<Finding> check() {
        Runtime java = Runtime.getRuntime();
        OperatingSystemMXBean system =
                ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        return List.of(
                Finding.ok(
                        "java",
                        "%s (%s), %d processors"
                                .formatted(
                                        Runtime.version(),
                                        System.getProperty("java.vendor"),
                                        java.availableProcessors())),
                memory(java.maxMemory() / MIB, system.getTotalMemorySize() / MIB),
                openFiles(OpenFiles.limit()));
    }

    static Finding memory(long heapMib, long machineMib) {
        String found =
                "maximum heap is %,d MiB of the machine's %,d MiB".formatted(heapMib, machineMib);
        if (heapMib < HEAP_MIB_MIN) {
            return Finding.hurts("memory", found + "; a node needs -Xmx128m or more");
        }
        if (heapMib < HEAP_MIB_GOOD) {
            return Finding.note(
                    "memory",
                    found
                            + "; this is enough for a few topics, but -Xmx128m or more is"
                            + " recommended");
        }
        return Finding.ok("memory", found);
    }

    static Finding openFiles(long max) {
        if (max == Long.MAX_VALUE) {
            return Finding.ok("files", "Java reports no limit on open files");
        }
        String found = "the limit is %,d open files".formatted(max);
        if (max < FILES_MIN) {
            return Finding.hurts("files", found + "; raise it with 'ulimit -n 65536'");
        }
        if (max < FILES_GOOD) {
            return Finding.note(
                    "files",
                    found
                            + "; this is enough for a few hundred topics. For more, run 'ulimit -n"
                            + " 65536'");
        }
        return Finding.ok("files", found);
    }
}
