package io.walrus.node.segment.replica;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.storage.copy.ReplicaStore;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.Payloads;
import io.walrus.node.storage.format.StoredBatch;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.wal.Entry;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * An entry between replicas: its time (i64, big-endian, milliseconds since 1970), then its bytes as
 * the log keeps them.
 *
 * <p>In STORE, a write travels as one <em>pack</em> in place of an entry. A batch of any length
 * therefore fits one request, and needs no buffer for each of its entries. No stored entry starts
 * with the byte 255, and only releases that know records receive packs.
 *
 * <pre>
 * | i64 time | u8 255 | i32 count | i32 n | n bytes | i32 n | ...
 * </pre>
 *
 * A negative n stands for that many placeholders of a {@link StoredBatch}. In a reply to RAW,
 * consecutive placeholders are a pack of their own.
 */
final class TimedEntry {

    private static final byte PACK = (byte) 255;
    private static final int COUNT_AT = Long.BYTES + 1;
    private static final int PACK_HEAD_BYTES = COUNT_AT + Integer.BYTES;

    /** The most entries in one write of the log. It bounds what placeholders can allocate. */
    private static final int COUNT_MAX = 200_000;

    /** Entries in a row with the same time, which are written together. */
    record Run(Instant appendedAt, List<ByteBuffer> entries) {}

    private TimedEntry() {}

    /** Returns {@link ReplicaStore#raw} in this form. */
    static CompletionStage<ReplicaRequests.Chunk> read(
            ReplicaStore store, StoredSegment held, long offset, int bytesMax) {
        return store.raw(held, offset, bytesMax).thenApply(TimedEntry::chunkOf);
    }

    private static ReplicaRequests.Chunk chunkOf(List<Entry> entries) {
        if (entries.isEmpty()) {
            return ReplicaRequests.Chunk.EMPTY;
        }
        var items = new ArrayList<Buffer>(entries.size());
        boolean isInBatch = false;
        for (Entry entry : entries) {
            boolean isPlaceholder = EntryHeader.isPlaceholder(entry.payload());
            items.add(isInBatch && isPlaceholder ? items.get(items.size() - 1) : write(entry));
            isInBatch = isPlaceholder;
        }
        return new ReplicaRequests.Chunk(items, entries.get(entries.size() - 1).offset() + 1);
    }

    /** Shortens what {@link #read} returns, for a reply to RAW. */
    static ReplicaRequests.Chunk packPlaceholders(ReplicaRequests.Chunk chunk) {
        var items = new ArrayList<Buffer>();
        var placeholders = new ArrayList<ByteBuffer>();
        for (Buffer item : chunk.items()) {
            ByteBuffer stored = Payloads.viewOf(item, Long.BYTES);
            if (EntryHeader.isPlaceholder(stored)) {
                placeholders.add(stored);
                continue;
            }
            if (!placeholders.isEmpty()) {
                items.add(pack(item.getLong(0), placeholders));
                placeholders.clear();
            }
            items.add(item);
        }
        return placeholders.isEmpty() ? new ReplicaRequests.Chunk(items, chunk.end()) : chunk;
    }

    /** Reverses {@link #packPlaceholders}, so that each offset has an item. */
    static ReplicaRequests.Chunk unpackPlaceholders(ReplicaRequests.Chunk chunk) {
        var items = new ArrayList<Buffer>();
        for (Buffer item : chunk.items()) {
            if (isPack(item)) {
                var stored = new ArrayList<ByteBuffer>();
                unpack(Payloads.viewOf(item, COUNT_AT), stored, COUNT_MAX - items.size());
                for (int i = 0; i < stored.size(); i++) {
                    boolean isRepeated = i > 0 && stored.get(i).equals(stored.get(i - 1));
                    items.add(
                            isRepeated
                                    ? items.get(items.size() - 1)
                                    : write(item.getLong(0), stored.get(i)));
                }
            } else {
                items.add(item);
            }
        }
        return new ReplicaRequests.Chunk(items, chunk.end());
    }

    static Buffer write(Entry entry) {
        return write(entry.timestampMillis(), entry.payload());
    }

    static Buffer write(long millis, ByteBuffer stored) {
        return append(Buffer.buffer(Long.BYTES + stored.remaining()).appendLong(millis), stored);
    }

