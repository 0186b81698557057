package io.walrus.node.adapter.kafka.data;

import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.node.storage.read.RecordSink.Isolation;
import io.walrus.protocol.RecordFormat;
import java.nio.ByteBuffer;
import java.util.function.LongToIntFunction;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.ByteUtils;

/**
 * Assembles the entries of one partition into uncompressed Kafka record batches, straight from the
 * log. Used by one thread at a time.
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

    private final FetchBuffers buffers;
    private final Isolation isolation;
    private ByteBuffer out = NONE;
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

    private long segmentOffset;
    private LongToIntFunction epochs = offset -> RecordBatch.NO_PARTITION_LEADER_EPOCH;
    private int epoch;
    private boolean usesAppendTime;
    private TimestampType batchType = TimestampType.CREATE_TIME;
    private long batchOffset;
    private int batchStart;
    private int batchCount;
    private long baseTimestamp;
    private long maxTimestamp;

    /** The entry that is being converted, and the index of its next byte. */
    private ByteBuffer entry = out;

    private int at;

    FetchedRecords(FetchBuffers buffers, long fetchOffset, Isolation isolation) {
        this.isolation = isolation;
        this.buffers = buffers;
        this.fetchOffset = fetchOffset;
        nextOffset = fetchOffset;
        recordsEnd = fetchOffset;
    }

    /**
     * Sets how many bytes the batches may have in total.
     *
     * @param firstBytesMax the memory for a first record that is larger, or 0 to refuse such a
     *     record
     * @param endOffset where the partition ends for this isolation
     */
    void limit(int bytesMax, long firstBytesMax, long endOffset) {
        this.endOffset = endOffset;
        this.bytesMax = bytesMax;
        this.firstBytesMax = firstBytesMax;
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

    int bytes() {
        return out.position();
    }

    /** Whether an entry was refused because it did not fit. */
    boolean isFull() {
        return isFull;
    }

    /** The memory that a first record needs if it was refused for lack of that, or else 0. */
    int oversizedBytes() {
        return oversizedBytes;
    }

    /** A fetch is charged for its bytes, so it must not keep a much larger buffer on the heap. */
    void trim() {
        if (!out.isDirect() && out.remaining() > out.position()) {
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
        if (batch.remaining() <= bytesWanted()) {
            if (batch.remaining() > out.remaining()) {
                growTo(bytes() + batch.remaining());
            }
            out.put(batch);
        }
    }

    private MemoryRecords emptyBatch() {
        var header = ByteBuffer.allocate(DefaultRecordBatch.RECORD_BATCH_OVERHEAD);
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
    }

    @Override
    public boolean offer(long offset, long appendedMillis, ByteBuffer bytes) {
        long topicOffset = segmentOffset + offset;
        if (topicOffset >= endOffset) {
            return false;
        }
        skipTo(topicOffset);
        int start = EntryHeader.bodyStart(offset, bytes);
        boolean isRecord = EntryHeader.isRecord(bytes);
        entry = bytes;
        at = start;
        int flags = isRecord ? bytes.get(at++) : 0;
        long negative = isRecord ? NegativeTimestamps.read(bytes, start) : NegativeTimestamps.NONE;
        boolean hasOwnTime = negative < 0 || (flags & RecordFormat.TIMESTAMP) != 0;
        long timestamp =
                negative < 0
                        ? negative
                        : hasOwnTime ? RecordFormat.timeAt(bytes, at) : appendedMillis;
        endBatchUnlessItSuits(
                timestamp,
                usesAppendTime && !hasOwnTime
                        ? TimestampType.LOG_APPEND_TIME
                        : TimestampType.CREATE_TIME);
        at +=
                Integer.bitCount(flags & (RecordFormat.TIMESTAMP | RecordFormat.NOT_BEFORE))
                        * Long.BYTES;
        int keyLength = (flags & RecordFormat.KEY) == 0 ? -1 : varint();
        int keyAt = at;
        at += Math.max(0, keyLength);
        int headerCount = (flags & RecordFormat.HEADERS) == 0 ? 0 : varint();
        if (negative < 0) {
            measureHeaders(1);
            headerCount--;
        }
        int headersAt = at;
        int headerBytes = measureHeaders(headerCount);
        int valueAt = at;
        int valueLength = (flags & RecordFormat.NULL_VALUE) == 0 ? bytes.limit() - valueAt : -1;

        long timestampDelta = timestamp - (batchCount == 0 ? baseOf(timestamp) : baseTimestamp);
        int offsetDelta = batchCount == 0 ? 0 : (int) (topicOffset - batchOffset);
        int bodyBytes =
                1
                        + ByteUtils.sizeOfVarlong(timestampDelta)
                        + ByteUtils.sizeOfVarint(offsetDelta)
                        + sizeOf(keyLength)
                        + sizeOf(valueLength)
                        + ByteUtils.sizeOfVarint(headerCount)
                        + headerBytes;
        if (!makeRoom(sizeOf(bodyBytes), timestamp)) {
            return false;
        }
        ByteUtils.writeVarint(bodyBytes, out);
        out.put((byte) 0);
        ByteUtils.writeVarlong(timestampDelta, out);
        ByteUtils.writeVarint(offsetDelta, out);
        put(keyAt, keyLength);
        put(valueAt, valueLength);
        ByteUtils.writeVarint(headerCount, out);
        at = headersAt;
        putHeaders(headerCount);
        maxTimestamp = Math.max(maxTimestamp, timestamp);
        batchCount++;
        recordsEnd = ++nextOffset;
        return true;
    }

    /**
     * All records of a batch with the time of the append have the same one. The timestamp -1 is no
     * base for others, because some clients read it as none.
     */
    private void endBatchUnlessItSuits(long timestamp, TimestampType type) {
        boolean allowsDelta =
                type == TimestampType.CREATE_TIME && timestamp >= 0 && baseTimestamp >= 0;
        if (type != batchType || (baseOf(timestamp) != baseTimestamp && !allowsDelta)) {
            endBatch();
            batchType = type;
        }
    }

    /** A batch cannot start before 1970, but the deltas of its records may be negative. */
    private static long baseOf(long timestamp) {
        return timestamp < RecordBatch.NO_TIMESTAMP ? 0 : timestamp;
    }

    private boolean makeRoom(int recordBytes, long timestamp) {
        int needed = recordBytes + (batchCount == 0 ? DefaultRecordBatch.RECORD_BATCH_OVERHEAD : 0);

        boolean isFirst = firstBytesMax > 0 && out.position() == 0;
        if (isFirst && needed > firstBytesMax) {
            oversizedBytes = needed;
            return false;
        }
        if (!isFirst && needed > bytesMax - out.position()) {
            isFull = true;
            return false;
        }
        if (needed > out.remaining()) {
            // The remaining records are probably about as large as this one.
            long expected =
                    out.position()
                            + needed
                            + (endOffset - nextOffset) * (recordBytes + recordBytes / 8 + 4);
            int roomy = (int) Math.min(bytesMax, Math.max(expected, 2L * out.capacity()));
            growTo(Math.max(out.position() + needed, roomy));
        }
        if (batchCount == 0) {
            batchOffset = nextOffset;
            batchStart = out.position();
            out.position(batchStart + DefaultRecordBatch.RECORD_BATCH_OVERHEAD);
            baseTimestamp = baseOf(timestamp);
            maxTimestamp = RecordBatch.NO_TIMESTAMP;
        }
        return true;
    }

    private void growTo(int capacity) {
        ByteBuffer full = out;
        out = buffers.take(capacity).put(full.slice(0, full.position()));
        buffers.giveBack(full);
    }

    private void endBatch() {
        if (batchCount == 0) {
            return;
        }
        int size = out.position() - batchStart;
        DefaultRecordBatch.writeHeader(
                out.slice(batchStart, size),
                batchOffset,
                (int) ((endsWithMarker() ? recordsEnd : nextOffset) - 1 - batchOffset),
                size,
                RecordBatch.CURRENT_MAGIC_VALUE,
                CompressionType.NONE,
                batchType,
                baseTimestamp,
                maxTimestamp,
                RecordBatch.NO_PRODUCER_ID,
                RecordBatch.NO_PRODUCER_EPOCH,
                RecordBatch.NO_SEQUENCE,
                false,
                false,
                false,
                epoch,
                batchCount);
        batchCount = 0;
    }

    /** Skips the entry's headers, and returns the size that they have in Kafka's format. */
    private int measureHeaders(int count) {
        int bytes = 0;
        for (int i = 0; i < count; i++) {
            int nameLength = varint();
            at += nameLength;
            int valueLength = varint() - 1;
            at += Math.max(0, valueLength);
            bytes += sizeOf(nameLength) + sizeOf(valueLength);
        }
        return bytes;
    }

    private void putHeaders(int count) {
        for (int i = 0; i < count; i++) {
            int nameLength = varint();
            put(at, nameLength);
            at += nameLength;
            int valueLength = varint() - 1;
            put(at, valueLength);
            at += Math.max(0, valueLength);
        }
    }

    /** Writes a length and that many bytes of the entry; -1 stands for null. */
    private void put(int from, int length) {
        ByteUtils.writeVarint(length, out);
        if (length > 0) {
            out.put(out.position(), entry, from, length).position(out.position() + length);
        }
    }

    private static int sizeOf(int length) {
        return ByteUtils.sizeOfVarint(length) + Math.max(0, length);
    }

    private int varint() {
        int value = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = entry.get(at++);
            value |= (next & 0x7f) << shift;
            if (next >= 0) {
                return value;
            }
        }
    }
}
