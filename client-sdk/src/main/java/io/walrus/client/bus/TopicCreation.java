package io.walrus.client.bus;

import io.vertx.core.Future;
import io.walrus.client.Codec;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.internal.RightsProbe;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Creates topics and groups if the client is allowed to, and otherwise leaves that to an
 * administrator. Sending then needs only write access, and consuming only read access.
 */
final class TopicCreation {

    private static final int RETRIES_MAX = 20;
    private static final long RETRY_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);

    private TopicCreation() {}

    /**
     * An existing topic keeps its partitions. Also succeeds if the client may not create topics,
     * whether or not the topic exists.
     *
     * @param probe a {@link RightsProbe} for the next request, whose refusal must leave no topic
     */
    static Future<Void> topic(WalrusClient client, String topic, int partitions, Command probe) {
        return untilAnswered(() -> topicOnce(client, topic, partitions, probe));
    }

    private static Future<Void> topicOnce(
            WalrusClient client, String topic, int partitions, Command probe) {
        return client.send(probe)
                .compose(
                        reply ->
                                RightsProbe.isForbidden(reply)
                                        ? Future.succeededFuture()
                                        : register(client, topic, partitions));
    }

    private static Future<Void> register(WalrusClient client, String topic, int partitions) {
        return (partitions == 1
                        ? client.register(topic)
                        : client.topic(topic, Codec.bytes(), Codec.bytes()).create(partitions))
                .recover(
                        failure ->
                                isRefused(failure, ErrorCode.FORBIDDEN)
                                        ? Future.succeededFuture()
                                        : Future.failedFuture(failure));
    }

    /**
     * An existing group keeps its settings. Fails if the group is missing and the client may not
     * create it.
     */
    static Future<Void> group(TopicGroup group, TopicGroupOptions options) {
        return untilAnswered(() -> groupOnce(group, options));
    }

    private static Future<Void> groupOnce(TopicGroup group, TopicGroupOptions options) {
        return group.report()
                .compose(
                        // The node refuses to add ordering to an existing group, with a reason.
                        state ->
                                options.isOrderedByKey() && !state.byKey()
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

    /**
     * One lost reply must not fail every message that waits for its topic. A refusal or an
     * unreachable cluster is still reported at once.
     */
    private static Future<Void> untilAnswered(Supplier<Future<Void>> creation) {
        long deadlineNanos = System.nanoTime() + RETRY_NANOS_MAX;
        Future<Void> outcome = creation.get();
        for (int retry = 0; retry < RETRIES_MAX; retry++) {
            outcome =
                    outcome.recover(
                            failure ->
                                    isUnanswered(failure) && System.nanoTime() - deadlineNanos < 0
                                            ? creation.get()
                                            : Future.failedFuture(failure));
        }
        return outcome;
    }

    private static boolean isUnanswered(Throwable failure) {
        return isRefused(failure, ErrorCode.UNKNOWN)
                || (failure instanceof WalrusClientException known
                        && (known.kind() == Kind.CONNECTION_LOST
                                || known.kind() == Kind.TIMED_OUT));
    }

    static boolean isRefused(Throwable failure, ErrorCode expected) {
        return failure instanceof WalrusClientException known
                && known.errorCode().filter(code -> code == expected).isPresent();
    }
}
