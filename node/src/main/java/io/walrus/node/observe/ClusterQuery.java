package io.walrus.node.observe;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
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
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The requests that one page of the console sends to the cluster. They share a deadline, so a node
 * that is down delays the page only once. A request that fails is recorded as a problem, and the
 * page shows whatever else was fetched. Any thread may call.
 */
public final class ClusterQuery {

    /** Reaches the other nodes. Each request is answered once, on any thread. */
    public interface Router {
        /**
         * Sends a request to whichever node can answer it.
         *
         * @param isWanted false once the query no longer waits for the reply
         */
        void ask(Command.OnTopic command, BooleanSupplier isWanted, Consumer<Reply> answer);

        /** Sends METRICS to one member. */
        void askMetrics(NodeMetadata node, Consumer<Reply> answer);
    }

    /** The topics that the sender of a request may know of. */
    public interface Scope {
        /** Whether the metrics and the names of all topics may be shown. */
        boolean seesAll();

        /** Whether a topic's name, counts and readers may be shown. */
        boolean sees(String topic);
    }

    /** Creates queries that share a limit on the requests in flight. */
    public static final class Factory {
        private final Router router;
        private final NodeStatus status;
        private final long waitMillis;

        /** Each node has its own limit, so that one that hangs does not starve the others. */
        private final Map<Integer, ConcurrencyLimit> limits = new ConcurrentHashMap<>();

        Factory(Router router, NodeStatus status, long waitMillis) {
            this.status = status;
            this.router = router;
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

    private static final int IN_FLIGHT_PER_NODE_MAX = 64;
    private static final int PROBLEMS_MAX = 5;

    private final Factory factory;
    private final Executor worker;
    private final Scope scope;
    private final boolean seesAll;

    private final Map<Long, CompletableFuture<Reply>> pending = new ConcurrentHashMap<>();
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

    /** Returns whether the page may mention a topic. */
    boolean isVisible(String topic) {
        return seesAll || scope.sees(topic);
    }

    /** Runs the work that is too long for an event loop. */
    public Executor worker() {
        return worker;
    }

    /**
     * Sends a request, and completes with {@code TIMED_OUT} at the deadline. Never fails.
     *
     * @param led the partition whose leader is expected to answer
     */
    public CompletionStage<Reply> ask(TopicMetadata led, Command.OnTopic command) {
        return send(
                led.lastSegment().leaderNode(),
                reply -> factory.router.ask(command, () -> !reply.isDone(), reply::complete));
    }

    /** Like {@link #ask}, for the METRICS of one member. */
    CompletionStage<Reply> metrics(NodeMetadata node) {
        return send(node.id(), reply -> factory.router.askMetrics(node, reply::complete));
    }

    private CompletionStage<Reply> send(int nodeId, Consumer<CompletableFuture<Reply>> request) {
        var reply = new CompletableFuture<Reply>();
        long number = sent.incrementAndGet();
        pending.put(number, reply);
        if (deadline.getNow(false)) {
            expire();
        }
        factory.limits
                .computeIfAbsent(nodeId, node -> new ConcurrencyLimit(IN_FLIGHT_PER_NODE_MAX))
                .run(
                        () -> {
                            if (!reply.isDone()) {
                                request.accept(reply);
                            }
                            return reply;
                        });
        return reply.whenComplete((answered, never) -> pending.remove(number));
    }

    /**
     * Sends a request for a JSON object, and records a problem if there is none.
     *
     * @param what completes the sentence "Cannot fetch …"
     */
    CompletionStage<Optional<JsonObject>> json(
            TopicMetadata led, Command.OnTopic command, String what) {
        return expect(Reply.Json.class, led, command, what)
                .thenApply(reply -> reply.map(json -> new JsonObject(json.text())));
    }

    /** Like {@link #json}, for any type of reply. */
    <R extends Reply> CompletionStage<Optional<R>> expect(
            Class<R> type, TopicMetadata led, Command.OnTopic command, String what) {
        return ask(led, command)
                .thenApply(
                        reply -> {
                            if (type.isInstance(reply)) {
                                return Optional.of(type.cast(reply));
                            }
                            problem(
                                    "Cannot fetch %s: %s."
                                            .formatted(what, cause(led, command, reply)));
                            return Optional.empty();
                        });
    }

    /** A group's coordinator also has to ask the leader of the group's partition. */
    private String cause(TopicMetadata led, Command.OnTopic command, Reply reply) {
        Outages outages = Outages.of(factory.status);
        return outages.atLeader(led.name())
                .or(
                        () ->
                                command instanceof GroupCommand
                                        ? outages.atLeader(command.topic())
                                        : Optional.empty())
                .filter(outage -> isUnavailable(reply))
                .orElseGet(() -> reason(reply));
    }

    /** Describes why a request to a partition's leader failed, naming a node that is down. */
    public String cause(TopicMetadata partition, Reply reply) {
        return Outages.of(factory.status)
                .atLeader(partition.name())
                .filter(outage -> isUnavailable(reply))
                .orElseGet(() -> reason(reply));
    }

    /** Likewise, for a read of one segment. */
    public String cause(TopicMetadata partition, int segment, Reply reply) {
        return Outages.of(factory.status)
                .inSegment(partition.name(), segment)
                .filter(outage -> isUnavailable(reply))
                .orElseGet(() -> reason(reply));
    }

    private static boolean isUnavailable(Reply reply) {
        return reply instanceof Reply.Err err
                && (err.code().mayRetry()
                        || err.code().mayHaveHappened()
                        || err.code() == ErrorCode.TIMED_OUT);
    }

    /** Describes a reply that is not the expected one. */
    public static String reason(Reply reply) {
        if (!(reply instanceof Reply.Err err)) {
            return "the reply has no data";
        }
        return err.code() == ErrorCode.NO_COMMAND
                ? "the node that has it runs an earlier release"
                : err.message();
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

    /** Adds the first problems, and the number of all of them, to a page. */
    public synchronized ObjectNode withProblems(ObjectNode page) {
        problems.forEach(page.putArray("problems")::add);
        return page.put("problemCount", problemCount);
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
                new Reply.Err(
                        ErrorCode.TIMED_OUT,
                        "no reply within %,d ms".formatted(factory.waitMillis));
        List.copyOf(pending.values()).forEach(reply -> reply.complete(late));
    }

    /** Starts a step for each item at once, and completes with the results in the same order. */
    public <T, R> CompletionStage<List<R>> each(
            List<T> items, Function<T, CompletionStage<R>> step) {
        List<CompletableFuture<R>> steps =
                items.stream().map(item -> step.apply(item).toCompletableFuture()).toList();
        return CompletableFuture.allOf(steps.toArray(CompletableFuture<?>[]::new))
                .thenApplyAsync(
                        done -> steps.stream().map(CompletableFuture::join).toList(), worker);
    }
}
