package io.walrus.bench;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.walrus.bench.wire.LocalNodes;
import io.walrus.bench.wire.Server;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.it.kafka.KafkaClients;
import io.walrus.it.process.NodeProbe;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.report.HealthReport;
import io.walrus.report.MetricsReport;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/**
 * The nodes of a row, numbered from 0, and a client that outlasts their restarts. Every request is
 * retried, so that one slow moment does not end a long run, and every wait has a limit.
 */
public final class BenchCluster implements Closeable {
    public static final String STREAMS = "walrus_log_streams";

    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final int RETRY_MILLIS = 20;
    private static final int POLL_MILLIS = 200;

    /**
     * What all clusters of a suite share.
     *
     * @param limit the longest wait for background work
     */
    public record Setup(Path dir, Path results, String jvmFlags, Duration limit) {}

    private final String name;
    private final int size;
    private final Setup setup;
    private final LocalNodes nodes;
    private final Map<String, String> environment = new HashMap<>();
    private final Vertx vertx = Vertx.vertx();
    private final WalrusClient client;
    private int histograms;

    public BenchCluster(String name, int size, Setup setup) throws IOException {
        this.name = name;
        this.size = size;
        this.setup = setup;
        this.nodes =
                new LocalNodes(Build.current(), size, setup.dir(), setup.results().resolve(name));
        this.client = connect(vertx, clientAddresses());
        set("XDG_CACHE_HOME", "/dev/null");
        set("WALRUS_WARM_UP", "0");
        setHeapMib(1024);
    }

    /** Returns another client, which the caller must close. */
    public static WalrusClient connect(Vertx owner, List<String> addresses) {
        return WalrusClient.create(
                owner,
                new WalrusClientOptions()
                        .setAddresses(addresses)
                        .setStoredOnce(false)
                        .setStraightToLeaders(false)
                        .setReconnectPauseMillisMin(RETRY_MILLIS)
                        .setReconnectPauseMillisMax(RETRY_MILLIS));
    }

    /** Sets an environment variable for the nodes that start from now on. */
    public void set(String variable, String value) {
        environment.put(variable, value);
    }

    public void setHeapMib(int mib) {
        set("JDK_JAVA_OPTIONS", "-Xmx" + mib + "m -XX:+ExitOnOutOfMemoryError " + setup.jvmFlags());
    }

    /** Starts all nodes, and waits until the cluster is healthy. */
    public void start() throws Exception {
        for (int node = 0; node < size; node++) {
            launch(node);
        }
        for (int node = 0; node < size; node++) {
            awaitReady(node);
        }
        await(
                "all nodes to vote",
                PATIENCE,
                () -> call(WalrusClient::metricsReport).voters().size() == size);
        awaitHealthy();
    }

    /** Starts a killed node, and returns once it is ready for clients. */
    public void restart(int node) throws IOException {
        launch(node);
        awaitReady(node);
    }

    private void launch(int node) throws IOException {
        nodes.launch(
                node,
                List.of(
                        "--http-port",
                        Integer.toString(nodes.httpPort(node)),
                        "--kafka-port",
                        Integer.toString(nodes.kafkaPort(node))),
                environment);
    }

    private void awaitReady(int node) throws IOException {
        Server server = nodes.server(node);
        long timer =
                vertx.setTimer(PATIENCE.toMillis(), late -> server.process().destroyForcibly());
        try {
            server.awaitReady();
        } finally {
            vertx.cancelTimer(timer);
        }
    }

    public void awaitHealthy() throws Exception {
        retry(
                () -> {
                    HealthReport health = call(WalrusClient::healthReport);
                    if (!health.reasons().isEmpty()) {
                        throw new IOException(
                                "expected a healthy cluster, got " + health.reasons());
                    }
                    return health;
                });
    }

    public void kill(int node) {
        nodes.server(node).kill();
    }

    /** Stops all nodes at once, and kills those that do not exit in time. */
    public void stop() {
        processes().forEach(ProcessHandle::destroy);
        for (ProcessHandle process : processes()) {
            process.onExit().completeOnTimeout(process, 1, TimeUnit.MINUTES).join();
        }
        nodes.killAll();
    }

    public List<ProcessHandle> processes() {
        return IntStream.range(0, size).mapToObj(node -> nodes.server(node).process()).toList();
    }

