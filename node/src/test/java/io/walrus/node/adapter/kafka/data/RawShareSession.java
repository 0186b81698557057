package io.walrus.node.adapter.kafka.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.adapter.kafka.RawKafkaClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.internals.ShareAcquireMode;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareFetchResponse;

/** A share session with all partitions of a topic. It acknowledges in partition 0. */
final class RawShareSession {
    static final String GROUP = "workers";

    final RawKafkaClient client;
    String group = GROUP;
    ShareAcquireMode mode = ShareAcquireMode.BATCH_OPTIMIZED;
    private final String member;
    private final MetadataResponseData.MetadataResponseTopic described;
    private int epoch;

    RawShareSession(RawKafkaClient client, String topic, String member) throws IOException {
        this.client = client;
        this.member = topic + member;
        var metadata =
                new MetadataRequestData()
                        .setTopics(
                                List.of(
                                        new MetadataRequestData.MetadataRequestTopic()
                                                .setName(topic)));
        this.described =
                client.call(metadata, 12, MetadataResponseData.class).topics().iterator().next();
    }

    /** The wait is shorter than a lock, so a record that arrives has been given back. */
    ShareFetchRequestData request(int recordsMax, AcknowledgementBatch... batches) {
        var named = new FetchTopic().setTopicId(described.topicId());
        for (int index = 0; index < described.partitions().size(); index++) {
            named.partitions()
                    .add(
                            new FetchPartition()
                                    .setPartitionIndex(index)
                                    .setAcknowledgementBatches(
                                            index == 0 ? List.of(batches) : List.of()));
        }
        var request =
                new ShareFetchRequestData()
                        .setGroupId(group)
                        .setMemberId(member)
                        .setShareSessionEpoch(epoch++)
                        .setMaxRecords(recordsMax)
                        .setShareAcquireMode(mode.id())
                        .setMaxWaitMs(20_000);
        request.topics().add(named);
        return request;
    }

    List<PartitionData> fetch(int recordsMax) throws IOException {
        return partitionsOf(client.call(request(recordsMax), 2, ShareFetchResponseData.class));
    }

    Errors acknowledge(long first, long last, AcknowledgeType... types) throws IOException {
        return acknowledge(batch(first, last, types));
    }

    Errors acknowledge(AcknowledgementBatch batch) throws IOException {
        ShareFetchResponseData reply =
                client.call(request(0, batch), 2, ShareFetchResponseData.class);
        return Errors.forCode(partitionsOf(reply).get(0).acknowledgeErrorCode());
    }

    Errors errorOf(ShareFetchRequestData request) throws IOException {
        return Errors.forCode(client.call(request, 2, ShareFetchResponseData.class).errorCode());
    }

    static AcknowledgementBatch batch(long first, long last, AcknowledgeType... types) {
        return rawBatch(first, last, Stream.of(types).mapToInt(type -> type.id).toArray());
    }

    /** Takes any numbers, including 0 for a gap and invalid ones. */
    static AcknowledgementBatch rawBatch(long first, long last, int... types) {
        return new AcknowledgementBatch()
                .setFirstOffset(first)
                .setLastOffset(last)
                .setAcknowledgeTypes(IntStream.of(types).mapToObj(type -> (byte) type).toList());
    }

    static List<PartitionData> partitionsOf(ShareFetchResponseData reply) {
        assertThat(Errors.forCode(reply.errorCode())).isEqualTo(Errors.NONE);
        return reply.responses().iterator().next().partitions();
    }

    static List<Long> offsetsIn(PartitionData partition) {
        var offsets = new ArrayList<Long>();
        ShareFetchResponse.recordsOrFail(partition)
                .records()
                .forEach(record -> offsets.add(record.offset()));
        return offsets;
    }
}
