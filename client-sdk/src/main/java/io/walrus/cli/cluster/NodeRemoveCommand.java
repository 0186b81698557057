package io.walrus.cli.cluster;

import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.protocol.Command;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code walrus node remove N}. */
@CommandLine.Command(
        name = "remove",
        description = {
            "Remove a dead node from the cluster at --addr.",
            "The command fails if the node is still alive. Without --force, it also"
                    + " fails if the node may hold the only copy of any entries."
        },
        mixinStandardHelpOptions = true)
public final class NodeRemoveCommand implements Runnable {

    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(paramLabel = "NODE", description = "The ID of the dead node.")
    private int node;

    @Option(
            names = "--force",
            description = "Remove the node even if this loses entries that no other node holds.")
    private boolean force;

    @Override
    public void run() {
        WalrusCommand root = WalrusCommand.rootOf(spec);
        root.connect(spec.commandLine(), server).call(new Command.Remove(node, force));
        root.note("Removed node " + node + " from the cluster.");
        if (force) {
            // Without --force, the cluster refuses a removal that could lose entries.
            root.note(
                    "Any entries that only this node held can no longer be read."
                            + " Committed transactions that included them are incomplete."
                            + " Run 'walrus cluster accept-loss' to list them and move all readers past them.");
        }
    }
}
