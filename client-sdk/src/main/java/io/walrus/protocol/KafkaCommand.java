package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.util.List;

/** A request about Kafka's consumer groups. */
public sealed interface KafkaCommand extends Command.OnRecords
        permits KafkaCommand.KafkaGroup,
                KafkaCommand.KafkaReaders,
                KafkaCommand.KafkaConfigs,
                KafkaCommand.KafkaOffsets,
                KafkaCommand.KafkaStore,
                RecordCommand.Commits,
                RecordCommand.KafkaGroups {

    /**
     * Describes one of the groups that {@link RecordCommand.KafkaGroups} lists. Only nodes may send
     * it.
     *
     * <p>The payload is its name, and the JSON reply has its state and {@code members}.
     */
    record KafkaGroup(String topic, String group) implements KafkaCommand {
        public KafkaGroup {
            TopicName.check(topic);
        }
    }

    /**
     * Returns a JSON object with the state of each Kafka consumer group that subscribes to a topic
     * or has committed offsets in it.
     *
     * <p>Maps each Kafka consumer group that subscribes to the topic, or has committed offsets in
     * it, to its {@code state}, {@code group_protocol}, {@code assignor} and {@code member_count}.
     * These are absent if the coordinator has no Kafka port or cannot write.
     */
    record KafkaReaders(String topic) implements KafkaCommand {
        public KafkaReaders {
            TopicName.check(topic);
        }
    }

    /**
     * Changes the committed offsets of one Kafka consumer group in a topic, all at once.
     *
     * <p>The payload is a JSON object with the {@code group}, the {@code topic_id}, the {@code
     * offsets} as {@code [partition, offset, metadata]}, and an {@code action}. {@code MOVE} and
     * {@code DELETE} fail with {@code BAD_REQUEST} while the group has members, or an open
     * transaction can change the offsets. {@code RESTORE} applies only to a topic of an unfinished
     * restore.
     */
    record KafkaOffsets(String topic, Buffer change) implements KafkaCommand {
        public KafkaOffsets {
            TopicName.check(topic);
        }
    }

    /**
     * Passes a {@link KafkaOffsets} request to the group's coordinator. Only nodes may send it.
     *
     * @param topic the group's partition of the internal offsets topic
     */
    record KafkaStore(String topic, KafkaOffsets offsets) implements KafkaCommand {
        public KafkaStore {
            TopicName.check(topic);
        }
    }

    /**
     * Reads or changes the configs of Kafka consumer groups in one partition of the internal
     * offsets topic. Only nodes may send it.
     *
     * <p>The only entry is a JSON object with a {@code group} and its {@code changes}, in which
     * null deletes a config. The reply has the group's {@code "configs"} and the {@code "topics"}
     * of its offsets. Without a group, it lists the {@code groups} that have configs.
     *
     * @param entries one JSON object
     */
    record KafkaConfigs(String topic, List<Buffer> entries) implements KafkaCommand {
        public KafkaConfigs {
            TopicName.check(topic);
            entries = List.copyOf(entries);
            if (entries.size() != 1) {
                throw new IllegalArgumentException("expected 1 entry, got " + entries.size());
            }
        }
    }
}
