package io.walrus.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.client.Codec;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.RetryPolicy;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicOptions;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TransactionOptions;
import io.walrus.client.TypedEntry;
import io.walrus.client.TypedTable;
import io.walrus.client.TypedTopic;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * An application that uses the recommended API: typed appends, a reader, two kinds of worker, a
 * table and decisions. All of it runs on the client's event loop, to which its state is confined.
 * Every check therefore fails if that loop is blocked.
 */
final class TypedApplication {

    private static final int TOPICS = 4;
    private static final int QUIET_TOPICS = 3;
    private static final int KEYS = 5;
    private static final int PAUSE_MILLIS = 100;
    private static final int BLOCKED_SECONDS = 30;
    private static final Duration WAIT = Duration.ofMinutes(2);

    /** The numbers of one activity's calls, by their outcome. */
    private static final class Calls {
        final Set<Integer> pending = new HashSet<>();
        final List<Integer> succeeded = new ArrayList<>();
        final List<Integer> unknown = new ArrayList<>();
        int count;
    }

    private final Vertx vertx;
    private final Context context;
    private final Thread eventLoop;
    private final WalrusClient client;
    private final int timeoutMillis;
    private final List<TypedTopic<String, Integer>> appended;

    /** Their producers are idle during most faults, and so keep outdated connections. */
    private final List<TypedTopic<String, Integer>> quiet;

    private final TypedTopic<String, Integer> orders;
    private final TypedTopic<String, Integer> results;
    private final TypedTopic<String, Integer> counters;
    private final TypedTopic<String, Integer> events;

    private final Map<String, Calls> calls = new TreeMap<>();
    private final List<TypedEntry<String, Integer>> read = new ArrayList<>();
    private final Set<Integer> worked = new HashSet<>();
    private final List<String> violations = new ArrayList<>();
    private int workedAtomically;
    private int resultsRead;
    private int quietTurns;
    private boolean isStopped;

    /** The calling thread must have created the client, so that both have the same context. */
    TypedApplication(Vertx vertx, WalrusClient client, int timeoutMillis) {
        this.vertx = vertx;
        this.client = client;
        this.timeoutMillis = timeoutMillis;
        this.context = vertx.getOrCreateContext();
        var thread = new CompletableFuture<Thread>();
        context.runOnContext(turn -> thread.complete(Thread.currentThread()));
        this.eventLoop = thread.join();
        this.orders = topic("orders-0");
        this.appended = IntStream.range(0, TOPICS).mapToObj(n -> topic("orders-" + n)).toList();
        this.quiet = IntStream.range(0, QUIET_TOPICS).mapToObj(n -> topic("quiet-" + n)).toList();
        this.results = topic("results");
        this.counters = topic("counters");
        this.events = topic("events");
    }

    private TypedTopic<String, Integer> topic(String name) {
        return client.topic(name, Codec.string(), Codec.json(Integer.class));
    }

    void start() {
        for (int n = 0; n < TOPICS; n++) {
            TypedTopic<String, Integer> topic = appended.get(n);
            int partitions = n % 2 == 0 ? 3 : 1;
            retried(() -> topic.create(partitions));
        }
        quiet.forEach(topic -> retried(() -> topic.create(6)));
        retried(results::create);
        retried(() -> events.create(2));
        retried(() -> counters.create(1, new TopicOptions().setCompacted(true)));
        for (String group : List.of("plain", "atomic")) {
            retried(
                    () ->
                            orders.group(group)
                                    .create(new TopicGroupOptions().setDeliveriesMax(1_000)));
        }
        TypedTable<String, Integer> table = retried(counters::table);
        context.runOnContext(turn -> run(table));
    }

