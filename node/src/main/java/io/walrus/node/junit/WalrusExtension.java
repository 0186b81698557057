package io.walrus.node.junit;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.client.WalrusClient;
import io.walrus.node.LocalCluster;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.commons.io.FileUtils;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * A JUnit 5 extension that runs real nodes in the test process. The nodes use free ports and a
 * temporary directory, which is deleted afterwards.
 *
 * <p>To run one node with the default options, annotate a test class or a test method:
 *
 * <pre>{@code
 * @ExtendWith(WalrusExtension.class)
 * class OrdersTest {
 *     @Test
 *     void ordersAreKept(WalrusClient client) { … }
 * }
 * }</pre>
 *
 * <p>To run several nodes or change their options, register the extension in a field:
 *
 * <pre>{@code
 * @RegisterExtension static final WalrusExtension WALRUS = WalrusExtension.nodes(3);
 *
 * @Test
 * void ordersAreKept(WalrusClient client) { … }
 * }</pre>
 *
 * <p>With a static field or an annotation on the class, all tests of the class and of its nested
 * classes share one cluster. With an instance field or an annotation on a method, each test gets
 * its own cluster. Tests that run in parallel must not share an instance field.
 *
 * <p>A test can also declare a parameter of type {@code WalrusExtension} to access the nodes and
 * their addresses. The nodes use the default fsync policy, {@code each}, unless you change it. If
 * the cluster does not start, the test fails with the cause.
 */
public final class WalrusExtension
        implements BeforeAllCallback,
                BeforeEachCallback,
                AfterEachCallback,
                AfterAllCallback,
                ParameterResolver {

    private static final long START_SECONDS_MAX = 90;
    private static final long STOP_SECONDS_MAX = 30;

    private final int size;
    private final Consumer<NodeOptions.Draft> change;

    /** Classes that are being tested, one within the other; 0 if each test has its own cluster. */
    private int classes;

    private Vertx vertx;
    private Path dir;
    private LocalCluster cluster;

    /**
     * Creates an extension that runs one node with the default options. {@code @ExtendWith} uses
     * this constructor.
     */
    public WalrusExtension() {
        this(1, draft -> {});
    }

    private WalrusExtension(int size, Consumer<NodeOptions.Draft> change) {
        this.size = size;
        this.change = change;
    }

    /**
     * Returns an extension that runs the given number of nodes with the default options. One node
     * is enough for most tests.
     */
    public static WalrusExtension nodes(int size) {
        return new WalrusExtension(size, draft -> {});
    }

    /**
     * Returns a copy of this extension that also applies the given changes to the options of every
     * node, for example {@code with(draft -> draft.segmentEntriesMax = 10)}.
     */
    public WalrusExtension with(Consumer<NodeOptions.Draft> further) {
        return new WalrusExtension(size, change.andThen(further));
    }

    /**
     * Returns a copy of this extension whose nodes also serve Kafka clients, on free ports. This
     * requires the dependency {@code io.walrus:walrus-node} with the classifier {@code kafka}.
     *
     * @see #kafkaBootstrapServers
     */
    public WalrusExtension withKafka() {
        return with(draft -> draft.kafkaPort = 0);
    }

    /** Returns an in-process client of node 1. It is closed when the cluster stops. */
    public WalrusClient client() {
        return node(1).client();
    }

    /** Returns the node with the given id. Ids start at 1. */
    public WalrusNode node(int id) {
        if (id < 1 || id > size) {
            throw new IllegalArgumentException(
                    "the node id must be between 1 and " + size + ", got " + id);
        }
        return running().nodes().get(id - 1);
    }

    /** Returns the nodes' client addresses in the form {@code host:port,host:port}. */
    public String addresses() {
        return running().addresses();
    }

    /**
     * Returns the value for a Kafka client's {@code bootstrap.servers}.
     *
     * @throws IllegalStateException unless the extension was created {@link #withKafka}
     */
    public String kafkaBootstrapServers() {
        return running().kafkaBootstrapServers();
    }

    /** Returns the Vert.x instance that the nodes run on. Tests may use it too. */
    public Vertx vertx() {
        running();
        return vertx;
    }

    private LocalCluster running() {
        if (cluster == null) {
            throw new IllegalStateException(
                    "the cluster is not running; use the extension only during a test, and check"
                            + " that its field is annotated with @RegisterExtension");
        }
        return cluster;
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        classes++;
        if (classes == 1) {
            start();
        }
    }

    @Override
    public void beforeEach(ExtensionContext context) throws IOException {
        if (classes == 0) {
            start();
        }
    }

    @Override
    public void afterEach(ExtensionContext context) throws IOException {
        if (classes == 0) {
            stop();
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        classes--;
        if (classes == 0) {
            stop();
        }
    }

    private void start() throws IOException {
        dir = Files.createTempDirectory("walrus-test-");
        vertx = Vertx.vertx();
        try {
            LocalCluster fresh = LocalCluster.create(vertx, dir, size, 0, change);
            await(fresh.start(), START_SECONDS_MAX);
            cluster = fresh;
        } catch (IOException | RuntimeException failed) {
            stop();
            throw failed;
        }
    }

    private void stop() throws IOException {
        try {
            if (cluster != null) {
                await(cluster.stop(), STOP_SECONDS_MAX);
            }
        } finally {
            cluster = null;
            await(vertx.close(), STOP_SECONDS_MAX);
            // JUnit ends a class whose start has failed once more; a missing directory is no error.
            FileUtils.deleteDirectory(dir.toFile());
        }
    }

    private static <T> T await(Future<T> future, long seconds) {
        return future.timeout(seconds, TimeUnit.SECONDS)
                .toCompletionStage()
                .toCompletableFuture()
                .join();
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == WalrusClient.class || type == WalrusExtension.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == WalrusClient.class ? client() : this;
    }
}
