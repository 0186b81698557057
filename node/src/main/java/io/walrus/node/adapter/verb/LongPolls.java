package io.walrus.node.adapter.verb;

import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.verb.LongPoll.Found;
import io.walrus.node.operation.group.Groups;
import io.walrus.node.operation.wait.Waiters;
import io.walrus.node.operation.wait.Watches;
import io.walrus.node.plane.FailingRequests;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.segment.Rollover;
import io.walrus.node.task.Scheduler;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Turns WAIT and WAITANY requests, and the watches of other nodes, into {@link LongPoll}s, and
 * limits their number. Any thread may call; nothing blocks.
 */
public final class LongPolls {

    private static final int PLACES_MAX = 20_000;

    /** How long a WAIT outlasts its time-out if that falls into a rollover or a failover. */
    private static final long LEADER_NANOS = 3_000_000_000L;

    private final EntryProbe probe;
    private final MetadataService metadata;
    private final Rollover rollover;
    private final Groups groups;
    private final FailingRequests outcomes;
    private final Waiters waiters;
    private final Scheduler clock;
    private final AtomicInteger placeCount = new AtomicInteger();

    public LongPolls(
            EntryProbe probe,
            MetadataService metadata,
            Rollover rollover,
            Groups groups,
            FailingRequests outcomes,
            Waiters waiters,
            Scheduler clock) {
        this.probe = probe;
        this.metadata = metadata;
        this.rollover = rollover;
        this.groups = groups;
        this.outcomes = outcomes;
        this.waiters = waiters;
        this.clock = clock;
    }

    /** Answers a WAIT in one partition: OK once there is an entry, EMPTY at the time-out. */
    void add(TopicMetadata topic, Command.Wait wait, RoutedRequest request) {
        if (request.isForwarded() && isForWork(wait)) {
            awaitWork(wait, request.answer());
            return;
        }
        var poll = pollOf(request, LongPolls::firstOf);
        poll.add(topic, wait, reply -> {});
        startWithinLimit(poll, request);
    }

    /**
     * Answers a WAITANY, or a WAIT at the shared cursors, in the partitions of a whole topic. The
     * WAIT also ends when the topic grows, since it would miss the entries of new partitions.
     */
    void addAny(List<TopicMetadata> partitions, RoutedRequest request) {
        if (request.command() instanceof RecordCommand.WaitAny any) {
            addAny(partitions, any, request);
            return;
        }
        int millis = request.command().waitMillis();
        BooleanSupplier hasGrown =
                () ->
                        metadata.view()
                                .topic(request.command().topic())
                                .filter(now -> now.partitions() > partitions.size())
                                .isPresent();
        var poll =
                pollOf(
                        request,
                        found ->
                                found.isEmpty() && hasGrown.getAsBoolean()
                                        ? Reply.ok()
                                        : firstOf(found));
        poll.endsWhen(hasGrown);
        for (TopicMetadata partition : partitions) {
            addPartition(poll, partition, new Command.Wait(partition.name(), 0, 0, millis));
        }
        startWithinLimit(poll, request);
    }

    /** A partition whose check has failed counts as ready, because reading it reports the error. */
    private void addAny(
            List<TopicMetadata> partitions, RecordCommand.WaitAny any, RoutedRequest request) {
        var poll = pollOf(request, LongPolls::indexesOf);
        for (int i = 0; i < any.entries().size(); i++) {
            int index = any.partition(i);
            if (index < 0 || index >= partitions.size()) {
                request.answer().accept(Reply.Err.unknownTopic(any.topic() + "@" + index));
                return;
            }
            TopicMetadata partition = partitions.get(index);
            addPartition(poll, partition, any.waitAt(i, partition.name()));
        }
        startWithinLimit(poll, request);
    }

    /** Does for a partition what the router does for a request that names it. */
    private void addPartition(LongPoll poll, TopicMetadata partition, Command.Wait wait) {
        rollover.hurry(partition.name());
        poll.add(partition, wait, outcomes.watch(wait, reply -> {}));
    }

    /** The reply to a WAITANY that names a single partition. */
    static Reply refusal(RecordCommand.WaitAny any) {
        return new Reply.Err(
                ErrorCode.BAD_REQUEST,
                "WAITANY must name a topic with several partitions, got "
                        + any.topic()
                        + "; use WAIT for a single partition");
    }

    /** Runs a watch, which ends as soon as this node cannot tell that nothing has arrived. */
    public Runnable serveWatch(Command.Wait wait, Consumer<Reply> ended) {
        Optional<TopicMetadata> topic = metadata.view().topic(wait.topic());
        if (topic.isEmpty()) {
            ended.accept(Reply.Err.unknownTopic(wait.topic()));
        } else if (isForWork(wait)) {
            awaitWork(wait, ended);
        } else {
            var request = new RoutedRequest(wait, true, clock.nanoTime(), () -> true, ended);
            var poll =
                    new LongPoll(
                            probe,
                            waiters,
                            clock,
                            request,
                            request.deadlineNanos(),
                            LongPolls::firstOf);
            poll.add(topic.get(), wait, reply -> {});
            poll.start(() -> {});
            return poll::cancel;
        }
        return () -> {};
    }

    private static boolean isForWork(Command.Wait wait) {
        return wait.segment() == Watches.GROUP_SEGMENT && GroupTopic.isOne(wait.topic());
    }

    /** Always replies OK, from which an older node learns that it need not poll this one. */
    private void awaitWork(Command.Wait wait, Consumer<Reply> answer) {
        if (wait.timeoutMillis() == 0) {
            answer.accept(Reply.ok());
            return;
        }
        var work = groups.awaitWork(wait.topic(), wait.timeoutMillis());
        Future.fromCompletionStage(clock.within(wait.timeoutMillis(), work, TimeoutException::new))
                .onComplete(ended -> answer.accept(Reply.ok()));
    }

    private LongPoll pollOf(RoutedRequest request, Function<List<Found>, Reply> wording) {
        long now = clock.nanoTime();
        long nanos = TimeUnit.MILLISECONDS.toNanos(request.command().waitMillis());
        long leaderNanos =
                request.isForwarded()
                        ? nanos
                        : Math.max(request.deadlineNanos() - now, nanos + LEADER_NANOS);
        return new LongPoll(probe, waiters, clock, request, now + leaderNanos, wording);
    }

    private void startWithinLimit(LongPoll poll, RoutedRequest request) {
        int places = poll.placeCount();
        if (placeCount.addAndGet(places) <= PLACES_MAX) {
            poll.start(() -> placeCount.addAndGet(-places));
            return;
        }
        placeCount.addAndGet(-places);
        request.answer()
                .accept(
                        new Reply.Err(
                                ErrorCode.BUSY,
                                "this node has reached its limit of %d waiting requests; try again later"
                                        .formatted(PLACES_MAX)));
    }

    private static Reply firstOf(List<Found> found) {
        return found.isEmpty() ? Reply.empty() : found.get(0).reply();
    }

    private static Reply indexesOf(List<Found> found) {
        List<Integer> indexes = found.stream().map(Found::partition).distinct().sorted().toList();
        return new Reply.Json(new JsonArray(indexes).encode());
    }
}
