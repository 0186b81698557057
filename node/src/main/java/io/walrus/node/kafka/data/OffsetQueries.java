package io.walrus.node.kafka.data;

import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.cursor.TopicOffsets;
import io.walrus.node.kafka.api.Brokers;
import io.walrus.node.kafka.api.KafkaRequest;
import io.walrus.node.kafka.api.KafkaServices;
import io.walrus.node.routing.RecordReads;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Answers ListOffsets and OffsetForLeaderEpoch, one partition after the other. */
final class OffsetQueries {

    /** The first version of ListOffsets whose reply has an epoch. */
    private static final int VERSION_WITH_EPOCH = 4;

    /** The first version that can ask for the maximum timestamp. */
    private static final int VERSION_WITH_MAX = 7;

    private final KafkaServices services;
    private final RecordReads reads;
    private final TimestampSearch search;

    OffsetQueries(KafkaServices services) {
        this.services = services;
        this.reads = services.plane().recordReads();
        this.search = new TimestampSearch(services);
    }

    CompletionStage<ListOffsetsResponseData> listOffsets(KafkaRequest request) {
        var response = new ListOffsetsResponseData();
        var partitions = new Partitions(services);
        CompletionStage<?> all = CompletableFuture.completedStage(null);
        for (var topic : request.data(ListOffsetsRequestData.class).topics()) {
            var topicResponse = new ListOffsetsTopicResponse().setName(topic.name());
            response.topics().add(topicResponse);
            for (ListOffsetsPartition wanted : topic.partitions()) {
                var result =
                        new ListOffsetsPartitionResponse()
                                .setPartitionIndex(wanted.partitionIndex());
                topicResponse.partitions().add(result);
                all =
                        all.thenCompose(before -> list(partitions, topic.name(), wanted, request))
                                .thenAccept(
                                        found ->
                                                found.ifPresent(
                                                        record ->
                                                                result.setOffset(
                                                                                record
                                                                                        .topicOffset())
                                                                        .setTimestamp(
                                                                                record
                                                                                        .timestampMillis())
                                                                        .setLeaderEpoch(
                                                                                request.version()
                                                                                                < VERSION_WITH_EPOCH
                                                                                        ? -1
                                                                                        : record
                                                                                                .leaderEpoch())))
                                .handle(
                                        (done, failure) ->
                                                failure == null
                                                        ? result
                                                        : result.setErrorCode(
                                                                Partitions.readError(failure)
                                                                        .code()));
            }
        }
        return all.thenApply(done -> response);
    }

    private CompletionStage<Optional<TimestampSearch.Found>> list(
            Partitions partitions,
            String topic,
            ListOffsetsPartition wanted,
            KafkaRequest request) {
        long time = wanted.timestamp();

        TopicMetadata partition =
                partitions.find(topic, wanted.partitionIndex(), request.rights()::mayDescribe);
        partitions.requireLeader(partition, wanted.currentLeaderEpoch());
        if (time == ListOffsetsRequest.EARLIEST_TIMESTAMP) {
            return CompletableFuture.completedStage(
                    bound(TopicOffsets.startOf(partition), partition.firstSegment()));
        }
        if (time == ListOffsetsRequest.MAX_TIMESTAMP && request.version() >= VERSION_WITH_MAX) {
            return reads.endOf(partitions.view(), partition)
                    .thenCompose(end -> search.findLatest(partition, end, request));
        }
        if (time < ListOffsetsRequest.EARLIEST_TIMESTAMP) {
            throw Errors.UNSUPPORTED_VERSION.exception();
        }
        return reads.endOf(partitions.view(), partition)
                .thenCompose(
                        end ->
                                time == ListOffsetsRequest.LATEST_TIMESTAMP
                                        ? CompletableFuture.completedStage(
                                                bound(end, partition.lastSegment()))
                                        : search.find(partition, end, time, request));
    }

    private static Optional<TimestampSearch.Found> bound(
            long topicOffset, SegmentMetadata segment) {
        return Optional.of(
                new TimestampSearch.Found(topicOffset, -1, Brokers.leaderEpoch(segment)));
    }

    CompletionStage<OffsetForLeaderEpochResponseData> epochEnds(KafkaRequest request) {
        var response = new OffsetForLeaderEpochResponseData();
        var partitions = new Partitions(services);
        CompletionStage<?> all = CompletableFuture.completedStage(null);
        for (var topic : request.data(OffsetForLeaderEpochRequestData.class).topics()) {
            var topicResponse = new OffsetForLeaderTopicResult().setTopic(topic.topic());
            response.topics().add(topicResponse);
            for (OffsetForLeaderPartition wanted : topic.partitions()) {
                var result = new EpochEndOffset().setPartition(wanted.partition());
                topicResponse.partitions().add(result);
                all =
                        all.thenCompose(
                                        before ->
                                                endOfEpoch(
                                                        partitions, topic.topic(), wanted, request))
                                .handle(
                                        (end, failure) ->
                                                failure == null
                                                        ? result.setEndOffset(end)
                                                                .setLeaderEpoch(
                                                                        end < 0
                                                                                ? -1
                                                                                : wanted
                                                                                        .leaderEpoch())
                                                        : result.setErrorCode(
                                                                Partitions.readError(failure)
                                                                        .code()));
            }
        }
        return all.thenApply(done -> response);
    }

    /**
     * A failover raises the epoch of the segment that it interrupts, so an epoch belongs to the
     * first segment that has reached it. An epoch that the partition has not reached has no end.
     */
    private CompletionStage<Long> endOfEpoch(
            Partitions partitions,
            String topic,
            OffsetForLeaderPartition wanted,
            KafkaRequest request) {
        TopicMetadata partition =
                partitions.find(topic, wanted.partition(), request.rights()::mayDescribe);
        partitions.requireLeader(partition, wanted.currentLeaderEpoch());
        if (wanted.leaderEpoch() < 0 || wanted.leaderEpoch() > Brokers.leaderEpoch(partition)) {
            return CompletableFuture.completedStage(-1L);
        }
        SegmentMetadata segment =
                partition.segments().stream()
                        .filter(each -> Brokers.leaderEpoch(each) >= wanted.leaderEpoch())
                        .findFirst()
                        .orElseThrow();
        if (segment.state() == SegmentState.OPEN) {
            return reads.endOf(partitions.view(), partition);
        }
        return CompletableFuture.completedStage(
                TopicOffsets.baseOf(partition, segment.number() + 1)
                        .orElseThrow(Errors.NOT_LEADER_OR_FOLLOWER::exception));
    }
}
