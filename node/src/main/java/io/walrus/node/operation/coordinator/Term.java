package io.walrus.node.operation.coordinator;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.coordinator.StateMachine.Loaded;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.StateMemory;
import io.walrus.node.task.Ticker;
import io.walrus.node.task.TopicFailure;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * This node's time as a coordinator, which lasts for one segment of an internal topic. It loads the
 * state until that succeeds, and then runs the background work after changes and at deadlines, so
 * an idle coordinator has no timer.
 *
 * <p>Any thread may call. The lock guards the start of an attempt and the memory accounting.
 */
final class Term<C extends Coordinator> {

    private static final long TICK_MILLIS = 100;

    /** Loads are spaced out, because each may read a whole segment. */
    private static final long RETRY_MILLIS_MIN = 200;

    /** Without requests, the time between loads grows up to this. */
    private static final long RETRY_MILLIS_MAX = 5_000;

    /** How many times the usual size a log may reach before {@link Coordinator#termMillisMin}. */
    private static final int GROWTH_MAX = 8;

    /** One load, of the topic as the metadata showed it then. The first has the number 1. */
    private record Attempt<C>(
            int number, TopicMetadata topic, long startNanos, CompletableFuture<C> result) {}

    private final Terms<C> terms;
    private final CoordinatorRuntime runtime;
    private final StoredSegment segment;
    private final StateMachine<?, C> machine;
    private final Ticker ticker;
    private final StateLog log;
    private final FailureLog failures;

    private volatile @Nullable Attempt<C> attempt;
    private volatile @Nullable TopicFailure lastingFailure;

    /** The size of the state, as last reported to {@link StateMemory}. */
    private long countedBytes;

    private volatile boolean isEnded;

    Term(Terms<C> terms, StoredSegment segment, StateMachine<?, C> machine) {
        this.terms = terms;
        this.runtime = terms.runtime;
        this.segment = segment;
        this.machine = machine;
        this.ticker = Ticker.started(runtime.scheduler, TICK_MILLIS, this::tick);
        this.log =
                new StateLog(
                        runtime.node, segment, this::baseOffset, machine.owner(), ticker::request);
        this.failures = new FailureLog(() -> "loading " + machine.owner());
    }

    StoredSegment segment() {
        return segment;
    }

    private OptionalLong baseOffset() {
        return segment.knownIn(runtime.metadata.view())
                .map(SegmentMetadata::baseOffset)
                .orElse(OptionalLong.empty());
    }

    /** Returns whether the segment is still open on this node. */
    boolean isCurrent() {
        return segment.knownIn(runtime.metadata.view()).filter(runtime::isOpenHere).isPresent();
    }

    Optional<C> loaded() {
        return Optional.ofNullable(attempt)
                .map(Attempt::result)
                .filter(result -> result.isDone() && !result.isCompletedExceptionally())
                .map(CompletableFuture::join);
    }

    Optional<TopicFailure> lastingFailure() {
        return Optional.ofNullable(lastingFailure);
    }

    /** Returns the result of the latest load, after starting one if that is due. */
    CompletionStage<C> coordinator() {
        Attempt<C> last = attempt;
        if (last != null && !isDueForRetry(last, RETRY_MILLIS_MIN)) {
            return last.result();
        }
        ClusterMetadata view;
        Attempt<C> next;
        synchronized (this) {
            last = attempt;
            if (last != null && !isDueForRetry(last, RETRY_MILLIS_MIN)) {
                return last.result();
            }
            view = runtime.metadata.view();
            Optional<TopicMetadata> topic = segment.topic().knownIn(view);
            if (!topic.flatMap(runtime::segmentLedHere).equals(Optional.of(segment))) {
                wake();
                return CompletableFuture.failedStage(StateLog.notCoordinator(machine.owner()));
            }
            next =
                    new Attempt<>(
                            last == null ? 1 : last.number() + 1,
                            topic.orElseThrow(),
                            runtime.scheduler.nanoTime(),
                            new CompletableFuture<>());
            attempt = next;
        }
        load(machine, view, next.topic())
                .whenComplete((coordinator, failure) -> settle(next, coordinator, failure));
        return next.result();
    }

    /** A change of the topic, such as the seal that a failover waits for, ends the delay. */
    private boolean isDueForRetry(Attempt<C> last, long delayMillis) {
        return last.result().isCompletedExceptionally()
                && (ageMillis(last) >= delayMillis
                        || !segment.topic()
                                .knownIn(runtime.metadata.view())
                                .equals(Optional.of(last.topic())));
    }

