package io.walrus.cli.backup;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Reads stored blocks, with few requests if the caller announces them.
 *
 * <p>The announced blocks are divided into <em>windows</em>, of which one is in memory. The first
 * read in a window fetches all of it, with one request for each range of neighbouring blocks. A
 * directory is read block by block. Any thread may call; the monitor guards the windows.
 */
final class BlockReader implements AutoCloseable {

    /** A range or a window ends with the block that reaches its size. */
    static final int RANGE_BYTES = 8 << 20;

    private static final int THREADS = 4;
    private static final int WINDOW_BYTES = THREADS * RANGE_BYTES;

    /** Downloading this many unwanted bytes takes about as long as another request. */
    private static final int GAP_BYTES_MAX = 1 << 20;

    /** One stored copy of a block. */
    record Extent(String file, long position, int bytes) {
        static final Comparator<Extent> ORDER =
                Comparator.comparing(Extent::file).thenComparingLong(Extent::position);

        long end() {
            return position + bytes;
        }
    }

    private final BackupLocation location;
    private final ExecutorService threads =
            Executors.newFixedThreadPool(THREADS, work -> new Thread(work, "walrus-backup-read"));
    private final Map<Extent, List<Extent>> windows = new HashMap<>();

    /** The request that has each block of the current window. */
    private final Map<Extent, Future<Map<Extent, byte[]>>> requests = new HashMap<>();

    BlockReader(BackupLocation location) {
        this.location = location;
    }

    /** How many announced bytes may be read in any order. */
    long windowBytes() {
        return location.isRemote() ? WINDOW_BYTES : Long.MAX_VALUE;
    }

    /** Announces the next reads in their order, in place of any earlier ones. */
    synchronized void expect(Collection<Extent> extents) {
        if (!location.isRemote()) {
            return;
        }
        windows.clear();
        requests.clear();
        var window = new ArrayList<Extent>();
        long bytes = 0;
        for (Extent extent : extents) {
            if (bytes >= WINDOW_BYTES) {
                window = new ArrayList<>();
                bytes = 0;
            }
            if (windows.putIfAbsent(extent, window) == null) {
                window.add(extent);
                bytes += extent.bytes();
            }
        }
    }

    /** The caller must not change the result. */
    byte[] read(Extent extent) throws IOException {
        Future<Map<Extent, byte[]>> request = requestOf(extent);
        if (request == null) {
            return location.read(extent.file(), extent.position(), extent.bytes());
        }
        try {
            return Objects.requireNonNull(request.get().get(extent));
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the command was interrupted");
        } catch (ExecutionException failed) {
            throw failed.getCause() instanceof IOException cause
                    ? cause
                    : new IOException(failed.getCause());
        }
    }

    private synchronized @Nullable Future<Map<Extent, byte[]>> requestOf(Extent extent) {
        List<Extent> window = windows.get(extent);
        if (window != null) {
            requests.clear();
            for (List<Extent> range : rangesOf(window)) {
                Future<Map<Extent, byte[]>> request = threads.submit(() -> fetch(range));
                range.forEach(one -> requests.put(one, request));
                range.forEach(windows::remove);
            }
        }
        return requests.get(extent);
    }

    private static List<List<Extent>> rangesOf(List<Extent> window) {
        var ranges = new ArrayList<List<Extent>>();
        for (Extent extent : window.stream().sorted(Extent.ORDER).toList()) {
            if (ranges.isEmpty() || !mayJoin(ranges.get(ranges.size() - 1), extent)) {
                ranges.add(new ArrayList<>());
            }
            ranges.get(ranges.size() - 1).add(extent);
        }
        return ranges;
    }

    private static boolean mayJoin(List<Extent> range, Extent next) {
        Extent last = range.get(range.size() - 1);
        long gap = next.position() - last.end();
        return next.file().equals(last.file())
                && gap >= 0
                && gap <= GAP_BYTES_MAX
                && last.end() - range.get(0).position() < RANGE_BYTES;
    }

    /** Keeps only the blocks, so that the gaps take no memory. */
    private Map<Extent, byte[]> fetch(List<Extent> range) throws IOException {
        long start = range.get(0).position();
        byte[] bytes =
                location.read(
                        range.get(0).file(),
                        start,
                        Math.toIntExact(range.get(range.size() - 1).end() - start));
        var blocks = new HashMap<Extent, byte[]>();
        for (Extent extent : range) {
            int from = (int) (extent.position() - start);
            blocks.put(extent, Arrays.copyOfRange(bytes, from, from + extent.bytes()));
        }
        return blocks;
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
