package io.walrus.node.command;

import io.walrus.metadata.ListenerAddresses;
import io.walrus.metadata.raft.RaftStatus;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import io.walrus.node.observe.WalrusVersion;
import io.walrus.node.options.ListenerOptions;
import io.walrus.node.options.ListenerText;
import io.walrus.node.security.ConfiguredListeners;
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
        walrus %s: node %s is ready after %.1f s (%s)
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
                        listenerLines(node),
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

    private static String listenerLines(WalrusNode node) {
        var lines = new StringBuilder();
        for (ListenerOptions listener : ConfiguredListeners.of(node.options())) {
            String name = listener.name();
            ListenerAddresses advertised = node.addressesOf(name);
            if (!listener.isDefault()) {
                lines.append(
                        "  listener %s  %s; logins: %s%n"
                                .formatted(
                                        name,
                                        listener.tls().isOn() ? "TLS" : "no TLS",
                                        ListenerText.wordsOf(listener.logins())));
                advertised
                        .client()
                        .map(
                                address ->
                                        portLine(
                                                listener.client(),
                                                node.clientPortOf(name),
                                                address))
                        .ifPresent(lines::append);
            }
            advertised
                    .kafka()
                    .map(address -> HostPort.text(address.host(), address.port()))
                    .map(address -> portLine(listener.kafka(), node.kafkaPortOf(name), address))
                    .ifPresent(lines::append);
        }
        return lines.toString();
    }

    private static String portLine(ListenerOptions.Port port, int number, String advertised) {
        String listened = HostPort.text(port.host(), number);
        String label = (port.listener().isEmpty() ? "" : "  ") + port.protocol();
        return "  %-8s %s%s%n"
                .formatted(
                        label,
                        listened,
                        advertised.equals(listened) ? "" : "  advertised as " + advertised);
    }
}
