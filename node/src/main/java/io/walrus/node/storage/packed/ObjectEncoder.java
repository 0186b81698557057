package io.walrus.node.storage.packed;

import io.walrus.internal.BatchCodec;
import io.walrus.internal.WholeBatch;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.metadata.TransactionCheckpoint.Status;
import io.walrus.node.storage.engine.BatchVisitor;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.SegmentSummary;
import io.walrus.wal.Wal;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Turns this node's copy of a sealed segment into the bytes of its object, about one block per
 * step. Blocks of format 2 are passed on as they are, and any other form is encoded in memory.
 *
 * <p>One thread at a time. {@link #step} blocks, and belongs on a storage worker.
 */
public final class ObjectEncoder {

    private final PackedSegments packed;
    private final StoredLog log;
    private final BlockSource.InLog source;
    private final StoredSegment segment;
    private final TopicMetadata topic;
    private final SegmentMetadata row;
    private final long count;
    private final Optional<SegmentSummary> summary;
    private final boolean hasTransactions;
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();

    /** Null if the stored blocks are passed on. */
    private final @Nullable PackedWriter writer;

    /** The disk space of the local copy, as a share of its uncompressed size. */
    private final double storedShare;

    /** A segment without a recorded size counts as uncompressed until its first batch. */
    private boolean assumesPlainInput;

    private long nextBlock;
    private long nextOffset;
    private long entryBytes;
    private long hiddenEntries;
    private long bytes;
    private int tailBytes;
    private Optional<PackedIndex> index = Optional.empty();

    ObjectEncoder(
            Wal wal,
            PackedSegments packed,
            TopicMetadata topic,
            int number,
            Optional<SegmentSummary> summary) {
        this.packed = packed;
        this.log = new StoredLog(wal, packed);
        this.topic = topic;
        this.segment = StoredSegment.of(topic, number);
        this.source = new BlockSource.InLog(wal, SegmentStreams.packedStreamOf(segment));
        this.row = topic.segment(number).orElseThrow();
        this.count = row.count().orElseThrow();
        this.summary = summary;
        this.hasTransactions =
                summary.filter(all -> all.transactions().prefix(number, 0).count() > 0).isPresent();
        PackedSegment blocks = packed.find(segment);
        long plainBytes =
                row.size().isEmpty() && blocks != null ? blocks.size().bytes() : logicalBytes();
        this.storedShare =
                Math.min(1, (double) packed.storedBytes(segment) / Math.max(1, plainBytes));
        this.assumesPlainInput = plainBytes == 0;
        this.writer =
                hasUsableBlocks()
                        ? null
                        : packed.writerTo(
                                this::emit,
                                segment,
                                count,
                                TopicSettings.isCompressionEnabled(topic.settings()));
        if (writer != null) {
            writer.beginInput(storedShare);
        }
    }

    /** Does the next step, and returns roughly how many bytes of the disk it has read. */
    public long step() {
        return writer == null ? copyBlock() : encodeBlock(writer);
    }

    /** Releases the memory of an unfinished object. Does not block. */
    public void abort() {
        if (writer != null) {
            writer.abort();
        }
    }

    public boolean isFinished() {
        return index.isPresent();
    }

    /** The offset at which the next step reads entries, or 0 if it reads stored blocks. */
    public long nextOffset() {
        return nextOffset;
    }

    public int pendingBytes() {
        return output.size();
    }

    /** Returns the bytes that were produced since the last call. */
    public byte[] take() {
        byte[] taken = output.toByteArray();
        output.reset();
        return taken;
    }

    /** Describes the finished object. */
    public RemoteCopy copyAt(String key) {
        long timestampMillisMax =
                index.orElseThrow().rows().stream()
                        .mapToLong(PackedIndex.Row::timestampMillisMax)
                        .reduce(-1, Math::max);
        return RemoteCopy.of(
                key, bytes, tailBytes, row.records() - hiddenEntries, timestampMillisMax);
    }

    /** The size of the finished object's entries. */
    public SegmentSize size() {
        return index.orElseThrow().size(count);
    }

    private boolean hasUsableBlocks() {
        PackedSegment blocks = packed.find(segment);
        return blocks != null
                && blocks.storesSummary()
                && blocks.count() == count
                && (summary.isEmpty() || blocks.summary().isPresent());
    }

    private long copyBlock() {
        StoredBlock block = source.read(nextBlock++);
        if (hasTransactions && block.kind() == StoredBlock.ENTRIES) {
            PackedBlock.decode(block)
                    .visit(
                            0,
                            (offset, millis, stored) -> {
                                countIfHidden(offset, stored);
                                return true;
                            });
        }
        emit(block);
        return block.bytes().length;
    }

    private long encodeBlock(PackedWriter out) {
        if (nextOffset >= count) {
            out.describeOriginal(logicalBytes(), summary);
            if (segment.generation() > 0) {
                source.index().readCrossingTransactions().ifPresent(out::describeRewritten);
            }
            out.finish();
            return 0;
        }
        long from = nextOffset;
        int blocks = out.blockCount();
        entryBytes = 0;
        var visitor =
                new BatchVisitor() {
                    @Override
                    public boolean visit(long offset, long millis, ByteBuffer stored) {
                        return add(out, offset, millis, stored) && out.blockCount() == blocks;
                    }

                    @Override
                    public Choice visitBatch(
                            long offset, long millis, long[] transactions, WholeBatch batch) {
                        if (assumesPlainInput && batch.codec() != BatchCodec.NONE) {
                            assumesPlainInput = false;
                            out.beginInput(0);
                        }
                        return Choice.EXPAND;
                    }
                };
        long resume = log.visit(segment, from, visitor);
        if (segment.generation() > 0) {
            nextOffset = resume;
        }
        if (nextOffset == from) {
            throw incomplete();
        }
        return (long) (entryBytes * storedShare);
    }

    private boolean add(PackedWriter out, long offset, long millis, ByteBuffer stored) {
        if (offset != nextOffset && segment.generation() == 0) {
            throw incomplete();
        }
        countIfHidden(offset, stored);
        entryBytes += stored.remaining();
        out.add(offset, millis, stored);
        nextOffset = offset + 1;
        return nextOffset < count;
    }

    private void countIfHidden(long offset, ByteBuffer stored) {
        if (hasTransactions
                && EntryHeader.isTransactional(stored)
                && (EntryHeader.isMarker(stored)
                        || isAborted(EntryHeader.transactionOf(offset, stored)))) {
            hiddenEntries++;
        }
    }

    private boolean isAborted(long transaction) {
        return summary.orElseThrow()
                        .transactions()
                        .statusOf(transaction, topic.transactions(), segment.number())
                == Status.ABORTED;
    }

    private void emit(StoredBlock block) {
        output.writeBytes(block.bytes());
        bytes += block.bytes().length;
        if (block.kind() == StoredBlock.SUMMARY || block.kind() == StoredBlock.INDEX) {
            tailBytes += block.bytes().length;
        }
        if (block.kind() == StoredBlock.INDEX) {
            index = Optional.of(PackedIndex.decode(block));
        }
    }

    private long logicalBytes() {
        return row.size().map(SegmentSize::bytes).orElse(0L);
    }

    private SegmentStateException incomplete() {
        return new SegmentStateException(
                "expected %d entries in %s, found %d".formatted(count, segment, nextOffset));
    }
}
