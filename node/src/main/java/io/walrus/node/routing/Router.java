package io.walrus.node.routing;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.append.AppendListener;
import io.walrus.node.operation.append.AppendResult;
import io.walrus.node.operation.append.AppendRouter;
import io.walrus.node.operation.topic.TopicLookup;
import io.walrus.node.plane.FailingRequests;
import io.walrus.node.plane.ReplyCodec;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.task.Scheduler;
import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Sends each request to the node that can answer it.
 *
 * <p>Any thread may call; nothing blocks. Each request gets one answer, on any thread. Appends of
 * one caller to one topic keep their order, also across a rollover. A request that another node
 * forwarded is never forwarded again. A request waits for a leader up to the RPC time-out and is
 * then refused with nothing stored. A name is the stored name of one partition.
 */
public final class Router {

    /** An append that its sender retries must be refused long before the sender times out. */
    private static final int SENDER_WAITS_PER_RPC = 4;

    private final AppendRouter appends;
    private final TopicLookup lookup;
    private final Consumer<RoutedRequest> handlers;
    private final long rpcNanos;
    private final Scheduler clock;
    private final FailingRequests failing;

    /**
     * @param handlers runs a request other than an append
     */
    public Router(
            MetadataService metadata,
            AppendRouter appends,
            Consumer<RoutedRequest> handlers,
            RoutingOptions options,
            Scheduler clock) {
        this.appends = appends;
        this.lookup = new TopicLookup(metadata);
        this.handlers = handlers;
        this.rpcNanos = TimeUnit.MILLISECONDS.toNanos(options.rpcTimeoutMillis());
        this.clock = clock;
        this.failing = new FailingRequests(clock::nanoTime, rpcNanos);
    }

    public FailingRequests failing() {
        return failing;
    }

    /**
     * Appends entries to a topic, in order. What must be stored on this node, or in one segment,
     * waits a quarter of the RPC time-out for that segment to open, so that its sender hears of a
     * refusal in time to try elsewhere.
     *
     * @param listener gets the result of every entry
     */
    public void append(String topic, AppendRequest request, AppendListener listener) {
        long deadlineNanos = deadlineNanos(request.isRetriedBySender());
        AppendListener watched = request.isForwarded() ? listener : failing.watch(topic, listener);
        whenKnown(
                topic,
                refusal ->
                        watched.settled(
                                request.count(),
                                new AppendResult.Failed(refusal.code(), refusal.message())),
                () -> appends.submit(topic, request, deadlineNanos, watched));
    }

    /**
     * Answers a connection's request with a reply.
     *
     * @param isForwarded whether another node forwarded it
     * @param isConnected whether the client still waits for the reply, asked on any thread; no
     *     entries are taken from a shared cursor for one that has disconnected
     */
    public void ask(
            Command.OnTopic command,
            boolean isForwarded,
            BooleanSupplier isConnected,
            Consumer<Reply> answer) {
        Consumer<Reply> watched = isForwarded ? answer : failing.watch(command, answer);
        run(new RoutedRequest(command, isForwarded, deadlineNanos(false), isConnected, watched));
    }

    /** Answers this node's own request with a value, which is decoded only if it is remote. */
    public <T> CompletionStage<T> call(Command.OnTopic command, ReplyCodec<T> codec) {
        return call(command, codec, () -> true);
    }

    /** The same for one incarnation of a topic. */
    public <T> CompletionStage<T> call(
            StoredTopic topic, Command.OnTopic command, ReplyCodec<T> codec) {
        return call(new PinnedCommand(topic.id(), 0, command), codec);
    }

    <T> CompletionStage<T> call(
            Command.OnTopic command, ReplyCodec<T> codec, BooleanSupplier isWanted) {
        Promise<T> result = Promise.promise();
        Future<T> watched = failing.watch(command, result.future());
        run(request(command, isWanted, Answer.to(result, codec)));
        return watched.toCompletionStage();
    }

    /** Runs an operation on the leader of a partition. */
    public <T> CompletionStage<T> onLeader(
            StoredTopic partition,
            PeerCall<T> remote,
            Function<TopicMetadata, CompletionStage<T>> here) {
        return call(partition, remote.command(), remote.codec());
    }

    /** Returns a request that starts at this node, and may wait for a leader from now on. */
    public RoutedRequest request(
            Command.OnTopic command, BooleanSupplier isConnected, Consumer<Reply> answer) {
        return new RoutedRequest(command, false, deadlineNanos(false), isConnected, answer);
    }

    private void run(RoutedRequest request) {
        boolean mayCreateTopic =
                request.command() instanceof Command.Register
                        || (request.command() instanceof RecordCommand.Partitions
                                && request.pin().topicId() == 0);
        if (mayCreateTopic) {
            handlers.accept(request);
        } else {
            whenKnown(
                    request.command().topic(),
                    request.answer()::refuse,
                    () -> handlers.accept(request));
        }
    }

    /**
     * Runs {@code next} if the topic exists, after asking the cluster if this node does not know
     * it.
     */
    public void whenKnown(String topic, Consumer<RefusedException> refused, Runnable next) {
        lookup.ask(
                topic,
                answer -> {
                    if (answer == TopicLookup.Answer.EXISTS) {
                        next.run();
                    } else {
                        refused.accept(TopicLookup.refusal(answer, topic));
                    }
                });
    }

    private long deadlineNanos(boolean isRetriedBySender) {
        return clock.nanoTime() + (isRetriedBySender ? rpcNanos / SENDER_WAITS_PER_RPC : rpcNanos);
    }
}
