package io.walrus.node.observe.page;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.transaction.Transactions;
import io.walrus.node.routing.RecordPage;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The requests that one page of the console sends to the cluster. They share a deadline, so a node
 * that is down delays the page only once. A request that fails is recorded as a problem, and the
 * page shows whatever else was fetched. Any thread may call.
 */
public final class ClusterQuery {

    /** This node's way to the cluster. Its methods fail while the node is not serving. */
    public interface Source {
        CompletionStage<DataPlane> plane();

        CompletionStage<Transactions> transactions();

        /** Asks another member for the figures that only it knows. */
        CompletionStage<NodeLoad> loadOf(NodeMetadata node);
    }

    /** The topics that the sender of a request may know of. */
    public interface Scope {
        /** Whether the metrics and the names of all topics may be shown. */
        boolean seesAll();

        /** Whether a topic's name, counts and readers may be shown. */
        boolean sees(String topic);

        /**
         * Whether a worker group, a named cursor or a Kafka group of a visible topic may be shown.
         */
        default boolean seesGroup(String name) {
            return seesAll();
        }

        /**
         * Whether a transaction in a visible topic may be shown, even if another client chose its
         * id.
         */
        default boolean seesOtherIds() {
            return seesAll();
        }

        /** Whether the transactions of an id may be shown, whichever topics they change. */
        default boolean owns(String transactionalId) {
            return false;
        }
    }

    /** Creates queries that share a limit on the requests in flight. */
    public static final class Factory {
        private final Source source;
        private final NodeStatus status;
        private final long waitMillis;

        /** Each node has its own limit, so that one that hangs does not starve the others. */
        private final Map<Integer, ConcurrencyLimit> limits = new ConcurrentHashMap<>();

        public Factory(Source source, NodeStatus status, long waitMillis) {
            this.status = status;
            this.source = source;
            this.waitMillis = waitMillis;
        }

        /**
         * Starts the deadline of a new query.
         *
         * @param worker runs the work that is too long for an event loop
         */
        public ClusterQuery start(Executor worker, Scope scope) {
            var query = new ClusterQuery(this, worker, scope);
            query.extend();
            return query;
        }
    }

    /** How long a query normally waits for other nodes. */
    public static final long WAIT_MILLIS = 3_000;

    private static final int IN_FLIGHT_PER_NODE_MAX = 64;
    private static final int PROBLEMS_MAX = 5;

    private final Factory factory;
    private final Executor worker;
    private final Scope scope;
    private final boolean seesAll;

    private final Map<Long, CompletableFuture<?>> pending = new ConcurrentHashMap<>();
    private final AtomicLong sent = new AtomicLong();

    /** Guarded by this query's lock, as is {@link #problemCount}. */
    private final Set<String> problems = new TreeSet<>();

    private int problemCount;

    /** Completes with true at the deadline, and with false if the deadline is replaced. */
    private volatile CompletableFuture<Boolean> deadline = new CompletableFuture<>();

    private ClusterQuery(Factory factory, Executor worker, Scope scope) {
        this.scope = scope;
        this.seesAll = scope.seesAll();
        this.factory = factory;
        this.worker = worker;
    }

    boolean seesAll() {
        return seesAll;
    }

    ClusterMetadata view() {
        return factory.status.view();
    }

    boolean owns(String transactionalId) {
        return seesAll || scope.owns(transactionalId);
    }

    boolean seesOtherIds() {
        return scope.seesOtherIds();
    }

    boolean isGroupVisible(String name) {
        return seesAll || scope.seesGroup(name);
    }

    /** Returns whether the page may mention a topic. */
    boolean isVisible(String topic) {
        return seesAll || scope.sees(topic);
    }

    /** Runs the work that is too long for an event loop. */
    public Executor worker() {
        return worker;
    }

    /**
     * Makes a call, which fails with {@code TIMED_OUT} at the deadline.
     *
     * @param led the partition whose leader is expected to answer
     */
    public <T> CompletionStage<T> call(
            TopicMetadata led, Function<DataPlane, CompletionStage<T>> call) {
        return send(
                led.lastSegment().leaderNode(),
                isWanted -> factory.source.plane().thenCompose(call));
    }

    /** Like {@link #call}, for a read, which is dropped if the query ends before it starts. */
    public CompletionStage<RecordPage> read(
            TopicMetadata partition, CursorPosition from, int bytesMax) {
        StoredTopic topic = StoredTopic.of(partition);
        return send(
                partition.lastSegment().leaderNode(),
                isWanted ->
                        factory.source
                                .plane()
                                .thenCompose(plane -> plane.read(topic, from, bytesMax, isWanted)));
    }

    /** Like {@link #call}, for the figures of one member. */
    CompletionStage<NodeLoad> loadOf(NodeMetadata node) {
        return node.id() == factory.status.facts().nodeId()
                ? CompletableFuture.completedStage(NodeLoad.of(factory.status))
                : send(node.id(), isWanted -> factory.source.loadOf(node));
    }

