package io.walrus.node.adapter.kafka.data;

import static io.walrus.internal.KafkaRecordWriter.BATCH_HEADER_BYTES;

import io.walrus.internal.BatchCodec;
import io.walrus.internal.KafkaRecordWriter;
import io.walrus.internal.WholeBatch;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.storage.engine.BatchVisitor.Choice;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.node.storage.read.RecordSink.Isolation;
import io.walrus.node.task.DirectBuffers;
import io.walrus.protocol.StoredRecord;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.function.LongToIntFunction;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the entries of one partition into Kafka record batches, straight from the log. A stored
 * batch is copied as it is if the consumer can read it, and otherwise gets lz4 or no codec. Other
 * entries are encoded without compression. Used by one thread at a time.
 *
 * <p>A consumer continues after the last offset of a batch, even if that has no record. Holes after
 * the last record are therefore skipped by extending its batch, or with a {@link HolesReply}.
 *
 * <p>A partition with transactions usually ends in a hole. Some clients advance their position only
 * with a record, so they get a commit marker in that place. No batch belongs to its producer.
 *
 * <p>A native entry without a timestamp, and a record that was written under {@code LogAppendTime},
 * have the time of their append. Its type is the topic's current {@code message.timestamp.type}.
 */
final class FetchedRecords implements RecordSink {

    private static final ByteBuffer NONE = ByteBuffer.allocate(0);
    private static final byte[] NO_BYTES = {};

    /**
     * Many consumers decompress a whole reply at once, so its records may be at most this many
     * times as large as their fetch limits.
     */
    private static final int EXPANSION_MAX = 8;

    /** No larger batch is stored whole. */
    private static final int PEER_BATCH_BYTES_MAX = 8 << 20;

    private static final int BASE_TIMESTAMP_AT = 27;
    private static final int MAX_TIMESTAMP_AT = 35;

    private final DirectBuffers buffers;
    private final Isolation isolation;
    private final KafkaRecordWriter writer = new KafkaRecordWriter();
    private ByteBuffer out = NONE;

    /** The part of {@link #out} into which the log has last read a batch. */
    private ByteBuffer space = NONE;

    private final long fetchOffset;
    private long nextOffset;

    /** The offset after the last record. */
    private long recordsEnd;

    private boolean marksHoles;
    private HolesReply holesReply = HolesReply.EMPTY_BATCH;
    private long endOffset;
    private int bytesMax;
    private long firstBytesMax;
    private int oversizedBytes;
    private boolean isFull;

    private Set<BatchCodec> codecs = Set.of();
    private int batchBytesMax;

    /** Holds the records of a batch whose codec is being changed, during one read. */
    private byte[] scratch = NO_BYTES;

    /** What highly compressed batches count beyond their length. */
    private int surchargeBytes;

    private long segmentOffset;
    private LongToIntFunction epochs = offset -> RecordBatch.NO_PARTITION_LEADER_EPOCH;
    private int epoch;
    private boolean usesAppendTime;
    private TimestampType batchType = TimestampType.CREATE_TIME;
    private long batchOffset;
    private int batchStart;
    private int batchCount;
    private int batchAttributes;
    private boolean isBatchCopied;
    private boolean isHeaderValid;
    private long baseTimestamp;
    private long maxTimestamp;

    FetchedRecords(DirectBuffers buffers, long fetchOffset, Isolation isolation) {
        this.isolation = isolation;
        this.buffers = buffers;
        this.fetchOffset = fetchOffset;
        nextOffset = fetchOffset;
        recordsEnd = fetchOffset;
    }

    /**
     * Sets how many bytes the batches may have in total.
     *
     * @param firstBytesMax the memory for a first record or compressed batch that is larger, or 0
     *     to refuse it
     * @param endOffset where the partition ends for this isolation
     */
    void limit(int bytesMax, long firstBytesMax, long endOffset) {
        this.endOffset = endOffset;
        this.bytesMax = bytesMax;
        this.firstBytesMax = firstBytesMax;
    }

