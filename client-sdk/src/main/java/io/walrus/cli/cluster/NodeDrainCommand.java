package io.walrus.cli.cluster;

import io.walrus.cli.command.ServerCommand;
import io.walrus.protocol.Command;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** {@code walrus node drain}. */
@CommandLine.Command(
        name = "drain",
        description = {
            "Move all leadership away from the node at --addr.",
            "The node is assigned no new segments until you run this command with --undo or restart the node."
        })
public final class NodeDrainCommand extends ServerCommand implements Runnable {

    @Option(names = "--undo", description = "Allow the node to lead segments again.")
    private boolean undo;

    @Override
    public void run() {
        connectToOneNode().call(undo ? new Command.Undrain() : new Command.Drain());
        root().note(
                        undo
                                ? "The node can lead segments again."
                                : "Drained the node. It no longer leads any segments.");
    }
}
