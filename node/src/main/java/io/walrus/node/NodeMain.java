package io.walrus.node;

import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.node.command.NodeCommands;
import io.walrus.node.logging.LoggingBackend;
import java.util.Map;
import java.util.OptionalInt;

/**
 * The main of the runnable jar: the client's command line, with the commands that start a node. The
 * only place that reads the environment.
 */
public final class NodeMain {

    private NodeMain() {}

    /** Runs the command that the arguments name, and ends the process with its exit code. */
    public static void main(String[] args) {
        Map<String, String> environment = System.getenv();
        CliStreams streams = CliStreams.ofProcess(environment);
        OptionalInt done = WalrusCommandLine.runPlain(streams, args);
        if (done.isPresent()) {
            System.exit(done.getAsInt());
        }
        LoggingBackend.toStandardError();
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
