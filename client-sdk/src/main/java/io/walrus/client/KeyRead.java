package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.common.Contexts;
import io.walrus.internal.KeyPage;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects the records of one key from one partition at a time, with one request after the other.
 * Their limit applies to all partitions together.
 *
 * <p>If the first requests do not reach the end, the read looks that end up and stops there, since
 * it might never catch up with the writers.
 */
final class KeyRead {

    private static final long HISTORY_BYTES_MAX = 64 << 20;

    /** The approximate size of the objects that hold an entry, or one of its headers. */
    private static final int OVERHEAD_BYTES = 256;

    /** With READKEY, a key needs one page for each segment in which it has records. */
    private static final int PAGES_WITHOUT_END = 16;

    static final long NO_END = Long.MAX_VALUE;

    /**
     * The topic offsets {@code [from, end)} of a partition.
     *
     * @param gapsFrom the offset from which removed or lost entries are no error
     * @param topicId 0 for any partition of that name
     * @param routedBy the number of partitions that the nodes should check, or 0
     */
    record Range(String name, long from, long end, long gapsFrom, long topicId, int routedBy) {
        Range startingAt(long offset) {
            return new Range(name, offset, end, gapsFrom, topicId, routedBy);
        }
    }

    /**
     * The key's records in a range, up to an offset.
     *
     * @param isFull whether the read has stopped there because it had a page
     */
    record Part(List<Entry> entries, long nextOffset, boolean isFull) {}

    private final KeyRequests requests;
    private final Buffer key;
    private final long pageBytes;
    private long bytes;

    /**
     * @param pageBytes the memory after which a read stops early
     */
    KeyRead(KeyRequests requests, Buffer key, long pageBytes) {
        this.requests = requests;
        this.key = key;
        this.pageBytes = pageBytes;
    }

    /** Returns the first request of a read, and throws if an argument is invalid. */
    static RecordCommand.ReadKey firstRequest(String name, Buffer key, long fromOffset) {
        return new RecordCommand.ReadKey(
                name,
                fromOffset == KeyHistory.REMAINING ? 0 : fromOffset,
                KeyPage.SCANNED_BYTES_MAX,
                key);
    }

    Future<Part> read(Range range) {
        if (range.from() >= range.end()) {
            return Future.succeededFuture(new Part(List.of(), range.from(), false));
        }
        var pages = new Pages(range);
        pages.readPage();
        return pages.part.future();
    }

    private final class Pages {
        private final Range range;
        private final Partition partition;
        private final boolean spansSegments = requests.hasNeededSeveralPages;
        private final List<Entry> entries = new ArrayList<>();
        private final Promise<Part> part = Promise.promise();
        private RecordCommand.ReadKey request;
        private long topicId;
        private long end = NO_END;
        private int pages;

        Pages(Range range) {
            this.range = range;
            this.partition = Partition.of(range.name());
            this.topicId = range.topicId();
            this.request = firstRequest(range.name(), key, range.from());
        }

        private void readPage() {
            requests.readPage(request, topicId, range.routedBy(), spansSegments)
                    .map(this::collect)
                    .onComplete(this::continueAfter, part::fail);
        }

        private KeyPage collect(Reply reply) {
            try {
                KeyPage page = KeyPage.of(reply);
                if (!page.isAtEnd() && page.nextOffset() <= request.fromOffset()) {
                    throw new IllegalArgumentException(
                            "expected an offset after %s, got %s"
                                    .formatted(request.fromOffset(), page.nextOffset()));
                }
                if (page.gap() != KeyPage.Gap.NONE && request.fromOffset() < range.gapsFrom()) {
                    throw incomplete(page);
                }
                // A slice would keep the other replies of the same socket read in memory.
                for (int at = 0; at < page.records().size(); at++) {
                    add(page.segmentOf(at), page.records().get(at).copy());
                }
                return page;
            } catch (IllegalArgumentException malformed) {
                throw WalrusClientException.sent(
                        Kind.MALFORMED,
                        request,
                        "the reply is malformed: " + malformed.getMessage(),
                        malformed);
            }
        }

        private void add(int segment, Buffer placed) {
            long offset = PlacedRead.offsetOf(placed);
            StoredRecord stored = Entry.decode(PlacedRead.recordOf(placed));
            bytes += placed.length() + OVERHEAD_BYTES * (1L + stored.record().headers().size());
            if (bytes > HISTORY_BYTES_MAX) {
                throw WalrusClientException.notSent(
                        Kind.INVALID,
                        "readKey returns at most %s MiB, but the key's records in %s exceed that at offset %s; read them with readKeyPage, or pass a state and its offset to decide"
                                .formatted(
                                        HISTORY_BYTES_MAX >> 20,
                                        partition.name(),
                                        stored.topicOffset()),
                        null);
            }
            entries.add(Entry.of(segment, offset, partition.index(), stored));
        }

        private void continueAfter(KeyPage page) {
            if (page.nextOffset() >= range.end()) {
                completeAt(range.end());
            } else if (page.isAtEnd()) {
                completeAt(page.nextOffset());
            } else if (page.nextOffset() > end) {
                // Unlike the end, a page may divide an atomic batch.
                completeAt(end);
            } else if (bytes >= pageBytes) {
                part.complete(new Part(entries, page.nextOffset(), true));
            } else {
                requests.hasNeededSeveralPages = true;
                topicId = page.topicId();
                request =
                        new RecordCommand.ReadKey(
                                range.name(), page.nextOffset(), request.maxBytes(), key);
                // An embedded node may answer at once, so each page gets a turn of its own.
                findEnd()
                        .onComplete(
                                found -> Contexts.post(requests.context, this::readPage),
                                part::fail);
            }
        }

        private void completeAt(long offset) {
            entries.removeIf(entry -> entry.topicOffset() >= offset);
            part.complete(new Part(entries, offset, false));
        }

        private Future<Long> findEnd() {
            return end != NO_END || ++pages < PAGES_WITHOUT_END
                    ? Future.succeededFuture(end)
                    : requests.endOf(partition.name()).map(found -> end = found);
        }

        private WalrusClientException incomplete(KeyPage page) {
            String advice =
                    "; start at the offset of a later snapshot, or pass KeyHistory.REMAINING to accept that";
            return WalrusClientException.refused(
                    request,
                    new Reply.Err(
                            ErrorCode.GONE,
                            page.describeGap(request.topic(), request.fromOffset()) + advice));
        }
    }
}
