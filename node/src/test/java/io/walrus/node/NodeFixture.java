package io.walrus.node;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.metadata.MetadataService;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.NodeMemory;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.awaitility.Awaitility;

/** A real node in this JVM, on free ports, for one test. */
public final class NodeFixture implements AutoCloseable {

    /** Three nodes that start on a busy machine have taken more than half a minute. */
    private static final long SECONDS_MAX = 120;

    private final Vertx vertx = Vertx.vertx();
    private final WalrusNode node;

    private NodeFixture(NodeOptions options) {
        node = WalrusNode.create(vertx, options);
    }

    public static NodeFixture start(Path dir, Consumer<NodeOptions.Draft> change) {
        NodeOptions options =
                NodeOptions.DEFAULTS.with(
                        draft -> {
                            draft.dataDir = dir.toString();
                            draft.clientPort = 0;
                            draft.raftPort = 0;
                            change.accept(draft);
                        });
        var fixture = new NodeFixture(options);
        try {
            await(fixture.node.start());
        } catch (RuntimeException failed) {
            await(fixture.vertx.close());
            throw failed;
        }
        return fixture;
    }

    public static NodeFixture start(Path dir) {
        return start(dir, draft -> {});
    }

    /**
     * Waits until each of the nodes counts all of them as live. Before that, a new segment can lack
     * a replica and be rolled over, which adds a segment that a test does not expect.
     */
    public static void awaitAllLive(List<WalrusNode> nodes) {
        Awaitility.await()
                .until(
                        () ->
                                nodes.stream()
                                        .allMatch(node -> node.liveNodes().size() == nodes.size()));
    }

    public WalrusNode node() {
        return node;
    }

    public RawClient connect() {
        return RawClient.connect(node.clientPort());
    }

    @Override
    public void close() {
        await(node.stop());
        await(vertx.close());
    }

    public static <T> T await(Future<T> future) {
        try {
            return future.toCompletionStage()
                    .toCompletableFuture()
                    .get(SECONDS_MAX, TimeUnit.SECONDS);
        } catch (java.util.concurrent.ExecutionException failed) {
            throw failed.getCause() instanceof RuntimeException cause
                    ? cause
                    : new IllegalStateException(failed.getCause());
        } catch (InterruptedException | java.util.concurrent.TimeoutException late) {
            throw new IllegalStateException(late);
        }
    }

    /** Stops a node without handing its topics over. */
    public static Future<Void> stopAtOnce(WalrusNode node) {
        return node.stopAtOnce();
    }

    /** Returns a started node's object store, which a test can {@link RemoteStore#wrap}. */
    public static RemoteStore remoteOf(WalrusNode node) {
        return node.store().remote();
    }

    public static SegmentStore storeOf(WalrusNode node) {
        return node.store();
    }

    public static MetadataService metadataOf(WalrusNode node) {
        return node.metadata();
    }

    public static NodeMemory memoryOf(WalrusNode node) {
        return node.memory();
    }

    /** Returns a page from a node's HTTP port. */
    public static String httpGet(WalrusNode node, String path) throws IOException {
        try (var in =
                URI.create("http://127.0.0.1:" + node.httpPort() + path).toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
