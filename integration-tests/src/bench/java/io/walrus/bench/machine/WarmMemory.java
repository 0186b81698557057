package io.walrus.bench.machine;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Memory that was touched, and that a run gets just before it needs it.
 *
 * <p>A virtual machine gives free pages back to its host after a second or two, and the next use of
 * such a page is ten times slower: whoever writes to the page cache would measure the host. So this
 * process keeps pages in use outside of its heap, and a thread gives up as much of them as the run
 * takes. To free a page takes time of a processor, which the run does not get: half as much for
 * such memory as for a file in shared memory. One run at a time; any thread.
 */
public final class WarmMemory implements AutoCloseable {
    /** The name of memory that is not kept warm. */
    public static final String COLD = "cold memory";

    private static final Path FREE_MEMORY = Path.of("/proc/meminfo");

    /**
     * More than the C library ever keeps for its next use: what is released goes to the system at
     * once.
     */
    private static final int PIECE_BYTES = 64 << 20;

    private static final long AHEAD_BYTES = 1L << 30;
    private static final long LEFT_BYTES = 1L << 30;
    private static final long LOOK_NANOS = 10_000_000;

    private final Deque<ByteBuf> held = new ArrayDeque<>();
    private final int pieces;
    private volatile boolean running;
    private Thread giver;

    /**
     * Holds nothing yet; nothing ever, where the system does not report free pages or has not
     * enough.
     */
    public WarmMemory(int gib, PrintStream progress) throws IOException {
        this(progress, (long) gib << 30);
    }

    /** Returns enough for runs that write this much. Touching a whole GiB can take seconds. */
    public static WarmMemory forRunsOf(long bytes, PrintStream progress) throws IOException {
        return new WarmMemory(progress, 2 * bytes + PIECE_BYTES);
    }

    private WarmMemory(PrintStream progress, long bytes) throws IOException {
        long asked = Files.exists(FREE_MEMORY) ? bytes : 0;
        if (asked > 0 && asked + 2 * AHEAD_BYTES > freeBytes()) {
            progress.printf(
                    "memory is not kept warm: %d MiB and 2 GiB must be free%n", bytes >> 20);
            asked = 0;
        }
        // Outside of the heap a JVM takes as much as it may have in it, and what loads a node needs
        // some of that.
        long possible = Math.max(0, Runtime.getRuntime().maxMemory() - LEFT_BYTES);
        this.pieces = (int) (Math.min(asked, possible) / PIECE_BYTES);
    }

    /** Parses the value of {@code --warm-gib}. A suite runs its rounds once for each size. */
    public static List<Integer> parseSizes(String value) {
        if (!value.matches("\\d{1,4}(,\\d{1,4})*")) {
            throw new IllegalArgumentException(
                    "--warm-gib must be whole numbers such as 3 or 0,3, got '" + value + "'");
        }
        return Stream.of(value.split(",")).map(Integer::valueOf).toList();
    }

    /** Describes what the runs really get, which may be less than was asked for. */
    public String name() {
        return pieces == 0
                ? COLD
                : String.format(
                        Locale.ROOT,
                        "warm memory (%.1f GiB)",
                        (double) pieces * PIECE_BYTES / (1 << 30));
    }

    /** Touches what the run before took, and starts to give. */
    public void giveToNextRun() throws IOException {
        if (pieces == 0) {
            return;
        }
        while (held.size() < pieces) {
            held.push(Unpooled.directBuffer(PIECE_BYTES).setZero(0, PIECE_BYTES));
        }
        long floor = freeBytes() + Math.min(AHEAD_BYTES, (long) pieces * PIECE_BYTES / 3);
        running = true;
        giver = new Thread(() -> give(floor), "warm-memory");
        giver.setDaemon(true);
        giver.start();
    }

    /** Keeps as much free as was free before, plus a third of the warm pages, up to one GiB. */
    private void give(long floor) {
        try {
            while (running && !held.isEmpty()) {
                if (freeBytes() < floor) {
                    held.pop().release();
                } else {
                    LockSupport.parkNanos(LOOK_NANOS);
                }
            }
        } catch (IOException lost) {
            throw new UncheckedIOException("memory is not kept warm any more", lost);
        }
    }

    /** The run has ended. */
    public void stop() throws InterruptedException {
        running = false;
        if (giver != null) {
            giver.join();
            giver = null;
        }
    }

    private static long freeBytes() throws IOException {
        for (String line : Files.readAllLines(FREE_MEMORY)) {
            if (line.startsWith("MemFree:")) {
                return Long.parseLong(line.replaceAll("\\D", "")) << 10;
            }
        }
        throw new IOException("expected a line MemFree in " + FREE_MEMORY);
    }

    @Override
    public void close() {
        held.forEach(ByteBuf::release);
        held.clear();
    }
}
