package io.walrus.node.command;

import io.vertx.core.Vertx;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.metadata.raft.ClusterReplacedException;
import io.walrus.metadata.raft.CopiedDirectoryException;
import io.walrus.metadata.raft.NodeRemovedException;
import io.walrus.metadata.raft.SecondClusterException;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import io.walrus.node.logging.LoggingBackend;
import io.walrus.node.options.NodeOption;
import io.walrus.node.options.OptionValues;
import io.walrus.node.options.OptionVariables;
import io.walrus.node.options.OptionsText;
import io.walrus.text.TextFile;
import io.walrus.text.TimeSpan;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code walrus node}: runs one node until it is told to stop. */
@Command(
        name = "node",
        description =
                "Run a node until Ctrl-C or SIGTERM. The subcommands manage cluster membership and"
                        + " recovery.",
        footer =
                "%nEvery option also has an environment variable, which is named after its key in --print-config:"
                        + " WALRUS_NODE_ID sets nodeId.",
        sortOptions = false,
        mixinStandardHelpOptions = true,
        modelTransformer = OptionFlags.class)
class NodeCommand implements Callable<Integer> {

    private static final long STOP_SECONDS_MAX = 10;
    private static final int FAILED = 1;
    private static final int NO_MEMBER = 4;
    private static final String WARM_UP = "30s";
    private static final String BUSY_POLL = "250us";

