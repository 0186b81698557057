package io.walrus.metadata;

import java.util.Objects;
import java.util.Optional;

/** Begins, checkpoints or ends a {@link Delegation}. */
public sealed interface DelegationCommand extends MetadataCommand.OfCursors {

    /**
     * Returns the segment of the coordinator's partition, which must still be open. A former
     * coordinator therefore cannot end a delegation whose cursor its successor has moved.
     */
    SegmentId term();

    /** Returns the cursor that is delegated. */
    Delegation.Cursor cursor();

    @Override
    default Optional<String> about() {
        return Optional.of(cursor().topic());
    }

    @Override
    default int featureLevel() {
        return FeatureLevel.RECOVERY;
    }

    /** Delegates a cursor, if it exists and is not delegated yet. */
    record DelegateCursor(SegmentId term, Delegation.Cursor cursor) implements DelegationCommand {
        public DelegateCursor {
            Objects.requireNonNull(term, "term");
            Objects.requireNonNull(cursor, "cursor");
        }
    }

    /**
     * Raises the offset of a delegated cursor, unless the delegation with that number has ended.
     *
     * @param ends whether this is the final offset, which ends the delegation
     */
    record CheckpointDelegation(
            SegmentId term, Delegation.Cursor cursor, long number, long offset, boolean ends)
            implements DelegationCommand {
        public CheckpointDelegation {
            Objects.requireNonNull(term, "term");
            Objects.requireNonNull(cursor, "cursor");
        }
    }
}
