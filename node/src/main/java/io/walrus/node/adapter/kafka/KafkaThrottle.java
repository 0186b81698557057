package io.walrus.node.adapter.kafka;

import io.walrus.metadata.AccessPolicy;
import io.walrus.node.adapter.kafka.api.ClientLibrary;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.security.access.Identity;
import io.walrus.node.security.access.QuotaAccount;
import io.walrus.node.security.access.QuotaEntity;
import io.walrus.node.security.access.Quotas;
import io.walrus.node.task.Scheduler;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ShareFetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * Applies a user's quotas to a Kafka connection. Replies ask the client to pause, and the requests
 * of a client that does not are held back. Event loop only, except for {@link #onReply}.
 */
final class KafkaThrottle implements RequestRunner.Interceptor {
    /** After this time, a Fetch is answered without records, so that heartbeats can follow it. */
    static final long FETCH_HOLD_MILLIS = 500;

    /** A pause that a client makes cannot be shortened when its quota is raised. */
    private static final long REPORTED_MILLIS_MAX = 1_000;

    /** A longer pause is reported in full, since five requests that wait for it could time out. */
    private static final long PRODUCE_HOLD_MILLIS_MAX = 5_000;

    private final Quotas quotas;
    private final Supplier<Identity> identity;
    private final Scheduler clock;
    private final ProducerReconnect reconnect;
    private final Runnable wake;
    private final QuotaAccount produced;
    private final QuotaAccount consumed;

    /** Cancels the timer of the Fetch that is held back; null if there is none. */
    private @Nullable Runnable cancelHold;

    private long holdEndNanos;
    private volatile boolean isFetchEmpty;
    private volatile @Nullable String clientId;

    KafkaThrottle(
            Quotas quotas,
            Supplier<Identity> identity,
            Scheduler clock,
            ProducerReconnect reconnect,
            Runnable wake) {
        this.quotas = quotas;
        this.identity = identity;
        this.clock = clock;
        this.reconnect = reconnect;
        this.wake = wake;
        this.produced = quotas.open(AccessPolicy.PRODUCE_RATE, identity, this::clientId, wake);
        this.consumed = quotas.open(AccessPolicy.CONSUME_RATE, identity, this::clientId, wake);
    }

    /**
     * A Produce waits before its header is read, so the first request's client id counts for all.
     */
    void onFrame(Frame frame) {
        if (clientId == null) {
            String id = frame.clientId();
            clientId = id.substring(0, Math.min(id.length(), QuotaEntity.CLIENT_ID_CHARS_MAX));
        }
    }

    private String clientId() {
        return Objects.requireNonNullElse(clientId, "");
    }

    /**
     * Charges a Produce before its body is read, or returns false if it has to wait.
     *
     * @param followsOthers whether a request of another kind, which may be a login, is unanswered
     */
    boolean admitProduce(int length, boolean followsOthers) {
        if (quotas.isEmpty()) {
            return true;
        }
        if ((followsOthers && identity.get().source() == Identity.Source.NONE)
                || !produced.tryTurn(length)) {
            return false;
        }
        produced.endTurn();
        produced.settle(length);
        return true;
    }

    /** Returns whether the next Fetch starts now. One without records keeps its place in line. */
    boolean admitFetch() {
        isFetchEmpty = consumed.isLimited() && !consumed.tryReadTurn(1);
        if (!isFetchEmpty) {
            consumed.endTurn();
        } else if (cancelHold == null) {
            holdEndNanos = clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(FETCH_HOLD_MILLIS);
            cancelHold = clock.scheduleTimeout(FETCH_HOLD_MILLIS, wake);
            return false;
        } else if (clock.nanoTime() - holdEndNanos < 0) {
            return false;
        }
        endHold();
        return true;
    }

    boolean holdsFetch() {
        return cancelHold != null;
    }

    private void endHold() {
        if (cancelHold != null) {
            cancelHold.run();
            cancelHold = null;
        }
    }

    @Override
    public void onRequest(KafkaRequest request) {
        if (request.body().data() instanceof FetchRequestData fetch && consumed.isLimited()) {
            int bytesMax = fetchBytesMax();
            fetch.setMaxBytes(Math.min(fetch.maxBytes(), bytesMax));
            fetch.setMinBytes(Math.min(fetch.minBytes(), Math.max(0, bytesMax)));
        } else if (request.body().data() instanceof ShareFetchRequestData fetch
                && consumed.isLimited()) {
            fetch.setMaxBytes(Math.min(fetch.maxBytes(), fetchBytesMax()));
        }
    }

    private int fetchBytesMax() {
        return isFetchEmpty ? KafkaRequest.NO_RECORDS : consumed.readBytesMax();
    }

    @Override
    public void onReply(KafkaRequest request, ApiMessage reply) {
        if (reply instanceof ProduceResponseData produce) {
            if (ClientLibrary.of(request) == ClientLibrary.JAVA) {
                reconnect.onReply(produce);
            }
            produce.setThrottleTimeMs(
                    Math.max(
                            produce.throttleTimeMs(),
                            pauseMillis(produced, PRODUCE_HOLD_MILLIS_MAX)));
        } else if (reply instanceof FetchResponseData fetch && consumed.isLimited()) {
            fetch.setThrottleTimeMs(
                    settleFetch(
                            fetch.responses().stream()
                                    .flatMap(topic -> topic.partitions().stream())
                                    .mapToLong(FetchResponse::recordsSize)));
        } else if (reply instanceof ShareFetchResponseData fetch && consumed.isLimited()) {
            fetch.setThrottleTimeMs(
                    settleFetch(
                            fetch.responses().stream()
                                    .flatMap(topic -> topic.partitions().stream())
                                    .mapToLong(ShareFetchResponse::recordsSize)));
        }
    }

    /** Charges the records of a reply, and returns the pause that it asks for. */
    private int settleFetch(LongStream recordBytes) {
        if (!isFetchEmpty) {
            consumed.settle(recordBytes.sum());
        }
        return pauseMillis(consumed, Long.MAX_VALUE);
    }

    private static int pauseMillis(QuotaAccount account, long holdMillisMax) {
        long waitMillis = account.waitMillis();
        long millis =
                Math.min(
                        waitMillis,
                        waitMillis > holdMillisMax ? Integer.MAX_VALUE : REPORTED_MILLIS_MAX);
        if (millis > 0) {
            account.countPause(millis);
        }
        return (int) millis;
    }

    void cancel() {
        endHold();
        produced.cancel();
        consumed.cancel();
    }
}