    /** Takes the place of a read for which the reply has no room. */
    void refuseUpTo(long endOffset) {
        isFull = nextOffset < endOffset;
    }

    /**
     * Sets which stored batches are copied.
     *
     * @param batchBytesMax the consumer's limit for the partition
     */
    void acceptBatches(Set<BatchCodec> codecs, int batchBytesMax) {
        this.codecs = codecs;
        this.batchBytesMax = batchBytesMax;
    }

    /** Sets whether a record without a producer's timestamp has the type {@code LogAppendTime}. */
    void useAppendTime(boolean isLogAppendTime) {
        usesAppendTime = isLogAppendTime;
    }

    /** Sets the source of the leader epoch of each topic offset. */
    void useEpochs(LongToIntFunction epochAt) {
        epochs = epochAt;
    }

    /** Sets what the consumer gets for nothing but holes, unless they are marked. */
    void answerHolesWith(HolesReply reply) {
        holesReply = reply;
    }

    /** Sets whether holes after the last record end with a marker. */
    void markHoles(boolean hasTransactions) {
        marksHoles = hasTransactions;
    }

    @Override
    public Isolation isolation() {
        return isolation;
    }

    @Override
    public void startSegment(SegmentMetadata segment) {
        long base = segment.baseOffset().orElseThrow();
        startBatch(base, epochs.applyAsInt(base));
    }

    /**
     * Starts a batch for the entries of one segment. A batch must not reach into the next one, or a
     * consumer would find its position beyond the end of the batch's epoch.
     */
    void startBatch(long baseOffset, int leaderEpoch) {
        endBatch();
        segmentOffset = baseOffset;
        epoch = leaderEpoch;
    }

    /** Passes the holes at the end of a read, which may include whole segments. */
    void endReadAt(long topicOffset) {
        scratch = NO_BYTES;
        if (topicOffset > nextOffset && epochs.applyAsInt(topicOffset - 1) != epoch) {
            endBatch();
        }
        skipTo(topicOffset);
    }

    /** Passes the holes before a topic offset. */
    private void skipTo(long topicOffset) {
        if (topicOffset - batchOffset > Integer.MAX_VALUE) {
            endBatch();
        }
        nextOffset = Math.max(nextOffset, Math.min(topicOffset, endOffset));
    }

    @Override
    public int bytesWanted() {
        return isFull ? 0 : roomBytes();
    }

    @Override
    public int batchBytesMax() {
        return codecs.isEmpty() || bytesMax >= batchBytesMax
                ? bytesWanted()
                : Math.max(bytesWanted(), Math.min(batchBytesMax, PEER_BATCH_BYTES_MAX));
    }

    private int roomBytes() {
        return bytesMax - bytes();
    }

    /** {@link FetchReads} prepares the whole next reply instead. */
    @Override
    public boolean wantsReadAhead() {
        return false;
    }

    long nextOffset() {
        return nextOffset;
    }

    /** What counts towards the limits, which is at least the length of the batches. */
    int bytes() {
        return out.position() + surchargeBytes;
    }

    /** Whether more entries are waiting than fit. */
    boolean isFull() {
        return isFull;
    }

    /** The memory that a first record needs if it was refused for lack of that, or else 0. */
    int oversizedBytes() {
        return oversizedBytes;
    }

    /** A fetch is charged for its bytes, so it must not keep a much larger buffer on the heap. */
    void trim() {
        scratch = NO_BYTES;
        space = NONE;
        if (out.position() == 0) {
            release();
        } else if (!out.isDirect() && out.remaining() > out.position()) {
            out = ByteBuffer.allocate(out.position()).put(out.flip());
        }
    }

    /** Whether the reply has no records, but moves the consumer past holes. */
    boolean hasOnlyHoles() {
        return bytes() == 0
                && nextOffset > fetchOffset
                && (marksHoles || holesReply != HolesReply.NOTHING);
    }

