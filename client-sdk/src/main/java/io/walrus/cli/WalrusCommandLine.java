package io.walrus.cli;

import io.walrus.cli.access.AclCommand;
import io.walrus.cli.access.QuotaCommand;
import io.walrus.cli.access.UserCommand;
import io.walrus.cli.backup.CreateBackupCommand;
import io.walrus.cli.backup.RestoreBackupCommand;
import io.walrus.cli.backup.SnapshotCommand;
import io.walrus.cli.bench.BenchCommand;
import io.walrus.cli.cluster.ClusterCommand;
import io.walrus.cli.cluster.MemberCommands;
import io.walrus.cli.cluster.MetricsCommand;
import io.walrus.cli.command.CommandHelp;
import io.walrus.cli.command.CompletionCommand;
import io.walrus.cli.command.HelpCommand;
import io.walrus.cli.command.ProfileCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ConnectionSetting;
import io.walrus.cli.connection.ConnectionSettings;
import io.walrus.cli.cursor.CursorCommand;
import io.walrus.cli.cursor.CursorCommitCommand;
import io.walrus.cli.entry.FetchCommand;
import io.walrus.cli.entry.GetCommand;
import io.walrus.cli.entry.PutCommand;
import io.walrus.cli.entry.TableCommand;
import io.walrus.cli.entry.TailCommand;
import io.walrus.cli.fastpath.FastPathCall;
import io.walrus.cli.fastpath.FastPathRequest;
import io.walrus.cli.group.GroupsCommand;
import io.walrus.cli.output.EntryWriter;
import io.walrus.cli.output.FailurePrinter;
import io.walrus.cli.repl.Repl;
import io.walrus.cli.topic.RegisterCommand;
import io.walrus.cli.topic.StatCommand;
import io.walrus.cli.topic.StateCommand;
import io.walrus.cli.topic.TopicCommand;
import io.walrus.cli.transaction.TransactionsCommand;
import io.walrus.text.PathText;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.Supplier;
import picocli.CommandLine;

/**
 * Builds and runs the {@code walrus} command.
 *
 * <p>The exit code is 0 on success, 1 if the server answered ERR, 2 if the command line is invalid,
 * and 3 if the connection failed or timed out. Commands block the calling thread, and never exit
 * the process.
 */
public final class WalrusCommandLine {

    /** The commands that need no other command, in the order of the help. */
    private static final List<String> COMMANDS =
            List.of(
                    "register",
                    "put",
                    "get",
                    "tail",
                    "fetch",
                    "table",
                    "state",
                    "metrics",
                    "topic",
                    "cursor",
                    "group",
                    "transaction",
                    "cluster",
                    "user",
                    "acl",
                    "quota",
                    "backup",
                    "snapshot",
                    "restore",
                    "stat",
                    "bench");

    private WalrusCommandLine() {}

    /**
     * Creates a command line with the client commands, followed by {@code moreSubcommands}. Each of
     * those must be an instance of a class annotated with picocli's {@code Command}, which supplies
     * its name.
     */
    public static CommandLine create(CliStreams streams, Object... moreSubcommands) {
        WalrusCommand root = root(streams);
        CommandLine commandLine = plain(root, streams).addSubcommand(new ProfileCommand());
        for (Object subcommand : moreSubcommands) {
            commandLine.addSubcommand(subcommand);
        }
        commandLine.addSubcommand(new HelpCommand());
        return complete(commandLine, root, streams);
    }

    private static WalrusCommand root(CliStreams streams) {
        return new WalrusCommand(streams, root -> new Repl(root, forPrompt(root, streams)).run());
    }

    private static CommandLine complete(
            CommandLine commandLine, WalrusCommand root, CliStreams streams) {
        configure(commandLine, streams, new FailurePrinter(/* isAtPrompt= */ false));
        CommandLine.IExecutionStrategy strategy = commandLine.getExecutionStrategy();
        commandLine.setExecutionStrategy(
                parsed -> {
                    try {
                        return strategy.execute(parsed);
                    } finally {
                        root.close();
                    }
                });
        return commandLine;
    }

    /**
     * Runs a simple request, such as {@code put TOPIC DATA}, in a fraction of the time that {@link
     * #run} takes.
     *
     * @return the exit code, or empty if nothing was done and the caller must use {@link #run}
     */
    public static OptionalInt runPlain(CliStreams streams, String[] arguments) {
        FastPathRequest request =
                FastPathRequest.of(arguments, streams.argumentCharset(), streams.defaultAddress());
        return request == null
                        || !ConnectionSettings.isAddressEnough(
                                streams, Arrays.asList(arguments).contains("--addr"))
                ? OptionalInt.empty()
                : new FastPathCall(request, new EntryWriter(streams), System::nanoTime).run();
    }

    /**
     * Runs the command named in the arguments, or the prompt if there is none, and returns the exit
     * code.
     *
     * @param moreSubcommands supplies additional commands; it is called only if the first argument
     *     is not a client command, because building every command takes longer than a PUT
     */
    public static int run(
            CliStreams streams, String[] arguments, Supplier<Object[]> moreSubcommands) {
        Object only = commandNamedFirst(arguments);
        if (only == null) {
            return create(streams, moreSubcommands.get()).execute(arguments);
        }
        return runOnly(streams, arguments, only);
    }

