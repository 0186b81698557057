package io.walrus.node.operation.routed;

import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.group.Groups;
import io.walrus.node.routing.Call;
import io.walrus.node.routing.FailingRequests;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.routing.wait.Watches;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.Rollover;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Requester;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Shares;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Turns WAIT and WAITANY requests, and the watches of other nodes, into {@link LongPoll}s, and
 * limits their number. Any thread may call; nothing blocks.
 */
public final class LongPolls {

    /** A place that may get an entry. Segment 0 stands for the shared cursor. */
    public record Awaited(StoredTopic partition, int index, int segment, long offset) {

        public Awaited(TopicMetadata partition, int segment, long offset) {
            this(StoredTopic.of(partition), partition.partition(), segment, offset);
        }

        boolean isAtSharedCursor() {
            return segment == 0;
        }

        boolean isForWork() {
            return segment == Watches.GROUP_SEGMENT && GroupTopic.isOne(partition.name());
        }
    }

    /** A partition that has an entry or an error. */
    public record Found(int partition, Reply.@Nullable Err error) {}

    private static final int PLACES_MAX = 20_000;

    /** How long a WAIT outlasts its time-out if that falls into a rollover or a failover. */
    private static final long LEADER_NANOS = 3_000_000_000L;

    private final EntryProbe probe;

    private final Rollover rollover;
    private final Groups groups;
    private final FailingRequests outcomes;
    private final Waiters waiters;
    private final Scheduler clock;
    private final AtomicInteger placeCount = new AtomicInteger();
    private final Shares shares = new Shares(Limit.WAITING_READS);

    public LongPolls(
            EntryProbe probe,
            Rollover rollover,
            Groups groups,
            FailingRequests outcomes,
            Waiters waiters,
            Scheduler clock) {
        this.probe = probe;

        this.rollover = rollover;
        this.groups = groups;
        this.outcomes = outcomes;
        this.waiters = waiters;
        this.clock = clock;
    }

    /** Completes a call with true once a place has an entry, and with false at its time-out. */
    public void await(Awaited place, Call<Boolean> call) {
        if (call.isForwarded() && place.isForWork()) {
            call.finishWith(awaitWork(place, call.request().waitMillis()));
            return;
        }
        LongPoll poll = pollOf(call.request(), () -> false);
        poll.add(place, error -> {});
        call.finishWith(startWithinLimit(poll, call.requester()).thenApply(LongPolls::hasEntry));
    }

    /**
     * Waits in several partitions, and does for each what the router does for a request that names
     * it.
     *
     * @param isOver ends the waiting soon after it holds
     */
    public CompletionStage<List<Found>> awaitAny(
            List<Awaited> places, RoutedRequest request, BooleanSupplier isOver) {
        LongPoll poll = pollOf(request, isOver);
        long dueNanos = outcomes.dueNanos(request.waitMillis());
        for (Awaited place : places) {
            String name = place.partition().name();
            rollover.hurry(name);
            poll.add(place, error -> outcomes.ended(name, Verb.WAIT.name(), dueNanos, error));
        }
        return startWithinLimit(poll, request.requester());
    }

    /**
     * Runs another node's watch, which ends as soon as this node cannot tell that nothing has
     * arrived.
     *
     * @return cancels the watch
     */
    public Runnable watch(Awaited place, int millis, CompletableFuture<Boolean> ended) {
        if (place.isForWork()) {
            Stages.relay(awaitWork(place, millis), ended);
            return () -> {};
        }
        var poll = new LongPoll(probe, waiters, clock, millis, clock.nanoTime(), true, () -> false);
        poll.add(place, error -> {});
        Stages.relay(poll.start(() -> {}).thenApply(LongPolls::hasEntry), ended);
        return poll::cancel;
    }

    /** Returns whether anything was found, and throws if the first finding is an error. */
    public static boolean hasEntry(List<Found> found) {
        Reply.Err error = found.isEmpty() ? null : found.get(0).error();
        if (error != null) {
            throw new RefusedException(error);
        }
        return !found.isEmpty();
    }

    /** Always returns true, from which an older node learns that it need not poll this one. */
    private CompletionStage<Boolean> awaitWork(Awaited place, int millis) {
        if (millis == 0) {
            return CompletableFuture.completedStage(true);
        }
        var work = groups.awaitWork(place.partition().name(), millis);
        return clock.within(millis, work, TimeoutException::new).handle((ended, failure) -> true);
    }

    private LongPoll pollOf(RoutedRequest request, BooleanSupplier isOver) {
        long now = clock.nanoTime();
        long nanos = TimeUnit.MILLISECONDS.toNanos(request.waitMillis());
        long leaderNanos =
                request.isForwarded()
                        ? nanos
                        : Math.max(request.deadlineNanos() - now, nanos + LEADER_NANOS);
        return new LongPoll(
                probe,
                waiters,
                clock,
                request.waitMillis(),
                now + leaderNanos,
                request.isForwarded(),
                () -> !request.requester().isConnected() || isOver.getAsBoolean());
    }

    /** The share of the limit on places that is in use. */
    public double usedRatio() {
        return (double) placeCount.get() / PLACES_MAX;
    }

    private CompletionStage<List<Found>> startWithinLimit(LongPoll poll, Requester requester) {
        int places = poll.placeCount();
        String user = requester.chargedUser();
        int free = PLACES_MAX - placeCount.addAndGet(places);
        Optional<String> refusal =
                free < 0
                        ? Optional.of(
                                "this node has reached its limit of %d waiting requests; try again later"
                                        .formatted(PLACES_MAX))
                        : shares.tryAdd(user, places, free);
        if (refusal.isPresent()) {
            placeCount.addAndGet(-places);
            return Refusals.failed(ErrorCode.BUSY, refusal.get());
        }
        return poll.start(
                () -> {
                    shares.remove(user, places);
                    placeCount.addAndGet(-places);
                });
    }
}
