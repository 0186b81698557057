package io.walrus.node.adapter.kafka.data;

import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.report.PartitionStatus;
import java.util.HashSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeProducersResponseData.TopicResponse;

/**
 * One DescribeProducers request. It lists the producers that have an open transaction in a
 * partition.
 */
final class ProducerQuery {

    private final KafkaServices services;
    private final KafkaRequest request;
    private final PartitionReads reads;

    ProducerQuery(KafkaServices services, KafkaRequest request) {
        this.services = services;
        this.request = request;
        this.reads = new PartitionReads(services, request);
    }

    CompletionStage<DescribeProducersResponseData> start() {
        return reads.catchUp()
                .thenCompose(isCurrent -> describe(new Partitions(services, request)));
    }

    /** Drops repeated partitions, so that a small request cannot ask for a huge reply. */
    private CompletionStage<DescribeProducersResponseData> describe(Partitions partitions) {
        var response = new DescribeProducersResponseData();
        var seen = new HashSet<TopicPartition>();
        CompletionStage<?> all = CompletableFuture.completedStage(null);
        for (var topic : request.data(DescribeProducersRequestData.class).topics()) {
            var topicResponse = new TopicResponse().setName(topic.name());
            response.topics().add(topicResponse);
            for (int index : topic.partitionIndexes()) {
                if (seen.add(new TopicPartition(topic.name(), index))) {
                    var result = new PartitionResponse().setPartitionIndex(index);
                    topicResponse.partitions().add(result);
                    all =
                            all.thenApply(
                                            before ->
                                                    partitions.find(
                                                            topic.name(),
                                                            index,
                                                            request.rights()::maySeeProducers))
                                    .thenCompose(
                                            partition ->
                                                    reads.readCurrent(
                                                            partition,
                                                            CompletableFuture::completedStage))
                                    .thenApply(
                                            extent ->
                                                    result.setActiveProducers(
                                                            extent.open().stream()
                                                                    .map(ProducerQuery::stateOf)
                                                                    .toList()))
                                    .exceptionally(
                                            failure ->
                                                    result.setErrorCode(
                                                            Partitions.readError(failure).code()));
                }
            }
        }
        return all.thenApply(done -> response);
    }

    private static ProducerState stateOf(PartitionStatus.Open open) {
        return new ProducerState()
                .setProducerId(open.producer())
                .setProducerEpoch(open.epoch())
                .setCoordinatorEpoch(-1)
                .setCurrentTxnStartOffset(open.offset());
    }
}
