package io.walrus.client;

import io.walrus.protocol.Verb;
import org.jspecify.annotations.Nullable;

/**
 * Receives the measurements of a client. Set it with {@link WalrusClientOptions#setMetrics}. For
 * Micrometer, use {@link io.walrus.client.micrometer.MicrometerClientMetrics}.
 *
 * <p>The methods are called from any thread, including event loops, so they must be thread-safe and
 * must neither block nor throw. Each does nothing by default.
 */
@SuppressWarnings("exports")
public interface ClientMetrics {

    /** Ignores all measurements. This is the default. */
    ClientMetrics NONE = new ClientMetrics() {};

    /** What the client repeats after a failure. */
    enum Retry {
        /** An idempotent append is resent. */
        APPEND,
        /** A stream or a worker requests entries again. */
        READ,
        /** An entry is acknowledged, given back or has its hold extended again. */
        ACKNOWLEDGEMENT
    }

    /** How a worker's handler finished with an entry. */
    enum Outcome {
        /** The handler succeeded, and the entry will be acknowledged. */
        SUCCEEDED,
        /** The handler failed, and the entry will be redelivered or become a dead letter. */
        FAILED,
        /** The handler declined the entry, which does not count towards the delivery limit. */
        UNHANDLED
    }

    /**
     * A request has completed. This includes the requests that the client makes itself, and each
     * attempt of an append that is resent.
     *
     * @param isLongPoll whether the request was allowed to wait for entries, in which case its
     *     duration is not a latency
     * @param nanos the time from sending the request until its completion
     * @param error the name of the node's {@link io.walrus.protocol.ErrorCode} or of the {@link
     *     WalrusClientException.Kind}, or null if the request succeeded
     */
    default void requestCompleted(
            Verb verb, boolean isLongPoll, long nanos, @Nullable String error) {}

    /** Entries were appended. The bytes include the keys and headers of records. */
    default void entriesAppended(int count, long bytes) {}

    /** A reply contained entries. The bytes include each entry's key, headers and metadata. */
    default void entriesReceived(int count, long bytes) {}

    /** A failed request is being repeated. */
    default void retried(Retry kind) {}

    /** A TCP connection was opened. */
    default void connectionOpened() {}

    /** An open TCP connection was closed or lost. */
    default void connectionClosed() {}

    /** An attempt to connect to one address has failed. */
    default void connectionFailed() {}

    /** A worker's handler has finished with an entry after this many nanoseconds. */
    default void entryHandled(String topic, String group, Outcome outcome, long nanos) {}
}
