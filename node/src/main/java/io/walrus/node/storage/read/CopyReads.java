package io.walrus.node.storage.read;

import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.TimestampIndex;
import io.walrus.node.storage.read.ReadResult.Stop;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reads one copy of a segment: this node's own, or the one in the object store. Any thread may
 * call; nothing blocks.
 */
public interface CopyReads {

    /**
     * Offers the readable entries from an offset on to a sink.
     *
     * @return stops at {@link Stop#LIMIT} or {@link Stop#END_OF_SEGMENT}, or with {@link
     *     Stop#END_OF_TOPIC} before an open transaction. It fails only if the sink has taken
     *     nothing, so a damaged entry is reported by the read that starts at it
     */
    CompletionStage<ReadResult> read(StoredSegment segment, long offset, RecordSink sink);

    /**
     * The offset from which all entries were appended at or after a time, in milliseconds since
     * 1970. It is the end of what may be read if there are none.
     */
    CompletionStage<Long> offsetAtTime(StoredSegment segment, long epochMillis);

    /**
     * Looks up the first entry, from an offset on, whose timestamp is at least this. An entry
     * without a timestamp of its own counts with its append time.
     *
     * @return the entry's offset, or the segment's count if there is none; empty if the segment has
     *     no index here
     */
    CompletionStage<OptionalLong> offsetAtTimestamp(
            StoredSegment segment, long fromOffset, long timestampMillis);

    /**
     * Looks up a timestamp that no entry from an offset on exceeds, like {@link
     * #offsetAtTimestamp}. It is -1 if there are no such entries.
     */
    CompletionStage<OptionalLong> maxTimestamp(StoredSegment segment, long fromOffset);

    /** Combines {@link #offsetAtTimestamp} and {@link #maxTimestamp}. */
    default CompletionStage<Optional<TimestampIndex.Bounds>> timestampBounds(
            StoredSegment segment, long fromOffset, long timestampMillis) {
        return offsetAtTimestamp(segment, fromOffset, timestampMillis)
                .thenCombine(maxTimestamp(segment, fromOffset), CopyReads::boundsOf);
    }

    private static Optional<TimestampIndex.Bounds> boundsOf(
            OptionalLong offset, OptionalLong latest) {
        return offset.isEmpty() || latest.isEmpty()
                ? Optional.empty()
                : Optional.of(new TimestampIndex.Bounds(offset.getAsLong(), latest.getAsLong()));
    }

    /**
     * Looks up the first record with the latest timestamp in {@code [fromOffset, endOffset)}.
     *
     * @return empty if the segment has no index here, or its entries are too costly to read
     */
    default CompletionStage<Optional<TimestampIndex.Peak>> peakTimestamp(
            StoredSegment segment, long fromOffset, long endOffset) {
        return CompletableFuture.completedStage(Optional.empty());
    }

    /**
     * The offset of a numbered entry in a sealed segment, if it has that entry.
     *
     * @return fails with an {@link IllegalStateException} while that cannot be determined
     */
    CompletionStage<OptionalLong> find(StoredSegment segment, ProducerSequence mark);
}