    public void requireRunning() {
        if (!processes().stream().allMatch(ProcessHandle::isAlive)) {
            throw new IllegalStateException(
                    "a node of " + name + " has exited; see its log in " + setup.results());
        }
    }

    public int metadataLeader() throws Exception {
        return retry(
                () -> {
                    MetricsReport report = call(WalrusClient::metricsReport);
                    if (!report.hasLeader()) {
                        throw new IOException("the cluster has no metadata leader");
                    }
                    return report.currentLeader() - 1;
                });
    }

    public <T> T call(Function<WalrusClient, Future<T>> request) {
        return send(request).await();
    }

    /** Repeats a command until its reply is not an error. */
    public Future<Reply> ask(Command command) {
        return send(sender -> sender.send(command).compose(BenchCluster::failIfError));
    }

    private static Future<Reply> failIfError(Reply reply) {
        return reply instanceof Reply.Err error
                ? Future.failedFuture(error.message())
                : Future.succeededFuture(reply);
    }

    /** Repeats a request until it succeeds. An append may therefore be stored more than once. */
    public <T> Future<T> send(Function<WalrusClient, Future<T>> request) {
        Promise<T> result = Promise.promise();
        send(request, result, System.nanoTime());
        return result.future();
    }

    private <T> void send(
            Function<WalrusClient, Future<T>> request, Promise<T> result, long startNanos) {
        request.apply(client)
                .onSuccess(result::complete)
                .onFailure(
                        failure -> {
                            if (hasPassed(PATIENCE, startNanos)) {
                                result.fail(failure);
                            } else {
                                vertx.setTimer(
                                        RETRY_MILLIS, timer -> send(request, result, startNanos));
                            }
                        });
    }

    /** Repeats a step that fails with an IOException, as long as all nodes are running. */
    public <T> T retry(Callable<T> step) throws Exception {
        long startNanos = System.nanoTime();
        while (true) {
            requireRunning();
            try {
                return step.call();
            } catch (IOException failure) {
                if (hasPassed(PATIENCE, startNanos)) {
                    throw failure;
                }
                Thread.sleep(POLL_MILLIS);
            }
        }
    }

    public void await(String what, Duration limit, Callable<Boolean> condition) throws Exception {
        long startNanos = System.nanoTime();
        while (!retry(condition)) {
            if (hasPassed(limit, startNanos)) {
                throw new TimeoutException("waited " + limit.toSeconds() + " s for " + what);
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    public void awaitCompression() throws Exception {
        await("compression", setup.limit(), () -> sum("walrus_compression_pending_segments") == 0);
    }

    /** Returns the live heap of the node that has the most. */
    public double liveHeapMib() throws Exception {
        histograms++;
        long bytes = 0;
        for (int node = 0; node < size; node++) {
            NodeProbe probe = probe(node);
            Path file =
                    setup.results()
                            .resolve("%s-node%d-heap%d.txt".formatted(name, node + 1, histograms));
            bytes = Math.max(bytes, retry(() -> probe.liveHeapBytes(file)));
        }
        return bytes / (double) (1 << 20);
    }

    /** Adds up a metric over all nodes. */
    public long sum(String metric) throws Exception {
        long sum = 0;
        for (int node = 0; node < size; node++) {
            NodeProbe probe = probe(node);
            sum += retry(() -> probe.metric(metric)).longValue();
        }
        return sum;
    }

    public Path dataDir(int node) {
        return nodes.dataDir(node);
    }

    public NodeProbe probe(int node) {
        return new NodeProbe(nodes.server(node).process().pid(), nodes.httpPort(node));
    }

    public Vertx vertx() {
        return vertx;
    }

    public List<String> clientAddresses() {
        return addresses(nodes::clientPort);
    }

    public KafkaClients kafka() {
        return new KafkaClients(String.join(",", addresses(nodes::kafkaPort)));
    }

    private List<String> addresses(IntUnaryOperator portOfNode) {
        return IntStream.range(0, size)
                .map(portOfNode)
                .mapToObj(port -> "127.0.0.1:" + port)
                .toList();
    }

    public static boolean hasPassed(Duration time, long sinceNanos) {
        return System.nanoTime() - sinceNanos >= time.toNanos();
    }

    @Override
    public void close() throws IOException {
        nodes.close();
        client.close().await();
        vertx.close().await();
    }
}
