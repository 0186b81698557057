package io.walrus.bench.topics;

import io.walrus.bench.topics.Figures.Row;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.DoubleSummaryStatistics;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * One round on a new cluster: create the topics, idle, kill a node, write, read, restart the node,
 * wait for its replicas, and verify every entry.
 */
final class Scenario {
    private static final int CONNECTIONS = 10;
    private static final int IN_FLIGHT = 100;
    private static final long RETRY_MILLIS = 10;
    private static final Duration START_LIMIT = Duration.ofMinutes(3);

    private final TopicCluster cluster;
    private final Figures.Run run;
    private final TopicsOptions options;
    private final Figures figures;
    private final Consumer<String> progress;
    private final List<String> topics;
    private final ExecutorService threads = Executors.newCachedThreadPool();

    /** The topics or replicas that the current step is still waiting for. */
    private final AtomicInteger remaining = new AtomicInteger();

    Scenario(
            TopicCluster cluster,
            Figures.Run run,
            TopicsOptions options,
            Figures figures,
            Consumer<String> progress) {
        this.cluster = cluster;
        this.run = run;
        this.options = options;
        this.figures = figures;
        this.progress = progress;
        this.topics = IntStream.range(0, run.topics()).mapToObj(i -> "t" + i).toList();
    }

    private interface Step {
        void run() throws Exception;
    }

    /** Sends a request for each topic, and returns the topics for which it succeeded. */
    private interface Request {
        Collection<String> send(TopicCluster.Client client, List<String> topics) throws Exception;
    }

    /** Returns true if every step finished in time and no entry was lost. */
    boolean run() throws InterruptedException {
        try {
            within(START_LIMIT, cluster::start);
            return topics.isEmpty() ? runEmpty() : runWithTopics();
        } catch (ExecutionException | TimeoutException | IOException failed) {
            progress.accept("FAILED: " + failed);
            figures.addFailure(run, Row.CREATE, "a round failed");
            return false;
        } finally {
            threads.shutdownNow();
        }
    }

    private boolean runEmpty() throws InterruptedException, IOException {
        measureIdle();
        int victim = TopicCluster.NODES - 1;
        kill(victim);
        Thread.sleep(cluster.failureTimeout().toMillis());
        return time(Row.RESTART, () -> cluster.restart(victim));
    }

    private boolean runWithTopics()
            throws InterruptedException, ExecutionException, TimeoutException, IOException {
        if (!time(Row.CREATE, this::createAndWrite)) {
            return false;
        }
        if (options.isFailoverOnly) {
            Thread.sleep(options.settle.toMillis());
        } else {
            measureIdle();
        }
        AtomicInteger leader = new AtomicInteger();
        within(options.limit, () -> leader.set(cluster.leaderOf(topics.get(0))));
        int victim = leader.get();
        progress.accept("killing node " + (victim + 1));
        long killed = System.nanoTime();
        if (!time(
                Row.FAILOVER,
                () -> {
                    kill(victim);
                    write(2);
                })) {
            return false;
        }
        if (!time(Row.READ, () -> forAllTopics(Scenario::readFirst))) {
            return false;
        }
        report(Row.RESUMED, secondsSince(killed));
        if (options.isFailoverOnly) {
            verifyAll();
            return true;
        }
        if (!time(Row.RESTART, () -> cluster.restart(victim))) {
            return false;
        }
        boolean isRepaired = time(Row.REPAIR, this::awaitReplicas);
        verifyAll();
        return isRepaired;
    }

    private void verifyAll() throws InterruptedException, ExecutionException, IOException {
        try {
            within(options.limit, () -> forAllTopics(Scenario::verify));
        } catch (TimeoutException late) {
            throw new IOException(
                    remaining
                            + " topics did not return all their acknowledged entries within the time limit",
                    late);
        }
        progress.accept("verified " + 2 * topics.size() + " acknowledged entries");
    }

    private void createAndWrite() throws Exception {
        long began = System.nanoTime();
        forAllTopics(TopicCluster.Client::create);
        progress.accept(String.format(Locale.ROOT, "created after %.2f s", secondsSince(began)));
        write(1);
    }

    private void write(int entry) throws Exception {
        forAllTopics((client, some) -> client.append(some, topic -> payload(topic, entry)));
    }

    private static String payload(String topic, int entry) {
        return "entry-" + entry + "-of-" + topic;
    }

    private static Collection<String> readFirst(TopicCluster.Client client, List<String> some)
            throws Exception {
        Map<String, String> entries = client.readFirst(some);
        for (Map.Entry<String, String> entry : entries.entrySet()) {
            String expected = payload(entry.getKey(), 1);
            if (!entry.getValue().equals(expected)) {
                throw new IOException(
                        "expected " + expected + ", but read '" + entry.getValue() + "'");
            }
        }
        return entries.keySet();
    }

    /** A write that was retried after an unknown outcome may have been stored twice. */
    private static Collection<String> verify(TopicCluster.Client client, List<String> some)
            throws Exception {
        List<String> complete = new ArrayList<>();
        for (Map.Entry<String, List<String>> topic : client.readAll(some).entrySet()) {
            List<String> expected = List.of(payload(topic.getKey(), 1), payload(topic.getKey(), 2));
            List<String> found = topic.getValue().stream().distinct().toList();
            if (found.equals(expected)) {
                complete.add(topic.getKey());
            } else if (found.size() > 1 || !found.equals(expected.subList(0, found.size()))) {
                throw new IOException("expected " + expected + ", but read " + topic.getValue());
            }
        }
        return complete;
    }