    /** The entries of one write, for STORE. */
    static List<Buffer> writeAll(long millis, List<ByteBuffer> stored) {
        if (Payloads.hasRecord(stored)) {
            return List.of(pack(millis, stored));
        }
        var entries = new ArrayList<Buffer>(stored.size());
        stored.forEach(entry -> entries.add(write(millis, entry)));
        return entries;
    }

    /** Whole writes from the leader's log, for STORE. */
    static List<Buffer> writeAll(List<Entry> stored) {
        var entries = new ArrayList<Buffer>();
        var run = new ArrayList<ByteBuffer>();
        for (int i = 0; i < stored.size(); i++) {
            long millis = stored.get(i).timestampMillis();
            run.add(stored.get(i).payload());
            if (i + 1 == stored.size() || stored.get(i + 1).timestampMillis() != millis) {
                entries.addAll(writeAll(millis, run));
                run.clear();
            }
        }
        return entries;
    }

    static Buffer pack(long millis, List<ByteBuffer> stored) {
        int bytes = PACK_HEAD_BYTES;
        for (ByteBuffer entry : stored) {
            if (!EntryHeader.isPlaceholder(entry)) {
                bytes += (EntryHeader.isBatch(entry) ? 2 : 1) * Integer.BYTES + entry.remaining();
            }
        }
        Buffer pack =
                Buffer.buffer(bytes).appendLong(millis).appendByte(PACK).appendInt(stored.size());
        int placeholders = 0;
        for (ByteBuffer entry : stored) {
            if (EntryHeader.isPlaceholder(entry)) {
                placeholders++;
            } else {
                append(appendPlaceholders(pack, placeholders).appendInt(entry.remaining()), entry);
                placeholders = 0;
            }
        }
        return appendPlaceholders(pack, placeholders);
    }

    private static Buffer appendPlaceholders(Buffer pack, int count) {
        return count == 0 ? pack : pack.appendInt(-count);
    }

    private static Buffer append(Buffer out, ByteBuffer stored) {
        if (stored.hasArray()) {
            return out.appendBytes(
                    stored.array(), stored.arrayOffset() + stored.position(), stored.remaining());
        }
        var bytes = new byte[stored.remaining()];
        stored.get(stored.position(), bytes);
        return out.appendBytes(bytes);
    }

    /** The number of entries, including those in packs. */
    static int count(List<Buffer> entries) {
        int count = 0;
        for (Buffer entry : entries) {
            count += isPack(entry) ? entry.getInt(COUNT_AT) : 1;
        }
        return count;
    }

    private static boolean isPack(Buffer entry) {
        return entry.length() > PACK_HEAD_BYTES && entry.getByte(Long.BYTES) == PACK;
    }

    static List<Run> byTime(List<Buffer> entries) {
        var runs = new ArrayList<Run>();
        Run run = null;
        int room = COUNT_MAX;
        for (Buffer entry : entries) {
            long millis = entry.getLong(0);
            if (run == null || run.appendedAt().toEpochMilli() != millis) {
                run = new Run(Instant.ofEpochMilli(millis), new ArrayList<>());
                runs.add(run);
            }
            if (isPack(entry)) {
                room -= unpack(Payloads.viewOf(entry, COUNT_AT), run.entries(), room);
            } else {
                run.entries().add(Payloads.viewOf(entry, Long.BYTES));
            }
        }
        return runs;
    }

    /** Returns the number of placeholders among the entries that it has added. */
    private static int unpack(ByteBuffer in, List<ByteBuffer> entries, int placeholdersMax) {
        int placeholders = 0;
        int left = in.getInt();
        while (left > 0) {
            int length = in.remaining() < Integer.BYTES ? 0 : in.getInt();
            if (length < 0 && length >= -Math.min(left, placeholdersMax - placeholders)) {
                StoredBatch.addPlaceholders(entries, -length);
                placeholders -= length;
                left += length;
                continue;
            }
            if (length < 1 || length > in.remaining()) {
                throw new IllegalArgumentException(
                        "expected %d more entries in a pack, found %d bytes that are not entries"
                                .formatted(left, in.remaining()));
            }
            entries.add(in.slice(in.position(), length));
            in.position(in.position() + length);
            left--;
        }
        return placeholders;
    }
}
