package io.walrus.node.assembly;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.metadata.KafkaAddress;
import io.walrus.metadata.ListenerAddresses;
import io.walrus.node.NodeOptions;
import io.walrus.node.adapter.tcp.ListeningPort;
import io.walrus.node.options.ListenerOptions;
import io.walrus.node.security.ConfiguredListeners;
import io.walrus.node.security.SecurityFiles;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.function.Function;

/** The ports and the advertised addresses of all of a node's listeners. Any thread may call. */
public final class NodeListeners {
    private final Vertx vertx;
    private final List<ListenerOptions> listeners;
    private final SecurityFiles security;
    private final List<NodePort> ports = new CopyOnWriteArrayList<>();
    private final Map<String, ListenerAddresses> advertised = new ConcurrentHashMap<>();

    NodeListeners(Vertx vertx, NodeOptions options, SecurityFiles security) {
        this.vertx = vertx;
        this.listeners = ConfiguredListeners.of(options);
        this.security = security;
    }

    /** Holds all ports, so that their numbers and conflicts are known before the node joins. */
    Future<Void> reserve() {
        return vertx.executeBlocking(
                () -> {
                    for (ListenerOptions listener : listeners) {
                        reserve(listener);
                    }
                    return null;
                });
    }

    private void reserve(ListenerOptions listener) throws IOException {
        for (ListenerOptions.Port port : listener.ports()) {
            ports.add(new NodePort(listener, port, security.tlsOf(listener)));
        }
        advertised.put(
                listener.name(),
                new ListenerAddresses(
                        reserved(listener.client()).map(port -> port.advertised().toString()),
                        reserved(listener.kafka())
                                .map(NodePort::advertised)
                                .map(address -> new KafkaAddress(address.host(), address.port()))));
    }

    /** Opens each listener's port for one protocol; see {@link NodePort#listen}. */
    Future<Void> listen(
            Function<ListenerOptions, ListenerOptions.Port> protocol,
            BiFunction<ListenerOptions, ListeningPort, Future<String>> deploy) {
        Future<Void> listening = Future.succeededFuture();
        for (ListenerOptions listener : listeners) {
            Optional<NodePort> port = reserved(protocol.apply(listener));
            if (port.isPresent()) {
                listening =
                        listening.compose(
                                before ->
                                        port.get()
                                                .listen(
                                                        vertx,
                                                        open -> deploy.apply(listener, open)));
            }
        }
        return listening;
    }

    /** Has a temporary server listen on each client port; see {@link NodePort#borrow}. */
    Future<Void> borrowClientPorts(Function<ListeningPort, Future<Void>> listen) {
        return Future.join(
                        ports.stream()
                                .filter(port -> !port.options().isKafka())
                                .map(port -> port.borrow(vertx).compose(listen))
                                .toList())
                .mapEmpty();
    }

    /** Ends the reservations that a failed start has left. */
    Future<Void> release() {
        return Future.join(ports.stream().map(port -> port.release(vertx)).toList()).mapEmpty();
    }

    /** Returns the addresses by the listener's name, once the ports are reserved. */
    Map<String, ListenerAddresses> advertised() {
        return Map.copyOf(advertised);
    }

    public ListenerAddresses addressesOf(String listener) {
        return advertised.getOrDefault(named(listener).name(), ListenerAddresses.NONE);
    }

    /** Returns -1 if there is no such port, or it is not reserved yet. */
    public int clientPortOf(String listener) {
        return reserved(named(listener).client()).map(NodePort::number).orElse(NodeOptions.NO_PORT);
    }

    /** Like {@link #clientPortOf}. */
    public int kafkaPortOf(String listener) {
        return reserved(named(listener).kafka()).map(NodePort::number).orElse(NodeOptions.NO_PORT);
    }

    private Optional<NodePort> reserved(ListenerOptions.Port wanted) {
        return ports.stream().filter(port -> port.options().equals(wanted)).findFirst();
    }

    private ListenerOptions named(String name) {
        for (ListenerOptions listener : listeners) {
            if (listener.name().equals(name)) {
                return listener;
            }
        }
        throw new IllegalArgumentException(
                "this node has no listener '%s'; add it with the option listeners".formatted(name));
    }
}
