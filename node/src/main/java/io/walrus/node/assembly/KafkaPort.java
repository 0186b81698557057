package io.walrus.node.assembly;

import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.ServerSSLOptions;
import io.walrus.metadata.KafkaAddress;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.SetKafkaAddress;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.NodeOptions;
import io.walrus.node.adapter.spi.KafkaFrontEnd;
import io.walrus.node.adapter.spi.KafkaOptions;
import io.walrus.node.adapter.tcp.ProtocolOptions;
import io.walrus.node.assembly.options.Advertised;
import io.walrus.node.assembly.options.OptionRules;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.security.PortTls;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.Scheduler;
import io.walrus.text.HostPort;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Opens a node's Kafka port and publishes its address in the metadata. A node without that port
 * loads nothing of the listener, and only withdraws the address of an earlier run.
 *
 * <p>The lock orders the opening and the closing of the listener, which run on worker threads.
 */
public final class KafkaPort {

    /** The port cannot be bound. The message already names the options to change. */
    static final class Unavailable extends BindException {
        private static final long serialVersionUID = 1;

        Unavailable(String message) {
            super(message);
        }
    }

    private static final long PUBLISH_PAUSE_MILLIS = 1_000;

    private final Vertx vertx;
    private final NodeOptions options;
    private final Scheduler scheduler;
    private final String host;
    private final FailureLog publishing = new FailureLog(() -> "updating the Kafka address");

    private volatile @Nullable KafkaFrontEnd frontEnd;
    private volatile Future<?> prepared = Future.succeededFuture();
    private volatile @Nullable ReservedPort reserved;
    private volatile int port = NodeOptions.NO_PORT;
    private volatile @Nullable KafkaAddress advertised;
    private volatile boolean isClosed;

    KafkaPort(Vertx vertx, NodeOptions options, Scheduler scheduler) {
        this.vertx = vertx;
        this.options = options;
        this.scheduler = scheduler;
        this.host = options.kafkaHost().isEmpty() ? options.clientHost() : options.kafkaHost();
    }

    /** Fails if the listener is missing. Kafka's classes then load while the node starts. */
    Future<Void> load() {
        if (options.kafkaPort() == NodeOptions.NO_PORT) {
            return Future.succeededFuture();
        }
        return vertx.executeBlocking(KafkaFrontEnd::load, false)
                .onSuccess(
                        loaded -> {
                            frontEnd = loaded;
                            prepared = blocking(loaded::prepare);
                        })
                .mapEmpty();
    }

    /** Holds the port, so that a conflict is reported before the node joins its cluster. */
    Future<Void> reserve() {
        return frontEnd == null ? Future.succeededFuture() : blocking(this::take);
    }

    private void take() throws Unavailable {
        try {
            ReservedPort taken = ReservedPort.take(host, options.kafkaPort());
            reserved = taken;
            port = taken.number();
        } catch (IOException refused) {
            throw unavailable(refused);
        }
    }

    /**
     * Starts listening, and completes after the first attempt to publish the address.
     *
     * @param deploy deploys a listening verticle as a part of the node
     */
    Future<Void> open(
            KafkaFrontEnd.Node node, PortTls tls, Function<Deployable, Future<String>> deploy) {
        KafkaFrontEnd listener = frontEnd;
        if (listener == null) {
            publish(node.metadata(), node.self());
            return Future.succeededFuture();
        }
        Future<?> listening = prepared.compose(loaded -> blocking(() -> create(listener, node)));
        for (int i = 0; i < NodeWiring.listenersPerPort(); i++) {
            listening =
                    listening.compose(
                            before -> deploy.apply(listener.newVerticle(port, tls.forServer())));
        }
        return listening
                .recover(
                        failure ->
                                Future.failedFuture(
                                        failure instanceof IOException refused
                                                ? unavailable(refused)
                                                : failure))
                .compose(
                        all ->
                                Future.fromCompletionStage(
                                        publish(node.metadata(), node.self()),
                                        vertx.getOrCreateContext()));
    }

    private synchronized void create(KafkaFrontEnd listener, KafkaFrontEnd.Node node)
            throws IOException {
        if (isClosed) {
            throw new IllegalStateException("the node was stopped before it was ready");
        }
        KafkaAddress address = addressToAdvertise();
        listener.open(node, listenerOptions(), address);
        advertised = address;
        release();
    }

