package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/**
 * Remembers the leader epochs that a {@link Script}'s topic has reported, as if a consumer had
 * stopped at every offset. None of them may later see a lower epoch, or find a truncation.
 */
final class KafkaLeaderEpochs {

    private final Script script;
    private final KafkaPorts ports;
    private final String topic;

    /** The first offset that was reported with each epoch, and the furthest position in it. */
    private final NavigableMap<Integer, Long> starts = new TreeMap<>();

    private final NavigableMap<Integer, Long> positions = new TreeMap<>();

    KafkaLeaderEpochs(Script script, KafkaPorts ports, String topic) {
        this.script = script;
        this.ports = ports;
        this.topic = topic;
        script.cluster.time.runFor(500);
    }

    /** Reads the whole partition, and compares all replies with the earlier ones. */
    void check() {
        long position = list(ListOffsetsRequest.EARLIEST_TIMESTAMP);
        long end = list(ListOffsetsRequest.LATEST_TIMESTAMP);
        list(ListOffsetsRequest.MAX_TIMESTAMP);
        while (position < end) {
            position = fetch(position, 1 << 20);
        }
        var request =
                new MetadataRequestData()
                        .setTopics(List.of(new MetadataRequestTopic().setName(topic)));
        var described = call(request, 12, MetadataResponseData.class).topics().find(topic);
        assertThat(described.partitions().get(0).leaderEpoch())
                .isGreaterThanOrEqualTo(starts.lastKey());
        positions.forEach(
                (epoch, reached) ->
                        assertThat(endOf(epoch))
                                .as("the end of epoch %d", epoch)
                                .isGreaterThanOrEqualTo(reached));
    }

    /** Returns the position after one Fetch. */
    long fetch(long offset, int bytesMax) {
        KafkaLink link = connect();
        List<RecordBatch> batches = ScriptedHolesTest.fetch(script, link, topic, offset, bytesMax);
        link.close();
        for (RecordBatch batch : batches) {
            note(batch.partitionLeaderEpoch(), batch.baseOffset(), batch.nextOffset());
        }
        return batches.get(batches.size() - 1).nextOffset();
    }

    long endOf(int epoch) {
        var reply =
                call(
                        KafkaReader.endOfEpoch(topic, 0, epoch),
                        4,
                        OffsetForLeaderEpochResponseData.class);
        return reply.topics().find(topic).partitions().get(0).endOffset();
    }

    private long list(long timestamp) {
        var wanted = new ListOffsetsTopic().setName(topic);
        wanted.partitions().add(new ListOffsetsPartition().setTimestamp(timestamp));
        var request =
                new ListOffsetsRequestData().setIsolationLevel((byte) 1).setTopics(List.of(wanted));
        var found =
                call(request, 7, ListOffsetsResponseData.class).topics().get(0).partitions().get(0);
        assertThat(found.errorCode()).isZero();
        if (found.offset() >= 0) {
            note(found.leaderEpoch(), found.offset(), found.offset());
        }
        return found.offset();
    }

    private void note(int epoch, long offset, long position) {
        long last = Math.max(offset, position - 1);
        assertThat(starts.tailMap(epoch, false).entrySet())
                .as("the starts of higher epochs, now that offset %d has epoch %d", last, epoch)
                .allMatch(start -> start.getValue() > last);
        starts.merge(epoch, offset, Math::min);
        positions.merge(epoch, position, Math::max);
    }

    private <T extends ApiMessage> T call(ApiMessage request, int version, Class<T> type) {
        KafkaLink link = connect();
        T reply = script.clients.await(link.send(request, version, type)).orElseThrow();
        link.close();
        return reply;
    }

    private KafkaLink connect() {
        return ports.connect(
                script.cluster
                        .consensus
                        .state()
                        .topic(topic)
                        .orElseThrow()
                        .lastSegment()
                        .leaderNode());
    }
}
