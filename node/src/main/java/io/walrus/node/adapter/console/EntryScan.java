package io.walrus.node.adapter.console;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentPart;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.observe.page.ClusterQuery;
import io.walrus.node.routing.RecordPage;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.StoredRecord;
import io.walrus.report.ReportJson.Inline;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Collects one page of a partition's entries, starting at a topic offset and moving towards older
 * or newer ones. It reports the range that it has examined, so the next scan can continue there.
 *
 * <p>The log can only be read forwards. A backward scan therefore reads a chunk that should end at
 * its position, and retries with a shorter chunk if the reply stops before that.
 *
 * <p>The steps run one after the other, on the query's worker.
 */
final class EntryScan {

    static final int ENTRIES_MAX = 50;
    static final int SCANNED_ENTRIES_MAX = 50_000;
    private static final int SCANNED_BYTES_MAX = 32 << 20;
    private static final int SHOWN_BYTES_MAX = 1 << 20;
    private static final int READ_BYTES_MIN = 32 << 10;
    private static final int READ_BYTES_MAX = 512 << 10;

    record Result(long from, long to, long scanned, List<Browse.Entry> entries) implements Inline {}

    private final ClusterQuery query;
    private final TopicMetadata partition;
    private final TextSearch search;
    private final long origin;
    private final long limit;
    private final boolean isBackward;
    private final int shares;
    private final int readBytesMax;
    private final Deque<Browse.Entry> newestFirst = new ArrayDeque<>();

    /** The boundary between the examined offsets and the rest. */
    private long position;

    private int chunkEntries = ENTRIES_MAX;
    private int readBytes = READ_BYTES_MIN;
    private long scannedEntries;
    private long scannedBytes;
    private long shownBytes;
    private boolean hasFailed;

    /**
     * Scans the offsets between {@code origin} and {@code limit}, which may be the lower one.
     *
     * @param shares the number of scans that divide the limits of one page among them
     */
    EntryScan(
            ClusterQuery query,
            TopicMetadata partition,
            TextSearch search,
            long origin,
            long limit,
            int shares) {
        this.shares = shares;
        this.readBytesMax =
                Math.max(READ_BYTES_MIN, Math.min(READ_BYTES_MAX, 4 * READ_BYTES_MAX / shares));
        this.query = query;
        this.partition = partition;
        this.search = search;
        this.origin = origin;
        this.limit = limit;
        this.isBackward = limit < origin;
        this.position = origin;
    }

    /** Completes with the entries, newest first, and the examined range {@code [from, to)}. */
    CompletionStage<Result> run() {
        return collect().thenApply(matches -> page());
    }

    /** Completes with the entries, newest first. */
    CompletionStage<Deque<Browse.Entry>> collect() {
        boolean isExhausted =
                scannedEntries >= SCANNED_ENTRIES_MAX / shares
                        || (scannedBytes >= SCANNED_BYTES_MAX / shares && position != origin);
        if (position == limit || hasFailed || isFull() || isExhausted) {
            return CompletableFuture.completedStage(newestFirst);
        }
        long next = isBackward ? position - 1 : position;
        return query.call(partition, plane -> plane.locate(StoredTopic.of(partition), next))
                .handle(
                        (place, failure) ->
                                failure == null ? readAround(place) : notLocated(failure))
                .thenCompose(read -> read)
                .thenComposeAsync(done -> collect(), query.worker());
    }

    /** Returns the boundary between the examined offsets and the rest. */
    long position() {
        return position;
    }

    long scannedEntries() {
        return scannedEntries;
    }

    private boolean isFull() {
        return newestFirst.size() == ENTRIES_MAX || shownBytes >= SHOWN_BYTES_MAX / shares;
    }

    /** Reads the chunk that starts, or in a backward scan ends, with the located entry. */
    private CompletionStage<Void> readAround(CursorPosition next) {
        if (partition
                .partFrom(next.segment())
                .filter(part -> part.segment().isGivenUp())
                .isPresent()) {
            skipSegment(next, "it was lost and given up");
            return CompletableFuture.completedStage(null);
        }
        long earlier =
                isBackward
                        ? Math.min(next.offset(), Math.min(chunkEntries, position - limit) - 1)
                        : 0;
        return query.read(
                        partition,
                        new CursorPosition(next.segment(), next.offset() - earlier),
                        readBytes)
                .handleAsync(
                        (read, failure) -> {
                            if (failure != null) {
                                notRead(next, Refusals.from(failure));
                            } else {
                                take(read, next, earlier);
                            }
                            return null;
                        },
                        query.worker());
    }

    private CompletionStage<Void> notLocated(Throwable failure) {
        fail(Refusals.from(failure), query.cause(partition, failure));
        return CompletableFuture.completedStage(null);
    }

    private void notRead(CursorPosition next, RefusedException refusal) {
        if (refusal.code() == ErrorCode.GONE) {
            skipSegment(next, refusal.message());
        } else {
            fail(refusal, query.cause(partition, next.segment(), refusal));
        }
    }

