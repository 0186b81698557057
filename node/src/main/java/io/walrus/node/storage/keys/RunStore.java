package io.walrus.node.storage.keys;

import io.walrus.node.storage.engine.HeldStreams;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.DescriptionCache;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Holds the postings of runs, in the cache or in one stream for each run. The log's checksums
 * protect a stream, whose entries are big-endian i64 values:
 *
 * <pre>
 * | header | page | ... | page | fences |
 *
 * header  the format, the base offset, the end offset and the number of postings
 * page    the next {@link Postings}
 * fences  the first posting of each page
 * </pre>
 *
 * Thread-safe. The methods block for a stored run, and throw {@link WalException} if it is
 * unreadable.
 */
final class RunStore {
    private static final long FORMAT = 1;
    private static final int HEADER_FIELDS = 4;

    private final Wal wal;
    private final DescriptionCache cache;
    private final AtomicLong lastNumber = new AtomicLong();

    RunStore(Wal wal, DescriptionCache cache) {
        this.wal = wal;
        this.cache = cache;
    }

    /**
     * Returns the run in a stream from before a restart, if it is final and its header is intact.
     */
    Optional<KeyRun> open(String stream) {
        lastNumber.accumulateAndGet(
                Long.parseLong(stream.substring(stream.lastIndexOf('.') + 1)), Math::max);
        try {
            long[] header = wal.isSealed(stream) ? read(stream, 0) : new long[0];
            if (header.length != HEADER_FIELDS || header[0] != FORMAT) {
                return Optional.empty();
            }
            var run = new KeyRun(header[1], header[2], (int) header[3], stream, 0);
            run.isSealed = true;
            return Optional.of(run);
        } catch (WalException unreadable) {
            return Optional.empty();
        }
    }

    String newStream(StoredTopic topic) {
        return SegmentStreams.keyRunOf(topic, lastNumber.incrementAndGet());
    }

    static long[] headerOf(KeyRun run) {
        return new long[] {FORMAT, run.base, run.end, run.postingCount};
    }

    /** Each entry gets a frame of its own, so that a lookup verifies only one page. */
    void append(KeyRun run, List<long[]> entries) {
        String stream = Objects.requireNonNull(run.stream);
        long lastOffset = HeldStreams.measure(wal, stream, wal::endOffset) + entries.size() - 1;
        for (long[] entry : entries.subList(0, entries.size() - 1)) {
            var unused = wal.appendAsync(stream, encode(entry));
        }
        if (wal.append(stream, encode(entries.get(entries.size() - 1))) != lastOffset) {
            throw new WalException(WalException.Kind.IO, "the log refused a page of " + stream);
        }
    }

    void seal(KeyRun run) {
        wal.seal(Objects.requireNonNull(run.stream));
    }

    void delete(List<String> streams) {
        HeldStreams.delete(wal, streams);
    }

    void keep(KeyRun run, Postings postings) {
        cache.keep(run, 0, postings, DescriptionCache.Reload.COSTLY);
    }

    /**
     * Returns the fences of a stored run, or all postings of another. Null means that they were
     * evicted.
     */
    @Nullable Postings cached(KeyRun run) {
        return cache.find(run, Postings.class, 0);
    }

    void forget(KeyRun run) {
        cache.forgetItemsOf(run);
    }

    /** Returns a cursor at the first posting that is at least this one. */
    Cursor seek(KeyRun run, long posting) {
        Postings known = cached(run);
        if (run.stream != null) {
            return new Cursor(
                    run.stream, known == null ? loadFences(run, run.stream) : known, posting);
        }
        if (known == null) {
            throw new WalException(WalException.Kind.NO_TOPIC, "the run has left the cache");
        }
        return new Cursor(known, posting);
    }

    private Postings loadFences(KeyRun run, String stream) {
        long last = wal.endOffset(stream) - 1;
        long[] fences = read(stream, last);
        if (fences.length != last - 1) {
            throw new WalException(
                    WalException.Kind.DAMAGED,
                    "expected %s fences in %s, found %s"
                            .formatted(last - 1, stream, fences.length));
        }
        return cache.keep(run, 0, new Postings(fences), DescriptionCache.Reload.CHEAP);
    }

    private long[] read(String stream, long offset) {
        var found = new ArrayList<long[]>(1);
        wal.visit(
                stream,
                offset,
                (at, millis, entry) -> {
                    found.add(decode(entry));
                    return false;
                });
        if (found.isEmpty()) {
            throw new WalException(WalException.Kind.DAMAGED, stream + " lacks entry " + offset);
        }
        return found.get(0);
    }

    private static long[] decode(ByteBuffer entry) {
        var values = new long[entry.remaining() / Long.BYTES];
        entry.slice().order(ByteOrder.BIG_ENDIAN).asLongBuffer().get(values);
        return values;
    }

    private static ByteBuffer encode(long[] values) {
        ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES * values.length);
        bytes.asLongBuffer().put(values);
        return bytes;
    }

    /** Reads a run's postings in order, and holds one page at a time. Not thread-safe. */
    final class Cursor {
        /** Follows the last posting, and is larger than any. */
        static final long END = Long.MAX_VALUE;

        private final String stream;
        private final int pageCount;
        private int nextPage;
        private Postings page;
        private int index;

        private Cursor(Postings all, long from) {
            this.stream = "";
            this.pageCount = 0;
            this.page = all;
            this.index = all.countBelow(from);
        }

        private Cursor(String stream, Postings fences, long from) {
            this.stream = stream;
            this.pageCount = fences.size();
            this.nextPage = Math.max(0, fences.countBelow(from) - 1);
            this.page = pageCount == 0 ? fences : readPage();
            this.index = page.countBelow(from);
        }

        long next() {
            if (index == page.size() && nextPage < pageCount) {
                page = readPage();
                index = 0;
            }
            return index < page.size() ? page.get(index++) : END;
        }

        private Postings readPage() {
            return new Postings(read(stream, ++nextPage));
        }
    }
}
