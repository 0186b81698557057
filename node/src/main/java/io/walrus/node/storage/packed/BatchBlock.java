package io.walrus.node.storage.packed;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.ScratchArrays;
import io.walrus.internal.SealedBatch;
import io.walrus.internal.SealedBatchBuilder;
import io.walrus.internal.WholeBatch;
import io.walrus.node.storage.engine.BatchVisitor;
import io.walrus.node.storage.engine.BatchVisitor.Choice;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.VarBytes;
import io.walrus.node.task.ReusedArray;
import io.walrus.wal.EntryVisitor;
import io.walrus.wal.WalException;
import java.nio.BufferOverflowException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A block of entries in format 2, still compressed. Readers get only the last of its three
 * sections. Immutable and thread-safe.
 *
 * <pre>
 * 0 outline   the first offset, the number of entries and their total length. If the batch has
 *             all entries but markers: 1, and otherwise 0. The batch's distance from the first
 *             offset, its first append time, and the distances between its transactions
 * 1 headers   for each entry, a byte of flags and their numbers
 * 2 batch     an encoded {@link SealedBatch}, or nothing if all entries have flag 16
 *
 * flag  meaning                              numbers
 *  1-7  the kind of the {@link EntryHeader}
 *    8  the numbering is not continued       the differences of producer, expected sequence
 *                                            and transaction
 *   16  a marker, or an unknown kind         the differences of offset and append time from the
 *                                            previous entry, its length, and then its bytes
 * </pre>
 *
 * Numbers are {@link VarBytes}, and all differences start from 0 in each block.
 */
final class BatchBlock {

    private static final int OUTLINE = 0;
    private static final int HEADERS = 1;
    private static final int BATCH = 2;

    private static final int NUMBERED = 1;
    private static final int KIND = 7;
    private static final int NEW_NUMBERING = 8;
    private static final int VERBATIM = 16;

    /** Each thread that looks entries up reuses two arrays of up to this size. */
    private static final int LOOKUP_BYTES_MAX = 128 << 10;

    private static final ThreadLocal<ReusedArray> LOOKUP_RECORDS =
            ThreadLocal.withInitial(ReusedArray::unplanned);
    private static final ThreadLocal<ReusedArray> LOOKUP_ENTRY =
            ThreadLocal.withInitial(ReusedArray::unplanned);

    private final StoredBlock stored;
    private final long firstOffset;
    private final long count;
    private final long entryBytes;
    private final boolean isOffered;
    private final long batchOffset;
    private final long batchEnd;
    private final long batchMillis;
    private final long[] transactions;
    private final @Nullable WholeBatch batch;

    /** Reports malformed bytes as damage. */
    BatchBlock(StoredBlock stored) {
        this.stored = stored.require(StoredBlock.ENTRIES);
        VarBytes.Reader outline = stored.numbers(OUTLINE);
        try {
            firstOffset = outline.number();
            count = outline.number();
            entryBytes = outline.number();
            isOffered = outline.number() == 1;
            batchOffset = firstOffset + outline.number();
            batchMillis = outline.number();
            transactions = transactionsIn(outline);
            batch = stored.length(BATCH) == 0 ? null : WholeBatch.read(stored.stored(BATCH), 0);
            batchEnd = batchOffset + (batch == null ? 0 : batch.offsetCount());
        } catch (IndexOutOfBoundsException | IllegalArgumentException malformed) {
            throw StoredBlock.damaged("its outline cannot be read: " + malformed.getMessage());
        }
    }

    private static long[] transactionsIn(VarBytes.Reader outline) {
        LongStream.Builder all = LongStream.builder();
        long transaction = 0;
        while (!outline.isAtEnd()) {
            transaction += outline.number();
            all.add(transaction);
        }
        return all.build().toArray();
    }

    /** See {@link SealedBatchBuilder} for the records that need an opaque batch. */
    static StoredBlock encode(
            PackedBlock block,
            BlockCodec codec,
            boolean isThorough,
            boolean isOpaque,
            ScratchArrays arrays) {
        var encoder = new Encoder(block, isOpaque, arrays);
        block.visit(0, encoder);
        return encoder.finish(codec, isThorough);
    }

