package io.walrus.metadata;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** A change to the {@link TransactionCheckpoint} of the partition with the given id. */
public sealed interface TransactionChange extends MetadataCommand.OfSegments {

    /** Returns the stored name of the partition. */
    String topic();

    long topicId();

    @Override
    default Optional<String> about() {
        return Optional.of(topic());
    }

    @Override
    default int featureLevel() {
        return FeatureLevel.RECOVERY;
    }

    /**
     * Extends the checkpoint, which lets the following segment accept transactional entries. It is
     * refused if the checkpoint has moved since the proposer saw it.
     *
     * @param source the first segment that the checkpoint does not cover, or 0 if there is no
     *     checkpoint
     * @param through the last segment that it covers afterwards
     * @param unfinished the transactions without a marker in the source, oldest first; empty if
     *     that segment was given up or removed
     */
    record CarryTransactions(
            String topic,
            long topicId,
            int source,
            int through,
            Optional<List<TransactionCheckpoint.Open>> unfinished)
            implements TransactionChange {
        public CarryTransactions {
            Objects.requireNonNull(topic, "topic");
            unfinished = unfinished.map(List::copyOf);
        }
    }

    /** Records the outcome of a transaction, if the checkpoint has it as open. */
    record EndTransaction(String topic, long topicId, long transaction, boolean commits)
            implements TransactionChange {
        public EndTransaction {
            Objects.requireNonNull(topic, "topic");
        }
    }
}
