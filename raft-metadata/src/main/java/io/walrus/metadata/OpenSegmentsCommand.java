package io.walrus.metadata;

import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A change to the open segments of many partitions. Each segment is identified by its partition's
 * stored name and its epoch, and is skipped unless it is still open at that epoch. Only the view
 * shows which segments have changed.
 */
public sealed interface OpenSegmentsCommand extends MetadataCommand.OfSegments {
    /** This many segments fit into one proposal, even with the longest names. */
    int SEGMENTS_MAX = 2_048;

    /** Returns the stored names of the partitions that this command can change. */
    Stream<String> partitions();

    @Override
    default int featureLevel() {
        return FeatureLevel.RECOVERY;
    }

    /**
     * Does what {@link BeginSeal} does, for segments of a node whose lease has expired. Segments
     * that another node leads are skipped.
     */
    record TakeOver(int nodeId, List<Move> moves) implements OpenSegmentsCommand {
        public TakeOver {
            moves = List.copyOf(moves);
        }

        @Override
        public Stream<String> partitions() {
            return moves.stream().flatMap(move -> move.epochs().keySet().stream());
        }
    }

    /** The segments of a {@link TakeOver} whose successors have the same placement. */
    record Move(Placement next, SortedMap<String, Long> epochs) {
        public Move {
            Objects.requireNonNull(next, "next");
            epochs = copyOf(epochs);
        }
    }

    /** Does what {@link UseSegment} does, for each of the segments. */
    record UseSegments(SortedMap<String, Long> epochs) implements OpenSegmentsCommand {
        public UseSegments {
            epochs = copyOf(epochs);
        }

        @Override
        public Stream<String> partitions() {
            return epochs.keySet().stream();
        }
    }

    private static SortedMap<String, Long> copyOf(SortedMap<String, Long> epochs) {
        epochs.values().forEach(epoch -> Objects.requireNonNull(epoch, "epoch"));
        return Collections.unmodifiableSortedMap(new TreeMap<>(epochs));
    }
}
