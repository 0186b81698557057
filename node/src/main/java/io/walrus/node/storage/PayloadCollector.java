package io.walrus.node.storage;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.StoredRecord;
import io.walrus.wal.EntryVisitor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** Copies the entries of one read out of the log: the first, and as many as fit. */
final class PayloadCollector implements EntryVisitor {

    /**
     * Copies a stored entry, whose header ends at {@code body}, in the form that a reader wants.
     */
    @FunctionalInterface
    interface Form {
        Buffer copy(long offset, long timestampMillis, ByteBuffer stored, int body);
    }

    private final int entriesMax;
    private final int bytesMax;
    private final Form form;
    private final List<Buffer> payloads = new ArrayList<>();
    private long bytes;

    /**
     * @param bytesMax of the payloads or encoded records alone
     */
    PayloadCollector(int entriesMax, int bytesMax, Form form) {
        this.entriesMax = Math.min(entriesMax, Command.BATCH_ENTRIES_MAX);
        this.bytesMax = bytesMax;
        this.form = form;
    }

    static Buffer plain(long offset, long timestampMillis, ByteBuffer stored, int body) {
        int start = EntryHeader.payloadStart(stored, body);
        return append(Buffer.buffer(stored.limit() - start), stored, start);
    }

    static Buffer timed(long offset, long timestampMillis, ByteBuffer stored, int body) {
        int start = EntryHeader.payloadStart(stored, body);
        return append(
                Buffer.buffer(Long.BYTES + stored.limit() - start).appendLong(timestampMillis),
                stored,
                start);
    }

    /** The form of {@link StoredRecord}, for a segment whose first entry has that topic offset. */
    static Form records(OptionalLong baseOffset) {
        return (offset, timestampMillis, stored, body) -> {
            Buffer entry =
                    Buffer.buffer(StoredRecord.PREFIX_BYTES + stored.remaining())
                            .appendLong(timestampMillis)
                            .appendLong(
                                    baseOffset.isPresent()
                                            ? baseOffset.getAsLong() + offset
                                            : StoredRecord.NO_OFFSET);
            if (!EntryHeader.isRecord(stored)) {
                entry.appendByte((byte) 0);
            }
            return append(entry, stored, body);
        };
    }

    private static Buffer append(Buffer out, ByteBuffer stored, int start) {
        return out.setBytes(out.length(), stored.slice(start, stored.limit() - start));
    }

    @Override
    public boolean visit(long offset, long timestampMillis, ByteBuffer stored) {
        int body = stored.position() + EntryHeader.length(offset, stored);
        bytes += stored.limit() - body;
        if (bytes > bytesMax && !payloads.isEmpty()) {
            return false;
        }
        payloads.add(form.copy(offset, timestampMillis, stored, body));
        return payloads.size() < entriesMax;
    }

    List<Buffer> payloads() {
        return payloads;
    }
}
