package io.walrus.node.operation.routed;

import io.walrus.node.operation.routed.LongPolls.Awaited;
import io.walrus.node.operation.routed.LongPolls.Found;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.routing.wait.Waiters.Event;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SerialTask;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One request that is answered once any of its places has an entry.
 *
 * <p>A place is checked when the request arrives, when {@link Waiters} wakes it, and at the
 * time-out. Only the holder of the lease knows that nothing has arrived. If it cannot be asked at
 * the time-out, the request waits for a leader like any other, and then fails with {@code
 * NO_LEADER}.
 *
 * <p>Any thread may call; nothing blocks. The lock guards what the places have found.
 */
final class LongPoll {

    /** A shared cursor moves back without a signal if its position could not be stored. */
    private static final long CURSOR_CHECK_NANOS = 5_000_000_000L;

    private final EntryProbe probe;
    private final Waiters waiters;
    private final Scheduler clock;
    private final boolean isForwarded;
    private final BooleanSupplier isAbandoned;
    private final long deadlineNanos;

    /** When it stops waiting for a node that can answer. */
    private final long leaderDeadlineNanos;

    private final CompletableFuture<List<Found>> result = new CompletableFuture<>();
    private final Waiters.Waiter waiter;
    private final List<Place> places = new ArrayList<>();
    private final List<Found> found = new ArrayList<>();

    private int settled;
    private int unchecked;

    /** Null until all places have been started. */
    private @Nullable Runnable whenEnded;

    LongPoll(
            EntryProbe probe,
            Waiters waiters,
            Scheduler clock,
            int millis,
            long leaderDeadlineNanos,
            boolean isForwarded,
            BooleanSupplier isAbandoned) {
        this.probe = probe;
        this.waiters = waiters;
        this.clock = clock;
        this.isForwarded = isForwarded;
        this.isAbandoned = isAbandoned;
        this.deadlineNanos = clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        this.leaderDeadlineNanos = leaderDeadlineNanos;

        this.waiter = waiters.add(this::wake);
    }

    /** Adds a place before the start. Its final error, or null, goes to {@code outcome}. */
    void add(Awaited wait, Consumer<Reply.@Nullable Err> outcome) {
        places.add(new Place(wait, outcome));
    }

    int placeCount() {
        return places.size();
    }

    /** Starts to wait, and runs {@code ended} just before the reply. */
    CompletionStage<List<Found>> start(Runnable ended) {
        unchecked = places.size();
        for (Place place : places) {
            waiter.on(Event.ENTRIES, place.wait.partition().name(), place::check);
            place.check();
            if (isDone()) {
                break;
            }
        }
        synchronized (this) {
            whenEnded = ended;
        }
        answerIfDone();
        waiter.whenAbandoned(isAbandoned);
        setTimer();
        return result;
    }

    /** Ends the waiting without a reply. */
    void cancel() {
        waiter.cancel();
    }

    private void setTimer() {
        long next = clock.nanoTime() + CURSOR_CHECK_NANOS;
        waiter.at(isAtCursors() && next - deadlineNanos < 0 ? next : deadlineNanos);
    }

    private void wake() {
        boolean isLate = clock.nanoTime() - deadlineNanos >= 0;
        boolean checksAll = isLate || isAbandoned();
        if (!isLate) {
            setTimer();
        }
        for (Place place : places) {
            if (checksAll || place.hasNoSignal()) {
                place.check();
            }
        }
    }

    private boolean isAbandoned() {
        return isAbandoned.getAsBoolean();
    }

    private void note(Place place, boolean isFound, Reply.@Nullable Err error) {
        synchronized (this) {
            unchecked -= place.isChecked ? 0 : 1;
            place.isChecked = true;
            settled += place.isSettled ? 1 : 0;
            if (place.isSettled && isFound) {
                found.add(new Found(place.wait.index(), error));
            }
        }
        answerIfDone();
    }

    /** A WAITANY awaits all first checks, or a busy partition here would hide those elsewhere. */
    private synchronized boolean isDone() {
        return found.isEmpty() ? settled == places.size() : unchecked == 0 || isAtCursors();
    }

    private boolean isAtCursors() {
        return places.get(0).wait.isAtSharedCursor();
    }

    private void answerIfDone() {
        boolean isAbandoned = isAbandoned();
        Runnable ended;
        List<Found> ready;
        synchronized (this) {
            ended = whenEnded;
            if (ended == null || !(isAbandoned || isDone())) {
                return;
            }
            ready = List.copyOf(found);
        }
        if (waiter.cancel()) {
            ended.run();
            result.complete(ready);
        }
    }

    /** What a request waits for in one partition. Its checks never overlap. */
    private final class Place {
        private final Awaited wait;
        private final Consumer<Reply.@Nullable Err> outcome;
        private final SerialTask checks = new SerialTask(this::checkNow);
        private boolean isSettled;
        private boolean isChecked;

        /** Whether the current check began after the time-out, so that its EMPTY is final. */
        private boolean isLast;

        /** Whether the latest check has found no node that can answer. */
        private volatile boolean needsRetry;

        Place(Awaited wait, Consumer<Reply.@Nullable Err> outcome) {

            this.wait = wait;
            this.outcome = outcome;
        }

        /** Whether the result of the latest check can change without a signal. */
        boolean hasNoSignal() {
            return needsRetry || (wait.isAtSharedCursor() && probe.hasCursorOf(wait.partition()));
        }

        void check() {
            if (isAbandoned()) {
                answerIfDone();
            } else {
                checks.request();
            }
        }

        private CompletionStage<?> checkNow() {
            needsRetry = false;
            isLast = clock.nanoTime() - deadlineNanos >= 0;
            return isSettled || waiter.isCancelled()
                    ? CompletableFuture.completedStage(null)
                    : look().handle(this::onResult);
        }

        private boolean onResult(Boolean hasEntry, @Nullable Throwable failure) {
            Reply.Err error = failure == null ? null : Refusals.of(failure);
            boolean isFound = error != null || hasEntry;
            boolean isUnknown = error != null && error.code() == ErrorCode.NO_LEADER;
            isSettled = isUnknown ? clock.nanoTime() - leaderDeadlineNanos >= 0 : isLast || isFound;
            if (isSettled) {
                outcome.accept(error);
            } else if (isUnknown) {
                needsRetry = true;
                waiter.retrySoon();
            }
            note(this, isFound, error);
            return isSettled;
        }

        private CompletionStage<Boolean> look() {
            return waiters.isStopping()
                    ? Refusals.failed(ErrorCode.STOPPING, "the node is stopping")
                    : probe.run(new EntryProbe.Check(wait, isForwarded, isLast));
        }
    }
}
