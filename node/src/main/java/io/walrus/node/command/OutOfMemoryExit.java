package io.walrus.node.command;

import io.walrus.node.task.HeapProbe;
import io.walrus.node.task.OutOfMemory;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.locks.LockSupport;

/**
 * Ends a node's own process after an {@link OutOfMemoryError}, so that its supervisor restarts it.
 *
 * <p>A jar cannot set {@code -XX:+ExitOnOutOfMemoryError}, and that option misses direct memory.
 * The process halts without a clean stop, which would need memory; to the log this is an ordinary
 * crash.
 */
final class OutOfMemoryExit {

    private static final int EXIT_CODE = 1;
    private static final int DETAIL_CHARS_MAX = 200;

    private final byte[] start = "walrus node: out of memory (".getBytes(StandardCharsets.US_ASCII);
    private final byte[] end =
            "), exiting; restart it with more memory (-Xmx, -XX:MaxDirectMemorySize) or a lower memoryBytesMax\n"
                    .getBytes(StandardCharsets.US_ASCII);
    private final byte[] bytes = new byte[start.length + DETAIL_CHARS_MAX + end.length];
    private final ByteBuffer line = ByteBuffer.wrap(bytes);
    private final FileOutputStream standardError = new FileOutputStream(FileDescriptor.err);

    private OutOfMemoryExit() {}

    static void install() {
        var exit = new OutOfMemoryExit();
        // The first call of a method may allocate, which a full heap would not allow.
        exit.format(new OutOfMemoryError("rehearsal"));
        OutOfMemory.addListener(exit::halt);
        // Halting needs a class that the JVM loads with the first shutdown hook.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {}));
        Thread.setDefaultUncaughtExceptionHandler(OutOfMemoryExit::onUncaught);
        var probe = new HeapProbe(clearsSoftReferencesEarly());
        var polling = new Thread(() -> poll(probe), "walrus-heap-probe");
        polling.setDaemon(true);
        polling.start();
    }

    private static void onUncaught(Thread thread, Throwable thrown) {
        OutOfMemory.check(thrown);
        System.getLogger(OutOfMemoryExit.class.getName())
                .log(System.Logger.Level.ERROR, "thread " + thread.getName() + " failed", thrown);
    }

    private static void poll(HeapProbe probe) {
        while (true) {
            probe.poll();
            LockSupport.parkNanos(probe.pauseMillis() * 1_000_000);
        }
    }

    /** These collectors and settings also clear soft references while memory is plentiful. */
    private static boolean clearsSoftReferencesEarly() {
        return !System.getProperty("java.vm.name", "").contains("Server VM")
                || ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                        .anyMatch(
                                option ->
                                        option.matches(
                                                ".*(\\+UseZGC|\\+UseShenandoahGC|SoftRefLRUPolicy).*"));
    }

    /** Allocates nothing. */
    private synchronized void halt(OutOfMemoryError error) {
        try {
            standardError.write(bytes, 0, format(error));
        } catch (IOException closed) {
            // The exit code still reports the failure.
        } finally {
            Runtime.getRuntime().halt(EXIT_CODE);
        }
    }

    /** Puts the last line into {@link #bytes} and returns its length. */
    private int format(OutOfMemoryError error) {
        String detail = error.getMessage();
        line.clear().put(start);
        for (int i = 0; detail != null && i < Math.min(detail.length(), DETAIL_CHARS_MAX); i++) {
            line.put((byte) detail.charAt(i));
        }
        return line.put(end).position();
    }
}
