package io.walrus.metadata;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A step of one pass of compaction over the partition with the given id. All require {@link
 * FeatureLevel#RECOVERY}.
 */
public sealed interface CompactionCommand extends MetadataCommand.OfSegments {

    /** Returns the stored name of the partition. */
    String topic();

    long topicId();

    /** Returns the number of the pass, which the segments that it writes have as generation. */
    long generation();

    @Override
    default Optional<String> about() {
        return Optional.of(topic());
    }

    @Override
    default int featureLevel() {
        return FeatureLevel.RECOVERY;
    }

    /**
     * Begins a pass, and fences all earlier ones. The command is refused unless the generation is
     * the next one. Below {@link FeatureLevel#SAFEGUARDS}, compaction must also be enabled. Only a
     * proposer that sees its own proposal applied may write that generation.
     */
    record BeginCompaction(String topic, long topicId, long generation)
            implements CompactionCommand {
        public BeginCompaction {
            Objects.requireNonNull(topic, "topic");
        }
    }

    /**
     * Atomically replaces neighbouring sealed segments with their compacted form. The command is
     * refused if the pass is not running, compaction was turned off, or an input was changed, given
     * up or removed.
     *
     * @param inputs the replaced segments, in order and without a gap
     * @param holders the stores that have the whole output, at least a majority of the topic's
     *     replica count
     * @param compacted its parts come from {@link Compacted#partsOf}
     * @param size the size of the survivors. The segment gets its bytes, but keeps the times of the
     *     inputs, and counts its holes among the entries
     */
    record PublishCompacted(
            String topic,
            long topicId,
            List<Input> inputs,
            List<Replica> holders,
            Compacted compacted,
            SegmentSize size)
            implements CompactionCommand {
        public PublishCompacted {
            Objects.requireNonNull(topic, "topic");
            Objects.requireNonNull(compacted, "compacted");
            Objects.requireNonNull(size, "size");
            inputs = List.copyOf(inputs);
            holders = List.copyOf(holders);
            if (inputs.isEmpty()) {
                throw new IllegalArgumentException("a compacted segment must have an input");
            }
        }

        @Override
        public long generation() {
            return compacted.generation();
        }

        @Override
        public int featureLevel() {
            return compacted.isMergeOnly() ? FeatureLevel.SAFEGUARDS : FeatureLevel.RECOVERY;
        }
    }

    /**
     * Stops reads by place in sealed segments until the running pass ends. The positions that
     * readers report after this command are therefore still true when {@link EndCompaction} is
     * applied.
     */
    record BeginRenumbering(String topic, long topicId, long generation)
            implements CompactionCommand {
        public BeginRenumbering {
            Objects.requireNonNull(topic, "topic");
        }
    }

    /**
     * Ends a pass, whether or not it succeeded. After {@link BeginRenumbering}, it also joins old
     * parts, except where a cursor or a group is.
     *
     * @param cleanedOffset the topic offset below which the pass has left one record per key, or 0
     *     if it failed
     * @param millis the current time, in milliseconds since 1970
     * @param inUse the places that the shared cursor and each group still refer to
     */
    record EndCompaction(
            String topic,
            long topicId,
            long generation,
            long cleanedOffset,
            long millis,
            List<InUse> inUse)
            implements CompactionCommand {
        public EndCompaction {
            Objects.requireNonNull(topic, "topic");
            inUse = List.copyOf(inUse);
        }
    }

    /** A segment as the pass has read it. */
    record Input(int number, long generation) {
        public static Input of(SegmentMetadata segment) {
            return new Input(segment.number(), segment.generation());
        }
    }

    /**
     * The places that must keep their meaning for a reader.
     *
     * @param first the segment number of its oldest unfinished entry
     * @param last the segment number of the next entry that it will read
     */
    record InUse(int first, int last) {
        /** Protects all places, for a group whose position is unknown. */
        public static final InUse EVERYTHING = new InUse(1, Integer.MAX_VALUE);
    }
}
