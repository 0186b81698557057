package io.walrus.node.adapter.kafka.group;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.CommittedOffset;
import io.walrus.internal.KafkaGroupRecord;
import io.walrus.protocol.Partition;
import java.nio.ByteBuffer;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.LongFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordHelpers;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordSerde;
import org.apache.kafka.coordinator.group.OffsetAndMetadata;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;

/**
 * Converts between the records of Kafka's coordinator and the stored ones. Offsets have a format of
 * their own, so that nodes can read them without Kafka's classes.
 */
final class KafkaRecords {

    private static final GroupCoordinatorRecordSerde SERDE = new GroupCoordinatorRecordSerde();

    private KafkaRecords() {}

    static KafkaGroupRecord toStored(CoordinatorRecord record) {
        if (record.key() instanceof OffsetCommitKey key) {
            var partition = new Partition(key.topic(), key.partition());
            return record.value() != null
                            && record.value().message() instanceof OffsetCommitValue value
                    ? new CommittedOffset(
                            key.group(),
                            partition,
                            value.topicId().getLeastSignificantBits(),
                            value.offset(),
                            value.leaderEpoch(),
                            value.metadata(),
                            value.commitTimestamp(),
                            value.expireTimestamp())
                    : new KafkaGroupRecord.OffsetRemoved(key.group(), partition);
        }
        Buffer key = Buffer.buffer(SERDE.serializeKey(record));
        byte[] value = SERDE.serializeValue(record);
        // Every key consists of an i16 type, the group id with an i16 length, and further fields.
        String group = key.getString(4, 4 + key.getShort(2));
        return new KafkaGroupRecord.Membership(
                group, key, value == null ? null : Buffer.buffer(value));
    }

    /**
     * @param topicIds returns Kafka's id for one of the node's topic ids
     */
    static CoordinatorRecord toKafka(KafkaGroupRecord record, LongFunction<Uuid> topicIds) {
        if (record instanceof CommittedOffset commit) {
            return GroupCoordinatorRecordHelpers.newOffsetCommitRecord(
                    commit.group(),
                    commit.partition().topic(),
                    commit.partition().index(),
                    new OffsetAndMetadata(
                            commit.offset(),
                            commit.leaderEpoch() == -1 || !commit.affectsRights()
                                    ? OptionalInt.empty()
                                    : OptionalInt.of(commit.leaderEpoch()),
                            commit.metadata(),
                            commit.commitMillis(),
                            commit.expireMillis() == -1
                                    ? OptionalLong.empty()
                                    : OptionalLong.of(commit.expireMillis()),
                            topicIds.apply(commit.topicId())));
        }
        if (record instanceof KafkaGroupRecord.Membership membership) {
            Buffer value = membership.value();
            return SERDE.deserialize(
                    ByteBuffer.wrap(membership.key().getBytes()),
                    value == null ? null : ByteBuffer.wrap(value.getBytes()));
        }
        Partition partition = ((KafkaGroupRecord.OffsetRemoved) record).partition();
        return GroupCoordinatorRecordHelpers.newOffsetCommitTombstoneRecord(
                record.group(), partition.topic(), partition.index());
    }
}
