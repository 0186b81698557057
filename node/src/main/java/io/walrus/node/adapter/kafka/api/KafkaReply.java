package io.walrus.node.adapter.kafka.api;

import org.apache.kafka.common.protocol.ApiMessage;

/**
 * The outcome of a request. The connection counts a reply against the node's budget for replies
 * from the moment that its handler completes until it is sent, and releases what the handler has
 * reserved.
 */
public sealed interface KafkaReply {

    /** Sends nothing, as for a Produce with {@code acks=0}. */
    KafkaReply NONE = new None();

    /** Sends a message. The records in it are not copied, and must not change afterwards. */
    static KafkaReply of(ApiMessage message) {
        return new Message(message, () -> {});
    }

    /** Closes the connection after the earlier replies, and logs the reason. */
    static KafkaReply close(String reason) {
        return new Close(reason);
    }

    /**
     * See {@link #of}.
     *
     * @param release runs once the connection no longer reads the records
     */
    record Message(ApiMessage message, Runnable release) implements KafkaReply {}

    /** See {@link #NONE}. */
    record None() implements KafkaReply {}

    /** See {@link #close}. */
    record Close(String reason) implements KafkaReply {}
}
