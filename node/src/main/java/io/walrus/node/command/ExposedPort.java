package io.walrus.node.command;

import io.walrus.node.NodeOptions;
import io.walrus.node.options.ListenerOptions;
import io.walrus.node.options.LoginMethod;
import io.walrus.node.security.ConfiguredListeners;
import io.walrus.node.security.SecurityFiles;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Warns of a port that other machines reach without tokens or TLS. */
final class ExposedPort {

    private ExposedPort() {}

    /** Returns one line for each exposed port of a node whose cluster's policy is unknown. */
    static List<String> warnings(NodeOptions options) {
        List<String> anyway = listenerWarnings(options, true);
        Stream<String> ofListeners =
                listenerWarnings(options, false).stream()
                        .map(
                                line ->
                                        anyway.contains(line)
                                                ? line
                                                : line
                                                        + " (this assumes that the cluster does not enforce logins)");
        return Stream.concat(ofListeners, raftWarning(options).stream()).toList();
    }

    /** Returns one line for each exposed client port or Kafka port. */
    static List<String> listenerWarnings(NodeOptions options, boolean clusterEnforcesLogins) {
        var lines = new ArrayList<String>();
        for (ListenerOptions listener : ConfiguredListeners.of(options)) {
            Optional<String> risk =
                    riskOf(listener, clusterEnforcesLogins || SecurityFiles.requiresLogin(options));
            for (ListenerOptions.Port port : listener.ports()) {
                if (risk.isPresent() && !isLoopback(port.host())) {
                    lines.add(
                            "the %s is open on %s: %s"
                                    .formatted(port.label(), port.host(), risk.get()));
                }
            }
        }
        return lines;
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

    /** Returns nothing if logins and TLS protect the listener. */
    private static Optional<String> riskOf(ListenerOptions listener, boolean enforcesLogins) {
        boolean hasTls = listener.tls().isOn();
        String forTls = (listener.isDefault() ? "--" : "") + "tls-cert to enable TLS";
        if (enforcesLogins
                || !(listener.isDefault() || listener.logins().contains(LoginMethod.ANONYMOUS))) {
            return hasTls
                    ? Optional.empty()
                    : Optional.of("tokens and entries are sent unencrypted; use " + forTls);
        }
        return Optional.of(
                "anyone who can reach it can read, write and delete data; use %s to require authentication%s"
                        .formatted(
                                listener.isDefault() ? "--tokens" : "logins without 'anonymous'",
                                hasTls ? "" : " and " + forTls));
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
