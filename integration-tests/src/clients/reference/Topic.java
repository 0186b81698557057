import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/**
 * A topic in one cluster, and the group of the same name. Answers are text that can be compared.
 */
final class Topic {

    static final int PARTITIONS = 2;
    static final int TIMEOUT_MILLIS = 30_000;

    final Connections cluster;
    final String name;

    /** The leader epoch with which each offset of each partition was first read. */
    final List<Map<Long, Integer>> epochsRead = new ArrayList<>();

    Topic(Connections cluster, String name) {
        this.cluster = cluster;
        this.name = name;
        var request = new CreateTopicsRequestData().setTimeoutMs(TIMEOUT_MILLIS);
        request.topics()
                .add(
                        new CreatableTopic()
                                .setName(name)
                                .setNumPartitions(PARTITIONS)
                                .setReplicationFactor((short) -1));
        Errors.forCode(
                        cluster.call(request, 7, CreateTopicsResponseData.class)
                                .topics()
                                .find(name)
                                .errorCode())
                .maybeThrow();
        for (int i = 0; i < PARTITIONS; i++) {
            int partition = i;
            Connections.poll(() -> end(partition), offset -> offset == 0);
            epochsRead.add(new HashMap<>());
        }
        // The first lookup of a coordinator creates its internal topic.
        for (CoordinatorType type : List.of(CoordinatorType.GROUP, CoordinatorType.TRANSACTION)) {
            cluster.call(
                    new FindCoordinatorRequestData().setKeyType(type.id()).setKey(name),
                    3,
                    FindCoordinatorResponseData.class);
        }
    }

    static String nameOf(short errorCode) {
        return Errors.forCode(errorCode).name();
    }

    Uuid id() {
        return Connections.poll(
                () -> metadata().topics().find(name).topicId(), id -> !id.equals(Uuid.ZERO_UUID));
    }

    int leaderPort(int partition) {
        var reply = metadata();
        int leader =
                reply.topics().find(name).partitions().stream()
                        .filter(one -> one.partitionIndex() == partition)
                        .findAny()
                        .orElseThrow()
                        .leaderId();
        return reply.brokers().find(leader).port();
    }

    private MetadataResponseData metadata() {
        var request = new MetadataRequestData();
        request.topics().add(new MetadataRequestTopic().setName(name));
        return cluster.call(request, 12, MetadataResponseData.class);
    }

    /**
     * Sets a config of the topic or its group, and returns the value that a broker then reports.
     */
    String configure(ConfigResource.Type resource, String key, String value) {
        byte type = resource.id();
        var changed = new AlterConfigsResource().setResourceType(type).setResourceName(name);
        changed.configs().add(new AlterableConfig().setName(key).setValue(value));
        var alter = new IncrementalAlterConfigsRequestData();
        alter.resources().add(changed);
        Errors.forCode(
                        cluster.call(alter, 1, IncrementalAlterConfigsResponseData.class)
                                .responses()
                                .get(0)
                                .errorCode())
                .maybeThrow();
        var describe = new DescribeConfigsRequestData();
        describe.resources()
                .add(
                        new DescribeConfigsResource()
                                .setResourceType(type)
                                .setResourceName(name)
                                .setConfigurationKeys(List.of(key)));
        return Connections.poll(
                () ->
                        cluster.call(describe, 4, DescribeConfigsResponseData.class)
                                .results()
                                .get(0)
                                .configs()
                                .get(0)
                                .value(),
                value::equals);
    }

    String produce(ProduceRequestData request, int version, int partition, MemoryRecords batch) {
        var data = new PartitionProduceData().setIndex(partition).setRecords(batch);
        request.setAcks((short) -1).setTimeoutMs(TIMEOUT_MILLIS);
        request.topicData()
                .add(new TopicProduceData().setName(name).setPartitionData(List.of(data)));
        var reply = cluster.call(request, version, ProduceResponseData.class);
        var result = reply.responses().iterator().next().partitionResponses().get(0);
        return result.errorCode() == 0
                ? "NONE at " + result.baseOffset()
                : nameOf(result.errorCode());
    }