    /** A client cannot connect to a wildcard, so another address of the node replaces it. */
    private KafkaAddress addressToAdvertise() {
        Advertised given = Advertised.parse("kafka", options.kafkaAdvertise(), false);
        Optional<String> known =
                Stream.of(
                                given.host(),
                                host,
                                Advertised.parse("client", options.clientAdvertise(), true).host(),
                                options.clientHost())
                        .filter(name -> !name.isEmpty() && !OptionRules.isWildcard(name))
                        .findFirst();
        return new KafkaAddress(known.isPresent() ? known.get() : hostName(), given.portOr(port));
    }

    /** Kafka does the same for a listener without a host. */
    private static String hostName() {
        try {
            return InetAddress.getLocalHost().getCanonicalHostName();
        } catch (IOException unknown) {
            throw new IllegalStateException(
                    "cannot determine the address to advertise to Kafka clients; set it with"
                            + " --kafka-advertise (option kafkaAdvertise)",
                    unknown);
        }
    }

    private KafkaOptions listenerOptions() {
        ProtocolOptions limits = PartOptions.protocol(options);
        return new KafkaOptions(
                new ProtocolOptions(
                        host,
                        limits.frameBytesMax(),
                        limits.connectionsMax(),
                        limits.inFlightRequestsMax(),
                        limits.inFlightBytesMax(),
                        limits.idleMillis(),
                        limits.frameMillis(),
                        limits.slowReaderMillis()),
                options.rpcTimeoutMillis(),
                options.kafkaAutoCreate(),
                options.kafkaPartitions(),
                options.topicsMax(),
                options.segmentBytesMax(),
                (int) options.kafkaRebalanceDelayMillis());
    }

    /** Retries in the background until the metadata is right. It completes after one attempt. */
    private CompletionStage<Void> publish(MetadataService metadata, LeaseHolder self) {
        Optional<KafkaAddress> address = Optional.ofNullable(advertised);
        // Any such command raises the cluster's feature level, so it is proposed only if needed.
        if (isClosed || metadata.view().kafkaAddress(self.nodeId()).equals(address)) {
            return CompletableFuture.completedStage(null);
        }
        return Upgrades.propose(
                        metadata,
                        new SetKafkaAddress(self.nodeId(), self.storeId(), self.boot(), address))
                .thenAccept(
                        outcome -> {
                            if (outcome.isApplied()) {
                                publishing.succeeded();
                            } else if (!isClosed) {
                                publishing.failed(explain(outcome));
                                scheduler.schedule(
                                        PUBLISH_PAUSE_MILLIS, () -> publish(metadata, self));
                            }
                        });
    }

    private static String explain(Outcome outcome) {
        if (!(outcome instanceof Outcome.Refused refused)) {
            return "the cluster did not answer in time";
        }
        return refused.code() == RefusalCode.NODE_TOO_OLD
                ? "Kafka clients must wait until every node is upgraded (%s)"
                        .formatted(refused.message())
                : refused.message();
    }

    Future<Void> secure(ServerSSLOptions changed) {
        KafkaFrontEnd listener = frontEnd;
        return listener == null ? Future.succeededFuture() : listener.secure(changed);
    }

    /** Call it after the verticles have stopped. */
    Future<Void> close() {
        isClosed = true;
        KafkaFrontEnd listener = frontEnd;
        return listener == null
                ? Future.succeededFuture()
                : prepared.otherwiseEmpty().compose(loaded -> blocking(() -> close(listener)));
    }

    private synchronized void close(KafkaFrontEnd listener) throws IOException {
        release();
        listener.close();
    }

    public int port() {
        return port;
    }

    public String advertised() {
        KafkaAddress address = advertised;
        if (address == null) {
            throw new IllegalStateException(
                    options.kafkaPort() == NodeOptions.NO_PORT
                            ? "node %d has no Kafka port; set the option kafkaPort, or 0 for a free port"
                                    .formatted(options.nodeId())
                            : "the Kafka address is known only after start() has completed");
        }
        return HostPort.text(address.host(), address.port());
    }

    private void release() throws IOException {
        ReservedPort held = reserved;
        if (held != null) {
            held.close();
        }
    }

    private Unavailable unavailable(IOException refused) {
        return new Unavailable(
                "cannot listen for Kafka clients on %s: %s; %s"
                        .formatted(
                                HostPort.text(host, options.kafkaPort()),
                                refused.getMessage(),
                                StartFailure.portAdvice("kafka", refused)));
    }

    private Future<Void> blocking(Step step) {
        return vertx.executeBlocking(
                () -> {
                    step.run();
                    return null;
                },
                false);
    }

    private interface Step {
        void run() throws IOException;
    }
}
