package io.walrus.node.command;

import io.walrus.cli.CliStreams;
import io.walrus.node.NodeOptions;
import io.walrus.node.command.demo.DemoCommand;
import io.walrus.node.command.store.StoreCommand;
import java.io.PrintStream;
import java.util.Map;
import java.util.function.BiFunction;
import picocli.CommandLine;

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
            new DemoCommand(out, err, streams.errIsTerminal())
        };
    }

    /** The {@code node} command alone, with its subcommands. */
    public static Object node(
            Map<String, String> environment,
            PrintStream out,
            PrintStream err,
            BiFunction<Throwable, NodeOptions, String> explanation) {
        return NodeCommand.withSubcommands(environment, out, err, explanation)
                .addSubcommand(new NodeRecoverCommand(out, err));
    }
}
