package io.walrus.node.segment.compaction;

import io.walrus.metadata.Compacted;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.packed.PackedSegment;
import io.walrus.node.storage.packed.PackedWriter;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Copies the survivors of a run of segments into one packed segment. A reader's thread must not
 * block, so each step collects them in a buffer first. One step uses this class at a time.
 *
 * <p>Each part starts a new block, so that a damaged block affects only one original segment.
 */
final class RunWriter {

    /** In the buffer, each entry follows its offset, its time and its length. */
    private static final int PREFIX_BYTES = 2 * Long.BYTES + Integer.BYTES;

    private final List<SegmentMetadata> inputs;
    private final ObsoleteRecords obsolete;
    private final PackedWriter writer;
    private final boolean keepsHeaders;
    private final long baseOffset;

    /** The offsets in the output at which the parts that have survivors begin. */
    private final NavigableSet<Long> usedParts = new TreeSet<>();

    private ByteBuffer buffer = ByteBuffer.allocate(0);
    private long records;
    private long tombstones;

    /**
     * @param keepsHeaders whether every entry must keep its producer and its transaction
     */
    RunWriter(
            List<SegmentMetadata> inputs,
            ObsoleteRecords obsolete,
            PackedWriter writer,
            boolean keepsHeaders) {
        this.keepsHeaders = keepsHeaders;
        this.inputs = inputs;
        this.obsolete = obsolete;
        this.writer = writer;
        this.baseOffset = inputs.get(0).baseOffset().orElseThrow();
    }

    /**
     * Returns the batch for the next input. It may block.
     *
     * @param storedShare see {@link PackedWriter#beginInput}
     * @param blocks this node's copy of the input, if it has a packed one
     * @param isCommitted tests the number of a transaction
     */
    SegmentScanner.Batch survivorsOf(
            SegmentMetadata input,
            double storedShare,
            @Nullable PackedSegment blocks,
            LongPredicate isCommitted) {
        writer.beginInput(storedShare);
        return new Survivors(input, blocks, isCommitted);
    }

    /**
     * Describes the output.
     *
     * @param keptParts the numbers of the parts that stay even without survivors
     */
    Compacted compacted(long generation, Set<Integer> keptParts) {
        for (SegmentMetadata input : inputs) {
            input.parts().stream()
                    .filter(part -> keptParts.contains(part.number()))
                    .forEach(part -> usedParts.add(shiftOf(input) + part.start()));
        }
        return new Compacted(
                generation,
                records,
                tombstones,
                Compacted.partsOf(inputs, (start, end) -> !usedParts.subSet(start, end).isEmpty()));
    }

    /** Describes an output that keeps all parts. */
    Compacted merged(long generation) {
        return new Compacted(
                generation,
                records,
                tombstones,
                Compacted.partsOf(inputs, (start, end) -> true),
                inputs.stream().noneMatch(SegmentMetadata::isCleaned));
    }

    private long shiftOf(SegmentMetadata input) {
        return input.baseOffset().orElseThrow() - baseOffset;
    }

    private final class Survivors implements SegmentScanner.Batch {

        private final LongUnaryOperator nextSurvivor;
        private final long shift;
        private final List<Compacted.Part> parts;
        private final @Nullable PackedSegment blocks;
        private final LongPredicate isCommitted;
        private int nextPart;
        private long lastOffset;
        private long needed = -1;

        Survivors(
                SegmentMetadata input, @Nullable PackedSegment blocks, LongPredicate isCommitted) {
            this.blocks = blocks;
            this.isCommitted = isCommitted;
            this.nextSurvivor = obsolete.nextSurvivorIn(input);
            this.shift = shiftOf(input);
            this.parts = input.parts();
        }

        @Override
        public boolean needsStoredEntries() {
            return keepsHeaders;
        }

        @Override
        public long nextNeeded(long index) {
            if (needed < index) {
                needed = nextSurvivor.applyAsLong(index);
            }
            return needed;
        }

        @Override
        public void add(long index, long offset, long appendedMillis, ByteBuffer stored) {
            if (nextNeeded(index) != index || isHidden(offset, stored)) {
                return;
            }
            records++;
            tombstones +=
                    SegmentScanner.isTombstone(SegmentScanner.flagsOf(offset, stored)) ? 1 : 0;
            int length = stored.remaining();
            makeRoom(PREFIX_BYTES + length);
            buffer.putLong(shift + offset).putLong(appendedMillis).putInt(length);
            buffer.put(buffer.position(), stored, stored.position(), length);
            buffer.position(buffer.position() + length);
        }

        @Override
        public long flush(Runnable afterEntry) {
            int end = buffer.position();
            int at = 0;
            while (at < end) {
                long offset = buffer.limit(end).position(at).getLong();
                long appendedMillis = buffer.getLong();
                at += PREFIX_BYTES + buffer.getInt();
                enterPartOf(offset - shift);
                writer.add(offset, appendedMillis, buffer.limit(at));
                afterEntry.run();
            }
            buffer.clear();
            return end;
        }

        private boolean isHidden(long offset, ByteBuffer stored) {
            return EntryHeader.isTransactional(stored)
                    && (EntryHeader.isMarker(stored)
                            || !isCommitted.test(EntryHeader.transactionOf(offset, stored)));
        }

        private void enterPartOf(long offset) {
            int before = nextPart;
            while (nextPart < parts.size() && parts.get(nextPart).start() <= offset) {
                nextPart++;
            }
            if (nextPart > before) {
                usedParts.add(shift + parts.get(nextPart - 1).start());
                // Parts that were already compressed together would grow if they were separated.
                if (before > 0 && (blocks == null || !blocks.sharesBlock(lastOffset, offset))) {
                    writer.writeBlock();
                }
            }
            lastOffset = offset;
        }

        private void makeRoom(int bytes) {
            if (buffer.remaining() < bytes) {
                int used = buffer.position();
                int capacity = Math.max(used + bytes, used + used / 2);
                buffer = ByteBuffer.wrap(Arrays.copyOf(buffer.array(), capacity)).position(used);
            }
        }
    }
}
