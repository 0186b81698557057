package io.walrus.node.operation.coordinator;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Loss;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.coordinator.StateMachine.Loaded;
import io.walrus.node.operation.coordinator.StateMachine.Replay;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reads a state from its internal topic: from the newest sealed segment in which it is complete.
 *
 * <p>The term then removes the segments before that one. So a segment is skipped only if all its
 * records were read and hold no complete state, or if an operator has given it up. It is never
 * skipped because it could not be read.
 */
public final class StateLoader<S> {

    private static final int READ_ENTRIES_MAX = 2_000;
    private static final int READ_BYTES_MAX = 1 << 20;

    private final StateMachine<S, ?> machine;
    private final ClusterMetadata view;
    private final TopicMetadata topic;
    private final CoordinatorNode node;
    private final ConcurrencyLimit reads;

    StateLoader(
            StateMachine<S, ?> machine,
            ClusterMetadata view,
            TopicMetadata topic,
            CoordinatorNode node,
            ConcurrencyLimit reads) {
        this.machine = machine;
        this.view = view;
        this.topic = topic;
        this.node = node;
        this.reads = reads;
    }

    /**
     * Returns whether records of the segment were given up. A restore by version 0.2.0 shows that
     * only as an empty segment on no node.
     */
    public static boolean lacksRecords(SegmentMetadata segment) {
        return segment.loss() != Loss.NONE
                || (segment.isSealedEmpty() && segment.leaderNode() == 0);
    }

    /**
     * Fails with {@code NO_LEADER} while a segment is not sealed or cannot be read to its end, and
     * with {@code GONE} if the newest state is missing.
     */
    CompletionStage<Loaded<S>> load() {
        return loadBefore(topic.lastSegment().number());
    }

    private CompletionStage<Loaded<S>> loadBefore(int end) {
        for (int number = end - 1; number >= topic.firstSegment().number(); number--) {
            SegmentMetadata segment = topic.segment(number).orElseThrow();
            if (!segment.isSealedEmpty() && !segment.isGivenUp()) {
                return loadFrom(segment);
            }
        }
        Loaded<S> none = loaded(Optional.empty(), topic.firstSegment().number());
        if (!none.hasPassedLoss() && topic.firstSegment().baseOffset().orElse(-1) != 0) {
            throw lost(
                    "the remaining segments of %s hold no complete state".formatted(topic.name()));
        }
        return CompletableFuture.completedStage(none);
    }

    private CompletionStage<Loaded<S>> loadFrom(SegmentMetadata segment) {
        int number = segment.number();
        if (segment.isMissing(view)) {
            throw lost(
                    ("segment %d of %s was held by nodes %s, which left the cluster or lost their data."
                                    + " Bring that data back, or give it up with %s")
                            .formatted(
                                    number,
                                    topic.name(),
                                    segment.replicas(),
                                    machine.acceptLoss()));
        }
        if (segment.state() != SegmentState.SEALED) {
            throw retry("segment %d of %s is not sealed yet".formatted(number, topic.name()));
        }
        return replay(number, 0, segment.count().orElseThrow(), machine.newReplay())
                .thenCompose(
                        state ->
                                state.isPresent()
                                        ? CompletableFuture.completedStage(loaded(state, number))
                                        : loadBefore(number));
    }

    private Loaded<S> loaded(Optional<S> state, int source) {
        boolean hasPassedLoss =
                topic.segments().stream()
                        .anyMatch(one -> one.number() >= source && lacksRecords(one));
        return new Loaded<>(topic, state, source, hasPassedLoss);
    }

    private CompletionStage<Optional<S>> replay(
            int segment, long offset, long count, Replay<S> replay) {
        if (offset >= count) {
            return CompletableFuture.completedStage(replay.state());
        }
        int wanted = (int) Math.min(READ_ENTRIES_MAX, count - offset);
        return reads.run(
                        () ->
                                node.payloads(
                                        StoredSegment.of(topic, segment),
                                        offset,
                                        wanted,
                                        READ_BYTES_MAX))
                .exceptionally(this::failRead)
                .thenCompose(
                        records -> {
                            // A state must be replayed whole, so a hole is not passed.
                            if (records.entries().isEmpty() || records.start().offset() != offset) {
                                throw retry(
                                        "expected %d records in segment %d of %s, but could read only %d"
                                                .formatted(count, segment, topic.name(), offset));
                            }
                            records.entries().forEach(replay::add);
                            return replay(segment, records.next().offset(), count, replay);
                        });
    }

    /**
     * A node that is behind or has just failed causes errors such as NO_SEGMENT and UNKNOWN. They
     * would mislead a client, because the read changed nothing and will succeed later.
     */
    private ReadBatch failRead(Throwable failure) {
        Reply.Err cause = Refusals.of(failure);
        throw cause.code() == ErrorCode.DAMAGED || cause.code().mayRetry()
                ? new RefusedException(cause)
                : retry(
                        "%s could not be read (%s %s)"
                                .formatted(topic.name(), cause.code(), cause.message()));
    }

    private RefusedException retry(String cause) {
        return Reason.RECOVERING.refusal(
                "the state of %s is not available yet: %s; try again"
                        .formatted(machine.owner(), cause));
    }

    private RefusedException lost(String cause) {
        return new RefusedException(
                ErrorCode.GONE,
                "the state of %s is lost: %s. %s"
                        .formatted(machine.owner(), cause, machine.resetAdvice()));
    }
}
