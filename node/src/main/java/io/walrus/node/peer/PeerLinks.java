package io.walrus.node.peer;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.WalrusClientException;
import io.walrus.internal.wire.EncodedEntries;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.KafkaPin;
import io.walrus.protocol.internal.Lane;
import io.walrus.protocol.internal.RollSegment;
import io.walrus.text.JsonText;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Sends requests to other nodes.
 *
 * <p>Any thread may call. Appends to one topic keep the order of the calls. A call completes by the
 * time-out at the latest; its reply is then {@code ERR UNKNOWN} if the request may have been
 * carried out, and {@code ERR NO_LEADER} if not.
 *
 * <p>A node keeps a resolved name for one second, whatever the DNS record allows. If a name leads
 * to the wrong node, the connection is closed before it carries a request, and the name is resolved
 * again.
 */
public final class PeerLinks {

    /** A brief request must fail long before the request that depends on it times out. */
    private static final int BRIEF_WAITS_PER_REQUEST = 4;

    private final PeerTransport pool;
    private final Scheduler scheduler;
    private final UnansweredRequests unanswered;
    private final int requestTimeoutMillis;
    private final int recordBytesMax;
    private final Map<Peer, CircuitBreaker> breakers = new ConcurrentHashMap<>();
    private final LongAdder forwardedEntries = new LongAdder();
    private final LongAdder forwardedBytes = new LongAdder();
    private final LongAdder forwardedQuestions = new LongAdder();
    private volatile List<Context> loops = List.of();
    private volatile Supplier<Set<Integer>> liveNodes = Set::of;
    private volatile IntSupplier featureLevel = () -> FeatureLevel.FIRST;

    /** Links over TCP. */
    public PeerLinks(Vertx vertx, PeerOptions options, Scheduler scheduler) {
        this(
                new PeerPool(vertx, options),
                options.requestTimeoutMillis(),
                options.frameBytesMax(),
                scheduler);
    }

    public PeerLinks(
            PeerTransport transport,
            int requestTimeoutMillis,
            int frameBytesMax,
            Scheduler scheduler) {
        this.recordBytesMax = PeerOptions.recordBytesMax(frameBytesMax);
        this.pool = transport;
        this.requestTimeoutMillis = requestTimeoutMillis;
        this.scheduler = scheduler;
        this.unanswered = new UnansweredRequests(scheduler);
    }

    /** Sets the source of the nodes that have a lease and are not drained. */
    public void preferLive(Supplier<Set<Integer>> nodes) {
        liveNodes = nodes;
    }

    /** Sets the source of the cluster's feature level, which decides whether fields are sent. */
    public void followLevel(IntSupplier level) {
        featureLevel = level;
    }

    /** Leaves out a request's fields while a member may be too old to parse them. */
    public static Command.OnTopic readableAt(int level, Command.OnTopic request) {
        return fieldsAt(level, request).on(request);
    }

    private static Fields fieldsAt(int level, Command request) {
        return level >= FeatureLevel.INTEGRITY ? Fields.of(request) : Fields.NONE;
    }

    /** Orders the nodes to ask in turn. One that is not live may answer, but perhaps slowly. */
    public Comparator<Integer> liveFirst() {
        Set<Integer> live = liveNodes.get();
        return Comparator.comparing(node -> !live.contains(node));
    }

    /** Chooses the replicas to ask together: the live ones if they are a majority, or else all. */
    public List<Integer> worthAsking(List<Integer> replicas) {
        List<Integer> live = replicas.stream().filter(liveNodes.get()::contains).toList();
        return live.size() > replicas.size() / 2 ? live : replicas;
    }

    /** Sends a request that the other node answers itself or refuses; always completes. */
    public CompletionStage<Reply> ask(NodeMetadata node, Command.OnTopic command) {
        return ask(node, command, Lane.of(command));
    }

    /** Likewise, where the verb does not determine the lane. */
    public CompletionStage<Reply> ask(NodeMetadata node, Command.OnTopic command, Lane lane) {
        forwardedQuestions.increment();
        Future<Reply> sent = send(pool.forRequests(node, command.topic(), lane), command);
        var result = new CompletableFuture<Reply>();
        Stages.onSuccess(
                orError(sent.onSuccess(this::countReply)),
                unanswered.add(node.id(), () -> replaced(node), result::complete));
        return result;
    }

    /** Stops waiting for a node whose segments others have taken over, without blocking. */
    public void giveUpOn(int node) {
        unanswered.giveUpOn(node);
    }

    private static Reply replaced(NodeMetadata node) {
        return new Reply.Err(
                ErrorCode.UNKNOWN,
                "the leader did not answer: other nodes have taken over from node " + node.id());
    }

