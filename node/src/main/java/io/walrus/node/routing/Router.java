package io.walrus.node.routing;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.append.AppendListener;
import io.walrus.node.append.AppendResult;
import io.walrus.node.append.AppendRouter;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.AppendRequest;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.TopicFailure;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.WatchCommand;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;

/**
 * Takes requests from connections and sends each to the node that can answer it.
 *
 * <p>Any thread may call; nothing blocks. Each request gets one reply, on any thread. Appends of
 * one caller to one topic keep their order, also across a rollover. A request that another node
 * forwarded is never forwarded again. A request waits for a leader up to the RPC time-out and is
 * then refused with nothing stored.
 *
 * <p>A name is the stored name of one partition. {@link ClientRequests} translates the names of
 * clients.
 */
public final class Router {

    /** An append that its sender retries must be refused long before the sender times out. */
    private static final int SENDER_WAITS_PER_RPC = 4;

    private final MetadataService metadata;
    private final AppendRouter appends;
    private final TopicChanges changes;
    private final TopicLookup lookup;
    private final Supplier<RequestHandlers> handlers;
    private final long rpcNanos;
    private final Scheduler clock;
    private final ClientRequests clients;
    private final Losses losses;
    private final FailingRequests failing;

    /**
     * @param handlers created later, because groups send their own requests through this router
     */
    Router(
            MetadataService metadata,
            AppendRouter appends,
            TopicChanges changes,
            Supplier<RequestHandlers> handlers,
            RoutingOptions options,
            Scheduler clock) {
        this.metadata = metadata;
        this.appends = appends;
        this.changes = changes;
        this.lookup = new TopicLookup(metadata);
        this.handlers = handlers;
        this.rpcNanos = TimeUnit.MILLISECONDS.toNanos(options.rpcTimeoutMillis());
        this.clock = clock;
        this.clients = new ClientRequests(this, metadata);
        this.losses = new Losses(metadata);
        this.failing = new FailingRequests(clock::nanoTime, rpcNanos);
    }

    /** Returns the partitions on which the requests of this node's clients keep failing. */
    public List<TopicFailure> failing() {
        return failing.stuck();
    }

    /** Returns where requests that do not pass through this router report their outcomes. */
    public FailingRequests outcomes() {
        return failing;
    }

    /** Returns the entry point for requests that name topics as clients do. */
    public ClientRequests clients() {
        return clients;
    }

    /** Returns the service that gives up missing segments. */
    public Losses losses() {
        return losses;
    }

    /** Returns the service that creates topics with partitions and settings. */
    public TopicAdmin topics() {
        return changes.admin();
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

    private long deadlineNanos(boolean isRetriedBySender) {

        return clock.nanoTime() + (isRetriedBySender ? rpcNanos / SENDER_WAITS_PER_RPC : rpcNanos);
    }

    /**
     * Answers GET, FETCH, READ, WAIT, COMMIT and the like, here or on the node that can.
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
        ask(new RoutedRequest(command, isForwarded, deadlineNanos(false), isConnected, watched));
    }

    /**
     * Answers reads of shared cursors (GET, GETB, PEEK) that one client sent together, in order for
     * each topic, also while one of them waits for a leader. Topics are named as in {@link
     * ClientRequests}.
     *
     * @param isConnected as in {@link #ask}
     * @param answers gets each reply with the index of its request
     */
    public void askInOrder(
            List<Command.OnTopic> commands,
            BooleanSupplier isConnected,
            ObjIntConsumer<Reply> answers) {
        BiConsumer<Command.OnTopic, Consumer<Reply>> cursor =
                (command, answer) -> clients.ask(command, isConnected, answer);
        var readsByTopic = new LinkedHashMap<String, OrderedReads>();
        for (int i = 0; i < commands.size(); i++) {
            Command.OnTopic command = commands.get(i);
            readsByTopic
                    .computeIfAbsent(command.topic(), topic -> new OrderedReads(cursor, answers))
                    .add(i, command);
        }
        readsByTopic.values().forEach(OrderedReads::proceed);
    }

    /** Answers a WAITANY, or a WAIT at the shared cursors, in the partitions of a whole topic. */
    void waitForAny(
            Command.OnTopic wait,
            List<TopicMetadata> partitions,
            BooleanSupplier isConnected,
            Consumer<Reply> answer) {
        var request = new RoutedRequest(wait, false, deadlineNanos(false), isConnected, answer);
        handlers.get().longPolls().addAny(partitions, request);
    }

    /** Answers another node's WATCH. */
    public Reply watch(WatchCommand command) {
        return handlers.get().watches().receive(command);
    }

    private void ask(RoutedRequest request) {
        if (request.command() instanceof RecordCommand.Partitions && request.pin().topicId() == 0) {
            handlers.get().run(request);
        } else {
            whenKnown(
                    request.command().topic(), request.answer(), () -> handlers.get().run(request));
        }
    }

    /**
     * Runs {@code goOn} if the topic exists, after asking the cluster if this node does not know
     * it.
     */
    public void whenKnown(String topic, Consumer<? super Reply.Err> refused, Runnable goOn) {
        lookup.ask(
                topic,
                answer -> {
                    if (answer == TopicLookup.Answer.EXISTS) {
                        goOn.run();
                    } else {
                        refused.accept(TopicLookup.refusal(answer, topic));
                    }
                });
    }

    /** Creates a topic; also fine if it exists. */
    public void register(String topic, Consumer<Reply> answer) {
        var register = new Command.Register(topic);
        Consumer<Reply> watched = failing.watch(register, answer);
        handlers.get()
                .run(new RoutedRequest(register, false, deadlineNanos(false), () -> true, watched));
    }

    /** Sets how many replicas segments are to have, where their topic has no number of its own. */
    public void setReplicas(Command.Factor factor, Consumer<Reply> answer) {
        changes.setReplicas(factor, answer);
    }

    /** Answers CATALOG, RESTORE and LOAD, which are not about an existing topic. */
    public void backup(BackupCommand command, boolean isForwarded, Consumer<Reply> answer) {
        CompletableFuture.completedStage(command)
                .thenCompose(request -> backup(request, isForwarded))
                .whenComplete(
                        (reply, failure) ->
                                answer.accept(failure == null ? reply : Refusals.of(failure)));
    }

    private CompletionStage<Reply> backup(BackupCommand command, boolean isForwarded) {
        Restores restores = handlers.get().restores();
        if (command instanceof BackupCommand.Load load) {
            return restores.load(load, isForwarded);
        }
        return command instanceof BackupCommand.Restore step
                ? restores.step(step, isForwarded)
                : BackupHandlers.catalog(metadata, (BackupCommand.Catalog) command);
    }

    /** Sets how much is kept of the topics that have no rule of their own. */
    public void keepAll(Command.KeepAll keep, Consumer<Reply> answer) {
        RetentionHandlers.keepAll(metadata, keep, answer);
    }

    /**
     * Where the groups of a topic are: for each, the first entry that is not done and so must be
     * kept. Fails if one of them cannot be asked.
     */
    public CompletionStage<List<CursorPosition>> groupPositions(TopicMetadata topic) {
        return new GroupPositions(
                        (command, answer) ->
                                ask(
                                        new PinnedCommand(topic.id(), 0, command),
                                        false,
                                        () -> true,
                                        answer))
                .of(topic.name());
    }
}
