package io.walrus.node.command;

import io.walrus.node.NodeOptions;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Warns of a port that other machines reach without tokens or TLS. */
final class ExposedPort {

    private ExposedPort() {}

    /** One line for each port that is exposed. */
    static List<String> warnings(NodeOptions options) {
        return Stream.of(warning(options), kafkaWarning(options), raftWarning(options))
                .flatMap(Optional::stream)
                .toList();
    }

    /** One line; empty if only this machine reaches the port, or tokens and TLS protect it. */
    static Optional<String> warning(NodeOptions options) {
        return warning(options, "client", options.clientHost(), options.clientPort());
    }

    /** As {@link #warning}, for the Kafka port. */
    static Optional<String> kafkaWarning(NodeOptions options) {
        return warning(options, "Kafka", kafkaHost(options), options.kafkaPort());
    }

    /** One line; empty if only this machine reaches the Raft port, or it requires TLS. */
    static Optional<String> raftWarning(NodeOptions options) {
        if (options.raftTls().equals("required") || isLoopback(options.raftHost())) {
            return Optional.empty();
        }
        String what;
        if (options.tlsCert().isEmpty()) {
            what = "metadata is sent unencrypted; use --tls-cert to enable TLS";
        } else if (options.raftTls().equals("off")) {
            what = "metadata is sent unencrypted; use --raft-tls optional to enable TLS";
        } else {
            what =
                    "it also accepts unencrypted connections; use --raft-tls required once 'walrus cluster nodes' shows TLS for every node";
        }
        return Optional.of("the Raft port is open on " + options.raftHost() + ": " + what);
    }

    static String kafkaHost(NodeOptions options) {
        return options.kafkaHost().isEmpty() ? options.clientHost() : options.kafkaHost();
    }

    private static Optional<String> warning(
            NodeOptions options, String name, String host, int port) {
        boolean hasTokens = !options.tokensFile().isEmpty();
        boolean hasTls = !options.tlsCert().isEmpty();
        if (port == NodeOptions.NO_PORT || (hasTokens && hasTls) || isLoopback(host)) {
            return Optional.empty();
        }
        String what =
                hasTokens
                        ? "tokens and entries are sent unencrypted; use --tls-cert to enable TLS"
                        : "anyone who can reach it can read, write and delete data; use --tokens to"
                                + " require authentication"
                                + (hasTls ? "" : " and --tls-cert to enable TLS");
        return Optional.of("the " + name + " port is open on " + host + ": " + what);
    }

    /** An unknown host makes the start fail, with a better message. */
    private static boolean isLoopback(String host) {
        try {
            return InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException unknown) {
            return true;
        }
    }
}
