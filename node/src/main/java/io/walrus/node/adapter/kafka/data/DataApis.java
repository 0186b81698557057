package io.walrus.node.adapter.kafka.data;

import io.walrus.node.adapter.kafka.api.KafkaApi;
import io.walrus.node.adapter.kafka.api.KafkaReply;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.protocol.ApiKeys;

/** The APIs that write and read records, for one node. */
public final class DataApis {

    private final KafkaServices services;
    private final FetchSessions sessions;
    private final ShareSessions shares;
    private final OffsetQueries offsets;
    private final Pipelines pipelines;
    private final ProducerOrder order;

    /** One for each event loop, which is where batches are converted. */
    private final Map<Thread, Decompression> decompressions = new ConcurrentHashMap<>();

    public DataApis(KafkaServices services) {
        this.services = services;
        var reads = new FetchReads(services);
        var crossings = new EpochCrossings();
        this.sessions = new FetchSessions(services, reads, crossings);
        this.shares = new ShareSessions(services, reads);
        this.order = new ProducerOrder(services);
        this.pipelines = new Pipelines(services, order);
        this.offsets = new OffsetQueries(services, crossings);
    }

    /** Produce is offered from version 0, because older librdkafka does not compress otherwise. */
    public List<KafkaApi> apis() {
        return List.of(
                new KafkaApi(ApiKeys.PRODUCE, 0, 12, this::produce),
                new KafkaApi(ApiKeys.FETCH, 4, 17, sessions::fetch),
                new KafkaApi(ApiKeys.SHARE_FETCH, 1, 2, shares::fetch),
                KafkaApi.of(ApiKeys.SHARE_ACKNOWLEDGE, 1, 2, shares::acknowledge),
                KafkaApi.of(ApiKeys.LIST_OFFSETS, 1, 11, offsets::listOffsets),
                KafkaApi.of(ApiKeys.OFFSET_FOR_LEADER_EPOCH, 2, 4, offsets::epochEnds),
                KafkaApi.query(
                        ApiKeys.DESCRIBE_PRODUCERS,
                        0,
                        0,
                        request -> new ProducerQuery(services, request).start()));
    }

    /** Closes the connections of producers without idempotence between two requests. */
    public CompletionStage<?> dismissProducers() {
        return order.dismissAll();
    }

    /** Gives back the records that share consumers hold, and delivers no more. */
    public CompletionStage<?> closeShareSessions() {
        return shares.closeAll();
    }

    private CompletionStage<KafkaReply> produce(KafkaRequest request) {
        Decompression decompression =
                decompressions.computeIfAbsent(
                        Thread.currentThread(),
                        loop -> new Decompression(services.memory().newThreadBuffer()));
        return new Produce(services, request, decompression, pipelines).start();
    }
}
