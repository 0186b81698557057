package io.walrus.internal;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Partition;
import org.jspecify.annotations.Nullable;

/** Sets or removes one item of a Kafka group's state. The latest record for an item wins. */
@SuppressWarnings("exports")
public sealed interface KafkaGroupRecord
        permits CommittedOffset,
                KafkaGroupRecord.OffsetRemoved,
                KafkaGroupRecord.Membership,
                KafkaGroupRecord.Config,
                KafkaGroupRecord.Creator,
                KafkaGroupRecord.Pending,
                KafkaGroupRecord.Ended {

    String group();

    /** Removes a committed offset. */
    record OffsetRemoved(String group, Partition partition) implements KafkaGroupRecord {}

    /**
     * A record of Kafka's group coordinator about members or assignments, in Kafka's own versioned
     * encoding.
     *
     * @param value null to remove the key
     */
    record Membership(String group, Buffer key, @Nullable Buffer value)
            implements KafkaGroupRecord {}

    /**
     * One of Kafka's group configs, such as {@code consumer.session.timeout.ms}.
     *
     * @param value null to return to the default
     */
    record Config(String group, String name, @Nullable String value) implements KafkaGroupRecord {}

    /** The user whose share of the coordinator's limits the group counts towards. */
    record Creator(String group, String user) implements KafkaGroupRecord {}

    /** An offset that takes effect only if its transaction commits. */
    record Pending(long transaction, CommittedOffset offset) implements KafkaGroupRecord {
        @Override
        public String group() {
            return offset.group();
        }
    }

    /** Applies or discards the pending offsets of a transaction in all groups, so it names none. */
    record Ended(long transaction, boolean commits) implements KafkaGroupRecord {
        @Override
        public String group() {
            return "";
        }
    }
}