    private void run(TypedTable<String, Integer> table) {
        orders.reader(new TopicReaderOptions().setCursor("c"))
                .exceptionHandler(failure -> violations.add("the reader ended: " + failure))
                .handler(read::add);
        // The entries of a lost reply are redelivered only when their hold expires.
        var options =
                new GroupWorkerOptions()
                        .setConcurrency(16)
                        .setHoldMillis(2_000)
                        .setDelayMillisMax(100);
        orders.work("plain", options, order -> Future.succeededFuture(worked.add(order.value())))
                .exceptionHandler(retried -> {});
        orders.workAtomically(
                        "atomic",
                        options,
                        new TransactionOptions().setTimeoutMillis(timeoutMillis),
                        (order, changes) ->
                                results.append(changes, order.key(), order.value())
                                        .onSuccess(stored -> workedAtomically++))
                .exceptionHandler(retried -> {});
        table.exceptionHandler(failure -> violations.add("the table ended: " + failure));
        for (TypedTopic<String, Integer> topic : appended) {
            repeat(topic.name(), Integer.MAX_VALUE, n -> append(topic, n));
        }
        quiet.forEach(this::appendUnderEveryKey);
        repeat("updates", 1, n -> table.update("total", old -> old == null ? 1 : old + 1));
        repeat("decisions", 1, n -> events.decide("ada", history -> List.of(history.size())));
    }

    private void repeat(String name, int pendingMax, IntFunction<Future<?>> call) {
        Calls mine = callsOf(name);
        vertx.setPeriodic(
                PAUSE_MILLIS,
                timer -> {
                    if (!isStopped && mine.pending.size() < pendingMax) {
                        make(name, call);
                    }
                });
    }

    private void appendUnderEveryKey(TypedTopic<String, Integer> topic) {
        for (int key = 0; key < KEYS; key++) {
            make(topic.name(), n -> append(topic, n));
        }
    }

    private void make(String name, IntFunction<Future<?>> call) {
        Calls mine = callsOf(name);
        int n = mine.count++;
        mine.pending.add(n);
        call.apply(n).onComplete(outcome -> onOutcome(name, mine, n, outcome));
    }

    private void onOutcome(String name, Calls mine, int n, AsyncResult<?> outcome) {
        mine.pending.remove(n);
        if (outcome.succeeded()) {
            mine.succeeded.add(n);
        } else if (!(outcome.cause() instanceof WalrusClientException failure)) {
            violations.add(name + " failed unexpectedly: " + outcome.cause());
        } else if (failure.mayHaveHappened()) {
            mine.unknown.add(n);
        } else if (!failure.mayRetry()) {
            violations.add(name + " failed permanently: " + failure);
        }
    }

    /** The timers share the client's event loop, so a slow machine delays its timeouts too. */
    private Future<?> append(TypedTopic<String, Integer> topic, int n) {
        Future<?> append = topic.append("k" + n % KEYS, n);
        vertx.timer(timeoutMillis * 5L / 4)
                .compose(due -> vertx.timer(timeoutMillis / 4))
                .onSuccess(
                        due -> {
                            if (!append.isComplete()) {
                                violations.add("an append has outlived its timeout");
                            }
                        });
        return append;
    }

    /** Waits until appends that begin from now on have been stored under every key. */
    void awaitAppends(String cause) {
        awaitCalls(cause, name -> name.startsWith("orders"), KEYS);
    }

    /** Waits until every part of the application has done more work. */
    void awaitProgress(String cause) {
        List<Integer> before = onEventLoop(this::consumed);
        awaitAppends(cause);
        awaitCalls(cause, Set.of("updates", "decisions")::contains, 1);
        context.runOnContext(turn -> appendUnderEveryKey(quiet.get(quietTurns++ % QUIET_TOPICS)));
        await(
                "the reader and the workers after " + cause,
                () ->
                        IntStream.range(0, before.size())
                                .allMatch(i -> consumed().get(i) > before.get(i)));
    }

    private List<Integer> consumed() {
        return List.of(read.size(), worked.size(), workedAtomically);
    }

    private void awaitCalls(String cause, Predicate<String> selected, int count) {
        Map<String, Integer> firsts = onEventLoop(this::callCounts);
        firsts.keySet().removeIf(selected.negate());
        firsts.forEach(
                (name, first) ->
                        await(
                                name + " after " + cause,
                                () ->
                                        callsOf(name).succeeded.stream()
                                                        .filter(n -> n >= first)
                                                        .count()
                                                >= count));
    }

    private Map<String, Integer> callCounts() {
        var counts = new HashMap<String, Integer>();
        calls.forEach((name, mine) -> counts.put(name, mine.count));
        return counts;
    }

    private Calls callsOf(String name) {
        return calls.computeIfAbsent(name, first -> new Calls());
    }