    MemoryRecords build() {
        if (hasOnlyHoles()) {
            return marksHoles || holesReply == HolesReply.MARKER ? marker() : emptyBatch();
        }
        endBatch();
        if (endsWithMarker() && nextOffset > recordsEnd) {
            appendIfItFits(marker().buffer());
        }
        return MemoryRecords.readableRecords(out.slice(0, out.position()));
    }

    private boolean endsWithMarker() {
        return marksHoles && !isFull;
    }

    private MemoryRecords marker() {
        return MemoryRecords.withEndTransactionMarker(
                nextOffset - 1,
                RecordBatch.NO_TIMESTAMP,
                epochs.applyAsInt(nextOffset - 1),
                0,
                (short) 0,
                new EndTransactionMarker(ControlRecordType.COMMIT, 0));
    }

    private void appendIfItFits(ByteBuffer batch) {
        if (batch.remaining() <= roomBytes()) {
            if (batch.remaining() > out.remaining()) {
                growTo(out.position() + batch.remaining());
            }
            out.put(batch);
        }
    }

    private MemoryRecords emptyBatch() {
        var header = ByteBuffer.allocate(BATCH_HEADER_BYTES);
        DefaultRecordBatch.writeEmptyHeader(
                header,
                RecordBatch.CURRENT_MAGIC_VALUE,
                RecordBatch.NO_PRODUCER_ID,
                RecordBatch.NO_PRODUCER_EPOCH,
                RecordBatch.NO_SEQUENCE,
                nextOffset - 1,
                nextOffset - 1,
                epochs.applyAsInt(nextOffset - 1),
                TimestampType.CREATE_TIME,
                RecordBatch.NO_TIMESTAMP,
                false,
                false);
        return MemoryRecords.readableRecords(header.flip());
    }

    /** Gives up the memory, after which the result of {@link #build} must not be read. */
    void release() {
        buffers.giveBack(out);
        out = NONE;
        space = NONE;
        surchargeBytes = 0;
    }

    @Override
    public boolean relays(BatchCodec codec) {
        return codecs.contains(codec);
    }

    @Override
    public boolean decompresses(WholeBatch batch) {
        return !relays(batch.codec()) && suits(batch);
    }

    @Override
    public @Nullable ByteBuffer spaceFor(WholeBatch head, int dataBytes) {
        if (head.form() != WholeBatch.Form.KAFKA
                || !relays(head.codec())
                || nextOffset + head.count() > endOffset) {
            return null;
        }
        int needed = chargeFor(head, dataBytes);
        if (needed > roomBytes()) {
            // The next fetch starts with this batch, so it is not worth reading.
            isFull |= out.position() > 0 && needed <= batchBytesMax;
            return null;
        }
        ensureCapacity(dataBytes, dataBytes / head.count());
        space = out.slice(out.position(), dataBytes);
        return space;
    }

    @Override
    public Choice offerBatch(long offset, long appendedMillis, WholeBatch batch) {
        long topicOffset = segmentOffset + offset;
        if (topicOffset >= endOffset) {
            return Choice.STOP;
        }
        if (!suits(batch) || topicOffset + batch.offsetCount() > endOffset) {
            return Choice.EXPAND;
        }
        ByteBuffer stored = batch.kafkaBatch();
        BatchCodec codec = codecFor(batch);
        int needed =
                codec == batch.codec()
                        ? chargeFor(batch, stored.remaining())
                        : recodedBytesMax(batch);
        if (needed > roomBytes()) {
            if (needed > batchBytesMax || (isFirst() && codec == BatchCodec.NONE)) {
                return Choice.EXPAND;
            }
            if (!isFirst()) {
                // Filling the reply would make the next fetch start inside the batch.
                isFull = true;
                return Choice.STOP;
            }
            // As in Kafka, a first batch may exceed the reply's limit, which a quota lowers.
            if (needed > firstBytesMax) {
                oversizedBytes = needed;
                return Choice.STOP;
            }
        }
        ByteBuffer body = stored.slice(BATCH_HEADER_BYTES, stored.limit() - BATCH_HEADER_BYTES);
        if (codec != batch.codec()) {
            try {
                body =
                        codec.compress(
                                batch.codec()
                                        .decompress(body, batch.plainBytes(), this::scratchFor));
            } catch (IllegalArgumentException malformed) {
                // The log reports the damage when it expands the batch.
                return Choice.EXPAND;
            }
        }
        copyBatch(topicOffset, batch, codec, body);
        // The next batch would probably not fit, so it is not worth reading.
        isFull = nextOffset < endOffset && roomBytes() < needed;
        return Choice.TAKE;
    }

