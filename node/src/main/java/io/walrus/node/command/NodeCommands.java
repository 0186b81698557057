package io.walrus.node.command;

import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.cli.cluster.MemberCommands;
import io.walrus.node.NodeOptions;
import io.walrus.node.command.demo.DemoCommand;
import io.walrus.node.command.store.StoreCommand;
import java.io.PrintStream;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The commands that the runnable jar adds to those of the client. */
public final class NodeCommands {

    private NodeCommands() {}

    /**
     * The commands, for picocli.
     *
     * @param explanation says in one line why a node failed, and what to do
     */
    public static Object[] all(
            Map<String, String> environment,
            CliStreams streams,
            PrintStream out,
            PrintStream err,
            BiFunction<Throwable, NodeOptions, String> explanation) {
        return new Object[] {
            node(environment, out, err, explanation),
            new DevCommand(environment, streams, err),
            new WalCommand(out, err),
            new StoreCommand(),
            new TokenCommand(out, err),
            new CommandLine(new DoctorCommand(environment, out, err, System::nanoTime)),
            demo(streams, out, err)
        };
    }

    /** Returns the {@code demo} command alone. */
    public static Object demo(CliStreams streams, PrintStream out, PrintStream err) {
        return new DemoCommand(out, err, streams.errIsTerminal());
    }

    /**
     * Returns the {@code node} command for these arguments. Its subcommands take long to build, so
     * they are left out if the arguments cannot involve them.
     */
    public static Object nodeFor(
            String[] arguments,
            Map<String, String> environment,
            PrintStream out,
            PrintStream err,
            BiFunction<Throwable, NodeOptions, String> explanation) {
        return needsSubcommands(arguments)
                ? node(environment, out, err, explanation)
                : new CommandLine(new NodeCommand(environment, out, err, explanation));
    }

    /** The help lists the subcommands, and a stray word may be a misspelling of one. */
    private static boolean needsSubcommands(String... arguments) {
        for (int i = 1; i < arguments.length; i++) {
            String word = arguments[i];
            boolean isOption = word.startsWith("--") && !word.startsWith("--help");
            boolean isValue =
                    arguments[i - 1].startsWith("--")
                            && !word.startsWith("-")
                            && !isSubcommand(word);
            if (!isOption && !isValue) {
                return true;
            }
        }
        return false;
    }

    /** Numbers, addresses and most paths are ruled out before any class is loaded. */
    private static boolean isSubcommand(String word) {
        return word.matches("[a-z-]+")
                && Stream.concat(
                                MemberCommands.TYPES.stream(),
                                Stream.of(NodeJoinCommand.class, NodeRecoverCommand.class))
                        .anyMatch(type -> type.getAnnotation(Command.class).name().equals(word));
    }

    /** The {@code node} command alone, with its subcommands. */
    static CommandLine node(
            Map<String, String> environment,
            PrintStream out,
            PrintStream err,
            BiFunction<Throwable, NodeOptions, String> explanation) {
        // Picocli calls the model transformer only of commands that have a CommandLine already.
        var join = new CommandLine(new NodeJoinCommand(environment, out, err, explanation));
        return WalrusCommandLine.withMemberCommands(
                        new NodeCommand(environment, out, err, explanation))
                .addSubcommand(join)
                .addSubcommand(new NodeRecoverCommand(out, err));
    }
}
