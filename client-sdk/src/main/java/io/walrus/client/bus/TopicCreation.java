package io.walrus.client.bus;

import io.vertx.core.Future;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.protocol.ErrorCode;

/**
 * Creates topics and groups for a client that may, and leaves them to an administrator where it may
 * not: sending needs only the right to write, and a consumer only the right to read.
 */
final class TopicCreation {

    private TopicCreation() {}

    /** Succeeds without the right to create, whether or not the topic exists. */
    static Future<Void> topic(WalrusClient client, String topic) {
        return client.register(topic)
                .recover(
                        failure ->
                                isRefused(failure, ErrorCode.FORBIDDEN)
                                        ? Future.succeededFuture()
                                        : Future.failedFuture(failure));
    }

    /**
     * Keeps the settings of a group that exists. Fails if it does not and the client may not create
     * it.
     */
    static Future<Void> group(TopicGroup group, TopicGroupOptions options) {
        return group.state()
                .compose(
                        // The node refuses to add the order to a group, and says why.
                        state ->
                                options.isOrderedByKey() && !state.getBoolean("by_key", false)
                                        ? create(group, options)
                                        : Future.succeededFuture(),
                        failure ->
                                isRefused(failure, ErrorCode.NO_GROUP)
                                        ? create(group, options)
                                        : Future.failedFuture(failure));
    }

    private static Future<Void> create(TopicGroup group, TopicGroupOptions options) {
        return group.create(options)
                .recover(
                        failure ->
                                isRefused(failure, ErrorCode.FORBIDDEN)
                                        ? group.state().mapEmpty()
                                        : Future.failedFuture(failure));
    }

    static boolean isRefused(Throwable failure, ErrorCode expected) {
        return failure instanceof WalrusClientException known
                && known.errorCode().filter(code -> code == expected).isPresent();
    }
}
