package io.walrus.node.command;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.node.LocalCluster;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import io.walrus.node.options.NodeOption;
import io.walrus.node.options.OptionValues;
import io.walrus.node.task.logging.LoggingBackend;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.commons.io.FileUtils;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code walrus dev}: three nodes in this process, and a prompt in front of them. */
@Command(
        name = "dev",
        description = {
            "Run a three-node development cluster in one process, with an interactive prompt.",
            "Accepts the same WALRUS_ environment variables as 'walrus node', except for those that"
                    + " set addresses, membership, TLS or tokens."
        },
        sortOptions = false,
        mixinStandardHelpOptions = true)
final class DevCommand implements Callable<Integer> {

    private static final int NODES = 3;
    private static final long START_SECONDS_MAX = 90;
    private static final long STOP_SECONDS_MAX = 20;

    /** Options that describe one real node, or that would lock the prompt out of the cluster. */
    private static final Set<NodeOption> IGNORED =
            EnumSet.of(
                    NodeOption.INSTANCE_KEY,
                    NodeOption.CLIENT_HOST,
                    NodeOption.HTTP_HOST,
                    NodeOption.KAFKA_HOST,
                    NodeOption.RAFT_HOST,
                    NodeOption.CLIENT_ADVERTISE,
                    NodeOption.KAFKA_ADVERTISE,
                    NodeOption.RAFT_ADVERTISE_HOST,
                    NodeOption.BOOTSTRAP,
                    NodeOption.TLS_CERT,
                    NodeOption.TLS_KEY,
                    NodeOption.TLS_CA,
                    NodeOption.HTTP_TLS,
                    NodeOption.RAFT_TLS,
                    NodeOption.TOKENS_FILE);

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            description =
                    "Directory in which to keep the data between runs (default: a temporary"
                            + " directory that is deleted on exit).")
    private Path dataDir;

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description =
                    "Client port of node 1; nodes 2 and 3 use the next two ports. 0 picks free"
                            + " ports (default: 0).")
    private int port;

    @Option(
            names = "--http-port",
            paramLabel = "PORT",
            description =
                    "HTTP port of node 1, for the console, metrics and health checks; nodes 2 and 3"
                            + " use the next two ports. 0 picks free ports (default: 0).")
    private int httpPort;

    @Option(
            names = "--kafka-port",
            paramLabel = "PORT",
            description =
                    "Kafka port of node 1, such as 19092; nodes 2 and 3 use the next two ports. 0"
                            + " picks free ports (default: none).")
    private int kafkaPort = NodeOptions.NO_PORT;

    @Option(
            names = "--object-store",
            paramLabel = "LOCATION",
            description =
                    "Directory or s3://BUCKET/PREFIX for the history of tiered topics (default: none).")
    private String objectStore;

    @Option(
            names = "--no-prompt",
            description = "Do not open a prompt; run until Ctrl-C or SIGTERM.")
    private boolean noPrompt;

    private final Map<String, String> environment;
    private final CliStreams streams;
    private final PrintStream err;

    DevCommand(Map<String, String> environment, CliStreams streams, PrintStream err) {
        this.environment = environment;
        this.streams = streams;
        this.err = err;
    }

    @Override
    public Integer call() throws IOException {
        if (isNoPort("--port", port)
                || isNoPort("--http-port", httpPort)
                || (kafkaPort != NodeOptions.NO_PORT && isNoPort("--kafka-port", kafkaPort))) {
            return 2;
        }
        Path dir = dataDir != null ? dataDir : Files.createTempDirectory("walrus-dev-");
        Vertx vertx = ProcessVertx.create(Duration.ZERO);
        var stops = new ArrayDeque<Runnable>();
        if (dataDir == null) {
            stops.push(() -> remove(dir));
        }
        stops.push(() -> awaitStopped(vertx.close()));
        try {
            LocalCluster cluster = cluster(vertx, dir);
            stops.push(() -> awaitStopped(cluster.stop()));
            return play(cluster, dir, stops);
        } catch (IOException | IllegalArgumentException refused) {
            err.println("walrus dev: " + refused.getMessage());
            stops.forEach(Runnable::run);
            return 2;
        }
    }

    private boolean isNoPort(String name, int given) {
        boolean isWrong = given < 0 || given > 65_535 - NODES;
        if (isWrong) {
            err.println("walrus dev: " + name + " must be between 0 and 65532, got " + given);
        }
        return isWrong;
    }

    private LocalCluster cluster(Vertx vertx, Path dir) throws IOException {
        var fromEnvironment = OptionValues.ofEnvironment(environment).without(IGNORED);
        var nextHttpPort = new AtomicInteger(httpPort);
        return LocalCluster.create(
                vertx,
                dir,
                NODES,
                port,
                draft -> {
                    fromEnvironment.applyTo(draft);

                    draft.kafkaPort = kafkaPort;
                    if (objectStore != null) {
                        draft.objectStore = objectStore;
                    }
                    draft.httpPort = httpPort == 0 ? 0 : nextHttpPort.getAndIncrement();
                });
    }

    /** Whatever ends the process, its end stops the nodes and tidies up. */
    private int play(LocalCluster cluster, Path dir, Deque<Runnable> stops) {
        Runtime.getRuntime()
                .addShutdownHook(new Thread(() -> stops.forEach(Runnable::run), "walrus-stop"));
        OutOfMemoryExit.install();
        LoggingBackend.auditToFilesBelow(dir);
        err.println("starting three nodes in " + dir);
        try {
            cluster.start()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .get(START_SECONDS_MAX, TimeUnit.SECONDS);
        } catch (ExecutionException failed) {
            err.println("walrus dev: " + failed.getCause().getMessage());
            return 1;
        } catch (TimeoutException late) {
            err.println(
                    "walrus dev: the cluster did not start within %d s"
                            .formatted(START_SECONDS_MAX));
            return 1;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return 1;
        }
        greet(cluster, dir);
        return noPrompt ? awaitSignal() : prompt(cluster);
    }

    private void greet(LocalCluster cluster, Path dir) {
        for (WalrusNode node : cluster.nodes()) {
            err.printf(
                    "  node %s  clients 127.0.0.1:%s  raft 127.0.0.1:%s  console"
                            + " http://127.0.0.1:%s/%n",
                    node.options().nodeId(), node.clientPort(), node.raftPort(), node.httpPort());
        }
        err.println(
                dataDir != null
                        ? "data is kept in " + dir
                        : "data is deleted on exit; use --data-dir DIR to keep it");
        err.println(
                "from another terminal: walrus --addr " + cluster.addresses() + " put TOPIC DATA");
        if (kafkaPort != NodeOptions.NO_PORT) {
            err.println("for Kafka clients: bootstrap.servers=" + cluster.kafkaBootstrapServers());
        }
        if (noPrompt) {
            err.println("stop it with Ctrl-C or SIGTERM");
        }
    }

    private int prompt(LocalCluster cluster) {
        // A token or TLS settings in the environment are meant for another cluster.
        var variables = new HashMap<>(streams.environment());
        variables.keySet().removeAll(WalrusCommandLine.connectionVariables());
        return WalrusCommandLine.run(
                streams.withEnvironment(variables),
                new String[] {"--addr", cluster.addresses()},
                () -> new Object[0]);
    }

    /** The main thread waits here until the process ends by a signal. */
    private static int awaitSignal() {
        try {
            new CountDownLatch(1).await();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        return 0;
    }

    private void awaitStopped(Future<Void> stopped) {
        try {
            stopped.toCompletionStage()
                    .toCompletableFuture()
                    .get(STOP_SECONDS_MAX, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException failed) {
            err.println("walrus dev: " + StopFailure.explain(failed, STOP_SECONDS_MAX));
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void remove(Path dir) {
        try {
            FileUtils.deleteDirectory(dir.toFile());
        } catch (IOException failed) {
            err.println("walrus dev: cannot remove " + dir + ": " + failed.getMessage());
        }
    }
}
