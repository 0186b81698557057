package io.walrus.node.kafka.data;

import io.walrus.node.kafka.api.KafkaApi;
import io.walrus.node.kafka.api.KafkaReply;
import io.walrus.node.kafka.api.KafkaRequest;
import io.walrus.node.kafka.api.KafkaServices;
import io.walrus.node.storage.ProducerEpoch;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * The APIs that write and read records, for one node.
 *
 * <p>A transactional producer fails at once with {@code CLUSTER_AUTHORIZATION_FAILED} and the
 * message "Walrus does not support transactions", because clients treat that code as fatal. The
 * Java client and librdkafka show the message, while the other tested clients report only the code.
 * A {@code KafkaShareConsumer} logs "The cluster does not support the share group protocol" at
 * once, and throws that error when its current {@code poll} times out.
 */
public final class DataApis {

    private final KafkaServices services;
    private final FetchReads reads;
    private final OffsetQueries offsets;
    private final Pipelines pipelines;

    /** One for each event loop, which is where batches are converted. */
    private final Map<Thread, Decompression> decompressions = new ConcurrentHashMap<>();

    public DataApis(KafkaServices services) {
        this.services = services;
        this.reads = new FetchReads(services);
        this.pipelines = new Pipelines(services);
        this.offsets = new OffsetQueries(services);
    }

    /** Produce is offered from version 0, because older librdkafka does not compress otherwise. */
    public List<KafkaApi> apis() {
        return List.of(
                new KafkaApi(ApiKeys.PRODUCE, 0, 12, this::produce),
                new KafkaApi(
                        ApiKeys.FETCH,
                        4,
                        17,
                        request -> new Fetch(services, reads, request).start()),
                KafkaApi.of(ApiKeys.LIST_OFFSETS, 1, 7, offsets::listOffsets),
                KafkaApi.of(ApiKeys.OFFSET_FOR_LEADER_EPOCH, 2, 4, offsets::epochEnds),
                KafkaApi.of(ApiKeys.INIT_PRODUCER_ID, 0, 5, this::initProducerId));
    }

    private CompletionStage<KafkaReply> produce(KafkaRequest request) {
        Decompression decompression =
                decompressions.computeIfAbsent(Thread.currentThread(), loop -> new Decompression());
        return new Produce(services, request, decompression, pipelines).start();
    }

    /**
     * Ids are random, like those of native producers, so that no node has to ask another for one.
     * As in Kafka, a producer without transactions gets a new id even if it names its old one.
     */
    private CompletionStage<InitProducerIdResponseData> initProducerId(KafkaRequest request) {
        Errors error = errorOf(request.data(InitProducerIdRequestData.class));
        var response = new InitProducerIdResponseData().setErrorCode(error.code());
        return CompletableFuture.completedStage(
                error == Errors.NONE
                        ? response.setProducerId(services.random().nextLong(ProducerEpoch.ID_END))
                        : response.setProducerEpoch(RecordBatch.NO_PRODUCER_EPOCH));
    }

    private static Errors errorOf(InitProducerIdRequestData request) {
        boolean hasId = request.producerId() != RecordBatch.NO_PRODUCER_ID;
        boolean hasEpoch = request.producerEpoch() != RecordBatch.NO_PRODUCER_EPOCH;
        if (hasId != hasEpoch || "".equals(request.transactionalId())) {
            return Errors.INVALID_REQUEST;
        }
        // The only code on which both the Java client and librdkafka stop at once.
        return request.transactionalId() == null
                ? Errors.NONE
                : Errors.CLUSTER_AUTHORIZATION_FAILED;
    }
}
