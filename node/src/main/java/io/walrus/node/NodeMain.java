package io.walrus.node;

import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.node.command.NodeCommands;
import io.walrus.node.logging.LoggingBackend;
import io.walrus.node.wiring.StartFailure;
import java.util.Map;
import java.util.OptionalInt;

/**
 * The main class of the runnable jar. It combines the client commands with the commands that run a
 * node, and is the only class that reads environment variables.
 */
public final class NodeMain {

    private NodeMain() {}

    /** Runs the command given by the arguments, and exits the process with its exit code. */
    public static void main(String[] args) {
        Map<String, String> environment = System.getenv();
        CliStreams streams = CliStreams.ofProcess(environment);
        OptionalInt done = WalrusCommandLine.runPlain(streams, args);
        if (done.isPresent()) {
            System.exit(done.getAsInt());
        }
        LoggingBackend.toStandardError();
        if (args.length > 0 && args[0].equals("node")) {
            // Building the other commands would take a sixth of the node's startup time.
            Object node =
                    NodeCommands.node(
                            environment, streams, System.out, System.err, StartFailure::explain);
            System.exit(WalrusCommandLine.runOnly(streams, args, node));
        }
        System.exit(
                WalrusCommandLine.run(
                        streams,
                        args,
                        () ->
                                NodeCommands.all(
                                        environment,
                                        streams,
                                        System.out,
                                        System.err,
                                        StartFailure::explain)));
    }
}
