package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/** Sends batches as Produce requests: those of one {@link RecordProducer}, and unnumbered ones. */
final class KafkaWriter implements RecordProducer.Route {

    private static final Reply UNKNOWN = new Reply.Err(ErrorCode.UNKNOWN, "no place is known");

    /** What a batch says about its producer. */
    record Numbers(long id, int epoch, int sequence) {
        static final Numbers NONE =
                new Numbers(
                        RecordBatch.NO_PRODUCER_ID,
                        RecordBatch.NO_PRODUCER_EPOCH,
                        RecordBatch.NO_SEQUENCE);
    }

    private final KafkaPartition partition;
    private final Timeline time;
    private long producerId = RecordBatch.NO_PRODUCER_ID;

    /** Is closed after an error, so that the producer looks for the leader again. */
    private Optional<KafkaLink> leader = Optional.empty();

    KafkaWriter(KafkaPartition partition) {
        this.partition = partition;
        this.time = partition.time;
    }

    @Override
    public Future<Function<RecordProducer.Batch, Future<Reply>>> open() {
        return (leader.filter(KafkaLink::isOpen).isPresent()
                        ? Future.succeededFuture(leader)
                        : partition.connectToLeader())
                .compose(this::initialize)
                .map(ready -> batch -> sendNumbered(batch));
    }

    private Future<?> initialize(Optional<KafkaLink> found) {
        leader = found;
        if (found.isEmpty() || producerId != RecordBatch.NO_PRODUCER_ID) {
            return Future.succeededFuture();
        }
        return found.get()
                .send(
                        new InitProducerIdRequestData().setTransactionalId(null),
                        4,
                        InitProducerIdResponseData.class)
                .onSuccess(reply -> reply.ifPresent(data -> producerId = data.producerId()));
    }

    private Future<Reply> sendNumbered(RecordProducer.Batch batch) {
        if (leader.isEmpty() || producerId == RecordBatch.NO_PRODUCER_ID) {
            return Future.succeededFuture(UNKNOWN);
        }
        KafkaLink link = leader.get();
        long sentMoment = time.moment();
        return send(link, batch, new Numbers(producerId, 0, (int) batch.sequence))
                .map(
                        result -> {
                            if (result.errorCode() == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER.code()) {
                                return new Reply.Err(
                                        ErrorCode.OUT_OF_ORDER,
                                        String.valueOf(result.errorMessage()));
                            }
                            if (result.errorCode() != Errors.NONE.code()) {
                                link.close();
                                return UNKNOWN;
                            }
                            if (result.baseOffset() >= partition.firstLostSince(sentMoment)) {
                                return UNKNOWN;
                            }
                            // The place is unknown while the batch's segment is sealing; the
                            // producer then resends.
                            return partition
                                    .placeOf(result.baseOffset())
                                    .<Reply>map(
                                            place ->
                                                    new Reply.Place(
                                                            place.segment(), place.offset()))
                                    .orElse(UNKNOWN);
                        });
    }

    /** Pipelines a few batches to any node, once. Those that are acknowledged must be in order. */
    Future<?> sendUnnumbered() {
        KafkaLink link = partition.connectToAny();
        long sentMoment = time.moment();
        List<Future<PartitionProduceResponse>> results = new ArrayList<>();
        for (int left = time.between(1, 6); left > 0; left--) {
            results.add(send(link, partition.records.newUnnumbered(), Numbers.NONE));
        }
        return Future.all(results)
                .onSuccess(
                        all -> {
                            link.close();
                            checkOrder(all.list(), partition.firstLostSince(sentMoment));
                        });
    }

    /** Sends one record to any node, once, and completes with the answer. */
    Future<Errors> sendAlone(TopicRecord record) {
        KafkaLink link = partition.connectToAny();
        return send(link, new RecordProducer.Batch(record), Numbers.NONE)
                .onSuccess(result -> link.close())
                .map(result -> Errors.forCode(result.errorCode()));
    }

    private void checkOrder(List<PartitionProduceResponse> results, long firstLost) {
        List<Long> offsets =
                results.stream()
                        .filter(result -> result.errorCode() == Errors.NONE.code())
                        .map(PartitionProduceResponse::baseOffset)
                        .filter(offset -> offset < firstLost)
                        .toList();
        partition.expect(
                offsets.equals(offsets.stream().sorted().toList()),
                () -> "the batches of one connection got the offsets " + offsets);
    }

    Future<PartitionProduceResponse> send(
            KafkaLink link, RecordProducer.Batch batch, Numbers numbers) {
        Compression codec = Compression.of(time.oneOf(List.of(CompressionType.values()))).build();
        var request =
                request(partition.topic, partition.index, encode(batch.records, numbers, codec));
        return link.send(request, time.oneOf(List.of(7, 12)), ProduceResponseData.class)
                .map(reply -> resultOf(batch, reply));
    }

    static ProduceRequestData request(String topic, int index, MemoryRecords records) {
        var data =
                new ProduceRequestData.PartitionProduceData().setIndex(index).setRecords(records);
        var request = new ProduceRequestData().setAcks((short) -1);
        request.topicData()
                .add(
                        new ProduceRequestData.TopicProduceData()
                                .setName(topic)
                                .setPartitionData(List.of(data)));
        return request;
    }

    private PartitionProduceResponse resultOf(
            RecordProducer.Batch batch, Optional<ProduceResponseData> reply) {
        if (reply.isEmpty()) {
            return new PartitionProduceResponse().setErrorCode(Errors.NETWORK_EXCEPTION.code());
        }
        PartitionProduceResponse result =
                reply.get().responses().iterator().next().partitionResponses().get(0);
        if (result.errorCode() == Errors.NONE.code() && result.baseOffset() < 0) {
            time.fail("on the Kafka port, %s was acknowledged without an offset".formatted(batch));
            return result.setErrorCode(Errors.REQUEST_TIMED_OUT.code());
        }
        for (int i = 0; result.errorCode() == Errors.NONE.code() && i < batch.records.size(); i++) {
            partition.report(result.baseOffset() + i, batch.records.get(i));
        }
        return result;
    }

    static MemoryRecords encode(List<TopicRecord> records, Numbers numbers, Compression codec) {
        try (MemoryRecordsBuilder builder =
                MemoryRecords.builder(
                        ByteBuffer.allocate(256),
                        RecordBatch.CURRENT_MAGIC_VALUE,
                        codec,
                        TimestampType.CREATE_TIME,
                        0,
                        RecordBatch.NO_TIMESTAMP,
                        numbers.id(),
                        (short) numbers.epoch(),
                        numbers.sequence())) {
            for (TopicRecord record : records) {
                builder.append(
                        record.timestampMillis(),
                        bytesOf(record.key()),
                        bytesOf(record.value()),
                        record.headers().stream()
                                .map(
                                        header ->
                                                new RecordHeader(
                                                        header.name(), bytesOf(header.value())))
                                .toArray(Header[]::new));
            }
            return builder.build();
        }
    }

    private static byte @Nullable [] bytesOf(@Nullable Buffer buffer) {
        return buffer == null ? null : buffer.getBytes();
    }
}
