package io.walrus.it.simulation;

import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * An impatient Kafka producer. It sometimes gives up on a batch and raises its epoch, as clients do
 * after a delivery timeout, and the abandoned batches arrive later on other connections. Its first
 * epoch starts just before the numbers wrap, as if an earlier topic had stored the rest.
 */
final class KafkaEpochs {

    private static final long PRODUCER_ID = 77;

    private record Numbered(RecordProducer.Batch batch, KafkaWriter.Numbers numbers) {}

    private final KafkaPartition partition;
    private final KafkaWriter writer;
    private final Timeline time;

    /** In the order in which the producer created them. */
    private final List<Numbered> batches = new ArrayList<>();

    private final List<Numbered> abandoned = new ArrayList<>();
    private final List<Numbered> acknowledged = new ArrayList<>();
    private @Nullable Numbered pending;
    private int epoch;

    private int sequence;

    KafkaEpochs(KafkaPartition partition) {
        this.partition = partition;
        this.writer = new KafkaWriter(partition);
        this.time = partition.time;
        this.sequence = Integer.MAX_VALUE - time.between(0, 4);
    }

    /** Sends the oldest unacknowledged batch to any node, or gives up on it. */
    Future<?> send() {
        Numbered next = pending == null ? newBatch() : pending;
        if (time.chance(0.25)) {
            abandoned.add(next);
            pending = null;
            epoch++;
            sequence = 0;
            return time.chance(0.5) ? sendLate(next) : Future.succeededFuture();
        }
        pending = next;
        return send(next)
                .onSuccess(
                        error -> {
                            partition.expect(
                                    (error != Errors.OUT_OF_ORDER_SEQUENCE_NUMBER
                                                    || followsLoss(next))
                                            && error != Errors.INVALID_PRODUCER_EPOCH,
                                    () ->
                                            "%s is its producer's next, but got %s"
                                                    .formatted(next, error));
                            if (error == Errors.NONE) {
                                pending = null;
                                acknowledged.add(next);
                            }
                        });
    }

    private boolean followsLoss(Numbered next) {
        int at = batches.indexOf(next);
        return at > 0 && isLost(batches.get(at - 1));
    }

    private boolean isLost(Numbered one) {
        return partition.records.isLost(one.batch().records.get(0));
    }

    private Numbered newBatch() {
        var next =
                new Numbered(
                        partition.records.newUnnumbered(),
                        new KafkaWriter.Numbers(PRODUCER_ID, epoch, sequence));
        sequence = (sequence + next.batch().records.size()) & Integer.MAX_VALUE;
        batches.add(next);
        return next;
    }

    /** Delivers one of the abandoned batches, possibly not for the first time. */
    Future<?> sendLate() {
        return abandoned.isEmpty() ? Future.succeededFuture() : sendLate(time.oneOf(abandoned));
    }

    private Future<?> sendLate(Numbered late) {
        List<Numbered> fencing =
                acknowledged.stream()
                        .filter(one -> one.numbers().epoch() > late.numbers().epoch())
                        .toList();
        return send(late)
                .onSuccess(
                        error ->
                                partition.expect(
                                        error != Errors.NONE
                                                || fencing.stream().allMatch(this::isLost),
                                        () ->
                                                "%s was acknowledged after a later epoch"
                                                        .formatted(late)));
    }

    private Future<Errors> send(Numbered one) {
        KafkaLink link = partition.connectToAny();
        return writer.send(link, one.batch(), one.numbers())
                .onSuccess(result -> link.close())
                .map(result -> Errors.forCode(result.errorCode()));
    }

    /** Call it after {@link RecordClients#check}, which finds batches that were stored twice. */
    void check() {
        long latest = -1;
        for (Numbered one : batches) {
            OptionalLong offset = partition.records.offsetOf(one.batch());
            partition.expect(
                    offset.orElse(Long.MAX_VALUE) > latest,
                    () ->
                            "%s is stored before a batch that its producer created earlier"
                                    .formatted(one));
            latest = offset.orElse(latest);
        }
    }
}
