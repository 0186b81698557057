package io.walrus.cli.cluster;

import io.walrus.cli.command.Confirmation;
import io.walrus.cli.command.ServerCommand;
import io.walrus.protocol.Command;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus node remove N}. */
@CommandLine.Command(
        name = "remove",
        description = {
            "Remove a dead node from the cluster at --addr.",
            "The command fails if the node is still alive. Without --force, it also"
                    + " fails if the node may hold the only copy of any entries."
        })
public final class NodeRemoveCommand extends ServerCommand implements Runnable {

    @Parameters(paramLabel = "NODE", description = "The ID of the dead node.")
    private int node;

    @Option(
            names = "--force",
            description = "Remove the node even if this loses entries that no other node holds.")
    private boolean force;

    @Mixin private Confirmation confirmation;

    @Override
    public void run() {
        confirmation.askAtPrompt(
                root(),
                "permanently removes node %d from the cluster%s"
                        .formatted(node, force ? ", even if that loses entries" : ""));
        connect().call(new Command.Remove(node, force));
        root().note("Removed node " + node + " from the cluster.");
        if (force) {
            // Without --force, the cluster refuses a removal that could lose entries.
            root().note(
                            "Any entries that only this node held can no longer be read."
                                    + " Committed transactions that included them are incomplete."
                                    + " Run 'walrus cluster accept-loss' to list them and move all readers past them.");
        }
    }
}
