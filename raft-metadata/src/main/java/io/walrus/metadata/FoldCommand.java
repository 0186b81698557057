package io.walrus.metadata;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Joins offloaded segments into one whose copy is a manifest, or divides such a segment again. The
 * objects with the entries, which are its <em>pieces</em>, stay as they are.
 *
 * <p>The new segments are {@linkplain Compacted#isMergeOnly merged} ones, and take the partition's
 * next generation. Folding and unfolding a manifest are therefore refused during a pass of
 * compaction.
 */
public sealed interface FoldCommand extends MetadataCommand {
    /** Returns the folded segment, which has the number of its first piece. */
    SegmentId segment();

    /** Returns the key of its manifest. */
    String key();

    @Override
    default Optional<String> about() {
        return Optional.of(segment().topic());
    }

    @Override
    default int featureLevel() {
        return FeatureLevel.SAFEGUARDS;
    }

    /**
     * Publishes the upload of a manifest. It is refused if that was abandoned, or an input has
     * changed.
     *
     * @param inputs the replaced segments, in order and without a gap
     * @param copies the result of {@link #copyOf} for each input that is not empty
     */
    record Fold(
            SegmentId segment,
            String key,
            int manifestBytes,
            List<CompactionCommand.Input> inputs,
            List<RemoteCopy> copies)
            implements FoldCommand {
        public Fold {
            Objects.requireNonNull(segment, "segment");
            Objects.requireNonNull(key, "key");
            inputs = List.copyOf(inputs);
            copies = List.copyOf(copies);
            if (inputs.isEmpty()) {
                throw new IllegalArgumentException("a folded segment must have an input");
            }
        }

        /**
         * Returns the command for a run of segments as they are in this state of their partition.
         */
        public static Fold of(
                TopicMetadata topic, List<SegmentMetadata> run, String key, int manifestBytes) {
            return new Fold(
                    new SegmentId(topic.name(), run.get(0).number()),
                    key,
                    manifestBytes,
                    run.stream().map(CompactionCommand.Input::of).toList(),
                    FoldCommands.copiesOf(topic, run));
        }

        /** Returns whether a segment can be an input. The first input must also have entries. */
        public static boolean accepts(TopicMetadata topic, SegmentMetadata segment) {
            return (segment.isSealedEmpty() || segment.isOffloaded())
                    && FoldCommands.canBeListed(topic, segment);
        }

        /**
         * Returns an input's copy, with the aborted transactions that the checkpoint will forget.
         */
        public static RemoteCopy copyOf(TopicMetadata topic, SegmentMetadata input) {
            RemoteCopy copy = input.remote().orElseThrow();
            if (input.generation() > 0) {
                return copy;
            }
            List<Long> aborted =
                    topic.transactions().stream()
                            .flatMap(known -> known.aborted().stream())
                            .filter(
                                    one ->
                                            one.first() <= input.number()
                                                    && input.number() < one.end())
                            .map(TransactionCheckpoint.Aborted::transaction)
                            .toList();
            return new RemoteCopy(
                    copy.key(),
                    copy.isManifest(),
                    copy.bytes(),
                    copy.tailBytes(),
                    copy.records(),
                    copy.timestampMillisMax(),
                    aborted,
                    copy.isMissing());
        }
    }

    /**
     * Replaces a folded segment that is marked as missing with an intact one for each piece, so
     * that readers can mark only the bad pieces. Like the return of a replica, this ends a loss.
     *
     * <p>A missing segment that was merged before its upload is replaced with {@linkplain
     * RemoteCopy#isSlice slices} of its object instead. Only the damaged ones stay missing or given
     * up. That ends a running pass of compaction.
     */
    record Unfold(SegmentId segment, String key, List<Output> outputs) implements FoldCommand {
        public Unfold {
            Objects.requireNonNull(segment, "segment");
            Objects.requireNonNull(key, "key");
            outputs = List.copyOf(outputs);
        }

        @Override
        public int featureLevel() {
            return hasSlices() ? FeatureLevel.OWNERSHIP : FeatureLevel.SAFEGUARDS;
        }

        boolean hasSlices() {
            return outputs.stream().anyMatch(output -> output.copy().isSlice());
        }
    }

    /**
     * A segment that results from unfolding. It has all parts up to the next one's number. Its key
     * omits the location of an attached manifest.
     */
    record Output(int number, SegmentSize size, RemoteCopy copy) {
        public Output {
            Objects.requireNonNull(size, "size");
            Objects.requireNonNull(copy, "copy");
        }
    }
}
