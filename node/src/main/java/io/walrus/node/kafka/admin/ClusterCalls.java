package io.walrus.node.kafka.admin;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.kafka.api.KafkaRequest;
import io.walrus.node.kafka.api.KafkaServices;
import io.walrus.node.kafka.api.KafkaTopics;
import io.walrus.node.kafka.group.GroupConfigs;
import io.walrus.node.routing.TopicAdmin;
import io.walrus.node.segment.Refusals;
import io.walrus.node.upgrade.Upgrades;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.protocol.Errors;

/**
 * The calls that one administrative request makes to the cluster. A call that is refused during a
 * failover is retried, because Kafka's admin clients leave that to the broker. Any other refusal
 * fails the stage with Kafka's exception for it.
 */
final class ClusterCalls {

    private static final long PAUSE_MILLIS = 100;
    private static final long RETRY_MILLIS_MAX = 30_000;

    private final KafkaServices services;
    private final KafkaRequest request;
    private final long deadlineNanos;

    /**
     * @param timeoutMillis the client's timeout. Retries end after half of it, so that the client
     *     still receives the reason
     */
    ClusterCalls(KafkaServices services, KafkaRequest request, long timeoutMillis) {
        this.services = services;
        this.request = request;
        long retryMillis = Math.min(Math.max(0, timeoutMillis) / 2, RETRY_MILLIS_MAX);
        this.deadlineNanos =
                services.scheduler().nanoTime() + TimeUnit.MILLISECONDS.toNanos(retryMillis);
    }

    /** Returns the current metadata on the event loop, including changes made on other nodes. */
    CompletionStage<ClusterMetadata> currentView() {
        CompletionStage<Reply> caughtUp =
                call(
                        () ->
                                services.metadata()
                                        .catchUp()
                                        .thenApply(ok -> ok ? Reply.ok() : Refusals.unreachable()),
                        reply -> reply);
        return Stages.onEventLoop(request, caughtUp).thenApply(ok -> services.metadata().view());
    }

    /**
     * Sends a command to this topic or partition, and never to a later one with its name. The
     * command must be idempotent, because it is repeated if its outcome is unknown.
     */
    CompletionStage<Reply> ask(TopicMetadata topic, Command.OnTopic command) {
        var mayHaveHappened = new AtomicBoolean();
        return ask(
                topic,
                command,
                reply -> {
                    if (!(reply instanceof Reply.Err err)) {
                        return reply;
                    }
                    if (err.code() == ErrorCode.UNKNOWN) {
                        mayHaveHappened.set(true);
                        return new Reply.Err(ErrorCode.NO_LEADER, err.message());
                    }
                    boolean isDeleted =
                            command instanceof Command.Delete && err.code() == ErrorCode.NO_TOPIC;
                    return isDeleted && mayHaveHappened.get() ? Reply.ok() : reply;
                });
    }

    /** A coordinator of 0.2.0 does not know the verb, which is no failure for a read. */
    GroupConfigs groupConfigs() {
        return new GroupConfigs(
                services,
                request.rights(),
                (topic, command) ->
                        ask(
                                topic,
                                command,
                                reply ->
                                        reply instanceof Reply.Err err
                                                        && err.code() == ErrorCode.NO_COMMAND
                                                ? Reply.ok()
                                                : reply));
    }

    private CompletionStage<Reply> ask(
            TopicMetadata topic, Command.OnTopic command, Function<Reply, Reply> judged) {
        return call(
                () -> {
                    var reply = new CompletableFuture<Reply>();
                    services.router()
                            .ask(
                                    new PinnedCommand(topic.id(), 0, command),
                                    false,
                                    request::isConnected,
                                    reply::complete);
                    return reply;
                },
                judged);
    }

    CompletionStage<Reply> propose(MetadataCommand command) {
        return call(
                () ->
                        Upgrades.propose(services.metadata(), command)
                                .thenApply(
                                        outcome ->
                                                outcome.isApplied()
                                                        ? Reply.ok()
                                                        : Refusals.ofNewFeature(
                                                                outcome,
                                                                "it is safe to repeat the request")),
                reply -> reply);
    }

    CompletionStage<TopicAdmin.Status> change(
            Function<TopicAdmin, CompletionStage<TopicAdmin.Result>> change) {
        return call(
                        () -> change.apply(services.router().topics()),
                        result ->
                                result.status() == TopicAdmin.Status.FAILED
                                        ? result.reply()
                                        : Reply.ok())
                .thenApply(TopicAdmin.Result::status);
    }

    private <T> CompletionStage<T> call(
            Supplier<CompletionStage<T>> attempt, Function<T, Reply> replyOf) {
        if (!request.isConnected()) {
            return CompletableFuture.failedStage(Errors.REQUEST_TIMED_OUT.exception());
        }
        return attempt.get()
                .thenCompose(
                        result -> {
                            if (!(replyOf.apply(result) instanceof Reply.Err err)) {
                                return CompletableFuture.completedStage(result);
                            }
                            if (!err.code().mayRetry()
                                    || services.scheduler().nanoTime() - deadlineNanos >= 0) {
                                throw errorOf(err.code()).exception(err.message());
                            }
                            return services.scheduler()
                                    .delay(PAUSE_MILLIS)
                                    .thenCompose(paused -> call(attempt, replyOf));
                        });
    }

    private static Errors errorOf(ErrorCode code) {
        return switch (code) {
            case NO_TOPIC -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case BAD_TOPIC -> Errors.INVALID_TOPIC_EXCEPTION;
            case AT_LIMIT -> Errors.POLICY_VIOLATION;
            case BAD_REQUEST, UNSUPPORTED -> Errors.INVALID_REQUEST;
            case UNKNOWN -> Errors.REQUEST_TIMED_OUT;
            default -> code.mayRetry() ? Errors.REQUEST_TIMED_OUT : Errors.UNKNOWN_SERVER_ERROR;
        };
    }

    /** Returns a topic that the client may change, or throws Kafka's exception. */
    TopicMetadata toAdminister(ClusterMetadata view, String name) {
        TopicMetadata topic = toDescribe(view, name);
        requireAdmin(name);
        return topic;
    }

    /** Only a client with some right on the name learns whether the topic exists. */
    TopicMetadata toDescribe(ClusterMetadata view, String name) {
        if (!request.rights().mayDescribe(name)) {
            throw new TopicAuthorizationException("the token has no right on this topic");
        }
        return KafkaTopics.topic(view, name)
                .orElseThrow(() -> new UnknownTopicOrPartitionException("there is no such topic"));
    }

    void requireAdmin(String name) {
        if (!request.rights().mayAdminister(name)) {
            throw new TopicAuthorizationException(
                    "this requires the 'admin' right on the topic; rights are set in the node's"
                            + " tokens file");
        }
    }
}