    void stopAndCheck() {
        context.runOnContext(
                turn -> {
                    quiet.forEach(this::appendUnderEveryKey);
                    isStopped = true;
                });
        await(
                "the last calls",
                () -> calls.values().stream().allMatch(mine -> mine.pending.isEmpty()));
        Stream.concat(appended.stream(), quiet.stream())
                .forEach(topic -> checkAppends(callsOf(topic.name()), stored(topic)));

        List<Integer> all = valuesOf(stored(orders));
        awaitBacklog("the reader", () -> all.size() - read.size());
        checkAppends(callsOf(orders.name()), onEventLoop(() -> List.copyOf(read)));
        awaitBacklog(
                "the worker", () -> (int) all.stream().filter(n -> !worked.contains(n)).count());
        context.runOnContext(turn -> countResults());
        awaitBacklog("the atomic worker", () -> all.size() - resultsRead);
        assertThat(valuesOf(stored(results))).containsExactlyInAnyOrderElementsOf(all);

        checkCount(
                callsOf("updates"), Objects.requireNonNull(retried(counters::table).get("total")));
        List<Integer> history = valuesOf(retried(() -> events.readKey("ada")).entries());
        assertThat(history).isEqualTo(IntStream.range(0, history.size()).boxed().toList());
        checkCount(callsOf("decisions"), history.size());
        retried(client::close);
    }

    private void countResults() {
        results.reader(new TopicReaderOptions())
                .exceptionHandler(failure -> violations.add("reading results failed: " + failure))
                .handler(result -> resultsRead++);
    }

    /**
     * Waits until a consumer has caught up, and fails if it stalls. Appends do not slow down with
     * the machine, so a slow run leaves a larger backlog, and has to take longer to clear it.
     */
    private void awaitBacklog(String consumer, Supplier<Integer> backlog) {
        for (int left = onEventLoop(backlog); left > 0; left = onEventLoop(backlog)) {
            int before = left;
            await(consumer + ", with " + left + " entries left", () -> backlog.get() < before);
        }
    }

    private static void checkAppends(Calls made, List<TypedEntry<String, Integer>> entries) {
        var certain = new ArrayList<>(valuesOf(entries));
        assertThat(certain).doesNotHaveDuplicates();
        certain.removeAll(made.unknown);
        assertThat(certain).containsExactlyInAnyOrderElementsOf(made.succeeded);
        assertThat(certain.stream().collect(Collectors.groupingBy(n -> n % KEYS)).values())
                .allSatisfy(ofOneKey -> assertThat(ofOneKey).isSorted());
    }

    private static void checkCount(Calls made, int count) {
        assertThat(count)
                .isBetween(made.succeeded.size(), made.succeeded.size() + made.unknown.size());
    }

    private List<TypedEntry<String, Integer>> stored(TypedTopic<String, Integer> topic) {
        var options = new TopicReaderOptions().setEndingAtEnd(true);
        return retried(() -> topic.reader(options).collect(Collectors.toList()));
    }

    private static List<Integer> valuesOf(List<TypedEntry<String, Integer>> entries) {
        return entries.stream().map(entry -> Objects.requireNonNull(entry.value())).toList();
    }

    private void await(String what, Supplier<Boolean> condition) {
        Awaitility.await(what)
                .atMost(WAIT)
                .until(() -> onEventLoop(() -> !violations.isEmpty() || condition.get()));
        assertThat(onEventLoop(() -> List.copyOf(violations))).as(what).isEmpty();
    }

    private <T> T retried(Supplier<Future<T>> call) {
        return onEventLoop(() -> RetryPolicy.REPEATABLE.retry(vertx, call))
                .toCompletionStage()
                .toCompletableFuture()
                .orTimeout(WAIT.toSeconds(), TimeUnit.SECONDS)
                .join();
    }

    private <T> T onEventLoop(Supplier<T> task) {
        try {
            return CompletableFuture.supplyAsync(
                            task, turn -> context.runOnContext(due -> turn.run()))
                    .orTimeout(BLOCKED_SECONDS, TimeUnit.SECONDS)
                    .join();
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof TimeoutException) {
                throw new AssertionError(
                        "the event loop is blocked in "
                                + Arrays.toString(eventLoop.getStackTrace()),
                        failed);
            }
            throw failed;
        }
    }
}