    private void measureIdle() throws InterruptedException, IOException {
        Thread.sleep(options.settle.toMillis());
        double[] before =
                IntStream.range(0, TopicCluster.NODES).mapToDouble(this::cpuSeconds).toArray();
        long began = System.nanoTime();
        Thread.sleep(options.idle.toMillis());
        DoubleSummaryStatistics cores =
                IntStream.range(0, TopicCluster.NODES)
                        .mapToDouble(
                                node -> (cpuSeconds(node) - before[node]) / secondsSince(began))
                        .summaryStatistics();
        double threadCount = meanStatus("Threads");
        report(Row.IDLE_CPU, cores.getAverage());
        report(Row.IDLE_CPU_MAX, cores.getMax());
        report(Row.THREADS, threadCount);
        report(Row.MEMORY, meanStatus("VmRSS") / 1024);
    }

    private double cpuSeconds(int node) {
        return cluster.process(node)
                .info()
                .totalCpuDuration()
                .map(time -> time.toNanos() / 1e9)
                .orElse(Double.NaN);
    }

    /** Returns a field of {@code /proc/PID/status}, averaged over the nodes. */
    private double meanStatus(String field) throws IOException {
        double sum = 0;
        for (int node = 0; node < TopicCluster.NODES; node++) {
            for (String line :
                    Files.readAllLines(
                            Path.of(
                                    "/proc",
                                    Long.toString(cluster.process(node).pid()),
                                    "status"))) {
                if (line.startsWith(field + ":")) {
                    sum += Long.parseLong(line.replaceAll("\\D", ""));
                }
            }
        }
        return sum / TopicCluster.NODES;
    }

    private void kill(int node) {
        cluster.process(node).destroyForcibly();
        cluster.process(node).onExit().join();
    }

    private void awaitReplicas() throws Exception {
        long reported = System.nanoTime();
        while (true) {
            long began = System.nanoTime();
            remaining.set(Math.toIntExact(cluster.missingReplicas(topics)));
            if (remaining.get() == 0) {
                return;
            }
            if (secondsSince(reported) >= 10) {
                progress.accept(remaining + " replicas are missing");
                reported = System.nanoTime();
            }
            // Counting scans every topic, so it must not take much time from the repair.
            Thread.sleep(Math.max(100, Math.min(2_000, (long) (5_000 * secondsSince(began)))));
        }
    }

    /**
     * Sends the request for every topic, over connections to all live nodes, and retries it until
     * it has succeeded.
     */
    private void forAllTopics(Request request) throws Exception {
        Queue<String> waiting = new ConcurrentLinkedQueue<>(topics);
        remaining.set(topics.size());
        int[] live =
                IntStream.range(0, TopicCluster.NODES)
                        .filter(node -> cluster.process(node).isAlive())
                        .toArray();
        if (live.length == 0) {
            throw new IOException("all servers have exited; see their logs");
        }
        CompletionService<Boolean> connections = new ExecutorCompletionService<>(threads);
        int count = Math.min(CONNECTIONS, (topics.size() + IN_FLIGHT - 1) / IN_FLIGHT);
        for (int i = 0; i < count; i++) {
            int node = live[i % live.length];
            var _ = connections.submit(() -> drain(waiting, node, request));
        }
        for (int i = 0; i < count; i++) {
            connections.take().get();
        }
    }

    private boolean drain(Queue<String> waiting, int node, Request request) throws Exception {
        try (TopicCluster.Client client = cluster.connect(node)) {
            List<String> some = new ArrayList<>();
            while (true) {
                String next;
                while (some.size() < IN_FLIGHT && (next = waiting.poll()) != null) {
                    some.add(next);
                }
                if (some.isEmpty()) {
                    return true;
                }
                Set<String> done = new HashSet<>(request.send(client, some));
                remaining.addAndGet(-done.size());
                some.stream().filter(topic -> !done.contains(topic)).forEach(waiting::add);
                some.clear();
                if (done.isEmpty()) {
                    Thread.sleep(RETRY_MILLIS);
                }
            }
        }
    }

    /**
     * Reports how long the step takes, and returns false if it failed or exceeded the time limit.
     */
    private boolean time(Row row, Step step) throws InterruptedException {
        remaining.set(0);
        long began = System.nanoTime();
        try {
            within(options.limit, step);
            report(row, secondsSince(began));
            return true;
        } catch (TimeoutException late) {
            String text =
                    "over "
                            + options.limit.toSeconds()
                            + (remaining.get() == 0
                                    ? ""
                                    : String.format(
                                            Locale.ROOT,
                                            ", with %,d %s",
                                            remaining.get(),
                                            row == Row.REPAIR ? "missing" : "topics left"));
            progress.accept(row.title + ": " + text);
            figures.addFailure(run, row, text);
        } catch (ExecutionException failed) {
            progress.accept(row.title + ": FAILED: " + failed.getCause());
            figures.addFailure(run, row, "failed");
        }
        return false;
    }

    private void within(Duration limit, Step step)
            throws InterruptedException, ExecutionException, TimeoutException {
        Future<Boolean> running =
                threads.submit(
                        () -> {
                            step.run();
                            return true;
                        });
        try {
            running.get(limit.toNanos(), TimeUnit.NANOSECONDS);
        } finally {
            running.cancel(true);
        }
    }

    private void report(Row row, double value) {
        figures.add(run, row, value);
        progress.accept(row.title + ": " + String.format(Locale.ROOT, row.format, value));
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }
}
