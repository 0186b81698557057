package io.walrus.node.storage.keys;

import io.walrus.node.storage.engine.HeldStreams;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.DescriptionCache;
import io.walrus.wal.Entry;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Holds the postings of runs, either in memory or as {@link RunPages} in one stream for each run.
 * Thread-safe. The methods block for a stored run, and throw {@link WalException} if a run is
 * unreadable.
 */
final class RunStore {
    private final Wal wal;
    private final DescriptionCache cache;
    private final AtomicLong lastNumber = new AtomicLong();
    private final AtomicLong unstoredBytes = new AtomicLong();

    RunStore(Wal wal, DescriptionCache cache) {
        this.wal = wal;
        this.cache = cache;
    }

    /** Returns the run in a stream from before a restart, if it is final and its end is intact. */
    Optional<KeyRun> open(String stream) {
        lastNumber.accumulateAndGet(numberOf(stream), Math::max);
        try {
            long last = wal.endOffset(stream) - 1;
            Optional<KeyRun> run =
                    wal.isSealed(stream) && last >= 0
                            ? read(stream, last, entry -> RunPages.runIn(stream, last, entry))
                            : Optional.empty();
            run.ifPresent(found -> found.isSealed = true);
            return run;
        } catch (WalException unreadable) {
            return Optional.empty();
        }
    }

    static long numberOf(String stream) {
        return Long.parseLong(stream.substring(stream.lastIndexOf('.') + 1));
    }

    String newStream(StoredTopic topic) {
        return SegmentStreams.keyRunOf(topic, lastNumber.incrementAndGet());
    }

    /** Each entry gets a frame of its own, so that a lookup verifies only one page. */
    void append(String stream, List<ByteBuffer> entries) {
        long lastOffset = HeldStreams.measure(wal, stream, wal::endOffset) + entries.size() - 1;
        if (HeldStreams.appendTogether(wal, stream, entries) != lastOffset) {
            throw new WalException(WalException.Kind.IO, "the log refused a page of " + stream);
        }
    }

    void seal(KeyRun run) {
        wal.seal(Objects.requireNonNull(run.pages).stream());
    }

    void delete(List<String> streams) {
        HeldStreams.delete(wal, streams);
    }

    /** A filter is not stored, so it lasts only while lookups keep it in the cache. */
    void keep(KeyRun run, HashFilter filter) {
        cache.keep(run, 0, filter, DescriptionCache.Reload.CHEAP);
    }

    /** Counts a run that has become a part of the index. */
    void added(KeyRun run) {
        count(run, 1);
    }

    void removed(KeyRun run) {
        count(run, -1);
        cache.forgetItemsOf(run);
    }

    private void count(KeyRun run, int sign) {
        if (!run.isStored()) {
            unstoredBytes.addAndGet(sign * run.bytes());
            cache.pin(sign * run.bytes());
        }
    }

    /** The size of the runs in memory, which take their room from the cache. */
    long unstoredBytes() {
        return unstoredBytes.get();
    }

    long pinnedBytesMax() {
        return cache.pinnedBytesMax();
    }

    long diskBytesOf(KeyRun run) {
        return run.pages == null ? 0 : HeldStreams.measure(wal, run.pages.stream(), wal::usedBytes);
    }

    /** Returns some entries of a stream, for a copy on another node. */
    List<byte[]> entries(String stream, long offset, int bytesMax) {
        return wal.readAt(stream, offset, bytesMax).stream().map(Entry::bytes).toList();
    }

    /**
     * Shows a run's pages to a visitor, from the one that would have a posting, until the visitor
     * returns false. A page is valid only during the call. If the run certainly lacks the posting's
     * hash, there may be no call.
     */
    void visit(KeyRun run, long posting, Predicate<Postings> visitor) {
        RunPages pages = run.pages;
        if (pages == null) {
            var _ = visitor.test(page(run, 0));
            return;
        }
        HashFilter filter = cache.find(run, HashFilter.class, 0);
        if (filter != null && !filter.mayHaveHashOf(posting)) {
            return;
        }
        boolean wantsMore = true;
        for (int at = pageOf(run, pages, posting); wantsMore && at < pages.count(); at++) {
            wantsMore =
                    read(
                            pages.stream(),
                            pages.offsetOfPage(at),
                            entry -> visitor.test(new Postings(entry)));
        }
    }

    /** A run in memory counts as one page. */
    static int pageCountOf(KeyRun run) {
        return run.pages == null ? 1 : run.pages.count();
    }

    Postings page(KeyRun run, int number) {
        RunPages pages = run.pages;
        return pages == null
                ? Objects.requireNonNull(run.postings)
                : read(pages.stream(), pages.offsetOfPage(number), Postings::copyOf);
    }

    private int pageOf(KeyRun run, RunPages pages, long posting) {
        int group = pages.groups().countBelow(posting) - 1;
        if (group < 0) {
            return 0;
        }
        Postings fences = cache.find(run, Postings.class, group);
        if (fences == null) {
            fences = read(pages.stream(), pages.offsetOfFences(group), Postings::copyOf);
            cache.keep(run, group, fences, DescriptionCache.Reload.CHEAP);
        }
        return group * pages.groupPages() + fences.countBelow(posting) - 1;
    }

    private <T> T read(String stream, long offset, Function<ByteBuffer, T> reader) {
        var found = new ArrayList<T>(1);
        wal.visit(
                stream,
                offset,
                (at, millis, entry) -> {
                    found.add(reader.apply(entry));
                    return false;
                });
        if (found.isEmpty()) {
            throw new WalException(WalException.Kind.DAMAGED, stream + " lacks entry " + offset);
        }
        return found.get(0);
    }
}
