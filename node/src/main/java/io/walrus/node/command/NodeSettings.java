package io.walrus.node.command;

import io.walrus.cli.WalrusCommandLine;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import io.walrus.node.options.MachineSize;
import io.walrus.node.options.OptionValues;
import io.walrus.node.options.OptionVariables;
import io.walrus.node.options.OptionsText;
import io.walrus.text.PathText;
import io.walrus.text.TextFile;
import io.walrus.text.TimeSpan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Reads the settings of a node process, for every command that starts, prints or checks one. A flag
 * overrides the environment, which overrides the configuration file.
 */
final class NodeSettings {

    private static final String WARM_UP = "30s";
    private static final String BUSY_POLL = "250us";

    /** The variables that the commands read besides those of the node options. */
    private static final List<String> OTHER_VARIABLES =
            List.of(
                    "WALRUS_CONFIG",
                    "WALRUS_LOG_FILE",
                    "WALRUS_WARM_UP",
                    "WALRUS_BUSY_POLL",
                    "WALRUS_EVENT_LOOPS");

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "JSON configuration file. Flags and environment variables override it.")
    private @Nullable Path config;

    @Option(
            names = "--log-file",
            paramLabel = "FILE",
            description = "The node's log file, which it rotates (default: standard error).")
    private @Nullable Path logFile;

    @Option(
            names = "--warm-up",
            paramLabel = "TIME",
            description =
                    "Maximum time to spend warming up the JIT compiler after startup; 0 disables"
                            + " the warm-up (default: "
                            + WARM_UP
                            + ").")
    private @Nullable String warmUp;

    @Option(
            names = "--busy-poll",
            paramLabel = "TIME",
            description =
                    "Poll for the next request instead of sleeping while requests arrive within"
                            + " this interval; 0 disables polling (default: "
                            + BUSY_POLL
                            + ").")
    private @Nullable String busyPoll;

    @Option(
            names = "--event-loops",
            paramLabel = "N",
            description =
                    "Number of event loops for each port (default: three for every four processors).")
    private @Nullable String eventLoops;

    private final Map<String, String> environment;

    NodeSettings(Map<String, String> environment) {
        this.environment = environment;
    }

    /** Takes what was not given here from the flags of another command. */
    void inherit(NodeSettings before) {
        config = config != null ? config : before.config;
        logFile = logFile != null ? logFile : before.logFile;
        warmUp = warmUp != null ? warmUp : before.warmUp;
        busyPoll = busyPoll != null ? busyPoll : before.busyPoll;
        eventLoops = eventLoops != null ? eventLoops : before.eventLoops;
    }

    /**
     * Reads the options of the node.
     *
     * @param otherConfig the configuration file of a subcommand, which wins
     * @param warnings takes a line for each setting that may not do what its author meant
     * @throws IllegalArgumentException if an option is invalid
     */
    NodeOptions options(
            NodeOptions defaults,
            @Nullable Path otherConfig,
            OptionValues flags,
            Consumer<String> warnings)
            throws IOException {
        OptionVariables.warnings(environment, otherVariables()).forEach(warnings);
        Path given = otherConfig != null ? otherConfig : config;
        Path file = path(given, "WALRUS_CONFIG");
        String source = given != null ? "--config" : "WALRUS_CONFIG";
        var fromFile = new OptionsText("" + file, file == null ? "{}" : readConfig(source, file));
        OptionValues others = OptionValues.ofEnvironment(environment).replacedBy(flags);
        OptionValues paths = fromFile.paths().without(others.values().keySet());
        NodeOptions options =
                fromFile.with(
                        paths.replacedBy(others).withExpandedPaths(environment), defaults::with);
        if (file != null) {
            warnOfRelativePaths(file, paths.withExpandedPaths(environment), warnings);
        }
        if (!options.clusterSecret().equals(options.clusterSecret().strip())) {
            warnings.accept(
                    "the cluster secret starts or ends with a space or a line break, which counts as part of it");
        }
        return options;
    }

    /** Returns the reasons why the process could not start with these options. */
    List<String> problems(NodeOptions options, Consumer<String> warnings) {
        var problems = new ArrayList<>(WalrusNode.startProblems(options, warnings));
        Path log = logFile();
        if (log != null
                && (Files.isDirectory(log) || (Files.exists(log) && !Files.isWritable(log)))) {
            problems.add("--log-file: cannot write to " + log.toAbsolutePath());
        }
        return problems;
    }

    /** Throws an {@link IllegalArgumentException} if a setting of the process is invalid. */
    void checkProcessSettings() {
        warmUpMax();
        pollMax();
        eventLoops();
        logFile();
    }

    @Nullable Path logFile() {
        return path(logFile, "WALRUS_LOG_FILE");
    }

    Duration warmUpMax() {
        return time("--warm-up", warmUp, "WALRUS_WARM_UP", WARM_UP);
    }

    Duration pollMax() {
        return time("--busy-poll", busyPoll, "WALRUS_BUSY_POLL", BUSY_POLL);
    }

    /** Returns 0 if the number is not set. */
    int eventLoops() {
        return eventLoops != null
                ? MachineSize.parseEventLoops("--event-loops", eventLoops)
                : MachineSize.parseEventLoops(
                        "WALRUS_EVENT_LOOPS", environment.getOrDefault("WALRUS_EVENT_LOOPS", ""));
    }

    private List<String> otherVariables() {
        var known = new ArrayList<>(OTHER_VARIABLES);
        known.addAll(WalrusCommandLine.connectionVariables());
        if (!environment.containsKey("WALRUS_TOKENS_FILE")) {
            // This may be a misspelling that leaves the node without authentication.
            known.remove("WALRUS_TOKEN_FILE");
        }
        return known;
    }

    /**
     * People expect such a path to start at the file, and another data directory is another node.
     */
    private static void warnOfRelativePaths(
            Path file, OptionValues paths, Consumer<String> warnings) {
        Path workingDirectory = Path.of("").toAbsolutePath();
        if (workingDirectory.equals(file.toAbsolutePath().normalize().getParent())) {
            return;
        }
        paths.values()
                .forEach(
                        (option, value) -> {
                            Path path = Path.of(value.toString());
                            if (!value.equals("") && !path.isAbsolute()) {
                                warnings.accept(
                                        "%s: '%s' is relative to the working directory, not to this file, so it means %s"
                                                .formatted(
                                                        file,
                                                        option.key(),
                                                        path.toAbsolutePath().normalize()));
                            }
                        });
    }

    private @Nullable Path path(@Nullable Path given, String variable) {
        String text = environment.getOrDefault(variable, "");
        try {
            return given != null || text.isBlank() ? given : PathText.parse(text, environment);
        } catch (IllegalArgumentException refused) {
            throw new IllegalArgumentException(variable + ": " + refused.getMessage(), refused);
        }
    }

    private static String readConfig(String source, Path config) throws IOException {
        Optional<String> why = TextFile.whyUnreadable(config);
        if (why.isPresent()) {
            throw new IOException("%s: cannot read %s: %s".formatted(source, config, why.get()));
        }
        return TextFile.read(config);
    }

    private Duration time(String flag, @Nullable String given, String variable, String byDefault) {
        String text = (given != null ? given : environment.getOrDefault(variable, "")).strip();
        Optional<Duration> time =
                text.equals("0")
                        ? Optional.of(Duration.ZERO)
                        : TimeSpan.parse(given == null && text.isEmpty() ? byDefault : text);
        if (time.isEmpty() || time.get().toHours() > 0) {
            throw new IllegalArgumentException(
                    "%s must be 0 or a duration of less than an hour, such as %s, got '%s'"
                            .formatted(given != null ? flag : variable, byDefault, text));
        }
        return time.get();
    }
}
