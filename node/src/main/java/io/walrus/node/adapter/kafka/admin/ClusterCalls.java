package io.walrus.node.adapter.kafka.admin;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaRights;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.adapter.kafka.group.GroupConfigs;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.ErrorCode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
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

    /** Serves a request that carries no timeout. */
    ClusterCalls(KafkaServices services, KafkaRequest request) {
        this(services, request, 2 * services.options().rpcTimeoutMillis());
    }

    /** Returns the current metadata on the event loop, including changes made on other nodes. */
    CompletionStage<ClusterMetadata> currentView() {
        return RequestParts.onEventLoop(
                        request, call(plane -> Refusals.caughtUp(services.metadata())))
                .thenApply(current -> services.metadata().view());
    }

    /** Makes a call, and repeats it while it is refused with nothing changed. */
    <T> CompletionStage<T> call(Function<DataPlane, CompletionStage<T>> attempt) {
        return call(attempt, ErrorCode::mayRetry);
    }

    /** Like {@link #call(Function)}, but also repeats a call whose outcome is unknown. */
    <T> CompletionStage<T> callIdempotent(Function<DataPlane, CompletionStage<T>> attempt) {
        return call(attempt, code -> code.mayRetry() || code == ErrorCode.UNKNOWN);
    }

    /** A topic that is gone after an attempt with an unknown outcome counts as deleted. */
    CompletionStage<Void> delete(TopicMetadata topic) {
        var mayHaveHappened = new AtomicBoolean();
        Function<Throwable, CompletionStage<Void>> unlessDeleted =
                failure -> {
                    ErrorCode code = Refusals.from(failure).code();
                    if (code == ErrorCode.UNKNOWN) {
                        mayHaveHappened.set(true);
                    }
                    return code == ErrorCode.NO_TOPIC && mayHaveHappened.get()
                            ? CompletableFuture.completedStage(null)
                            : CompletableFuture.failedStage(failure);
                };
        return callIdempotent(
                plane -> plane.delete(StoredTopic.of(topic)).exceptionallyCompose(unlessDeleted));
    }

    GroupConfigs groupConfigs() {
        return new GroupConfigs(services, request, this::call);
    }

    CompletionStage<Void> propose(MetadataCommand command) {
        return call(
                plane ->
                        Refusals.appliedNewFeature(
                                Upgrades.propose(services.metadata(), command),
                                "it is safe to repeat the request"));
    }

    private <T> CompletionStage<T> call(
            Function<DataPlane, CompletionStage<T>> attempt, Predicate<ErrorCode> isRetried) {
        if (!request.isConnected()) {
            return CompletableFuture.failedStage(Errors.REQUEST_TIMED_OUT.exception());
        }
        return attempt.apply(services.dataPlane())
                .exceptionallyCompose(
                        failure -> {
                            RefusedException refusal = Refusals.from(failure);
                            if (!isRetried.test(refusal.code())
                                    || services.scheduler().nanoTime() - deadlineNanos >= 0) {
                                throw errorOf(refusal.code()).exception(refusal.message());
                            }
                            return services.scheduler()
                                    .delay(PAUSE_MILLIS)
                                    .thenCompose(paused -> call(attempt, isRetried));
                        });
    }

    private static Errors errorOf(ErrorCode code) {
        return switch (code) {
            case NO_TOPIC -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case BAD_TOPIC -> Errors.INVALID_TOPIC_EXCEPTION;
            case FORBIDDEN -> Errors.CLUSTER_AUTHORIZATION_FAILED;
            case AT_LIMIT -> Errors.POLICY_VIOLATION;
            case BAD_REQUEST, UNSUPPORTED -> Errors.INVALID_REQUEST;
            case UNKNOWN -> Errors.REQUEST_TIMED_OUT;
            default -> code.mayRetry() ? Errors.REQUEST_TIMED_OUT : Errors.UNKNOWN_SERVER_ERROR;
        };
    }

    KafkaRights rights() {
        return request.rights();
    }

    /**
     * Returns a topic on which the client may perform an operation, or throws Kafka's exception. A
     * token with any right on the name learns whether the topic exists.
     */
    TopicMetadata topicFor(Operation operation, ClusterMetadata view, String name) {
        return find(view, name, rights().isToken() ? Operation.DESCRIBE : operation, operation);
    }

    /** A client that may only describe the topic learns whether it exists, as in Kafka. */
    TopicMetadata toDelete(ClusterMetadata view, String name) {
        return rights().gate().mayDeleteTopic(name)
                ? existing(view, name)
                : find(view, name, Operation.DESCRIBE, Operation.DELETE);
    }

    void requireMayCreate(String name) {
        if (!rights().mayCreate(name)) {
            throw forbidden(Operation.CREATE);
        }
    }

    private TopicMetadata find(
            ClusterMetadata view, String name, Operation toLookUp, Operation toUse) {
        if (!rights().mayOnTopic(toLookUp, name)) {
            throw forbidden(toLookUp);
        }
        TopicMetadata topic = existing(view, name);
        if (!rights().mayOnTopic(toUse, name)) {
            throw forbidden(toUse);
        }
        return topic;
    }

    private static TopicMetadata existing(ClusterMetadata view, String name) {
        return KafkaTopics.topic(view, name)
                .orElseThrow(() -> new UnknownTopicOrPartitionException("there is no such topic"));
    }

    /** Omits the topic's name, because the client may know only its id. */
    private TopicAuthorizationException forbidden(Operation operation) {
        String forToken =
                operation == Operation.DESCRIBE
                        ? "the token has no right on this topic"
                        : "this requires the 'admin' right on the topic; rights are set in the node's tokens file";
        return new TopicAuthorizationException(rights().explain(operation, "this topic", forToken));
    }
}
