package io.walrus.node.adapter.verb;

import io.vertx.core.json.JsonArray;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.plane.PeerCalls;
import io.walrus.node.operation.routed.LongPolls;
import io.walrus.node.operation.routed.LongPolls.Awaited;
import io.walrus.node.operation.routed.LongPolls.Found;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.routing.wait.Watches;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.WatchCommand;
import io.walrus.text.JsonText;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Answers WAIT, WAITANY and the watches of other nodes. */
public final class WaitHandlers implements VerbTable.Feature {

    private final MetadataService metadata;
    private final LongPolls polls;
    private final Watches watches;

    public WaitHandlers(MetadataService metadata, LongPolls polls, Watches watches) {
        this.metadata = metadata;
        this.polls = polls;
        this.watches = watches;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.routed(
                Command.Wait.class,
                PeerCalls.ARRIVED,
                (topic, it, call) -> polls.await(placeOf(topic, it), call));
        verbs.routed(RecordCommand.WaitAny.class, (topic, it, call) -> call.complete(refusal(it)));
        verbs.unrouted(
                WatchCommand.class,
                (it, isPeer) -> {
                    watches.receive(it.node(), it.items());
                    return CompletableFuture.completedStage(Reply.ok());
                });
    }

    /**
     * Answers a WAITANY, or a WAIT at the shared cursors, in the partitions of a whole topic. The
     * WAIT also ends when the topic grows, since it would miss the entries of new partitions.
     */
    void awaitAny(List<TopicMetadata> partitions, RoutedRequest request) {
        if (request.command() instanceof RecordCommand.WaitAny any) {
            awaitAny(partitions, any, request);
            return;
        }
        BooleanSupplier hasGrown =
                () ->
                        metadata.view()
                                .topic(request.command().topic())
                                .filter(now -> now.partitions() > partitions.size())
                                .isPresent();
        List<Awaited> cursors = partitions.stream().map(one -> new Awaited(one, 0, 0)).toList();
        var arrived =
                polls.awaitAny(cursors, request, hasGrown)
                        .thenApply(found -> LongPolls.hasEntry(found) || hasGrown.getAsBoolean());
        request.answer().completeWith(PeerCalls.ARRIVED, arrived);
    }

    /** A partition whose check has failed counts as ready, because reading it reports the error. */
    private void awaitAny(
            List<TopicMetadata> partitions, RecordCommand.WaitAny any, RoutedRequest request) {
        var places = new ArrayList<Awaited>();
        for (int i = 0; i < any.entries().size(); i++) {
            int index = any.partition(i);
            if (index < 0 || index >= partitions.size()) {
                request.answer().accept(Reply.Err.unknownTopic(any.topic() + "@" + index));
                return;
            }
            TopicMetadata partition = partitions.get(index);
            places.add(placeOf(partition, any.waitAt(i, partition.name())));
        }
        var ready = polls.awaitAny(places, request, () -> false).thenApply(WaitHandlers::indexesOf);
        request.answer().completeWith(ReplyCodecs.VERBATIM, ready);
    }

    /** Runs a watch, and returns what cancels it. */
    public Runnable serveWatch(WatchCommand.Item place, int millis, Consumer<Boolean> ended) {
        var wait = new Command.Wait(place.partition(), place.segment(), place.offset(), millis);
        Optional<TopicMetadata> topic = metadata.view().topic(wait.topic());
        if (topic.isEmpty()) {
            ended.accept(true);
            return () -> {};
        }
        var arrived = new CompletableFuture<Boolean>();
        Stages.onComplete(arrived, found -> ended.accept(false), failure -> ended.accept(true));
        return polls.watch(placeOf(topic.get(), wait), wait.timeoutMillis(), arrived);
    }

    private static Awaited placeOf(TopicMetadata partition, Command.Wait wait) {
        return new Awaited(partition, wait.segment(), wait.offset());
    }

    /** The reply to a WAITANY that names a single partition. */
    private static Reply refusal(RecordCommand.WaitAny any) {
        return new Reply.Err(
                ErrorCode.BAD_REQUEST,
                "WAITANY must name a topic with several partitions, got "
                        + any.topic()
                        + "; use WAIT for a single partition");
    }

    private static Reply indexesOf(List<Found> found) {
        List<Integer> indexes = found.stream().map(Found::partition).distinct().sorted().toList();
        return new Reply.Json(JsonText.encode(new JsonArray(indexes)));
    }
}
