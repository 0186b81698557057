package io.walrus.node.adapter.kafka.api;

import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * One API that the listener offers. The reply to ApiVersions is derived from these rows.
 *
 * @param versionMin the oldest version that is offered
 * @param versionMax the newest version that is offered, inclusive
 */
public record KafkaApi(ApiKeys key, int versionMin, int versionMax, Kind kind, Handler handler) {

    /** How {@link KafkaReplyMemory} keeps the replies of an API within the budget. */
    public enum Kind {
        /** The handler reserves what it reads; the rest of a reply is as small as its request. */
        SELF_LIMITING,
        /** The handler must run only once, so its reply is kept until it can be encoded. */
        COMMAND,
        /** The handler may run twice, so a reply that does not fit is dropped and built again. */
        QUERY
    }

    /** Answers the requests of one API. */
    @FunctionalInterface
    public interface Handler {

        /**
         * Starts a request on its connection's event loop, so it must not block. The stage may
         * complete on any thread, and must complete even if the client disconnects. If it fails or
         * this method throws, the client gets Kafka's error reply for the exception.
         *
         * <p>The Produce requests of a connection start in order without waiting for each other.
         * Any other request starts when all earlier ones have completed, and holds up later ones.
         */
        CompletionStage<KafkaReply> handle(KafkaRequest request);
    }

    public KafkaApi {
        if (versionMin < 0 || versionMin > versionMax || versionMax > key.latestVersion()) {
            throw new IllegalArgumentException(
                    "expected versions of %s between 0 and %d, got %d to %d"
                            .formatted(key, key.latestVersion(), versionMin, versionMax));
        }
    }

    /** Creates a {@link Kind#SELF_LIMITING} row. */
    public KafkaApi(ApiKeys key, int versionMin, int versionMax, Handler handler) {
        this(key, versionMin, versionMax, Kind.SELF_LIMITING, handler);
    }

    /** Creates a {@link Kind#COMMAND} row whose handler always replies with a message. */
    public static KafkaApi of(
            ApiKeys key,
            int versionMin,
            int versionMax,
            Function<KafkaRequest, CompletionStage<? extends ApiMessage>> handler) {
        return new KafkaApi(key, versionMin, versionMax, Kind.COMMAND, replying(handler));
    }

    /** Creates a {@link Kind#QUERY} row whose handler always replies with a message. */
    public static KafkaApi query(
            ApiKeys key,
            int versionMin,
            int versionMax,
            Function<KafkaRequest, CompletionStage<? extends ApiMessage>> handler) {
        return new KafkaApi(key, versionMin, versionMax, Kind.QUERY, replying(handler));
    }

    private static Handler replying(
            Function<KafkaRequest, CompletionStage<? extends ApiMessage>> handler) {
        return request -> handler.apply(request).thenApply(KafkaReply::of);
    }
}
