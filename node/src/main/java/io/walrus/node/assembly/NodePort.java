package io.walrus.node.assembly;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.node.adapter.tcp.ListeningPort;
import io.walrus.node.options.ListenerOptions;
import io.walrus.node.options.MachineSize;
import io.walrus.node.options.OptionRules;
import io.walrus.node.security.PortTls;
import io.walrus.text.HostPort;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.util.function.Function;
import java.util.stream.Stream;

/** One port of one listener, from its reservation until it is listened on. */
final class NodePort {
    /** The port cannot be bound. The message already names the options to change. */
    static final class Unavailable extends BindException {
        private static final long serialVersionUID = 1;

        Unavailable(String message, IOException cause) {
            super(message);
            initCause(cause);
        }
    }

    private static final System.Logger LOG = System.getLogger(NodePort.class.getName());

    private final ListenerOptions listener;
    private final ListenerOptions.Port options;
    private final PortTls tls;
    private final ReservedPort reserved;
    private final int number;

    /** Holds the port, which blocks. */
    NodePort(ListenerOptions listener, ListenerOptions.Port options, PortTls tls)
            throws Unavailable {
        this.listener = listener;
        this.options = options;
        this.tls = tls;
        try {
            this.reserved = ReservedPort.take(options.host(), options.number());
        } catch (IOException refused) {
            throw unavailable(options, refused);
        }
        this.number = reserved.number();
    }

    ListenerOptions.Port options() {
        return options;
    }

    int number() {
        return number;
    }

    /**
     * Returns the address to advertise, which may block. A Kafka client cannot connect to a
     * wildcard, so another address of the listener replaces it.
     */
    HostPort advertised() {
        String host = options.advertised().hostOr(options.host());
        if (options.isKafka()) {
            host =
                    Stream.of(host, listener.client().advertised().host(), listener.client().host())
                            .filter(name -> !name.isEmpty() && !OptionRules.isWildcard(name))
                            .findFirst()
                            .orElseGet(NodePort::hostName);
        }
        return new HostPort(host, options.advertised().portOr(number));
    }

    /** Kafka does the same for a listener without a host. */
    private static String hostName() {
        try {
            return InetAddress.getLocalHost().getCanonicalHostName();
        } catch (IOException unknown) {
            throw new IllegalStateException(
                    "cannot determine the address to advertise to Kafka clients; set it with --kafka-advertise (option kafkaAdvertise)",
                    unknown);
        }
    }

    /**
     * Listens on {@link MachineSize#eventLoops} event loops.
     *
     * @param deploy deploys one verticle that listens on the port
     */
    Future<Void> listen(Vertx vertx, Function<ListeningPort, Future<String>> deploy) {
        ListeningPort port = listeningPort();
        tls.whenChanged(
                changed ->
                        port.secure(changed)
                                .onFailure(failure -> keepsCertificate(options.label(), failure)));
        Future<Void> listening = release(vertx);
        for (int left = MachineSize.ofThisJvm().eventLoops(); left > 0; left--) {
            listening = listening.compose(before -> deploy.apply(port).mapEmpty());
        }
        return listening.recover(
                failure ->
                        Future.failedFuture(
                                failure instanceof IOException refused
                                        ? unavailable(options, refused)
                                        : failure));
    }

    /**
     * Ends the reservation, and returns the port for a server that closes before {@link #listen}.
     */
    Future<ListeningPort> borrow(Vertx vertx) {
        return release(vertx).map(released -> listeningPort());
    }

    private ListeningPort listeningPort() {
        return new ListeningPort(
                listener.name(), listener.logins(), options.host(), number, tls::forServer);
    }

    static void keepsCertificate(String port, Throwable failure) {
        LOG.log(
                System.Logger.Level.WARNING,
                "cannot load the new certificate, so the {0} continues to use the previous one: {1}",
                port,
                failure.getMessage());
    }

    /** Ends the reservation. It may be called again. */
    Future<Void> release(Vertx vertx) {
        return vertx.executeBlocking(
                () -> {
                    reserved.close();
                    return null;
                },
                false);
    }

    private static Unavailable unavailable(ListenerOptions.Port port, IOException refused) {
        String advice =
                port.listener().isEmpty()
                        ? StartFailure.portAdvice(port.protocol(), refused)
                        : "choose another host or " + port.numberSetting();
        return new Unavailable(
                "cannot listen %son %s: %s; %s"
                        .formatted(
                                port.isKafka() ? "for Kafka clients " : "",
                                HostPort.text(port.host(), port.number()),
                                refused.getMessage(),
                                advice),
                refused);
    }
}
