package io.walrus.cli;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.Place;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.List;

/** Reads the entries of one partition with all that the server knows of them, a batch at a time. */
final class TimedEntries {

    private static final int BATCH_BYTES = 1 << 20;

    private final RetryingCalls calls;
    private final String topic;
    private final int batchBytes;
    private Place next;
    private boolean hasRecords = true;
    private boolean hasTimes = true;
    private boolean hasMissed;

    TimedEntries(RetryingCalls calls, String topic, Place start) {
        this(calls, topic, start, BATCH_BYTES);
    }

    TimedEntries(RetryingCalls calls, String topic, Place start, int batchBytes) {
        this.batchBytes = batchBytes;
        this.calls = calls;
        this.topic = topic;
        this.next = start;
    }

    /** Whether the server tells the times; older ones do not. */
    boolean hasTimes() {
        return hasTimes;
    }

    /** Whether entries were removed before they were read. */
    boolean hasMissed() {
        return hasMissed;
    }

    /** Where it reads on. */
    Place next() {
        return next;
    }

    /** Some entries in order; none at the end of the topic. */
    List<EntryLine> read() {
        while (hasRecords) {
            var command = new RecordCommand.Read(topic, next.segment(), next.offset(), batchBytes);
            Reply reply = calls.tryOnce(command);
            if (isUnknown(reply)) {
                hasRecords = false;
                break;
            }
            if (!((reply instanceof Reply.Err ? calls.ask(command) : reply)
                    instanceof Reply.Batch batch)) {
                return List.of();
            }
            Place found =
                    new Place(batch.nextSegment(), batch.nextOffset() - batch.entries().size());
            if (!found.equals(next)) {
                hasMissed = hasMissed || found.offset() > 0 || isRemoved(next);
                next = found;
            } else if (batch.entries().isEmpty()) {
                return List.of();
            }
            if (!batch.entries().isEmpty()) {
                return taken(batch.entries().stream().map(StoredRecord::decode).toList());
            }
        }
        return readPayloads();
    }

    /** READR skips removed entries silently, but READT reports them. */
    private boolean isRemoved(Place place) {
        return calls.tryOnce(new Command.ReadTimed(topic, place.segment(), place.offset(), 1))
                        instanceof Reply.Err err
                && err.code() == ErrorCode.GONE;
    }

    /** Reads from a node of an earlier release. */
    private List<EntryLine> readPayloads() {
        while (true) {
            List<EntryLine> entries = hasTimes ? readWithTimes() : List.of();
            if (!entries.isEmpty()) {
                return entries;
            }
            // The other verb also finds the next entry where a segment ends or was removed.
            int bytes = hasTimes ? 1 : batchBytes;
            Reply reply = calls.ask(new Command.Read(topic, next.segment(), next.offset(), bytes));
            if (!(reply instanceof Reply.Batch batch)) {
                return List.of();
            }
            int count = batch.entries().size();
            Place found = new Place(batch.nextSegment(), batch.nextOffset() - count);
            if (count == 0 && found.equals(next)) {
                return List.of();
            }
            next = found;
            if (count > 0 && !hasTimes) {
                return taken(
                        batch.entries().stream()
                                .map(entry -> plain(TopicRecord.NO_TIME, entry))
                                .toList());
            }
        }
    }

    private List<EntryLine> readWithTimes() {
        var command = new Command.ReadTimed(topic, next.segment(), next.offset(), batchBytes);
        Reply reply = calls.tryOnce(command);
        if (isUnknown(reply)) {
            hasTimes = false;
            return List.of();
        }
        if (reply instanceof Reply.Err err && err.code() == ErrorCode.GONE) {
            hasMissed = true;
            return List.of();
        }
        if (reply instanceof Reply.Err) {
            reply = calls.ask(command);
        }
        return reply instanceof Reply.Batch batch
                ? taken(batch.entries().stream().map(TimedEntries::timed).toList())
                : List.of();
    }

    private static boolean isUnknown(Reply reply) {
        return reply instanceof Reply.Err err
                && (err.code() == ErrorCode.UNSUPPORTED
                        || err.code() == ErrorCode.NO_COMMAND
                        || RetryingCalls.isNodeTooOld(err));
    }

    private static StoredRecord timed(Buffer stored) {
        return plain(stored.getLong(0), stored.slice(Long.BYTES, stored.length()));
    }

    private static StoredRecord plain(long appendedMillis, Buffer payload) {
        return new StoredRecord(appendedMillis, StoredRecord.NO_OFFSET, TopicRecord.of(payload));
    }

    /** Gives the entries their places; the next read continues after them. */
    private List<EntryLine> taken(List<StoredRecord> entries) {
        Integer partition = TopicPartitions.numberIn(topic);
        List<EntryLine> placed = new ArrayList<>();
        for (StoredRecord entry : entries) {
            placed.add(EntryLine.of(next, entry, partition));
            next = new Place(next.segment(), next.offset() + 1);
        }
        return placed;
    }
}
