package io.walrus.cli;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.Place;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Reads a topic's entries with their times, a batch at a time. */
final class TimedEntries {

    private static final int BATCH_BYTES = 1 << 20;

    private final RetryingCalls calls;
    private final String topic;
    private Place next;
    private boolean hasTimes = true;
    private boolean hasMissed;

    TimedEntries(RetryingCalls calls, String topic, Place start) {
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
        while (true) {
            List<EntryLine> entries = hasTimes ? readWithTimes() : List.of();
            if (!entries.isEmpty()) {
                return entries;
            }
            // The other verb also finds the next entry where a segment ends or was removed.
            int bytes = hasTimes ? 1 : BATCH_BYTES;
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
                return taken(batch.entries().stream().map(entry -> line(null, entry)).toList());
            }
        }
    }

    private List<EntryLine> readWithTimes() {
        var command = new Command.ReadTimed(topic, next.segment(), next.offset(), BATCH_BYTES);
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
                && (err.code() == ErrorCode.UNSUPPORTED || err.code() == ErrorCode.NO_COMMAND);
    }

    private static EntryLine timed(Buffer stored) {
        return line(
                Instant.ofEpochMilli(stored.getLong(0)), stored.slice(Long.BYTES, stored.length()));
    }

    private static EntryLine line(Instant time, Buffer payload) {
        return new EntryLine(null, time, payload);
    }

    /** The entries with their places; the next read goes on behind them. */
    private List<EntryLine> taken(List<EntryLine> entries) {
        List<EntryLine> placed = new ArrayList<>();
        for (EntryLine entry : entries) {
            placed.add(new EntryLine(next, entry.time(), entry.payload()));
            next = new Place(next.segment(), next.offset() + 1);
        }
        return placed;
    }
}