    /**
     * @param next the place of the next offset to examine
     * @param earlier how many offsets before it the read began
     */
    private void take(RecordPage read, CursorPosition next, long earlier) {
        // A read passes the end of a segment whose remaining offsets are all holes.
        boolean isInSegment = read.next().segment() == next.segment();
        List<RecordPage.Entry> entries = isInSegment ? read.entries() : List.of();
        long end =
                isInSegment
                        ? read.next().offset()
                        : partOf(next)
                                .map(SegmentPart::count)
                                .orElse(OptionalLong.empty())
                                .orElse(next.offset() + 1);
        long bytes = entries.stream().mapToLong(entry -> entry.record().length()).sum();
        scannedBytes += bytes;
        if (read.missed() > 0 || lacksOffsets(entries)) {
            fail("the partition changed during the read; try again");
        } else if (end > next.offset()) {
            long base = (isBackward ? position - 1 : position) - next.offset();
            examineUpTo(
                    isBackward ? base + next.offset() - earlier : Math.min(limit, base + end),
                    entries,
                    base);
            planNextChunk(Math.max(1, bytes / Math.max(1, entries.size())));
            if (entries.stream().noneMatch(entry -> entry.offset() <= next.offset())) {
                // The chunk had only holes, of which there may be millions.
                chunkEntries =
                        (int)
                                Math.min(
                                        Integer.MAX_VALUE,
                                        Math.max(chunkEntries, 8 * (earlier + 1)));
            }
        } else if (entries.isEmpty()) {
            fail("the reply has no data");
        } else {
            chunkEntries = (int) Math.max(1, Math.min(entries.size(), (earlier + 1) / 2));
            readBytes = readBytesMax;
        }
    }

    private Optional<SegmentPart> partOf(CursorPosition place) {
        return partition.partFrom(place.segment()).filter(part -> part.number() == place.segment());
    }

    private static boolean lacksOffsets(List<RecordPage.Entry> entries) {
        return !entries.isEmpty()
                && StoredRecord.decode(entries.get(0).record()).topicOffset()
                        == StoredRecord.NO_OFFSET;
    }

    /**
     * Moves the position to a boundary, unless the page fills up first.
     *
     * @param base the topic offset at which the entries' segment starts
     */
    private void examineUpTo(long boundary, List<RecordPage.Entry> entries, long base) {
        for (int i = 0; i < entries.size(); i++) {
            RecordPage.Entry entry = entries.get(isBackward ? entries.size() - 1 - i : i);
            long offset = base + entry.offset();
            if (Math.min(position, boundary) <= offset && offset < Math.max(position, boundary)) {
                if (isFull()) {
                    return;
                }
                examine(entry.record(), entry.offset());
                position = isBackward ? offset : offset + 1;
            }
        }
        position = boundary;
    }

    /** Leaves room for entries that are larger than the last ones. */
    private void planNextChunk(long entryBytes) {
        long wanted =
                search.isEmpty() ? ENTRIES_MAX - newestFirst.size() : Command.BATCH_ENTRIES_MAX;
        chunkEntries = (int) Math.max(1, Math.min(wanted, readBytesMax * 3L / 4 / entryBytes));
        readBytes =
                (int)
                        Math.max(
                                READ_BYTES_MIN,
                                Math.min(readBytesMax, 2L * chunkEntries * entryBytes));
    }

    private void examine(Buffer entry, long offsetInSegment) {
        scannedEntries++;
        StoredRecord stored = StoredRecord.decode(entry);
        if (search.matches(stored.record())) {
            Browse.Entry shown = Browse.entry(offsetInSegment, stored);
            shownBytes += Math.min(entry.length(), Browse.SHOWN_BYTES_MAX);
            if (isBackward) {
                newestFirst.addLast(shown);
            } else {
                newestFirst.addFirst(shown);
            }
        }
    }

    /** A lost segment must not hide the entries beyond it. */
    private void skipSegment(CursorPosition next, String lost) {
        OptionalLong end =
                partOf(next).map(part -> part.segment().endOffset()).orElse(OptionalLong.empty());
        if (end.isEmpty()) {
            fail(lost);
            return;
        }
        query.problem(
                "Skipped segment %d of %s: %s."
                        .formatted(next.segment(), ClientTopics.nameOf(partition), lost));
        position =
                isBackward
                        ? Math.max(limit, position - 1 - next.offset())
                        : Math.min(limit, end.getAsLong());
    }

    /** The deadline is one of a search's limits, and no problem once it has made progress. */
    private void fail(RefusedException refusal, String cause) {
        if (refusal.code() == ErrorCode.TIMED_OUT && !search.isEmpty() && position != origin) {
            hasFailed = true;
        } else {
            fail(cause);
        }
    }

    private void fail(String cause) {
        hasFailed = true;
        query.problem(
                "Cannot read offset %d of %s: %s."
                        .formatted(
                                isBackward ? position - 1 : position,
                                ClientTopics.nameOf(partition),
                                cause));
    }

    private Result page() {
        return new Result(
                Math.min(origin, position),
                Math.max(origin, position),
                scannedEntries,
                List.copyOf(newestFirst));
    }
}