    /**
     * Sends a repeatable request that other requests wait for: it takes a quarter of the time-out
     * at most, and is not sent while the node has not answered an earlier one. Always completes,
     * with {@code ERR NO_LEADER} if no reply came.
     */
    public CompletionStage<Reply> askBriefly(NodeMetadata node, Command.OnTopic command) {
        CircuitBreaker breaker =
                breakers.computeIfAbsent(Peer.of(node), peer -> new CircuitBreaker());
        if (!breaker.mayAsk()) {
            return CompletableFuture.completedStage(silent(node));
        }
        boolean isTrial = breaker.isLate();
        forwardedQuestions.increment();
        Future<Reply> answer =
                send(pool.forRequests(node, command.topic(), Lane.of(command)), command)
                        .onSuccess(this::countReply)
                        .onSuccess(reply -> breaker.answered())
                        .onComplete(ended -> breaker.ended());
        if (isTrial) {
            return CompletableFuture.completedStage(silent(node));
        }
        return withinBriefTime(answer.toCompletionStage(), breaker)
                .exceptionally(failure -> silent(node));
    }

    /** A refused connection fails at once each time, so only time-outs open the circuit. */
    private CompletionStage<Reply> withinBriefTime(
            CompletionStage<Reply> answer, CircuitBreaker breaker) {
        return scheduler.within(
                requestTimeoutMillis / BRIEF_WAITS_PER_REQUEST,
                answer,
                () -> {
                    breaker.late();
                    return new TimeoutException("timed out waiting for a reply");
                });
    }

    /** Probes a node's client port, and completes with whether the node has answered. */
    public CompletionStage<Boolean> hello(NodeMetadata node) {
        return askNode(node, new Command.Hello()).thenApply(Reply.Json.class::isInstance);
    }

    /** Asks a node for its METRICS; always completes. */
    public CompletionStage<Reply> metrics(NodeMetadata node) {
        return askNode(node, new Command.Metrics());
    }

    /** Like {@link #metrics}, and returns the JSON unless the request has failed. */
    public CompletionStage<Optional<String>> metricsJson(NodeMetadata node) {
        return metrics(node).thenApply(PeerLinks::jsonIn);
    }

    private static Optional<String> jsonIn(Reply reply) {
        return reply instanceof Reply.Json json ? Optional.of(json.text()) : Optional.empty();
    }

    /** Asks a node for the sizes of its segments; the result is empty if it does not answer. */
    public CompletionStage<JsonObject> sizes(NodeMetadata node, String topic, long topicId) {
        return askBriefly(node, new PinnedCommand(topicId, 0, new Command.Sizes(topic)))
                .thenApply(reply -> JsonText.parseObject(jsonIn(reply).orElse("{}")))
                .exceptionally(malformed -> new JsonObject());
    }

    /** Asks a leader to keep a partition for this long, for the sender's Kafka producers. */
    public CompletionStage<?> pin(NodeMetadata leader, String topic, int sender, int millis) {
        return askBriefly(leader, new KafkaPin(topic, sender, millis));
    }

    /** Asks a leader to roll its segment over, and completes with whether it has agreed. */
    public CompletionStage<Boolean> roll(NodeMetadata leader, String topic, long topicId) {
        return ask(leader, new PinnedCommand(topicId, 0, new Command.Roll(topic)))
                .thenApply(Reply.Ok.class::isInstance);
    }

    /**
     * Likewise for one segment, even an empty one. An earlier release rolls over whichever segment
     * is open, unless that is empty.
     */
    public CompletionStage<Boolean> roll(
            NodeMetadata leader, String topic, long topicId, int segment) {
        return ask(leader, new PinnedCommand(topicId, 0, new RollSegment(topic, segment)))
                .thenCompose(
                        reply ->
                                reply instanceof Reply.Err err && err.code() == ErrorCode.NO_COMMAND
                                        ? roll(leader, topic, topicId)
                                        : CompletableFuture.completedStage(
                                                reply instanceof Reply.Ok));
    }

    /** Sends a request that is not about a topic; always completes. */
    public CompletionStage<Reply> askNode(NodeMetadata node, Command command) {
        Command readable = fieldsAt(featureLevel.getAsInt(), command).on(command);
        return orError(pool.forRequests(node, "", Lane.of(command)).send(readable));
    }

    /** Sends a WAIT to an older node, on a connection of its own; true if there is an entry. */
    public CompletionStage<Boolean> waitAt(NodeMetadata node, Command.Wait wait) {
        return pool.waitAt(node, wait).toCompletionStage();
    }

    private static Reply silent(NodeMetadata node) {
        return new Reply.Err(ErrorCode.NO_LEADER, "node " + node.id() + " is not responding");
    }