    /** The variables that this command and the client commands read besides the node options. */
    private static final List<String> OTHER_VARIABLES =
            List.of(
                    "WALRUS_CONFIG",
                    "WALRUS_LOG_FILE",
                    "WALRUS_WARM_UP",
                    "WALRUS_BUSY_POLL",
                    "WALRUS_ADDR");

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "JSON configuration file. Flags and environment variables override it.")
    private Path config;

    @Option(
            names = "--print-config",
            description = "Print the effective configuration as JSON and exit.")
    private boolean printConfig;

    @Option(
            names = "--log-file",
            paramLabel = "FILE",
            description = "Log to this file (default: standard error).")
    private Path logFile;

    @Option(
            names = "--warm-up",
            paramLabel = "TIME",
            description =
                    "Maximum time to spend warming up the JIT compiler after startup; 0 disables"
                            + " the warm-up (default: "
                            + WARM_UP
                            + ").")
    private String warmUp;

    @Option(
            names = "--busy-poll",
            paramLabel = "TIME",
            description =
                    "Poll for the next request instead of sleeping while requests arrive within"
                            + " this interval; 0 disables polling (default: "
                            + BUSY_POLL
                            + ").")
    private String busyPoll;

    @Spec private CommandSpec spec;

    private final Map<String, String> environment;
    private final PrintStream out;
    private final PrintStream err;
    private final BiFunction<Throwable, NodeOptions, String> explanation;

    /**
     * @param explanation says in one line why a node failed, and what to do
     */
    NodeCommand(
            Map<String, String> environment,
            PrintStream out,
            PrintStream err,
            BiFunction<Throwable, NodeOptions, String> explanation) {
        this.environment = environment;
        this.out = out;
        this.err = err;
        this.explanation = explanation;
    }

    /** The command with those below it. */
    static CommandLine withSubcommands(
            Map<String, String> environment,
            PrintStream out,
            PrintStream err,
            BiFunction<Throwable, NodeOptions, String> explanation) {
        // Picocli calls the model transformer only of commands that have a CommandLine already.
        var join = new CommandLine(new NodeJoinCommand(environment, out, err, explanation));
        return WalrusCommandLine.withMemberCommands(
                        new NodeCommand(environment, out, err, explanation))
                .addSubcommand(join);
    }

    @Override
    public Integer call() {
        OptionVariables.warnings(environment, OTHER_VARIABLES)
                .forEach(line -> err.println("walrus node: " + line));
        try {
            if (printConfig) {
                out.println(options().toJson());
                return 0;
            }
            Path log = path(logFile, "WALRUS_LOG_FILE");
            if (log != null) {
                LoggingBackend.toFile(log);
            }
            return run();
        } catch (IllegalArgumentException | IOException badOption) {
            err.println("walrus node: " + badOption.getMessage());
            return 2;
        }
    }

    /** Precedence: flag, environment, configuration file, default. */
    private NodeOptions options() throws IOException {
        return optionsWith(null, OptionValues.of(Map.of()));
    }

    /** The options with the configuration file and the flags of a subcommand, which win. */
    NodeOptions optionsWith(@Nullable Path otherConfig, OptionValues otherFlags)
            throws IOException {
        Path given = otherConfig != null ? otherConfig : config;
        Path file = path(given, "WALRUS_CONFIG");
        String source = given != null ? "--config" : "WALRUS_CONFIG";
        var fromFile = new OptionsText("" + file, file == null ? "{}" : readConfig(source, file));
        return fromFile.with(
                OptionValues.ofEnvironment(environment).replacedBy(flags()).replacedBy(otherFlags),
                NodeOptions.DEFAULTS::with);
    }

    private @Nullable Path path(@Nullable Path given, String variable) {
        String text = environment.getOrDefault(variable, "");
        return given != null || text.isBlank() ? given : Path.of(text);
    }

    private static String readConfig(String source, Path config) throws IOException {
        if (!Files.isReadable(config)) {
            throw new IOException(source + ": cannot read " + config);
        }
        return TextFile.read(config);
    }

    /** Whether members to join were given as a flag. */
    boolean namesMembers() {
        return OptionFlags.given(spec).values().containsKey(NodeOption.JOIN);
    }

    /** Takes what was not given here from the flags of another command. */
    void inherit(NodeCommand before) {
        config = config != null ? config : before.config;
        logFile = logFile != null ? logFile : before.logFile;
        warmUp = warmUp != null ? warmUp : before.warmUp;
        busyPoll = busyPoll != null ? busyPoll : before.busyPoll;
        printConfig |= before.printConfig;
    }

    /** The options that were given as flags. */
    OptionValues flags() {
        return OptionFlags.given(spec);
    }

    /** A time from a flag, else from the environment, else the default. */
    private Duration time(String flag, String given, String variable, String byDefault) {
        String text =
                (given != null ? given : environment.getOrDefault(variable, byDefault)).strip();
        Optional<Duration> time =
                text.equals("0") ? Optional.of(Duration.ZERO) : TimeSpan.parse(text);
        if (time.isEmpty() || time.get().toHours() > 0) {
            throw new IllegalArgumentException(
                    "%s must be 0 or a duration of less than an hour, such as %s, got '%s'"
                            .formatted(given != null ? flag : variable, byDefault, text));
        }
        return time.get();
    }

    private int run() throws IOException {
        Duration warmUpMax = time("--warm-up", warmUp, "WALRUS_WARM_UP", WARM_UP);
        Duration pollMax = time("--busy-poll", busyPoll, "WALRUS_BUSY_POLL", BUSY_POLL);
        long startedNanos = System.nanoTime();
        // Both load many classes, so they run side by side.
        var creating = CompletableFuture.supplyAsync(() -> ProcessVertx.create(pollMax));
        NodeOptions options;
        try {
            options = options();
        } catch (IOException | RuntimeException badOption) {
            creating.join().close().await();
            throw badOption;
        }
        ExposedPort.warning(options).ifPresent(line -> err.println("walrus node: " + line));
        ExposedPort.kafkaWarning(options).ifPresent(line -> err.println("walrus node: " + line));
        ExposedPort.raftWarning(options).ifPresent(line -> err.println("walrus node: " + line));
        return serve(creating.join(), options, warmUpMax, pollMax, startedNanos);
    }

    private int serve(
            Vertx vertx,
            NodeOptions options,
            Duration warmUpMax,
            Duration pollMax,
            long startedNanos) {
        OutOfMemoryExit.install();
        WalrusNode node = WalrusNode.create(vertx, options);
        var stopped = new CountDownLatch(1);
        try {
            node.start().toCompletionStage().toCompletableFuture().join();
        } catch (RuntimeException failed) {
            vertx.close().await();
            err.println("walrus node: " + explanation.apply(failed, options));
            return exitCode(failed);
        }
        var warming =
                new WarmUp(
                        options,
                        warmUpMax,
                        () -> node.logStats().entriesAppended(),
                        () -> ProcessVertx.create(pollMax));
        Runtime.getRuntime()
                .addShutdownHook(
                        new Thread(() -> stop(vertx, node, warming, stopped), "walrus-stop"));
        out.print(StartMessage.of(node, Duration.ofNanos(System.nanoTime() - startedNanos)));
        out.flush();
        warming.start();
        var exitCode = new AtomicInteger();
        node.failure()
                .onFailure(
                        cause -> {
                            err.println(
                                    "walrus node: stopped unexpectedly: "
                                            + explanation.apply(cause, options));
                            exitCode.set(exitCode(cause));
                            stopped.countDown();
                        });
        node.left()
                .onSuccess(
                        done -> {
                            out.println(
                                    "walrus node " + options.nodeId() + " has left its cluster");
                            stopped.countDown();
                        });
        awaitQuietly(stopped);
        return exitCode.get();
    }

    /** Tells scripts whether a start without changes can help. */
    private static int exitCode(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof NodeRemovedException
                    || cause instanceof CopiedDirectoryException
                    || cause instanceof ClusterReplacedException
                    || cause instanceof SecondClusterException) {
                return NO_MEMBER;
            }
        }
        return FAILED;
    }

    private void stop(Vertx vertx, WalrusNode node, WarmUp warming, CountDownLatch stopped) {
        try {
            warming.stop();
            node.stop()
                    .eventually(vertx::close)
                    .toCompletionStage()
                    .toCompletableFuture()
                    .get(STOP_SECONDS_MAX, TimeUnit.SECONDS);
            out.println("walrus node " + node.options().nodeId() + " stopped");
        } catch (Exception failed) {
            err.println("walrus node: " + StopFailure.explain(failed, STOP_SECONDS_MAX));
        } finally {
            out.flush();
            stopped.countDown();
        }
    }

    private static void awaitQuietly(CountDownLatch stopped) {
        try {
            stopped.await();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
