package io.walrus.node.group;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.TopicFailure;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The internal topics from which this node has failed to load the state of groups, for the log and
 * the health check. Thread-safe.
 */
public final class FailedLoads {

    private record Failure(FailureLog log, Reply.Err last, int attempts) {}

    private final LeaseHolder self;
    private final Map<StoredTopic, Failure> failures = new ConcurrentHashMap<>();

    public FailedLoads(LeaseHolder self) {
        this.self = self;
    }

    /**
     * Records an attempt. Waiting for a seal is part of every failover, and is not logged.
     *
     * @param what names the state, such as "group billing of orders"
     */
    public void record(TopicMetadata own, String what, @Nullable Throwable failure) {
        StoredTopic key = StoredTopic.of(own);
        if (failure == null) {
            Optional.ofNullable(failures.remove(key)).ifPresent(old -> old.log().succeeded());
            return;
        }
        Reply.Err err = Refusals.of(failure);
        Failure known =
                failures.merge(
                        key,
                        new Failure(new FailureLog(() -> "loading " + what), err, 1),
                        (old, next) -> new Failure(old.log(), err, old.attempts() + 1));
        if (!err.code().mayRetry() || !isSealing(own)) {
            known.log().failed(err.message());
        }
    }

    private static boolean isSealing(TopicMetadata own) {
        return own.segments().stream().anyMatch(one -> one.state() == SegmentState.SEALING);
    }

    /** Forgets the topics that were deleted, or that this node no longer coordinates. */
    public void forgetMoved(ClusterMetadata view) {
        failures.keySet()
                .removeIf(
                        own ->
                                own.knownIn(view)
                                        .flatMap(TopicMetadata::openSegment)
                                        .filter(self::opened)
                                        .isEmpty());
    }

    /** Returns the loads that cannot succeed, or have failed more than once. */
    public List<TopicFailure> lasting(ClusterMetadata view) {
        forgetMoved(view);
        return failures.entrySet().stream()
                .filter(
                        one ->
                                !one.getValue().last().code().mayRetry()
                                        || one.getValue().attempts() > 1)
                .map(
                        one ->
                                new TopicFailure(
                                        one.getKey().name(),
                                        one.getValue().last().message(),
                                        one.getValue().last().code() == ErrorCode.GONE))
                .sorted(Comparator.comparing(TopicFailure::topic))
                .toList();
    }
}
