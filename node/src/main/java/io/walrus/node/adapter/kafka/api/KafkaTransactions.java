package io.walrus.node.adapter.kafka.api;

import io.walrus.metadata.Acl.Operation;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.TransactionalProducer;
import java.util.Optional;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Translates the producers and the refusals of transactions for all APIs that take part in one. */
public final class KafkaTransactions {

    private static final int PRODUCE_VERSION_WITH_ABORTABLE = 11;
    private static final int COMMIT_VERSION_WITH_ABORTABLE = 4;

    private KafkaTransactions() {}

    /** Throws Kafka's exception unless the id is valid, and the connection may use it. */
    public static String checkedId(KafkaRequest request, Operation operation, @Nullable String id) {
        if (id == null || !request.rights().mayOnTransactionalId(operation, id)) {
            throw request.rights().refusalOnTransactionalId(operation);
        }
        try {
            TransactionalProducer.checkId(id);
        } catch (IllegalArgumentException invalid) {
            throw new InvalidRequestException(invalid.getMessage(), invalid);
        }
        return id;
    }

    /** Returns the producer that a request names. Throws like {@link #checkedId}. */
    public static TransactionalProducer producerOf(
            KafkaRequest request, @Nullable String id, long producerId, short epoch) {
        String checked = checkedId(request, Operation.WRITE, id);
        if (producerId < 0 || epoch < 0) {
            throw Errors.INVALID_PRODUCER_ID_MAPPING.exception(
                    "expected a producer id and an epoch of at least 0, got %d and %d"
                            .formatted(producerId, epoch));
        }
        return new TransactionalProducer(checked, producerId, epoch);
    }

    /**
     * Returns Kafka's error for a coordinator's final refusal, or empty if the request has to be
     * repeated. A timeout ends the epoch, so it looks like fencing, as in Kafka. Kafka Streams
     * recovers from that, but not from {@code TRANSACTION_ABORTABLE}.
     */
    public static Optional<Errors> errorOf(ErrorCode code) {
        return switch (code) {
            case FENCED, ABORTED -> Optional.of(Errors.INVALID_PRODUCER_EPOCH);
            case FORGOTTEN -> Optional.of(Errors.INVALID_PRODUCER_ID_MAPPING);
            case BAD_REQUEST -> Optional.of(Errors.INVALID_TXN_STATE);
            default -> Optional.empty();
        };
    }

    /**
     * Like {@link #errorOf}, for Produce and TxnOffsetCommit. They reach a limit only in the
     * versions that join a transaction, and those know the code for it.
     */
    public static Optional<Errors> errorOfChange(ErrorCode code) {
        return code == ErrorCode.AT_LIMIT
                ? Optional.of(Errors.TRANSACTION_ABORTABLE)
                : errorOf(code);
    }

    /**
     * Adapts the error of a Produce or TxnOffsetCommit to its version. As in Kafka, a newer client
     * may abort and continue after using a partition or group that it has not added.
     */
    public static Errors abortableIfKnown(KafkaRequest request, Errors error) {
        int firstVersion =
                request.body().apiKey() == ApiKeys.PRODUCE
                        ? PRODUCE_VERSION_WITH_ABORTABLE
                        : COMMIT_VERSION_WITH_ABORTABLE;
        return error == Errors.INVALID_TXN_STATE && request.version() >= firstVersion
                ? Errors.TRANSACTION_ABORTABLE
                : error;
    }
}
