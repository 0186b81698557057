package io.walrus.node.adapter.kafka.admin;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.task.ConcurrencyLimit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/** Runs the parts of a request, such as one change for each of its topics. */
final class RequestParts {

    /** The metadata service limits the number of pending proposals. */
    static final int CONCURRENT_MAX = 64;

    private RequestParts() {}

    /**
     * Runs a step for each item of an administrative request, once the view is known. As in Kafka,
     * an item that the request names twice is refused.
     *
     * @param failed creates the result of an item whose step throws or fails with Kafka's exception
     */
    static <T, R> CompletionStage<List<R>> eachDistinct(
            CompletionStage<ClusterMetadata> view,
            Collection<T> items,
            Function<T, ?> keyOf,
            BiFunction<ClusterMetadata, T, CompletionStage<R>> step,
            BiFunction<T, ApiError, R> failed) {
        Map<Object, List<T>> byKey = new LinkedHashMap<>();
        items.forEach(
                item ->
                        byKey.computeIfAbsent(keyOf.apply(item), key -> new ArrayList<>(1))
                                .add(item));
        Function<List<T>, CompletionStage<R>> resultOf =
                same ->
                        view.thenCompose(known -> step.apply(known, only(same)))
                                .exceptionally(
                                        failure -> failed.apply(same.get(0), errorOf(failure)));
        return view.handle((known, failure) -> byKey.values())
                .thenCompose(groups -> new ConcurrencyLimit(CONCURRENT_MAX).each(groups, resultOf));
    }

    private static <T> T only(List<T> same) {
        if (same.size() > 1) {
            throw new InvalidRequestException("the request names this resource more than once");
        }
        return same.get(0);
    }

    /**
     * Returns the partitions of a listing that exist and that its client may see, each of them
     * once.
     *
     * @param topics those that the request names, or null for all
     */
    static <T> List<TopicMetadata> listedPartitions(
            KafkaRequest request,
            ClusterMetadata view,
            @Nullable Collection<T> topics,
            Function<T, String> nameOf,
            Function<T, List<Integer>> indexesOf) {
        Map<Long, TopicMetadata> found = new LinkedHashMap<>();
        if (topics == null) {
            for (TopicMetadata topic : KafkaTopics.all(view)) {
                view.partitionsOf(topic.name()).forEach(one -> found.put(one.id(), one));
            }
        } else {
            for (T topic : topics) {
                for (int index : indexesOf.apply(topic)) {
                    KafkaTopics.partition(view, nameOf.apply(topic), index)
                            .ifPresent(one -> found.put(one.id(), one));
                }
            }
        }
        boolean listsAll = request.rights().mayListAll();
        return found.values().stream()
                .filter(one -> listsAll || request.rights().mayDescribe(one.topicName()))
                .toList();
    }

    /** Any other exception is a bug, which fails the whole request. */
    static ApiError errorOf(Throwable failure) {
        Throwable cause = Errors.maybeUnwrapException(failure);
        if (cause instanceof ApiException refused) {
            return new ApiError(Errors.forException(refused), refused.getMessage());
        }
        throw new CompletionException(cause);
    }

    /** Returns a stage whose dependents run on the request's event loop. */
    static <T> CompletionStage<T> onEventLoop(KafkaRequest request, CompletionStage<T> stage) {
        return stage.whenCompleteAsync((result, failure) -> {}, request.eventLoop());
    }
}
