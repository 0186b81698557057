package io.walrus.node.adapter.kafka;

import io.vertx.core.Deployable;
import io.walrus.metadata.KafkaAddress;
import io.walrus.node.adapter.kafka.admin.AdminApis;
import io.walrus.node.adapter.kafka.api.Brokers;
import io.walrus.node.adapter.kafka.api.Codecs;
import io.walrus.node.adapter.kafka.api.KafkaApi;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.adapter.kafka.data.DataApis;
import io.walrus.node.adapter.kafka.group.GroupApis;
import io.walrus.node.adapter.kafka.group.GroupThread;
import io.walrus.node.adapter.kafka.transaction.TransactionApis;
import io.walrus.node.adapter.spi.KafkaFrontEnd;
import io.walrus.node.adapter.spi.KafkaOptions;
import io.walrus.node.adapter.tcp.ListeningPort;
import java.io.IOException;
import java.io.InputStream;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;
import org.jspecify.annotations.Nullable;

/**
 * Creates the handlers of all APIs, and the verticles that bring requests to them.
 *
 * <p>A batch waits for memory before it is decompressed, and the later requests of its connection
 * wait with it. While memory for replies is short, a Fetch may return less than {@code
 * fetch.min.bytes}, and other replies of more than 4 KiB wait.
 */
public final class KafkaListener implements KafkaFrontEnd {

    private static final System.Logger LOG = System.getLogger(KafkaListener.class.getName());

    /** The version in the root POM. */
    private static final String KAFKA_VERSION = "4.4.0";

    private final Deque<Runnable> closers = new ConcurrentLinkedDeque<>();
    private volatile KafkaVerticle.@Nullable Shared shared;
    private volatile @Nullable DataApis data;
    private volatile boolean isStopping;

    /** Fails unless it runs with the classes of Kafka that it was compiled against. */
    public KafkaListener() throws IOException {
        Objects.requireNonNull(GroupCoordinatorShard.class);
        boolean isRelocated = !ApiKeys.class.getName().startsWith("org.apache.");
        if (!isRelocated && !KAFKA_VERSION.equals(versionOnClassPath())) {
            throw new IllegalStateException("expected the classes of Kafka " + KAFKA_VERSION);
        }
    }

    private static @Nullable String versionOnClassPath() throws IOException {
        var properties = new Properties();
        try (InputStream in =
                ApiKeys.class.getResourceAsStream("/kafka/kafka-version.properties")) {
            if (in != null) {
                properties.load(in);
            }
        }
        return properties.getProperty("version");
    }

    @Override
    public void prepare() {
        Objects.requireNonNull(ApiKeys.PRODUCE);
        Objects.requireNonNull(Errors.NONE);
        // This class adds a shutdown hook, which would fail in a node that is already stopping.
        Objects.requireNonNull(KafkaYammerMetrics.INSTANCE);
        Codecs.advice().ifPresent(advice -> LOG.log(System.Logger.Level.WARNING, advice));
    }

    @Override
    public void open(Node node, KafkaOptions options, Map<String, KafkaAddress> advertised) {
        var groupThread = new GroupThread();
        closers.push(groupThread::close);
        open(node, options, advertised, groupThread, new SecureRandom());
    }

    /** Returns what the connections of the node share. */
    KafkaVerticle.Shared open(
            Node node,
            KafkaOptions options,
            Map<String, KafkaAddress> advertised,
            Executor groupThread,
            RandomGenerator random) {
        var topics = new KafkaTopics(node.metadata());
        closers.push(topics::close);
        var brokers = new HashMap<String, Brokers>();
        advertised.forEach(
                (listener, address) ->
                        brokers.put(
                                listener,
                                new Brokers(
                                        node.self().nodeId(),
                                        listener,
                                        address,
                                        node.liveNodes(),
                                        node.sickNodes(),
                                        node.leaselessNanos(),
                                        node.scheduler()::currentTimeMillis)));
        var services =
                new KafkaServices(
                        node.self(),
                        node.plane(),
                        node.metadata(),
                        node.liveNodes(),
                        node.sickNodes(),
                        node.scheduler(),
                        node.memory(),
                        node.gate(),
                        node.raft(),
                        node.directory(),
                        options,
                        topics,
                        Map.copyOf(brokers),
                        groupThread,
                        random);
        List<KafkaApi> apis = new ArrayList<>(new AdminApis(services).apis());
        var dataApis = new DataApis(services);
        data = dataApis;
        apis.addAll(dataApis.apis());
        var groups = new GroupApis(services);
        closers.push(groups::close);
        apis.addAll(groups.apis());
        apis.addAll(new TransactionApis(services).apis());
        var opened =
                new KafkaVerticle.Shared(
                        new ApiTable(apis, () -> node.metadata().view().featureLevel()),
                        node.metadata()::view,
                        options.connections(),
                        options.rpcTimeoutMillis(),
                        node.memory(),
                        node.access(),
                        node.quotas(),
                        node.connections(),
                        node.scheduler(),
                        new ConnectionLog(node.scheduler()::nanoTime),
                        new Outages(
                                () -> node.metadata().view().nodes().keySet(),
                                node.liveNodes(),
                                node.scheduler()::nanoTime),
                        listener ->
                                Objects.requireNonNull(brokers.get(listener))
                                        .state(node.metadata().view()),
                        () -> isStopping);
        shared = opened;
        return opened;
    }

    @Override
    public Deployable newVerticle(ListeningPort port) {
        return new KafkaVerticle(Objects.requireNonNull(shared), port);
    }

    @Override
    public CompletionStage<?> dismissProducers() {
        isStopping = true;
        DataApis opened = data;
        return opened == null ? CompletableFuture.completedStage(null) : opened.dismissProducers();
    }

    @Override
    public CompletionStage<?> closeShareSessions() {
        DataApis opened = data;
        return opened == null
                ? CompletableFuture.completedStage(null)
                : opened.closeShareSessions();
    }

    @Override
    public void close() {
        Runnable next;
        while ((next = closers.poll()) != null) {
            next.run();
        }
    }

    @Override
    public void exercise(int port, String token, String topic, IntPredicate goesOn)
            throws IOException {
        KafkaWarmUp.run(port, token, topic, goesOn);
    }
}
