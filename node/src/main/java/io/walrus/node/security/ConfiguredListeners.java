package io.walrus.node.security;

import io.walrus.node.NodeOptions;
import io.walrus.node.options.ListenerOptions;
import io.walrus.node.options.ListenerText;
import java.util.List;

/** Derives from a node's options where clients may connect, and how. */
public final class ConfiguredListeners {
    private ConfiguredListeners() {}

    /** Returns all listeners, starting with the default one. */
    public static List<ListenerOptions> of(NodeOptions options) {
        return ListenerText.parseAll(
                ListenerOptions.ofDefault(
                        options.clientHost(),
                        options.clientPort(),
                        options.clientAdvertise(),
                        options.kafkaHost(),
                        options.kafkaPort(),
                        options.kafkaAdvertise(),
                        new ListenerOptions.Tls(
                                options.tlsCert(), options.tlsKey(), options.tlsCa()),
                        options.logins(),
                        !options.oidcIssuer().isEmpty()),
                options.listeners(),
                !options.oidcIssuer().isEmpty());
    }

    /** Returns the ports of all listeners. */
    public static List<ListenerOptions.Port> portsOf(NodeOptions options) {
        return of(options).stream().flatMap(listener -> listener.ports().stream()).toList();
    }

    /** Returns whether any listener has a Kafka port. */
    public static boolean serveKafka(NodeOptions options) {
        return portsOf(options).stream().anyMatch(ListenerOptions.Port::isKafka);
    }
}