    private <T> CompletionStage<T> send(
            int nodeId, Function<BooleanSupplier, CompletionStage<T>> request) {
        var result = new CompletableFuture<T>();
        long number = sent.incrementAndGet();
        pending.put(number, result);
        if (deadline.getNow(false)) {
            expire();
        }
        factory.limits
                .computeIfAbsent(nodeId, node -> new ConcurrencyLimit(IN_FLIGHT_PER_NODE_MAX))
                .run(
                        () -> {
                            if (!result.isDone()) {
                                Stages.relay(request.apply(() -> !result.isDone()), result);
                            }
                            return result;
                        });
        return result.whenComplete((value, failure) -> pending.remove(number));
    }

    /**
     * Like {@link #call}, but records a problem instead of failing.
     *
     * @param what completes the sentence "Cannot fetch …"
     */
    <T> CompletionStage<Optional<T>> fetch(
            TopicMetadata led, String what, Function<DataPlane, CompletionStage<T>> call) {
        return fetch(led, led, what, call);
    }

    /** Likewise, where the node that answers also has to ask the leader of another partition. */
    <T> CompletionStage<Optional<T>> fetch(
            TopicMetadata led,
            TopicMetadata other,
            String what,
            Function<DataPlane, CompletionStage<T>> call) {
        return orProblem(call(led, call), led.name(), other.name(), what);
    }

    /** Likewise, about the transactions of a partition, which this node may not know of yet. */
    <T> CompletionStage<Optional<T>> fetchTransactions(
            String led, String what, Function<Transactions, CompletionStage<T>> call) {
        int leader = view().topic(led).map(known -> known.lastSegment().leaderNode()).orElse(0);
        return orProblem(
                send(leader, isWanted -> factory.source.transactions().thenCompose(call)),
                led,
                led,
                what);
    }

    private <T> CompletionStage<Optional<T>> orProblem(
            CompletionStage<T> reply, String led, String other, String what) {
        return reply.thenApply(Optional::of)
                .exceptionally(
                        failure -> {
                            Outages outages = Outages.of(factory.status);
                            Optional<String> outage =
                                    outages.atLeader(led).or(() -> outages.atLeader(other));
                            problem("Cannot fetch %s: %s.".formatted(what, cause(outage, failure)));
                            return Optional.empty();
                        });
    }

    /** Describes why a request to a partition's leader failed, naming a node that is down. */
    public String cause(TopicMetadata partition, Throwable failure) {
        return cause(Outages.of(factory.status).atLeader(partition.name()), failure);
    }

    /** Likewise, for a read of one segment. */
    public String cause(TopicMetadata partition, int segment, Throwable failure) {
        return cause(Outages.of(factory.status).inSegment(partition.name(), segment), failure);
    }

    static String cause(Optional<String> outage, Throwable failure) {
        RefusedException refusal = Refusals.from(failure);
        return outage.filter(down -> refusal.code().mayRetry() || refusal.code().mayHaveHappened())
                .orElse(
                        refusal.is(Reason.PEER_TOO_OLD)
                                ? "the node that has it runs an earlier release"
                                : refusal.message());
    }

    /** Records why the page is incomplete, as a sentence. */
    public synchronized void problem(String sentence) {
        if (!problems.contains(sentence)) {
            problemCount++;
            if (problems.size() < PROBLEMS_MAX) {
                problems.add(sentence);
            }
        }
    }

    public synchronized boolean hasProblems() {
        return problemCount > 0;
    }

    /** The first reasons for which a page is incomplete, and the number of all of them. */
    public record Problems(List<String> problems, int problemCount) {}

    public synchronized Problems problems() {
        return new Problems(List.copyOf(problems), problemCount);
    }

    /** Abandons the unanswered requests, and cancels the timer. */
    public void end() {
        deadline.complete(true);
    }

    /** Restarts the deadline, for requests that had to wait for earlier ones to time out. */
    public void extend() {
        var next = new CompletableFuture<Boolean>();
        CompletableFuture<Boolean> last = deadline;
        deadline = next;
        last.complete(false);
        next.completeOnTimeout(true, factory.waitMillis, TimeUnit.MILLISECONDS)
                .minimalCompletionStage()
                .thenAccept(
                        isLate -> {
                            if (isLate) {
                                expire();
                            }
                        });
    }

    private void expire() {
        var late =
                new RefusedException(
                        ErrorCode.TIMED_OUT,
                        "no reply within %,d ms".formatted(factory.waitMillis));
        List.copyOf(pending.values()).forEach(result -> result.completeExceptionally(late));
    }

    /** Starts a step for each item at once, and completes with the results in the same order. */
    public <T, R> CompletionStage<List<R>> each(
            List<T> items, Function<T, CompletionStage<R>> step) {
        return Stages.<T, R>each(items, step).thenApplyAsync(results -> results, worker);
    }

    /** Like {@link #each}, and joins the lists that the steps return. */
    <T, R> CompletionStage<List<R>> fromEach(
            List<T> items, Function<T, CompletionStage<List<R>>> step) {
        return each(items, step).thenApply(lists -> lists.stream().flatMap(List::stream).toList());
    }
}
