package io.walrus.node.adapter.kafka.admin;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.task.DiskUsage;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.Errors;

/**
 * Answers DescribeLogDirs. A node has one directory, which lists every partition of which the node
 * holds a segment. As in Kafka, the size of a partition is the disk space of those segments, after
 * compression.
 */
final class LogDirsApi {

    private final KafkaServices services;

    LogDirsApi(KafkaServices services) {
        this.services = services;
    }

    /** A node that cannot catch up still knows what is on its disk. */
    CompletionStage<DescribeLogDirsResponseData> describe(KafkaRequest request) {
        request.rights().requireOnCluster(Operation.DESCRIBE);
        return RequestParts.onEventLoop(request, services.catchUpIfServing(request))
                .thenCompose(isCurrent -> measure(asked(request, services.metadata().view())))
                .thenApply(result -> new DescribeLogDirsResponseData().setResults(List.of(result)));
    }

    private static List<TopicMetadata> asked(KafkaRequest request, ClusterMetadata view) {
        var topics = request.data(DescribeLogDirsRequestData.class).topics();
        return RequestParts.listedPartitions(
                request,
                view,
                topics,
                DescribableLogDirTopic::topic,
                DescribableLogDirTopic::partitions);
    }

    private CompletionStage<DescribeLogDirsResult> measure(List<TopicMetadata> partitions) {
        var result = new DescribeLogDirsResult().setLogDir(services.directory().path());
        DiskUsage disk = services.plane().survey().disks().get(services.nodeId());
        if (disk != null) {
            result.setTotalBytes(disk.totalBytes()).setUsableBytes(disk.freeBytes());
        }
        return services.directory()
                .bytesOf(partitions)
                .handle(
                        (bytes, failure) ->
                                failure == null
                                        ? result.setTopics(byTopic(partitions, bytes))
                                        : result.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code()));
    }

    private static List<DescribeLogDirsTopic> byTopic(
            List<TopicMetadata> partitions, Map<String, Long> bytes) {
        Map<String, DescribeLogDirsTopic> topics = new LinkedHashMap<>();
        for (TopicMetadata partition : partitions) {
            Long size = bytes.get(partition.name());
            if (size != null) {
                topics.computeIfAbsent(
                                partition.topicName(),
                                name -> new DescribeLogDirsTopic().setName(name))
                        .partitions()
                        .add(
                                new DescribeLogDirsPartition()
                                        .setPartitionIndex(partition.partition())
                                        .setPartitionSize(size));
            }
        }
        return List.copyOf(topics.values());
    }
}