    /**
     * Runs the given command, which the arguments must name, without building any other command.
     *
     * @return the exit code
     */
    public static int runOnly(CliStreams streams, String[] arguments, Object only) {
        WalrusCommand root = root(streams);
        CommandLine commandLine = new CommandLine(root).addSubcommand(only);
        return complete(commandLine, root, streams).execute(arguments);
    }

    /**
     * Behind nothing but an address or a profile, if at all; null: the arguments have to be looked
     * at closer.
     */
    private static Object commandNamedFirst(String[] arguments) {
        int at =
                arguments.length > 2 && List.of("--addr", "--profile").contains(arguments[0])
                        ? 2
                        : 0;
        return arguments.length > at && COMMANDS.contains(arguments[at])
                ? command(arguments[at])
                : null;
    }

    private static Object command(String name) {
        return switch (name) {
            case "register" -> new RegisterCommand();
            case "put" -> new PutCommand();
            case "get" -> new GetCommand();
            case "tail" -> new TailCommand();
            case "fetch" -> new FetchCommand();
            case "table" -> new TableCommand();
            case "state" -> new StateCommand();
            case "metrics" -> new MetricsCommand();
            case "topic" -> topicCommand();
            case "cursor" -> cursorCommand();
            case "group" -> groupCommand();
            case "transaction" -> new TransactionsCommand();
            case "cluster" -> new ClusterCommand();
            case "user" -> new UserCommand();
            case "acl" -> new AclCommand();
            case "quota" -> new QuotaCommand();
            case "backup" -> new CreateBackupCommand();
            case "snapshot" -> new SnapshotCommand();
            case "restore" -> new RestoreBackupCommand();
            case "stat" -> new StatCommand(System::nanoTime);
            case "bench" -> new BenchCommand();
            default -> throw new IllegalArgumentException("no command is named " + name);
        };
    }

    /** Returns the names of the environment variables that describe a command's connection. */
    public static List<String> connectionVariables() {
        return Arrays.stream(ConnectionSetting.values()).map(ConnectionSetting::variable).toList();
    }

    /**
     * Adds the {@code drain}, {@code leave}, {@code remove} and {@code set-aside} subcommands to
     * the node command.
     */
    public static CommandLine withMemberCommands(Object nodeCommand) {
        var node = new CommandLine(nodeCommand);
        MemberCommands.TYPES.forEach(node::addSubcommand);
        return node;
    }

    /**
     * The client's commands over a root that may be connected already, as the prompt needs them.
     */
    static CommandLine forPrompt(WalrusCommand root, CliStreams streams) {
        CommandLine commandLine = plain(root, streams).addSubcommand(new HelpCommand());
        configure(commandLine, streams, new FailurePrinter(/* isAtPrompt= */ true));
        return commandLine;
    }

    private static CommandLine plain(WalrusCommand root, CliStreams streams) {
        var commandLine = new CommandLine(root);
        COMMANDS.forEach(name -> commandLine.addSubcommand(command(name)));
        return commandLine.addSubcommand(new CompletionCommand());
    }

    private static CommandLine topicCommand() {
        CommandLine topic = new CommandLine(new TopicCommand());
        // trim orders -7d
        topic.getSubcommands().get("trim").setUnmatchedOptionsArePositionalParams(true);
        return topic;
    }

    /** A time ago is a place that begins like an option: {@code -1h}. */
    private static CommandLine cursorCommand() {
        CommandLine cursor = new CommandLine(new CursorCommand());
        CommandLine seek = new CommandLine(new CursorCommitCommand());
        // Not an alias: its messages name the command that was typed.
        seek.getCommandSpec()
                .name("seek")
                .usageMessage()
                .description("An alias for 'walrus cursor commit'.");
        cursor.addSubcommand(seek);
        for (String name : List.of("commit", "seek")) {
            cursor.getSubcommands().get(name).setUnmatchedOptionsArePositionalParams(true);
        }
        return cursor;
    }

    private static CommandLine groupCommand() {
        CommandLine group = new CommandLine(new GroupsCommand());
        // --from -1h, and move orders billing -1h
        group.getSubcommands().get("create").setUnmatchedOptionsAllowedAsOptionParameters(true);
        group.getSubcommands().get("move").setUnmatchedOptionsArePositionalParams(true);
        return group;
    }

    private static void configure(
            CommandLine commandLine, CliStreams streams, FailurePrinter failures) {
        commandLine
                .registerConverter(Path.class, text -> path(text, streams))
                .setCaseInsensitiveEnumValuesAllowed(true)
                // An entry may begin with @.
                .setExpandAtFiles(false)
                .setOut(
                        new PrintWriter(
                                new OutputStreamWriter(streams.out(), StandardCharsets.UTF_8),
                                true))
                .setErr(new PrintWriter(streams.err(), true))
                .setHelpFactory(CommandHelp::new)
                .setColorScheme(
                        CommandLine.Help.defaultColorScheme(
                                streams.colour()
                                        ? CommandLine.Help.Ansi.ON
                                        : CommandLine.Help.Ansi.OFF))
                .setParameterExceptionHandler(failures)
                .setExecutionExceptionHandler(failures);
    }

    private static Path path(String text, CliStreams streams) {
        try {
            return PathText.parse(text, streams.environment());
        } catch (IllegalArgumentException refused) {
            throw new CommandLine.TypeConversionException(refused.getMessage());
        }
    }
}
