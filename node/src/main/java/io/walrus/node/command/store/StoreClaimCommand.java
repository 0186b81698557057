package io.walrus.node.command.store;

import io.walrus.cli.command.Confirmation;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.protocol.Command;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code walrus store claim}. */
@CommandLine.Command(
        name = "claim",
        description = "Separate a copy of a cluster from its original in the object store.",
        footer = {
            "",
            "The cluster continues under a new name in the store. It still reads its earlier objects, but leaves them to the other cluster, which may delete them. Run this on the copy, and never without --adopt-objects on the original."
        })
final class StoreClaimCommand extends ServerCommand implements Runnable {

    @Option(
            names = "--adopt-objects",
            description =
                    "Take over the earlier objects, and delete them when they expire. Use this only if the other cluster no longer exists, or has already run this command without the option. A cluster that replaces a lost one takes over only the objects that the lost one owned.")
    private boolean adopts;

    @Mixin private Confirmation confirmation;

    @Override
    public void run() {
        ServerConnection connection = connect();
        confirmation.require(
                spec(),
                "permanently gives the cluster a new name in the object store, and "
                        + (adopts
                                ? "lets it delete objects that any other copy of it needs"
                                : "lets the other cluster delete this one's offloaded history"));
        connection.call(new Command.ClaimStore(adopts));
        root().note(
                        "The cluster has a new name in the object store, and "
                                + (adopts
                                        ? "has adopted its earlier objects. If it replaces a lost cluster, it will not delete objects that the lost one only read."
                                        : "will not delete its earlier objects."));
    }
}