    /**
     * Sends entries or a cursor to a replica, in the order of the calls of all threads. Fails if no
     * reply came.
     */
    public CompletionStage<Reply> replicate(NodeMetadata node, Command.OnTopic command) {
        List<Context> known = loops;
        var reply = new CompletableFuture<Reply>();
        if (known.isEmpty()) {
            sendToReplica(node, command, reply);
        } else {
            known.get(pool.replicaLineOf(command.topic()) % known.size())
                    .runOnContext(turn -> sendToReplica(node, command, reply));
        }
        return reply;
    }

    private void sendToReplica(
            NodeMetadata node, Command.OnTopic command, CompletableFuture<Reply> reply) {
        pool.forReplicas(node, command.topic(), true)
                .send(readableAt(featureLevel.getAsInt(), command))
                .onComplete(reply::complete, reply::completeExceptionally);
    }

    /**
     * Has the event loops of the clients talk to the replicas too, so that an append wakes no other
     * thread.
     */
    public void replicateOn(List<Context> eventLoops) {
        loops = List.copyOf(eventLoops);
    }

    /** Completes when each of those event loops has run a task, which shows how far they lag. */
    public CompletionStage<Void> awaitEventLoops() {
        var turns = new ArrayList<Future<Void>>();
        for (Context loop : loops) {
            turns.add(Future.future(turn -> loop.runOnContext(now -> turn.complete())));
        }
        return Future.all(turns).<Void>mapEmpty().toCompletionStage();
    }

    /** Asks for what a replica has, or has it copied; no entries wait behind that. Likewise. */
    public CompletionStage<Reply> askReplica(NodeMetadata node, Command.OnTopic command) {
        return send(pool.forReplicas(node, command.topic(), false), command).toCompletionStage();
    }

    /** Like {@link #askReplica}, for several requests with that verb. Requires feature level 7. */
    public CompletionStage<Reply> askReplicas(NodeMetadata node, Verb verb, Command.Bulk requests) {
        return pool.forReplicas(node, verb.name(), false).send(requests).toCompletionStage();
    }

    /** A node of an earlier release does not know the prefix, and gets the request without it. */
    private Future<Reply> send(PeerTransport.Connection client, Command.OnTopic request) {
        Command.OnTopic command = readableAt(featureLevel.getAsInt(), request);
        if (!(command instanceof PinnedCommand pinned)) {
            return client.send(command);
        }
        return client.send(command)
                .compose(
                        reply ->
                                reply instanceof Reply.Err err && err.code() == ErrorCode.NO_COMMAND
                                        ? client.send(pinned.request())
                                        : Future.succeededFuture(reply));
    }

    /** The maximum total size of the records of a batch that can be forwarded and replicated. */
    public int recordBytesMax() {
        return recordBytesMax;
    }

    /**
     * Makes the request for entries that have {@code ahead} others in front of them in their
     * append.
     */
    public interface Wording {
        Command.OnTopic of(int ahead, List<Buffer> entries);
    }

    /**
     * An atomic append is one request; otherwise each entry has its own.
     *
     * @param whenDone is a callback because the caller holds a lock, under which a stage would
     *     deliver an early reply
     */
    public void forward(
            NodeMetadata node,
            String topic,
            Lane lane,
            List<ByteBuffer> payloads,
            boolean isAtomic,
            Wording wording,
            Consumer<ForwardedAppend> whenDone) {
        countAppend(payloads.size(), payloads.stream().mapToLong(ByteBuffer::remaining).sum());
        var entries = new ArrayList<Buffer>(payloads.size());
        payloads.forEach(payload -> entries.add(buffer(payload)));
        Future<ForwardedAppend> sent =
                pool.inOrder(node, topic, lane, client -> send(client, entries, isAtomic, wording));
        awaitAppend(node, entries.size(), sent, whenDone);
    }

    /** Like {@link #forward}, for an encoded batch with this many entries and bytes of payloads. */
    public void forwardBatch(
            NodeMetadata node,
            Lane lane,
            Command.OnTopic append,
            int count,
            long bytes,
            Consumer<ForwardedAppend> whenDone) {
        countAppend(count, bytes);
        Future<ForwardedAppend> sent =
                pool.inOrder(
                        node, append.topic(), lane, client -> sendAtomic(client, append, count));
        awaitAppend(node, count, sent, whenDone);
    }

    private void awaitAppend(
            NodeMetadata node,
            int count,
            Future<ForwardedAppend> sent,
            Consumer<ForwardedAppend> whenDone) {
        Supplier<ForwardedAppend> unknown = () -> ofBatch(count, replaced(node));
        sent.onSuccess(unanswered.add(node.id(), unknown, whenDone)::accept);
    }

