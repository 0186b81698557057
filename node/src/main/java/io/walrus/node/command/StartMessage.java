package io.walrus.node.command;

import io.walrus.metadata.raft.RaftStatus;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import io.walrus.node.observe.WalrusVersion;
import io.walrus.text.HostPort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;

/** The lines that a node prints when it is ready: its addresses and where its data is. */
public final class StartMessage {

    private StartMessage() {}

    public static String of(WalrusNode node, Duration took) {
        NodeOptions options = node.options();
        RaftStatus raft = node.raftStatus();
        // The leader reports on every registered node, even one that is between two roles.
        int members =
                Math.max(
                        raft.replicatedIndex().size(),
                        raft.voters().size() + raft.learners().size());
        return """
        walrus %s: node %d is ready after %.1f s (%s)
          clients  %s
          raft     %s  %s of %s
        %s%s\
          data     %s  fsync: %s
          recovery %s
          stop it with Ctrl-C or SIGTERM
        """
                .formatted(
                        WalrusVersion.current(),
                        options.nodeId(),
                        took.toMillis() / 1_000.0,
                        "pid " + ProcessHandle.current().pid(),
                        options.clientPort() == NodeOptions.NO_PORT
                                ? "none (in-process only)"
                                : HostPort.text(options.clientHost(), node.clientPort()),
                        HostPort.text(options.raftHost(), node.raftPort()),
                        node.raftStatus().role().toLowerCase(Locale.ROOT),
                        members == 1 ? "a cluster of one" : members + " members",
                        kafkaLine(node),
                        options.httpPort() == NodeOptions.NO_PORT
                                ? ""
                                : "  console  %s://%s/%n"
                                        .formatted(
                                                options.httpTls() ? "https" : "http",
                                                HostPort.text(options.httpHost(), node.httpPort())),
                        Path.of(options.dataDir(), options.instanceKey())
                                .toAbsolutePath()
                                .normalize(),
                        options.fsync(),
                        node.recovery().summary());
    }

    private static String kafkaLine(WalrusNode node) {
        NodeOptions options = node.options();
        if (options.kafkaPort() == NodeOptions.NO_PORT) {
            return "";
        }
        String listened = HostPort.text(ExposedPort.kafkaHost(options), node.kafkaPort());
        String advertised = node.kafkaBootstrapServers();
        return "  kafka    %s%s%n"
                .formatted(
                        listened,
                        advertised.equals(listened) ? "" : "  advertised as " + advertised);
    }
}
