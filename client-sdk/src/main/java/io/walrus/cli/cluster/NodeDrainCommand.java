package io.walrus.cli.cluster;

import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.protocol.Command;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code walrus node drain}. */
@CommandLine.Command(
        name = "drain",
        description = {
            "Move all leadership away from the node at --addr.",
            "The node is assigned no new segments until you run this command with --undo or restart the node."
        },
        mixinStandardHelpOptions = true)
public final class NodeDrainCommand implements Runnable {

    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Option(names = "--undo", description = "Allow the node to lead segments again.")
    private boolean undo;

    @Override
    public void run() {
        WalrusCommand root = WalrusCommand.rootOf(spec);
        root.connectToOneNode(spec.commandLine(), server)
                .call(undo ? new Command.Undrain() : new Command.Drain());
        root.note(
                undo
                        ? "The node can lead segments again."
                        : "Drained the node. It no longer leads any segments.");
    }
}
