package io.walrus.cli.cluster;

import io.walrus.cli.command.Confirmation;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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

    /** The node's refusal while it copies; a reason in brackets means that a copy failed. */
    private static final Pattern COPYING =
            Pattern.compile("still has to copy (\\d+) segments to others( \\()?");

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
        confirmation.ask(
                root(),
                "permanently removes the node from its cluster and stops it"
                        + (force ? ", even if that loses entries" : ""));
        String left = "";
        int failures = 0;
        while (connection.ask(new Command.Leave(force)) instanceof Reply.Err err) {
            Matcher copying = COPYING.matcher(err.message());
            if (!copying.find()) {
                throw ServerConnection.refused(err);
            }
            if (!copying.group(1).equals(left)) {
                left = copying.group(1);
                failures = 0;
                root().note("segments left to copy: " + left);
            }
            if (copying.group(2) != null && ++failures == FAILURES_MAX) {
                throw ServerConnection.refused(err);
            }
            connection.pause(PAUSE_MILLIS);
        }
        root().note("The node has left the cluster and is shutting down.");
    }
}