    private Future<ForwardedAppend> sendAtomic(
            PeerTransport.Connection client, Command.OnTopic append, int count) {
        return send(client, append)
                .otherwise(PeerLinks::failed)
                .map(reply -> ofBatch(count, reply));
    }

    private Future<ForwardedAppend> send(
            PeerTransport.Connection client,
            List<Buffer> entries,
            boolean isAtomic,
            Wording wording) {
        if (isAtomic) {
            return sendAtomic(client, wording.of(0, entries), entries.size());
        }
        var replies = new ReplyCollector(entries.size());
        for (int i = 0; i < entries.size(); i++) {
            int index = i;
            send(client, wording.of(i, entries.subList(i, i + 1)))
                    .onComplete(
                            reply -> replies.put(index, reply),
                            failure -> replies.put(index, failed(failure)));
        }
        return replies.whole();
    }

    private static Buffer buffer(ByteBuffer payload) {
        var bytes = new byte[payload.remaining()];
        payload.duplicate().get(bytes);
        return Buffer.buffer(bytes);
    }

    private static CompletionStage<Reply> orError(Future<Reply> sent) {
        var result = new CompletableFuture<Reply>();
        sent.onComplete(result::complete, failure -> result.complete(failed(failure)));
        return result;
    }

    private static Reply failed(Throwable failure) {
        boolean unknown =
                !(failure instanceof WalrusClientException known) || known.mayHaveHappened();
        return new Reply.Err(
                unknown ? ErrorCode.UNKNOWN : ErrorCode.NO_LEADER,
                "the leader did not answer: " + messageOf(failure));
    }

    /** Describes the failure of a request to a peer, without naming the Java client's methods. */
    public static String messageOf(Throwable failure) {
        return failure instanceof WalrusClientException known
                ? known.protocolMessage()
                : String.valueOf(failure.getMessage());
    }

    static ForwardedAppend ofBatch(int count, Reply reply) {
        return mayBeRoutedAgain(reply)
                ? new ForwardedAppend(List.of(), count, ((Reply.Err) reply).message())
                : new ForwardedAppend(List.of(new ForwardedAppend.Part(count, reply)), 0, "");
    }

    static ForwardedAppend ofEntries(List<Reply> replies) {
        int again = replies.size();
        while (again > 0 && mayBeRoutedAgain(replies.get(again - 1))) {
            again--;
        }
        var parts = new ArrayList<ForwardedAppend.Part>();
        int from = 0;
        while (from < again) {
            int to = from + 1;
            while (to < again && follows(replies.get(from), to - from, replies.get(to))) {
                to++;
            }
            parts.add(new ForwardedAppend.Part(to - from, replies.get(from)));
            from = to;
        }
        String why = again < replies.size() ? ((Reply.Err) replies.get(again)).message() : "";
        return new ForwardedAppend(parts, replies.size() - again, why);
    }

    private static boolean mayBeRoutedAgain(Reply reply) {
        return reply instanceof Reply.Err err
                && !err.code().mayHaveHappened()
                && (err.code() == ErrorCode.NO_LEADER
                        || err.code() == ErrorCode.STOPPING
                        || err.code() == ErrorCode.NO_TOPIC);
    }

    private static boolean follows(Reply first, int ahead, Reply next) {
        if (first instanceof Reply.Place place && next instanceof Reply.Place after) {
            return place.segment() == after.segment() && place.offset() + ahead == after.offset();
        }
        return first.equals(next);
    }

    /** Entries sent on to other nodes so far. */
    public long forwardedEntries() {
        return forwardedEntries.sum();
    }

    private void countAppend(int entries, long bytes) {
        forwardedEntries.add(entries);
        forwardedBytes.add(bytes);
    }

    private void countReply(Reply reply) {
        forwardedBytes.add(EncodedEntries.bytesOf(ReplyEntries.of(reply)));
    }

    /** The bytes of the appends and replies that have only passed through this node. */
    public long forwardedBytes() {
        return forwardedBytes.sum();
    }

    /** Requests other than appends sent on to other nodes so far. */
    public long forwardedQuestions() {
        return forwardedQuestions.sum();
    }

    /**
     * Later calls use new connections, with the certificates now in force; open ones finish their
     * requests in flight.
     */
    public void reconnect() {
        pool.reconnect();
    }

    /**
     * Closes the connections to all other nodes after the requests in flight. A later call connects
     * again.
     */
    public void keepOnly(Collection<NodeMetadata> members) {
        Set<Peer> peers = members.stream().map(Peer::of).collect(Collectors.toSet());
        pool.keepOnly(peers);
        breakers.keySet().retainAll(peers);
    }

    /** Closes all connections, after what is under way. */
    public Future<Void> close() {
        return pool.close();
    }
}
