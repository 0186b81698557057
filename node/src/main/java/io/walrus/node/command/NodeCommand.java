package io.walrus.node.command;

import io.vertx.core.Vertx;
import io.walrus.internal.NativeLibraries;
import io.walrus.metadata.raft.ClusterReplacedException;
import io.walrus.metadata.raft.CopiedDirectoryException;
import io.walrus.metadata.raft.NodeRemovedException;
import io.walrus.metadata.raft.SecondClusterException;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import io.walrus.node.options.MachineSize;
import io.walrus.node.options.NodeOption;
import io.walrus.node.options.OptionValues;
import io.walrus.node.task.logging.LoggingBackend;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
    private static final int MISUSED = 2;
    private static final int NO_MEMBER = 4;

    @Option(
            names = "--print-config",
            description =
                    "Print the effective configuration as JSON, without the cluster secret, and exit. Fails if the node could not start with it.")
    private boolean printConfig;

    @Mixin private final NodeSettings settings;
    @Spec private CommandSpec spec;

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
        this.settings = new NodeSettings(environment);
        this.out = out;
        this.err = err;
        this.explanation = explanation;
    }

    @Override
    public Integer call() {
        try {
            settings.checkProcessSettings();
            if (printConfig) {
                NodeOptions options = options();
                out.println(options);
                return canStart(options, this::report) ? 0 : MISUSED;
            }
            Path log = settings.logFile();
            if (log != null) {
                LoggingBackend.toFile(log);
            }
            return run();
        } catch (IllegalArgumentException | IOException badOption) {
            report(badOption.getMessage());
            return MISUSED;
        }
    }

    private NodeOptions options() throws IOException {
        return optionsWith(null, OptionValues.of(Map.of()));
    }

    /** The options with the configuration file and the flags of a subcommand, which win. */
    NodeOptions optionsWith(@Nullable Path otherConfig, OptionValues otherFlags)
            throws IOException {
        return settings.options(
                NodeOptions.DEFAULTS, otherConfig, flags().replacedBy(otherFlags), this::report);
    }

    /** Reports each reason why the node cannot start. */
    private boolean canStart(NodeOptions options, Consumer<String> warnings) {
        List<String> problems = settings.problems(options, warnings);
        problems.forEach(this::report);
        return problems.isEmpty();
    }

    private void report(String line) {
        err.println("walrus node: " + line);
    }

    /** Whether members to join were given as a flag. */
    boolean namesMembers() {
        return OptionFlags.given(spec).values().containsKey(NodeOption.JOIN);
    }

    /** Takes what was not given here from the flags of another command. */
    void inherit(NodeCommand before) {
        settings.inherit(before.settings);
        printConfig |= before.printConfig;
    }

    /** The options that were given as flags. */
    OptionValues flags() {
        return OptionFlags.given(spec);
    }

    private int run() throws IOException {
        Duration warmUpMax = settings.warmUpMax();
        Duration pollMax = settings.pollMax();
        if (settings.eventLoops() > 0) {
            System.setProperty(MachineSize.EVENT_LOOPS, Integer.toString(settings.eventLoops()));
        }
        long startedNanos = System.nanoTime();
        // Both load many classes, so they run side by side, unless epoll needs the data directory.
        var mayLoadEpoll = new CompletableFuture<Boolean>();
        var creating = mayLoadEpoll.thenApplyAsync(may -> ProcessVertx.create(pollMax));
        if (NativeLibraries.hasDirectory()) {
            mayLoadEpoll.complete(true);
        }
        NodeOptions options;
        try {
            options =
                    settings.options(
                            NodeOptions.DEFAULTS.with(MachineSize.ofThisJvm().defaults()::applyTo),
                            null,
                            flags(),
                            this::report);
            NativeLibraries.fallBackTo(options.directory());
        } catch (IOException | RuntimeException badOption) {
            if (mayLoadEpoll.isDone()) {
                creating.join().close().await();
            }
            throw badOption;
        }
        mayLoadEpoll.complete(true);
        // The node logs these warnings itself.
        if (!canStart(options, warning -> {})) {
            creating.join().close().await();
            return FAILED;
        }
        ExposedPort.raftWarning(options).ifPresent(this::report);
        return serve(creating.join(), options, warmUpMax, pollMax, startedNanos);
    }

    private int serve(
            Vertx vertx,
            NodeOptions options,
            Duration warmUpMax,
            Duration pollMax,
            long startedNanos) {
        OutOfMemoryExit.install();
        LoggingBackend.auditToFilesBelow(options.directory());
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
                        () -> node.view().nodes().size() > 1,
                        () -> ProcessVertx.create(pollMax));
        Runtime.getRuntime()
                .addShutdownHook(
                        new Thread(() -> stop(vertx, node, warming, stopped), "walrus-stop"));
        ExposedPort.listenerWarnings(options, node.view().access().isEnforced())
                .forEach(this::report);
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
