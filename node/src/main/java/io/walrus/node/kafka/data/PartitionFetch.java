package io.walrus.node.kafka.data;

import io.walrus.metadata.SegmentMetadata;
import java.util.concurrent.CompletionStage;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.routing.RecordReads;
import io.walrus.node.kafka.api.KafkaTopics;
import io.walrus.node.kafka.api.Brokers;
import java.util.concurrent.CompletableFuture;
import java.util.Optional;
import io.walrus.node.cursor.TopicOffsets;
import org.jspecify.annotations.Nullable;
import io.walrus.node.kafka.api.KafkaRights;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/** One partition of a {@link Fetch}. Each read continues where the previous one stopped. */
final class PartitionFetch {

    private final RecordReads reads;
    private final @Nullable String topic;
    private final FetchPartition wanted;
    private final FetchedRecords records;
    private final PartitionData result = new PartitionData();

    /** The id of the partition that was read first; a later one of the same name is another. */
    private long topicId;

    /**
     * @param topic null if the client named an unknown topic id
     */
    PartitionFetch(RecordReads reads, @Nullable String topic, FetchPartition wanted) {
        this.reads = reads;
        this.topic = topic;
        this.wanted = wanted;
        this.records = new FetchedRecords(wanted.fetchOffset());
        result.setPartitionIndex(wanted.partition()).setHighWatermark(-1);
    }

    /** Returns the partition, if it exists. */
    Optional<TopicMetadata> partitionIn(ClusterMetadata view) {
        return topic == null ? Optional.empty() : KafkaTopics.partition(view, topic, wanted.partition());
    }

    int bytes() {
        return records.bytes();
    }

    int bytesMax() {
        return Math.max(0, wanted.partitionMaxBytes());
    }

    /** Whether waiting for more entries is pointless. */
    boolean isFinished() {
        return result.errorCode() != Errors.NONE.code() || records.isFull();
    }

    /** The partition's part of the reply, which {@link #finish} completes. */
    PartitionData result() {
        return result;
    }

    /**
     * Reads what is available. The stage never fails.
     *
     * @param moreBytesMax what the reply as a whole can still take
     * @param isFirst whether the reply has no records yet, and so takes one of any size
     */
    CompletionStage<Void> read(Partitions partitions, KafkaRights rights, int moreBytesMax, boolean isFirst) {
        try {
            TopicMetadata partition = find(partitions, rights);
            int bytesMax = Math.min(bytesMax(), records.bytes() + moreBytesMax);
            return reads.endOf(partitions.view(), partition)
                    .thenCompose(end -> {
                        requireInRange(partition, end);
                        records.limit(bytesMax, isFirst, end);
                        return readOn(partitions.view(), partition, end, bytesMax);
                    })
                    .exceptionally(this::fail);
        } catch (ApiException refused) {
            return CompletableFuture.completedStage(fail(refused));
        }
    }

    private TopicMetadata find(Partitions partitions, KafkaRights rights) {
        if (topic == null) {
            throw Errors.UNKNOWN_TOPIC_ID.exception();
        }
        TopicMetadata partition = partitions.find(topic, wanted.partition(), rights::mayRead);
        if (topicId != 0 && topicId != partition.id()) {
            throw Errors.UNKNOWN_TOPIC_OR_PARTITION.exception();
        }
        topicId = partition.id();
        partitions.requireLeader(partition, wanted.currentLeaderEpoch());
        return partition;
    }

    private void requireInRange(TopicMetadata partition, long end) {
        long start = TopicOffsets.startOf(partition);
        result.setHighWatermark(end).setLastStableOffset(end).setLogStartOffset(start);
        if (records.nextOffset() < start || records.nextOffset() > end) {
            throw Errors.OFFSET_OUT_OF_RANGE.exception();
        }
    }

    /** Reads one segment. A lost segment is a gap in the offsets, which consumers pass over. */
    private CompletionStage<Void> readOn(ClusterMetadata view, TopicMetadata partition, long end, int bytesMax) {
        for (long next = records.nextOffset(); next < end && !records.isFull(); ) {
            CursorPosition place = TopicOffsets.placeOf(view, partition, next).orElseThrow();
            SegmentMetadata segment = partition.segment(place.segment()).orElseThrow();
            if (segment.state() == SegmentState.SEALED && segment.isLost(view)) {
                next += segment.count().orElseThrow() - place.offset();
                continue;
            }
            long from = next;
            records.startBatch(from, Brokers.leaderEpoch(segment));
            return reads.readInto(partition, place, bytesMax - records.bytes(), records)
                    .thenCompose(done -> records.nextOffset() > from ? readOn(view, partition, end, bytesMax) : CompletableFuture.completedStage(null));
        }
        return CompletableFuture.completedStage(null);
    }

    private @Nullable Void fail(Throwable failure) {
        result.setErrorCode(Partitions.readError(failure).code());
        return null;
    }

    /** Records that were read before an error are returned; the next fetch meets the error again. */
    void finish() {
        if (records.bytes() > 0) {
            result.setErrorCode(Errors.NONE.code());
        }
        result.setRecords(records.build());
    }
}
