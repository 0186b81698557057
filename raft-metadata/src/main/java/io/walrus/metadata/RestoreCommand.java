package io.walrus.metadata;

import java.util.List;
import java.util.Objects;

/** A step of a restore from a backup. */
public sealed interface RestoreCommand extends MetadataCommand
        permits RestoreCommand.BeginTopicRestore,
                RestoreCommand.AbortRestore,
                OperationsCommand.BeginRestore,
                OperationsCommand.StagePartition,
                OperationsCommand.FinishRestore {

    /**
     * Begins a {@link PendingRestore} in a cluster that stays in use, and reserves the names and
     * new ids. The command is refused if one of the topics exists, or another restore is pending.
     *
     * @param partitions the number of partitions, including those with the state of groups
     */
    record BeginTopicRestore(String backupId, List<String> topics, int partitions)
            implements RestoreCommand {
        public BeginTopicRestore {
            Objects.requireNonNull(backupId, "backupId");
            topics = List.copyOf(topics);
            if (topics.isEmpty() || partitions < topics.size()) {
                throw new IllegalArgumentException(
                        "a restore must have a topic, and a partition for each, got %d topics and %d partitions"
                                .formatted(topics.size(), partitions));
            }
        }

        @Override
        public int featureLevel() {
            return FeatureLevel.RECOVERY;
        }
    }

    /** Abandons the pending restore of that backup, if any. The nodes then delete its entries. */
    record AbortRestore(String backupId) implements RestoreCommand {
        public AbortRestore {
            Objects.requireNonNull(backupId, "backupId");
        }

        @Override
        public int featureLevel() {
            return FeatureLevel.RECOVERY;
        }
    }
}