    PartitionData fetch(int partition, long offset, IsolationLevel isolation, int bytesMax) {
        var wanted =
                new FetchPartition()
                        .setPartition(partition)
                        .setFetchOffset(offset)
                        .setPartitionMaxBytes(bytesMax);
        var request = new FetchRequestData().setIsolationLevel(isolation.id());
        request.topics().add(new FetchTopic().setTopic(name).setPartitions(List.of(wanted)));
        return cluster.call(request, 12, FetchResponseData.class)
                .responses()
                .get(0)
                .partitions()
                .get(0);
    }

    ListOffsetsPartitionResponse lookUp(int partition, long timestamp, IsolationLevel isolation) {
        var wanted =
                new ListOffsetsPartition().setPartitionIndex(partition).setTimestamp(timestamp);
        var request =
                new ListOffsetsRequestData().setReplicaId(-1).setIsolationLevel(isolation.id());
        request.topics().add(new ListOffsetsTopic().setName(name).setPartitions(List.of(wanted)));
        return cluster.call(request, 11, ListOffsetsResponseData.class)
                .topics()
                .get(0)
                .partitions()
                .get(0);
    }

    long start(int partition) {
        return lookUp(
                        partition,
                        ListOffsetsRequest.EARLIEST_TIMESTAMP,
                        IsolationLevel.READ_UNCOMMITTED)
                .offset();
    }

    long end(int partition) {
        return lookUp(
                        partition,
                        ListOffsetsRequest.LATEST_TIMESTAMP,
                        IsolationLevel.READ_UNCOMMITTED)
                .offset();
    }

    long stableEnd(int partition) {
        return lookUp(partition, ListOffsetsRequest.LATEST_TIMESTAMP, IsolationLevel.READ_COMMITTED)
                .offset();
    }

    long endOfEpoch(int partition, int epoch) {
        var wanted = new OffsetForLeaderPartition().setPartition(partition).setLeaderEpoch(epoch);
        var request = new OffsetForLeaderEpochRequestData().setReplicaId(-1);
        request.topics()
                .add(new OffsetForLeaderTopic().setTopic(name).setPartitions(List.of(wanted)));
        return cluster.call(request, 4, OffsetForLeaderEpochResponseData.class)
                .topics()
                .find(name)
                .partitions()
                .get(0)
                .endOffset();
    }

    String trim(int partition, long offset) {
        var wanted = new DeleteRecordsPartition().setPartitionIndex(partition).setOffset(offset);
        var request = new DeleteRecordsRequestData().setTimeoutMs(TIMEOUT_MILLIS);
        request.topics().add(new DeleteRecordsTopic().setName(name).setPartitions(List.of(wanted)));
        var result =
                cluster.call(request, 2, DeleteRecordsResponseData.class)
                        .topics()
                        .find(name)
                        .partitions()
                        .find(partition);
        return nameOf(result.errorCode()) + " at " + result.lowWatermark();
    }

    String commitOffset(int partition, long offset) {
        var wanted =
                new OffsetCommitRequestPartition()
                        .setPartitionIndex(partition)
                        .setCommittedOffset(offset);
        var request = new OffsetCommitRequestData().setGroupId(name);
        request.topics()
                .add(new OffsetCommitRequestTopic().setName(name).setPartitions(List.of(wanted)));
        return nameOf(
                cluster.call(request, 8, OffsetCommitResponseData.class)
                        .topics()
                        .get(0)
                        .partitions()
                        .get(0)
                        .errorCode());
    }

    String committedOffset(int partition, boolean requiresStable) {
        var wanted =
                new OffsetFetchRequestTopics()
                        .setName(name)
                        .setPartitionIndexes(List.of(partition));
        var request = new OffsetFetchRequestData().setRequireStable(requiresStable);
        request.groups()
                .add(new OffsetFetchRequestGroup().setGroupId(name).setTopics(List.of(wanted)));
        var group = cluster.call(request, 8, OffsetFetchResponseData.class).groups().get(0);
        if (group.errorCode() != 0) {
            return nameOf(group.errorCode());
        }
        var result = group.topics().get(0).partitions().get(0);
        return nameOf(result.errorCode()) + " at " + result.committedOffset();
    }
}
