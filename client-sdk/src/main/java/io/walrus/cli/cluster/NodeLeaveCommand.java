package io.walrus.cli.cluster;

import io.walrus.cli.command.Confirmation;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.internal.wire.ErrorToken;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.OptionalLong;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code walrus node leave}. */
@CommandLine.Command(
        name = "leave",
        description = {
            "Remove the running node at --addr from its cluster, and stop it.",
            "The node first hands over its leadership and copies any"
                    + " segments that would have too few replicas without it."
                    + " The command waits until this is done."
        })
public final class NodeLeaveCommand extends ServerCommand implements Runnable {

    /** For each segment; the next try resumes its copy. */
    private static final int FAILURES_MAX = 5;

    private static final int PAUSE_MILLIS = 200;

    @Option(
            names = "--force",
            description =
                    "Leave even if some entries become unreadable as a result, which may leave committed transactions incomplete.")
    private boolean force;

    @Mixin private Confirmation confirmation;

    @Override
    public void run() {
        ServerConnection connection = connectToOneNode();
        confirmation.askAtPrompt(
                root(),
                "permanently removes the node from its cluster and stops it"
                        + (force ? ", even if that loses entries" : ""));
        long left = -1;
        int failures = 0;
        while (connection.ask(new Command.Leave(force)) instanceof Reply.Err err) {
            OptionalLong failed = ErrorToken.COPY_FAILED.numberIn(err.message());
            OptionalLong segments =
                    failed.isPresent() ? failed : ErrorToken.SEGMENTS_LEFT.numberIn(err.message());
            if (segments.isEmpty()) {
                throw ServerConnection.refused(err);
            }
            if (segments.getAsLong() != left) {
                left = segments.getAsLong();
                failures = 0;
                root().note("segments left to copy: " + left);
            }
            if (failed.isPresent() && ++failures == FAILURES_MAX) {
                throw ServerConnection.refused(err);
            }
            connection.pause(PAUSE_MILLIS);
        }
        root().note("The node has left the cluster and is shutting down.");
    }
}
