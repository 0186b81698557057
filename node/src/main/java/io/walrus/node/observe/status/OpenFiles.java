package io.walrus.node.observe.status;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.function.ToLongFunction;

/** How many files and sockets this process may have open, and how many it has. Thread-safe. */
public final class OpenFiles {

    /** It is 0 if the system does not say. */
    private static final long LIMIT = readLimit();

    private OpenFiles() {}

    /** Returns {@code Long.MAX_VALUE} if the system reports no limit. */
    public static long limit() {
        return LIMIT > 0 ? LIMIT : Long.MAX_VALUE;
    }

    /** The share of its limit that the process has open, or 0 if the system does not say. */
    public static double usedRatio() {
        if (LIMIT <= 0) {
            return 0;
        }
        try {
            return (double) ask(UnixOperatingSystemMXBean::getOpenFileDescriptorCount) / LIMIT;
        } catch (InternalError noFileLeft) {
            // Java counts the files by opening a directory.
            return 1;
        }
    }

    private static long readLimit() {
        // The runtime image of an embedding application may lack this module.
        return ModuleLayer.boot().findModule("jdk.management").isPresent()
                ? ask(UnixOperatingSystemMXBean::getMaxFileDescriptorCount)
                : 0;
    }

    private static long ask(ToLongFunction<UnixOperatingSystemMXBean> count) {
        return ManagementFactory.getOperatingSystemMXBean()
                        instanceof UnixOperatingSystemMXBean unix
                ? count.applyAsLong(unix)
                : 0;
    }
}
