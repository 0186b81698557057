package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The position and the named cursor of a reader in one partition. It is confined to the reader's
 * context.
 */
final class PartitionReader {

    private final PinnedTransport transport;
    private final Partition partition;
    private final BatchSource source;
    private final TopicReaderOptions options;
    private final Supplier<@Nullable Handler<Long>> missedHandler;
    private final @Nullable ReaderCursor cursor;

    /**
     * Whether the reader has been at the end. From then on, it reads only when an entry arrives.
     */
    private boolean isWaiting;

    /** Null until the start has been resolved. */
    private @Nullable Place next;

    /**
     * The end of the holes that follow the last entry that was read, until the cursor has passed
     * them.
     */
    private @Nullable Place afterHoles;

    private boolean isAtEnd;
    private boolean hasRead;

    /** The topic offset and the append time of the last entry that was read. */
    private long lastOffset = StoredRecord.NO_OFFSET;

    private long lastMillis;

    /** The number of entries that were read, but whose handler has not returned yet. */
    private long unhandled;

    /**
     * @param missedHandler returns the current handler for removed entries, or null
     */
    PartitionReader(
            Vertx vertx,
            PinnedTransport transport,
            String name,
            TopicReaderOptions options,
            Supplier<@Nullable Handler<Long>> missedHandler) {
        var client = new VerbClient(vertx, transport);
        this.transport = transport;
        this.partition = Partition.of(name);
        this.source = new BatchSource(client, name, options);
        this.options = options;
        this.missedHandler = missedHandler;
        this.cursor =
                options.getCursor().isEmpty()
                        ? null
                        : new ReaderCursor(client, name, options.getCursor());
    }

    /**
     * Returns the next entries. The first call only resolves the start.
     *
     * @param waitMillis how long to wait for entries, if the server {@linkplain #canWait can}
     */
    Future<List<Entry>> read(int waitMillis) {
        Place from = next;
        if (from == null) {
            return transport
                    .pin()
                    .compose(pinned -> cursor == null ? source.start(options) : cursor.load())
                    .map(
                            start -> {
                                next = start;
                                return List.of();
                            });
        }
        return (waitMillis > 0 && canWait()
                        ? source.waitAndReadFrom(from, waitMillis)
                        : source.readFrom(from))
                .compose(found -> reportMissed(from, found).map(found))
                .map(
                        found -> {
                            EntryBatch batch = found.batch();
                            next = batch.next();
                            isAtEnd = batch.next().equals(from);
                            isWaiting |= isAtEnd;
                            hasRead = true;
                            List<Entry> entries = withoutRepeated(batch.entries());
                            unhandled += entries.size();
                            if (found.endsWithHoles(from)) {
                                afterHoles = batch.next();
                            } else if (!batch.entries().isEmpty()) {
                                afterHoles = null;
                            }
                            passHoles();
                            return entries;
                        });
    }

    /** After compaction has renumbered places, the next place may name an earlier entry. */
    private List<Entry> withoutRepeated(List<Entry> entries) {
        int first = 0;
        while (first < entries.size() && isRepeated(entries.get(first).stored())) {
            first++;
        }
        if (first < entries.size()) {
            StoredRecord last = entries.get(entries.size() - 1).stored();
            lastOffset = last.topicOffset();
            lastMillis = last.appendedMillis();
        }
        return first == 0 ? entries : entries.subList(first, entries.size());
    }

    /** A newer entry can have the offset of one that was lost before it was synced. */
    private boolean isRepeated(StoredRecord entry) {
        return entry.topicOffset() != StoredRecord.NO_OFFSET
                && entry.topicOffset() <= lastOffset
                && entry.appendedMillis() <= lastMillis;
    }

    /** If the batch starts after the requested place, entries in between may have been removed. */
    private Future<EntryBatch> reportMissed(Place from, FoundEntries found) {
        EntryBatch batch = found.batch();
        Place first = batch.entries().isEmpty() ? batch.next() : batch.entries().get(0).place();
        boolean isBeginning = from.equals(Place.FIRST) && cursor == null;
        if (missedHandler.get() == null || isBeginning || first.equals(from)) {
            return Future.succeededFuture(batch);
        }
        Future<Long> counted =
                found.missed().isPresent()
                        ? Future.succeededFuture(found.missed().getAsLong())
                        : source.missedBetween(from, first);
        return counted.map(
                missed -> {
                    Handler<Long> current = missedHandler.get();
                    if (missed > 0 && current != null) {
                        current.handle(missed);
                    }
                    return batch;
                });
    }

    /** Stops using the plain name, because the topic has several partitions. */
    void namePartition() {
        source.namePartition();
        if (cursor != null) {
            cursor.namePartition();
        }
    }

    /** Returns the number of partitions of the topic that this reader belongs to. */
    Future<Integer> partitions() {
        return source.partitions();
    }

    /** Sends a WAITANY. Call it on the reader of partition 0, which has the topic's id. */
    Future<Reply> waitForAny(int millis, List<Buffer> places) {
        return transport.waitForAny(new RecordCommand.WaitAny(partition.topic(), millis, places));
    }

    int index() {
        return partition.index();
    }

    /** Returns the place of the next entry for a WAITANY. The reader must be started. */
    Buffer awaitedPlace() {
        Place place = Objects.requireNonNull(next);
        return RecordCommand.WaitAny.place(index(), place.segment(), place.offset());
    }

    @Nullable ReaderCursor cursor() {
        return cursor;
    }

    /** Whether the start has been resolved, and no entry before that place is left to read. */
    boolean hasReached(Place end) {
        return isAtEnd || (next != null && next.compareTo(end) >= 0);
    }

    void onHandled() {
        unhandled--;
        passHoles();
    }

    /**
     * A cursor before a marker would show a lag, and count the marker as missed once it is removed.
     */
    private void passHoles() {
        if (unhandled == 0 && afterHoles != null && cursor != null) {
            cursor.delivered(afterHoles);
            afterHoles = null;
        }
    }

    /** Whether the reader is at or after a place, and all its entries have been handled. */
    boolean hasHandled(Place end) {
        return unhandled == 0 && next != null && next.compareTo(end) >= 0;
    }

    /** Like {@link #hasHandled}, but asks whether only holes are left before the place. */
    Future<Boolean> hasOnlyHolesBefore(Place end) {
        Place from = next;
        return unhandled > 0 || from == null || !isWaiting
                ? Future.succeededFuture(false)
                : source.firstEntryFrom(from).map(first -> first.compareTo(end) >= 0);
    }

    boolean isStarted() {
        return next != null;
    }

    /** Whether a node has answered a read, and so accepted the start. */
    boolean hasRead() {
        return hasRead;
    }

    /** Whether the last read found nothing new. */
    boolean isAtEnd() {
        return isAtEnd;
    }

    boolean canWait() {
        return source.canWait();
    }
}