    /** A negative base timestamp is ruled out as in {@link #endBatchUnlessItSuits}. */
    private boolean suits(WholeBatch batch) {
        return !codecs.isEmpty() && batch.hasTimedKafkaBatch();
    }

    private BatchCodec codecFor(WholeBatch batch) {
        if (relays(batch.codec())) {
            return batch.codec();
        }
        return relays(BatchCodec.LZ4) && BatchCodec.LZ4.canCompress()
                ? BatchCodec.LZ4
                : BatchCodec.NONE;
    }

    private static int chargeFor(WholeBatch batch, int length) {
        return Math.max(length, batch.plainBytes() / EXPANSION_MAX);
    }

    /** At worst, lz4 adds 15 bytes, and 4 more for every 64 KiB. */
    private static int recodedBytesMax(WholeBatch batch) {
        return BATCH_HEADER_BYTES + batch.plainBytes() + 15 + (batch.plainBytes() >> 14);
    }

    private byte[] scratchFor(int bytes) {
        if (scratch.length < bytes) {
            scratch = new byte[bytes + bytes / 8];
        }
        return scratch;
    }

    @SuppressWarnings("ReferenceEquality") // Only that very buffer is a part of the reply.
    private void copyBatch(long topicOffset, WholeBatch batch, BatchCodec codec, ByteBuffer body) {
        endBatch();
        nextOffset = topicOffset;
        int length = BATCH_HEADER_BYTES + body.remaining();
        ensureCapacity(length, length / batch.offsetCount());
        batchOffset = topicOffset;
        batchStart = out.position();
        batchCount = batch.count();
        batchAttributes = codec.id();
        isBatchCopied = true;
        isHeaderValid = codec == batch.codec();
        if (batch.data() == space) {
            out.position(batchStart + length);
        } else {
            out.put(batch.kafkaBatch().limit(BATCH_HEADER_BYTES)).put(body);
        }
        baseTimestamp = out.getLong(batchStart + BASE_TIMESTAMP_AT);
        maxTimestamp = out.getLong(batchStart + MAX_TIMESTAMP_AT);
        surchargeBytes += chargeFor(batch, length) - length;
        nextOffset += batch.offsetCount();
        recordsEnd = nextOffset;
    }

    @Override
    public boolean offer(long offset, long appendedMillis, ByteBuffer bytes) {
        long topicOffset = segmentOffset + offset;
        if (topicOffset >= endOffset) {
            return false;
        }
        writer.load(bytes, EntryHeader.bodyStart(offset, bytes), EntryHeader.isRecord(bytes));
        return addLoaded(topicOffset, appendedMillis);
    }

    /** Like {@link #offer}, for a {@link StoredRecord} between index 0 and the buffer's limit. */
    boolean offerStored(long topicOffset, ByteBuffer stored) {
        writer.load(stored, StoredRecord.PREFIX_BYTES, true);
        return addLoaded(topicOffset, stored.getLong(0));
    }

