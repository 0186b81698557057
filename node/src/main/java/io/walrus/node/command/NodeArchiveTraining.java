package io.walrus.node.command;

import io.vertx.core.Vertx;
import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.node.LocalCluster;
import io.walrus.node.security.access.NewToken;
import io.walrus.node.task.logging.LoggingBackend;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;

/**
 * Runs a scratch cluster for a moment, so that the launcher can put the classes and lambdas of a
 * node into an ahead-of-time cache or a class data sharing archive.
 *
 * <p>It runs in a second, low-priority JVM, on token-protected loopback ports, ten seconds after
 * the first start of a new jar or JVM. The launcher skips it in a container with less than 2 GB of
 * memory, or if the cache directory is not writable.
 */
final class NodeArchiveTraining {

    /** What a node loads when its first Kafka client arrives. */
    private static final Pattern KAFKA_CLASSES =
            Pattern.compile(
                    "io/walrus/(kafka/[\\w/$]+|shaded/kafka/common/((record|compress|protocol|utils|security/auth)/[\\w/$]+"
                            + "|(message|requests)/(Request|Response|Abstract|ApiVersions|Metadata|DescribeCluster|CreateTopics|InitProducerId|Produce|Fetch|ListOffsets)[\\w$]*))\\.class");

    private static final int NODES = 2;

    private NodeArchiveTraining() {}

    /** The arguments are the runnable jar, and a directory for the data that the caller deletes. */
    public static void main(String[] arguments) throws IOException {
        LoggingBackend.toStandardError();
        CliStreams streams = CliStreams.ofProcess(Map.of());
        var silent =
                new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
        WalrusCommandLine.runOnly(
                streams,
                new String[] {"node", "--node-id", "1", "--print-config"},
                NodeCommands.node(Map.of(), silent, silent, (failure, options) -> ""));
        Vertx vertx = ProcessVertx.create(Duration.ofNanos(1));
        try {
            exercise(vertx, Path.of(arguments[1]));
        } finally {
            vertx.close().await();
        }
        try (var jar = new JarFile(arguments[0])) {
            jar.stream()
                    .map(JarEntry::getName)
                    .filter(KAFKA_CLASSES.asMatchPredicate())
                    .forEach(NodeArchiveTraining::load);
        }
        System.exit(0);
    }

    private static void exercise(Vertx vertx, Path dir) throws IOException {
        NewToken token = ScratchNodes.newToken();
        LocalCluster cluster =
                ScratchNodes.cluster(vertx, dir, NODES, token, draft -> draft.kafkaPort = 0);
        try {
            cluster.start().await();
            new WarmUpRequests(cluster.nodes().get(0), token.token(), () -> true).round(2);
        } finally {
            cluster.stop().await();
        }
    }

    private static void load(String file) {
        String name = file.substring(0, file.length() - ".class".length()).replace('/', '.');
        try {
            Class.forName(name, false, NodeArchiveTraining.class.getClassLoader());
        } catch (ClassNotFoundException | LinkageError needsOptionalLibrary) {
            // A node without that library does not use the class either.
        }
    }
}
