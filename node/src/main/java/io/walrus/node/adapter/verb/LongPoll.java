package io.walrus.node.adapter.verb;

import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.wait.Waiters;
import io.walrus.node.operation.wait.Waiters.Event;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SerialTask;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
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

    /** The reply of a partition that has an entry or an error. */
    record Found(int partition, Reply reply) {}

    /** A shared cursor moves back without a signal if its position could not be stored. */
    private static final long CURSOR_CHECK_NANOS = 5_000_000_000L;

    private final EntryProbe probe;
    private final Waiters waiters;
    private final Scheduler clock;
    private final RoutedRequest request;
    private final long deadlineNanos;

    /** When it stops waiting for a node that can answer. */
    private final long leaderDeadlineNanos;

    private final Function<List<Found>, Reply> wording;
    private final Waiters.Waiter waiter;
    private final List<Place> places = new ArrayList<>();
    private final List<Found> found = new ArrayList<>();
    private BooleanSupplier isOver = () -> false;
    private int settled;
    private int unchecked;

    /** Null until all places have been started. */
    private @Nullable Runnable whenEnded;

    LongPoll(
            EntryProbe probe,
            Waiters waiters,
            Scheduler clock,
            RoutedRequest request,
            long leaderDeadlineNanos,
            Function<List<Found>, Reply> wording) {
        this.probe = probe;
        this.waiters = waiters;
        this.clock = clock;
        this.request = request;
        this.deadlineNanos =
                clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(request.command().waitMillis());
        this.leaderDeadlineNanos = leaderDeadlineNanos;
        this.wording = wording;
        this.waiter = waiters.add(this::wake);
    }

    /** Adds a place before the start. Its last reply also goes to {@code outcome}. */
    void add(TopicMetadata partition, Command.Wait wait, Consumer<Reply> outcome) {
        places.add(new Place(partition, wait, outcome));
    }

    /** Ends the request soon after a condition holds, as if its client had disconnected. */
    void endsWhen(BooleanSupplier condition) {
        isOver = condition;
    }

    int placeCount() {
        return places.size();
    }

    /** Starts to wait, and runs {@code ended} just before the reply. */
    void start(Runnable ended) {
        unchecked = places.size();
        for (Place place : places) {
            waiter.on(Event.ENTRIES, place.wait.topic(), place::check);
            place.check();
            if (isDone()) {
                break;
            }
        }
        synchronized (this) {
            whenEnded = ended;
        }
        answerIfDone();
        waiter.whenAbandoned(this::isAbandoned);
        setTimer();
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
        return !request.isConnected().getAsBoolean() || isOver.getAsBoolean();
    }

    private void note(Place place, Reply reply) {
        synchronized (this) {
            unchecked -= place.isChecked ? 0 : 1;
            place.isChecked = true;
            settled += place.isSettled ? 1 : 0;
            if (place.isSettled && !(reply instanceof Reply.Empty)) {
                found.add(new Found(place.index, reply));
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
            request.answer().accept(wording.apply(ready));
        }
    }

    /** What a request waits for in one partition. Its checks never overlap. */
    private final class Place {
        private final StoredTopic partition;
        private final int index;
        private final Command.Wait wait;
        private final Consumer<Reply> outcome;
        private final SerialTask checks = new SerialTask(this::checkNow);
        private boolean isSettled;
        private boolean isChecked;

        /** Whether the current check began after the time-out, so that its EMPTY is final. */
        private boolean isLast;

        /** Whether the latest check has found no node that can answer. */
        private volatile boolean needsRetry;

        Place(TopicMetadata partition, Command.Wait wait, Consumer<Reply> outcome) {
            this.partition = StoredTopic.of(partition);
            this.index = partition.partition();
            this.wait = wait;
            this.outcome = outcome;
        }

        /** Whether the result of the latest check can change without a signal. */
        boolean hasNoSignal() {
            return needsRetry || (wait.isAtSharedCursor() && probe.hasCursorOf(partition));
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
                    : look().exceptionally(Refusals::of).thenAccept(this::onResult);
        }

        private void onResult(Reply reply) {
            boolean isUnknown = reply instanceof Reply.Err err && err.code() == ErrorCode.NO_LEADER;
            isSettled =
                    isUnknown
                            ? clock.nanoTime() - leaderDeadlineNanos >= 0
                            : isLast || !(reply instanceof Reply.Empty);
            if (isSettled) {
                outcome.accept(reply);
            } else if (isUnknown) {
                needsRetry = true;
                waiter.retrySoon();
            }
            note(this, reply);
        }

        private CompletionStage<Reply> look() {
            return waiters.isStopping()
                    ? CompletableFuture.completedStage(
                            new Reply.Err(ErrorCode.STOPPING, "the node is stopping"))
                    : probe.run(
                            new EntryProbe.Check(partition, wait, request.isForwarded(), isLast));
        }
    }
}
