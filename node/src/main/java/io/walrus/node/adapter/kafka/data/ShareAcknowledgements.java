package io.walrus.node.adapter.kafka.data;

import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.ShareSettings;
import io.walrus.node.adapter.kafka.data.ShareSession.Holding;
import io.walrus.node.operation.plane.WorkQueue;
import io.walrus.node.operation.plane.WorkQueues;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Receipt;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Applies the acknowledgements of one ShareFetch or ShareAcknowledge to their queues. */
final class ShareAcknowledgements {
    private static final byte GAP = 0;
    private static final byte ACCEPT = 1;
    private static final byte RELEASE = 2;
    private static final byte REJECT = 3;
    private static final byte RENEW = 4;

    /** Keeps a request to another node well below the smallest limit of a frame. */
    private static final int RECEIPTS_MAX = 1_000;

    private static final String RELEASED = "its consumer released it";

    /** The offsets {@code [first, last]}, with one type for all of them or one for each. */
    record Range(long first, long last, List<Byte> types) {
        byte typeAt(long offset) {
            return types.get(types.size() == 1 ? 0 : (int) (offset - first));
        }

        /** Returns the last offset up to a limit before the type changes. */
        long lastOfSameType(long from, long limit) {
            long offset = types.size() == 1 ? limit : from;
            while (offset < limit && typeAt(offset + 1) == typeAt(from)) {
                offset++;
            }
            return offset;
        }
    }

    private final KafkaServices services;
    private final KafkaRequest request;
    private final ShareSession session;
    private final ShareSettings settings;
    private final boolean isRenewal;

    /**
     * @param isRenewal whether the request announces renewals
     */
    ShareAcknowledgements(
            KafkaServices services,
            KafkaRequest request,
            ShareSession session,
            ShareSettings settings,
            boolean isRenewal) {
        this.services = services;
        this.request = request;
        this.session = session;
        this.settings = settings;
        this.isRenewal = isRenewal;
    }

    /** Completes with the result for one partition, once its changes are stored. */
    CompletionStage<ApiError> apply(ShareSession.PartitionId key, List<Range> ranges) {
        if (ranges.isEmpty()) {
            return CompletableFuture.completedStage(ApiError.NONE);
        }
        Holding removed;
        try {
            var _ =
                    new Partitions(services, request)
                            .find(key.topicId(), key.index(), request.rights()::mayRead);
            check(ranges);
            removed = session.remove(key, ranges);
        } catch (ApiException refused) {
            return CompletableFuture.completedStage(ApiError.fromThrowable(refused));
        }
        return Stages.each(
                        byType(ranges, removed.records()).entrySet(),
                        some ->
                                settle(
                                        key,
                                        some.getKey(),
                                        new Holding(removed.queue(), some.getValue())))
                .thenApply(
                        results ->
                                results.stream()
                                        .filter(ApiError::isFailure)
                                        .findFirst()
                                        .orElse(ApiError.NONE));
    }

    private void check(List<Range> ranges) {
        long previous = -1;
        for (Range range : ranges) {
            if (range.first() <= previous || range.last() < range.first()) {
                throw new InvalidRequestException(
                        "expected ranges of offsets in ascending order, got %d to %d after %d"
                                .formatted(range.first(), range.last(), previous));
            }
            if (range.types().size() != 1
                    && range.types().size() - 1 != range.last() - range.first()) {
                throw new InvalidRequestException(
                        "expected one type of acknowledgement, or one for each offset from %d to %d, got %d"
                                .formatted(range.first(), range.last(), range.types().size()));
            }
            range.types().forEach(this::check);
            previous = range.last();
        }
    }

    private void check(byte type) {
        int typeMax = isRenewal ? RENEW : REJECT;
        if (type < GAP || type > typeMax) {
            throw new InvalidRequestException(
                    "expected a type of acknowledgement from 0 to %d, got %d"
                            .formatted(typeMax, type));
        }
        if (type == RENEW && !settings.mayRenew()) {
            throw new InvalidRecordStateException(
                    "share.renew.acknowledge.enable is false for this group");
        }
    }

    /** Every acquired offset has a record, so a gap is one that its consumer has not seen. */
    private static Map<Byte, List<Held>> byType(List<Range> ranges, List<Held> records) {
        var byType = new TreeMap<Byte, List<Held>>();
        Iterator<Range> next = ranges.iterator();
        Range range = next.next();
        for (Held run : records) {
            while (run.first() > range.last()) {
                range = next.next();
            }
            long first = run.first();
            while (first <= run.last()) {
                byte type = range.typeAt(first);
                long last = range.lastOfSameType(first, run.last());
                byType.computeIfAbsent(type == GAP ? RELEASE : type, none -> new ArrayList<>())
                        .add(run.within(first, last));
                first = last + 1;
            }
        }
        return byType;
    }

    private CompletionStage<ApiError> settle(
            ShareSession.PartitionId key, byte type, Holding some) {
        WorkQueues queues = services.dataPlane().queues();
        WorkQueue queue = some.queue();
        Function<List<Receipt>, CompletionStage<List<Receipt>>> change =
                receipts ->
                        switch (type) {
                            case ACCEPT ->
                                    queues.acknowledge(queue, receipts)
                                            .thenApply(done -> List.of());
                            case REJECT -> queues.reject(queue, receipts);
                            case RENEW -> queues.extend(queue, receipts, settings.holdMillis());
                            default -> queues.giveBack(queue, receipts, RELEASED, 0);
                        };
        return inParts(some.records(), change)
                .handle(
                        (late, failure) -> {
                            if (failure != null) {
                                // The consumer may repeat the request.
                                session.restore(key, some);
                                return errorOf(Refusals.from(failure));
                            }
                            if (type == RENEW) {
                                session.restore(key, renewed(some));
                            } else {
                                session.release(key, some);
                            }
                            return late.isEmpty()
                                    ? ApiError.NONE
                                    : new ApiError(
                                            Errors.INVALID_RECORD_STATE,
                                            "the locks of %d records had expired"
                                                    .formatted(late.size()));
                        });
    }

    /** Changes some records with as many requests as it takes, and returns the late receipts. */
    static CompletionStage<List<Receipt>> inParts(
            List<Held> records, Function<List<Receipt>, CompletionStage<List<Receipt>>> change) {
        List<Receipt> receipts = Held.receiptsOf(records);
        var parts = new ArrayList<List<Receipt>>();
        for (int from = 0; from < receipts.size(); from += RECEIPTS_MAX) {
            parts.add(receipts.subList(from, Math.min(receipts.size(), from + RECEIPTS_MAX)));
        }
        return Stages.each(parts, change)
                .thenApply(late -> late.stream().flatMap(List::stream).toList());
    }

    private Holding renewed(Holding some) {
        long deadlineNanos = settings.endOfHold(services.scheduler().nanoTime());
        return new Holding(
                some.queue(),
                some.records().stream().map(run -> run.until(deadlineNanos)).toList());
    }

    /**
     * Consumers repeat a ShareAcknowledge after a storage error, but drop it after
     * NOT_LEADER_OR_FOLLOWER.
     */
    private static ApiError errorOf(RefusedException refusal) {
        Errors error =
                switch (refusal.code()) {
                    case NO_TOPIC -> Errors.UNKNOWN_TOPIC_ID;
                    case NO_GROUP, GONE, AT_LIMIT, NOT_HELD -> Errors.INVALID_RECORD_STATE;
                    default -> Errors.KAFKA_STORAGE_ERROR;
                };
        return new ApiError(error, refusal.message());
    }
}