    long firstOffset() {
        return firstOffset;
    }

    /** The offset of the first entry that is not a marker. */
    long batchOffset() {
        return batchOffset;
    }

    /** The offset after the last such entry. */
    long batchEnd() {
        return batchEnd;
    }

    int storedBytes() {
        return stored.bytes().length;
    }

    /** Offers the batch to a visitor that wants the entries from an offset on. */
    Choice offer(long from, BatchVisitor visitor) {
        return batch != null && isOffered && from <= batchOffset
                ? visitor.visitBatch(batchOffset, batchMillis, transactions, batch)
                : Choice.EXPAND;
    }

    /** As {@link PackedBlock#decode(StoredBlock, BlockBuffers)}. */
    PackedBlock decode(BlockBuffers buffers) {
        PackedBlock block = PackedBlock.toRestore(count, entryBytes, buffers, this);
        try {
            if (batch == null) {
                restore(block, null);
            } else {
                BlockCodec.requireLibrary(batch.codec());
                var records = new SealedBatch(batch, buffers::scratch);
                restore(block, records);
                records.finish();
            }
        } catch (IndexOutOfBoundsException
                | BufferOverflowException
                | IllegalArgumentException malformed) {
            throw StoredBlock.damaged("its sections do not fit together: " + malformed);
        }
        return block.requireBytes(entryBytes);
    }

    /**
     * Shows the entry at an offset to a visitor, without restoring the others. Returns true only if
     * that was possible, and the visitor wants no more.
     */
    boolean stopsAt(long offset, EntryVisitor visitor) {
        if (batch == null
                || entryBytes < 0
                || Math.max(entryBytes, batch.plainBytes()) > LOOKUP_BYTES_MAX) {
            return false;
        }
        ByteBuffer out = ByteBuffer.wrap(LOOKUP_ENTRY.get().atLeast((int) entryBytes));
        Decoder entries;
        try {
            BlockCodec.requireLibrary(batch.codec());
            entries = new Decoder(new SealedBatch(batch, LOOKUP_RECORDS.get()::atLeast));
            long left = count;
            do {
                entries.next(out.clear(), offset);
            } while (--left > 0 && entries.offset < offset);
        } catch (IndexOutOfBoundsException
                | BufferOverflowException
                | IllegalArgumentException
                | WalException unreadable) {
            return false;
        }
        return entries.offset == offset && !visitor.visit(offset, entries.millis, out.flip());
    }

    private void restore(PackedBlock block, @Nullable SealedBatch records) {
        var entries = new Decoder(records);
        ByteBuffer out = block.room();
        for (int i = 0; i < count; i++) {
            entries.next(out, 0);
            block.endEntry(entries.offset, entries.millis, out.position());
        }
    }

    /** Steps through the entries. */
    private final class Decoder {
        private final VarBytes.Reader headers = stored.numbers(HEADERS);
        private final Numbering numbering = new Numbering();
        private final @Nullable SealedBatch records;
        private long offset;
        private long millis;

        Decoder(@Nullable SealedBatch records) {
            this.records = records;
        }

        /** Appends the next entry, but may omit its body if it is before the wanted offset. */
        void next(ByteBuffer out, long wantedOffset) {
            int flags = headers.next();
            if (flags == VERBATIM || records == null) {
                offset += headers.number();
                millis += headers.difference();
                for (long left = headers.number(); left > 0; left--) {
                    out.put((byte) headers.next());
                }
            } else {
                numbering.restore(flags, headers, out);
                records.next();
                offset = batchOffset + records.offsetDelta();
                millis = records.appendedMillis();
                if (offset >= wantedOffset) {
                    records.copyPayload(out);
                }
            }
        }
    }

    /** What the next numbered entry is expected to have. */
    private static final class Numbering {
        private long producer;
        private long sequence;
        private long transaction;

