package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.internal.KeyPage;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the records of one key from one partition, with one request after the other.
 *
 * <p>If the first requests do not reach the end, the read looks that end up and stops there, since
 * it might never catch up with the writers.
 */
final class KeyRead {

    private static final long HISTORY_BYTES_MAX = 64 << 20;

    /** The approximate size of the objects that hold an entry, or one of its headers. */
    private static final int OVERHEAD_BYTES = 256;

    /** A key needs about one page for each segment in which it has records. */
    private static final int PAGES_WITHOUT_END = 16;

    private static final long UNKNOWN_END = Long.MAX_VALUE;

    private final VerbClient client;
    private final Context context;
    private final boolean acceptsGaps;
    private final List<Entry> entries = new ArrayList<>();
    private Promise<KeyHistory<Entry>> history = Promise.promise();
    private Partition partition;
    private RecordCommand.ReadKey request;
    private int partitionCount = 1;
    private long topicId;
    private long end = UNKNOWN_END;
    private long bytes;
    private int pages;

    KeyRead(VerbClient client, Context context, String name, Buffer key, long fromOffset) {
        this.client = client;
        this.context = context;
        this.partition = Partition.of(name);
        this.acceptsGaps = fromOffset == KeyHistory.REMAINING;
        this.request =
                new RecordCommand.ReadKey(
                        name, acceptsGaps ? 0 : fromOffset, KeyPage.SCANNED_BYTES_MAX, key);
    }

    /** Returns the name to read, which is the given one unless the topic is known to be divided. */
    Future<String> partitionAmong(PartitionCounts.@Nullable Known known) {
        partitionCount = known == null ? 1 : known.count();
        return Future.succeededFuture(
                known == null
                        ? request.topic()
                        : new Partition(
                                        partition.topic(),
                                        Partitioner.ofKey(request.key(), known.count()))
                                .name());
    }

    /** Returns the number of partitions by which the key was routed. */
    int partitionCount() {
        return partitionCount;
    }

    /** It may be called again if a node has refused the name. */
    Future<KeyHistory<Entry>> start(String name) {
        partition = Partition.of(name);
        history = Promise.promise();
        moveTo(name, request.fromOffset());
        readPage();
        return history.future();
    }

    private void readPage() {
        Command command = topicId == 0 ? request : new PinnedCommand(topicId, 0, request);
        RetryPolicy.REPEATABLE
                .retry(context.owner(), client.keyReadAttempts(command))
                .map(this::collect)
                .onComplete(this::continueAfter, history::fail);
    }

    private KeyPage collect(Reply reply) {
        try {
            KeyPage page = KeyPage.of(reply);
            if (!page.isAtEnd() && page.nextOffset() <= request.fromOffset()) {
                throw new IllegalArgumentException(
                        "expected an offset after %s, got %s"
                                .formatted(request.fromOffset(), page.nextOffset()));
            }
            if (page.gap() != KeyPage.Gap.NONE && !acceptsGaps) {
                throw incomplete(page);
            }
            // A slice would keep the other replies of the same socket read in memory.
            page.records().forEach(placed -> add(page.segment(), placed.copy()));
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
                    "readKey returns at most %s MiB, but the key's records in %s exceed that at offset %s; start at the offset of a snapshot, or use a reader"
                            .formatted(
                                    HISTORY_BYTES_MAX >> 20,
                                    partition.name(),
                                    stored.topicOffset()),
                    null);
        }
        entries.add(Entry.of(segment, offset, partition.index(), stored));
    }

    private void continueAfter(KeyPage page) {
        if (page.isAtEnd()) {
            history.complete(new KeyHistory<>(entries, page.nextOffset()));
        } else if (page.nextOffset() > end) {
            // Unlike the end, a page may divide an atomic batch.
            entries.removeIf(entry -> entry.topicOffset() >= end);
            history.complete(new KeyHistory<>(entries, end));
        } else {
            topicId = page.topicId();
            moveTo(partition.name(), page.nextOffset());
            // An embedded node may answer at once, so each page gets a turn of its own.
            findEnd().onComplete(found -> Contexts.post(context, this::readPage), history::fail);
        }
    }

    private void moveTo(String name, long offset) {
        request = new RecordCommand.ReadKey(name, offset, request.maxBytes(), request.key());
    }

    private Future<Long> findEnd() {
        return end != UNKNOWN_END || ++pages < PAGES_WITHOUT_END
                ? Future.succeededFuture(end)
                : RetryPolicy.REPEATABLE
                        .retry(context.owner(), () -> client.offsets(partition.name()))
                        .map(range -> end = range.end());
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
