package io.walrus.node;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Three real nodes in this JVM, on free ports, for one test. Rebalancing is off unless the test
 * turns it on, because it moves leaders and adds segments at any time.
 */
public final class ThreeNodes implements AutoCloseable {

    /**
     * Copying, deleting and rolling over begin with a check, which a test should not wait long for.
     * Each check also asks the other nodes for their metrics, so a shorter interval is expensive.
     */
    private static final long MONITOR_MILLIS = 250;

    private final Vertx vertx = Vertx.vertx();
    private final Path dir;
    private final List<WalrusNode> nodes = new ArrayList<>();

    private ThreeNodes(Path dir) {
        this.dir = dir;
    }

    public static ThreeNodes start(Path dir, Consumer<NodeOptions.Draft> change) {
        var three = new ThreeNodes(dir);
        try {
            Consumer<NodeOptions.Draft> defaults =
                    draft -> {
                        draft.monitorMillis = MONITOR_MILLIS;
                        draft.rebalanceRate = 0;
                    };
            LocalCluster cluster =
                    LocalCluster.create(three.vertx, dir, 3, 0, defaults.andThen(change));
            NodeFixture.await(cluster.start());
            three.nodes.addAll(cluster.nodes());
            NodeFixture.awaitAllLive(three.nodes);
            return three;
        } catch (IOException refused) {
            three.close();
            throw new UncheckedIOException(refused);
        } catch (RuntimeException failed) {
            three.close();
            throw failed;
        }
    }

    public static ThreeNodes start(Path dir) {
        return start(dir, draft -> {});
    }

    public WalrusNode node(int id) {
        return nodes.get(id - 1);
    }

    public RawClient connect(int id) {
        return RawClient.connect(node(id).clientPort());
    }

    public void stop(int id) {
        NodeFixture.await(node(id).stop());
    }

    /** Starts the stopped node again, as another object on the same directory and ports. */
    public void startAgain(int id) {
        NodeFixture.await(startAgainQuietly(id));
    }

    /** Likewise, for a node that needs others to become ready. */
    public Future<WalrusNode> startAgainQuietly(int id) {
        nodes.set(id - 1, WalrusNode.create(vertx, node(id).options()));
        return node(id).start();
    }

    /** Stops the node without handing anything over. */
    public void stopAtOnce(int id) {
        NodeFixture.await(node(id).stopAtOnce());
    }

    /** Stops the node as a crash would, and removes all of its files. */
    public void wipe(int id) {
        NodeFixture.await(node(id).stopAtOnce());
        try (Stream<Path> all = Files.walk(dir.resolve("node" + id))) {
            for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    @Override
    public void close() {
        nodes.forEach(node -> NodeFixture.await(node.stopAtOnce()));
        NodeFixture.await(vertx.close());
    }
}