        /** Moves the entry's position to its body. */
        void encode(ByteBuffer entry, Buffer headers) {
            byte kind = entry.get();
            if ((kind & NUMBERED) == 0) {
                headers.appendByte(kind);
                return;
            }
            long producerStep = entry.getLong() - producer;
            long sequenceStep = entry.getLong() - sequence;
            long transactionStep =
                    kind == EntryHeader.TRANSACTIONAL_RECORD ? entry.getLong() - transaction : 0;
            if ((producerStep | sequenceStep | transactionStep) == 0) {
                headers.appendByte(kind);
            } else {
                headers.appendByte((byte) (kind | NEW_NUMBERING));
                VarBytes.appendDifference(headers, producerStep);
                VarBytes.appendDifference(headers, sequenceStep);
                VarBytes.appendDifference(headers, transactionStep);
            }
            producer += producerStep;
            sequence += sequenceStep + 1;
            transaction += transactionStep;
        }

        void restore(int flags, VarBytes.Reader headers, ByteBuffer out) {
            if ((flags & NEW_NUMBERING) != 0) {
                producer += headers.difference();
                sequence += headers.difference();
                transaction += headers.difference();
            }
            out.put((byte) (flags & KIND));
            if ((flags & NUMBERED) != 0) {
                out.putLong(producer).putLong(sequence++);
            }
            if ((flags & KIND) == EntryHeader.TRANSACTIONAL_RECORD) {
                out.putLong(transaction);
            }
        }
    }

    private static final class Encoder implements EntryVisitor {
        private final PackedBlock block;
        private final SealedBatchBuilder records;
        private final Buffer headers = Buffer.buffer();
        private final Numbering numbering = new Numbering();
        private final Set<Long> transactions = new TreeSet<>();
        private boolean hasUnknownKind;
        private boolean hasBatch;
        private long batchOffset;
        private long batchMillis;
        private long lastOffset;
        private long lastMillis;

        Encoder(PackedBlock block, boolean isOpaque, ScratchArrays arrays) {
            this.block = block;
            this.records =
                    new SealedBatchBuilder(block.count(), block.entryBytes(), isOpaque, arrays);
            this.batchOffset = block.offset(0);
        }

        @Override
        public boolean visit(long offset, long millis, ByteBuffer entry) {
            if (EntryHeader.isOn(entry) && !EntryHeader.isMarker(entry)) {
                addToBatch(offset, millis, entry);
            } else {
                hasUnknownKind |= !EntryHeader.isOn(entry);
                headers.appendByte((byte) VERBATIM);
                VarBytes.append(headers, offset - lastOffset);
                VarBytes.appendDifference(headers, millis - lastMillis);
                VarBytes.append(headers, entry.remaining());
                headers.appendBytes(
                        entry.array(), entry.arrayOffset() + entry.position(), entry.remaining());
            }
            lastOffset = offset;
            lastMillis = millis;
            return true;
        }

        private void addToBatch(long offset, long millis, ByteBuffer entry) {
            if (!hasBatch) {
                hasBatch = true;
                batchOffset = offset;
                batchMillis = millis;
            }
            if (EntryHeader.isTransactional(entry)) {
                transactions.add(EntryHeader.transactionOf(offset, entry));
            }
            boolean isRecord = EntryHeader.isRecord(entry);
            numbering.encode(entry, headers);
            records.add((int) (offset - batchOffset), millis, isRecord, entry, entry.position());
        }

        StoredBlock finish(BlockCodec codec, boolean isThorough) {
            Buffer outline = Buffer.buffer();
            VarBytes.append(outline, block.offset(0));
            VarBytes.append(outline, block.count());
            VarBytes.append(outline, block.entryBytes());
            VarBytes.append(outline, hasUnknownKind ? 0 : 1);
            VarBytes.append(outline, batchOffset - block.offset(0));
            VarBytes.append(outline, batchMillis);
            long last = 0;
            for (long transaction : transactions) {
                VarBytes.append(outline, transaction - last);
                last = transaction;
            }
            ByteBuffer batch = ByteBuffer.allocate(0);
            if (hasBatch) {
                batch =
                        (isThorough ? records.buildThoroughly() : records.build(codec.batchCodec))
                                .encode(0);
            }
            return StoredBlock.of(
                    StoredBlock.ENTRIES,
                    codec,
                    List.of(outline.getBytes(), headers.getBytes()),
                    batch);
        }
    }
}