    private boolean addLoaded(long topicOffset, long appendedMillis) {
        skipTo(topicOffset);
        long timestamp = writer.timestampOr(appendedMillis);
        endBatchUnlessItSuits(
                timestamp,
                usesAppendTime && !writer.hasTimestamp()
                        ? TimestampType.LOG_APPEND_TIME
                        : TimestampType.CREATE_TIME);
        long timestampDelta = timestamp - (batchCount == 0 ? baseOf(timestamp) : baseTimestamp);
        int offsetDelta = batchCount == 0 ? 0 : (int) (topicOffset - batchOffset);
        if (!makeRoom(writer.measure(timestampDelta, offsetDelta), timestamp)) {
            return false;
        }
        writer.write(out);
        maxTimestamp = Math.max(maxTimestamp, timestamp);
        batchCount++;
        recordsEnd = ++nextOffset;
        isFull = false;
        return true;
    }

    /**
     * All records of a batch with the time of the append have the same one. The timestamp -1 is no
     * base for others, because some clients read it as none.
     */
    private void endBatchUnlessItSuits(long timestamp, TimestampType type) {
        boolean allowsDelta =
                type == TimestampType.CREATE_TIME && timestamp >= 0 && baseTimestamp >= 0;
        if (isBatchCopied
                || type != batchType
                || (baseOf(timestamp) != baseTimestamp && !allowsDelta)) {
            endBatch();
            batchType = type;
        }
    }

    /** A batch cannot start before 1970, but the deltas of its records may be negative. */
    private static long baseOf(long timestamp) {
        return timestamp < RecordBatch.NO_TIMESTAMP ? 0 : timestamp;
    }

    private boolean makeRoom(int recordBytes, long timestamp) {
        int needed = recordBytes + (batchCount == 0 ? BATCH_HEADER_BYTES : 0);

        boolean isFirst = isFirst();
        if (isFirst && needed > firstBytesMax) {
            oversizedBytes = needed;
            return false;
        }
        if (!isFirst && needed > roomBytes()) {
            isFull = true;
            return false;
        }
        ensureCapacity(needed, recordBytes);
        if (batchCount == 0) {
            batchOffset = nextOffset;
            batchStart = out.position();
            out.position(batchStart + BATCH_HEADER_BYTES);
            batchAttributes =
                    batchType == TimestampType.LOG_APPEND_TIME
                            ? KafkaRecordWriter.LOG_APPEND_TIME
                            : 0;
            baseTimestamp = baseOf(timestamp);
            maxTimestamp = RecordBatch.NO_TIMESTAMP;
        }
        return true;
    }

    /** Whether the whole reply is still empty. */
    private boolean isFirst() {
        return firstBytesMax > 0 && out.position() == 0;
    }

    private void ensureCapacity(int needed, int recordBytes) {
        if (needed > out.remaining()) {
            // The remaining records are probably about as large as this one.
            long expected =
                    out.position()
                            + needed
                            + (endOffset - nextOffset) * (recordBytes + recordBytes / 8 + 4);
            int roomy = (int) Math.min(bytesMax, Math.max(expected, 2L * out.capacity()));
            growTo(Math.max(out.position() + needed, roomy));
        }
    }

    /** Moves the records to a larger buffer. A caller that knows their size does this first. */
    void growTo(int capacity) {
        ByteBuffer full = out;
        space = NONE;
        out = buffers.take(capacity).put(full.slice(0, full.position()));
        buffers.giveBack(full);
    }

    private void endBatch() {
        if (batchCount == 0) {
            return;
        }
        int lastOffsetDelta =
                (int) ((endsWithMarker() ? recordsEnd : nextOffset) - 1 - batchOffset);
        if (!isHeaderValid || batchOffset + lastOffsetDelta >= recordsEnd) {
            KafkaRecordWriter.writeBatchHeader(
                    out.slice(batchStart, out.position() - batchStart),
                    batchAttributes,
                    batchCount,
                    lastOffsetDelta,
                    baseTimestamp,
                    maxTimestamp);
        }
        KafkaRecordWriter.placeBatch(out, batchStart, batchOffset, epoch);
        batchCount = 0;
        isBatchCopied = false;
        isHeaderValid = false;
    }
}
