package io.walrus.metadata;

import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** A change to a topic's partitions or settings. All require {@link FeatureLevel#RECORDS}. */
public sealed interface PartitionCommand
        extends MetadataCommand.OfRecords, MetadataCommand.OfTopics {

    /** Returns the name of the topic, or the stored name of one partition. */
    String topic();

    @Override
    default Optional<String> about() {
        return Optional.of(topic());
    }

    /**
     * Creates a topic with all its partitions. An existing topic is left unchanged, which the
     * outcome reports with {@link Outcome.Applied#changed()}.
     *
     * @param placements the placement of each partition's first segment
     * @param replicas the target number of replicas, or 0 for the cluster default
     * @param retention the retention rule, or empty for the cluster default
     * @param settings see {@link TopicSettings}
     */
    record CreatePartitionedTopic(
            String topic,
            List<Placement> placements,
            int replicas,
            Optional<RetentionRule> retention,
            SortedMap<String, String> settings)
            implements PartitionCommand {
        public CreatePartitionedTopic {
            Objects.requireNonNull(topic, "topic");
            Objects.requireNonNull(retention, "retention");
            placements = List.copyOf(placements);
            requirePartitions(placements.size());
            Commands.requireReplicas(replicas);
            settings = TopicSettings.checked(settings);
        }
    }

    /**
     * Adds partitions to the topic with the given id. They inherit its replicas, retention, read
     * rule and settings, and each named cursor of partition 0 starts at their beginning. The
     * command changes nothing if the topic already has the resulting number of partitions, and is
     * refused if it has neither that number nor {@code from}.
     *
     * @param from the current number of partitions
     * @param placements the placement of each new partition's first segment
     */
    record AddPartitions(String topic, long topicId, int from, List<Placement> placements)
            implements PartitionCommand {
        public AddPartitions {
            Objects.requireNonNull(topic, "topic");
            placements = List.copyOf(placements);
            requirePartitions(from);
            requirePartitions(placements.size());
            requirePartitions(from + placements.size());
        }
    }

    /**
     * Sets and removes settings of the topic with the given id, and keeps the others. The command
     * is refused if the result exceeds the limits of {@link TopicSettings}.
     */
    record ChangeSettings(
            String topic, long topicId, SortedMap<String, String> set, SortedSet<String> removed)
            implements PartitionCommand {
        public ChangeSettings {
            Objects.requireNonNull(topic, "topic");
            set = Collections.unmodifiableSortedMap(new TreeMap<>(set));
            removed = Collections.unmodifiableSortedSet(new TreeSet<>(removed));
        }
    }

    /**
     * Raises the start offset of one partition, and changes nothing if it is already that high.
     * {@link RemoveSegments} can then remove the segments before it, whatever the retention rule.
     */
    record Trim(String topic, long topicId, TrimPoint start) implements PartitionCommand {
        public Trim {
            Objects.requireNonNull(topic, "topic");
            Objects.requireNonNull(start, "start");
        }
    }

    /**
     * Stores the producer checkpoint of one partition. The command changes nothing if the partition
     * has a checkpoint for the same segment or a later one.
     */
    record CheckpointProducers(String topic, long topicId, ProducerCheckpoint checkpoint)
            implements PartitionCommand {
        public CheckpointProducers {
            Objects.requireNonNull(topic, "topic");
            Objects.requireNonNull(checkpoint, "checkpoint");
        }

        /** Creates the command from a copy of the bytes. */
        public CheckpointProducers(String topic, long topicId, int segment, byte[] bytes) {
            this(topic, topicId, ProducerCheckpoint.of(segment, bytes));
        }
    }

    private static void requirePartitions(int count) {
        if (count < 1 || count > TopicName.PARTITIONS_MAX) {
            throw new IllegalArgumentException(
                    "the number of partitions must be between 1 and %d, got %d"
                            .formatted(TopicName.PARTITIONS_MAX, count));
        }
    }
}
