package io.walrus.node;

import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.node.assembly.StartFailure;
import io.walrus.node.command.NodeCommands;
import io.walrus.node.task.logging.LoggingBackend;
import java.util.Map;
import java.util.OptionalInt;

/**
 * The main class of the runnable jar. It combines the client commands with the commands that run a
 * node, and is the only class that reads environment variables.
 *
 * <p>{@code walrus-node} does not depend on most libraries of the command line. If your program
 * calls {@code WalrusCommandLine} or {@code NodeMain}, add {@code org.jline:jline}, {@code
 * me.tongfei:progressbar} and {@code com.github.freva:ascii-table}, in the versions that the root
 * {@code pom.xml} of Walrus lists. The {@code --log-file} option also needs {@code
 * ch.qos.logback:logback-classic} and {@code org.slf4j:slf4j-jdk-platform-logging}.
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
                    NodeCommands.nodeFor(
                            args, environment, System.out, System.err, StartFailure::explain);
            System.exit(WalrusCommandLine.runOnly(streams, args, node));
        }
        if (args.length > 0 && args[0].equals("demo")) {
            Object demo = NodeCommands.demo(streams, System.out, System.err);
            System.exit(WalrusCommandLine.runOnly(streams, args, demo));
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