    private <S> CompletionStage<C> load(
            StateMachine<S, C> typed, ClusterMetadata view, TopicMetadata topic) {
        return CompletableFuture.completedStage(
                        new StateLoader<>(typed, view, topic, runtime.node, terms.reads))
                .thenCompose(StateLoader::load)
                // A coordinator dates its state, and a group keeps the time at which it starts.
                .thenCompose(loaded -> runtime.node.awaitClockCheck().thenApply(checked -> loaded))
                .thenCompose(
                        loaded ->
                                typed.start(loaded, log)
                                        .thenApply(coordinator -> begin(coordinator, loaded)));
    }

    private C begin(C coordinator, Loaded<?> loaded) {
        log.addSnapshot(coordinator.snapshot());
        log.flush();
        // The source stays. Unless each append is synced, a power cut may take the new snapshot.
        TopicMetadata topic = loaded.topic();
        int kept = firstNeeded(loaded);
        if (topic.firstSegment().number() < kept) {
            runtime.metadata.propose(
                    new MetadataCommand.RemoveSegments(
                            topic.name(),
                            topic.id(),
                            kept,
                            runtime.metadata.view().retentionOf(topic)));
        }
        return coordinator;
    }

    /** A topic that never got a state would otherwise gain an empty segment in every term. */
    private static int firstNeeded(Loaded<?> loaded) {
        SegmentMetadata open = loaded.topic().lastSegment();
        return !loaded.hasPassedLoss() && open.baseOffset().orElse(-1) == 0
                ? open.number()
                : loaded.source();
    }

    private void settle(Attempt<C> ended, C coordinator, @Nullable Throwable failure) {
        if (failure == null) {
            lastingFailure = null;
            failures.succeeded();
            ended.result().complete(coordinator);
            terms.onLoaded(coordinator);
        } else {
            report(ended, Refusals.of(failure));
            ended.result().completeExceptionally(failure);
        }
        wake();
    }

    /** Waiting for a seal is part of every failover, so it is not logged. */
    private void report(Attempt<C> failed, Reply.Err cause) {
        boolean mayPass = cause.code().mayRetry();
        if (!mayPass || failed.number() > 1) {
            lastingFailure =
                    new TopicFailure(
                            failed.topic().name(), cause.message(), cause.code() == ErrorCode.GONE);
        }
        if (!mayPass
                || failed.topic().segments().stream()
                        .noneMatch(one -> one.state() == SegmentState.SEALING)) {
            failures.failed(cause.message());
        }
    }

    void wake() {
        ticker.request();
    }

    /** Returns whether a rollover is pending, which may have to be started again. */
    private boolean tick() {
        if (!isCurrent()) {
            end();
            return false;
        }
        Attempt<C> last = attempt;
        if (last == null) {
            coordinator();
        } else if (last.result().isCompletedExceptionally()) {
            retryLater(last);
        } else {
            return loaded().map(coordinator -> tick(coordinator, ageMillis(last))).orElse(false);
        }
        return false;
    }

    private void retryLater(Attempt<C> failed) {
        long delayMillis = Math.min(RETRY_MILLIS_MAX, RETRY_MILLIS_MIN * failed.number());
        if (isDueForRetry(failed, delayMillis)) {
            coordinator();
        } else {
            ticker.requestAfter(delayMillis - ageMillis(failed));
        }
    }

    private boolean tick(C coordinator, long ageMillis) {
        long nextMillis = coordinator.tick();
        count(coordinator.stateBytes());
        Terms.Limits limits = terms.limits;
        int growth = ageMillis < coordinator.termMillisMin() ? GROWTH_MAX : 1;
        if (log.isBroken()
                || log.isLongerThan(growth * limits.segmentBytes())
                || coordinator.wantsRollover()) {
            long millisMin = log.isDiskFull() ? limits.diskFullMillisMin() : limits.termMillisMin();
            if (ageMillis >= millisMin) {
                runtime.node.rollOver(segment.id());
                return true;
            }
            nextMillis = Math.min(nextMillis, millisMin - ageMillis);
        }
        if (nextMillis != Coordinator.IDLE) {
            ticker.requestAfter(nextMillis);
        }
        return false;
    }

    private long ageMillis(Attempt<C> of) {
        return TimeUnit.NANOSECONDS.toMillis(runtime.scheduler.nanoTime() - of.startNanos());
    }

    /** The lock keeps a tick from counting the state again after the end. */
    private synchronized void count(long stateBytes) {
        long bytes = isEnded ? 0 : stateBytes;
        terms.memory.add(bytes - countedBytes);
        countedBytes = bytes;
    }

    void stopTicks() {
        ticker.stop();
    }

    /** Call this only when the segment is closed, since a segment must not get a second term. */
    void end() {
        isEnded = true;
        terms.onEnded(this);
        stopTicks();
        count(0);
        log.end();
    }
}
