package io.walrus.node.operation.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.node.CliResult;
import io.walrus.node.LocalCluster;
import io.walrus.node.NodeFixture;
import io.walrus.node.NodeOptions;
import io.walrus.node.RawClient;
import io.walrus.node.WalrusNode;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Nodes in this process, with the means to change them at a chosen point of a backup or restore.
 */
public final class BackupCluster implements AutoCloseable {

    private final Vertx vertx = Vertx.vertx();
    private final LocalCluster cluster;
    private final RawClient wire;

    public BackupCluster(Path dir, int size) throws IOException {
        this(dir, size, draft -> {});
    }

    public BackupCluster(Path dir, int size, Consumer<NodeOptions.Draft> change)
            throws IOException {
        // Rebalancing would add segments at any time.
        Consumer<NodeOptions.Draft> defaults = draft -> draft.rebalanceRate = 0;
        cluster = join(LocalCluster.create(vertx, dir, size, 0, defaults.andThen(change)).start());
        NodeFixture.awaitAllLive(cluster.nodes());
        wire = RawClient.connect(node(1).clientPort());
    }

    public WalrusNode node(int id) {
        return cluster.nodes().get(id - 1);
    }

    void stop(int id) {
        join(NodeFixture.stopAtOnce(node(id)));
    }

    /** Returns the reply of node 1, and asks again while a leader is missing. */
    public synchronized String ask(String request) {
        return await().pollDelay(Duration.ZERO)
                .pollInSameThread()
                .atMost(Duration.ofSeconds(90))
                .until(() -> wire.ask(request), reply -> !reply.startsWith("ERR NO_LEADER"));
    }

    public void run(String... requests) {
        for (String request : requests) {
            assertThat(ask(request)).as(request).doesNotStartWith("ERR");
        }
    }

    public CliResult cli(String line) {
        return CliResult.of("127.0.0.1:" + node(1).clientPort(), line + " --timeout 60s", "");
    }

    /** Runs a command, and an action just before the first request that contains the text. */
    public CliResult cli(String line, String text, Runnable action) throws IOException {
        var isDue = new AtomicBoolean(true);
        return cli(
                line,
                request -> {
                    if (request.contains(text) && isDue.getAndSet(false)) {
                        action.run();
                    }
                    return request;
                });
    }

    /** Runs a command through a proxy that may replace each request. */
    public CliResult cli(String line, UnaryOperator<String> change) throws IOException {
        return cli(line, change, UnaryOperator.identity());
    }

    /** Likewise, but the proxy may also replace each reply. */
    CliResult cli(String line, UnaryOperator<String> change, UnaryOperator<String> changeReply)
            throws IOException {
        try (var proxy = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            new Thread(() -> accept(proxy, change, changeReply)).start();
            return CliResult.of("127.0.0.1:" + proxy.getLocalPort(), line + " --timeout 60s", "");
        }
    }

    private void accept(
            ServerSocket proxy, UnaryOperator<String> change, UnaryOperator<String> changeReply) {
        try {
            while (true) {
                Socket client = proxy.accept();
                new Thread(() -> relay(client, change, changeReply)).start();
            }
        } catch (IOException closed) {
            // The command has ended.
        }
    }

    private void relay(
            Socket client, UnaryOperator<String> change, UnaryOperator<String> changeReply) {
        try (client;
                RawClient server = RawClient.connect(node(1).clientPort())) {
            var in = new DataInputStream(client.getInputStream());
            while (true) {
                var request =
                        new String(
                                in.readNBytes(Integer.reverseBytes(in.readInt())),
                                StandardCharsets.ISO_8859_1);
                server.sendBytes(
                        RawClient.frame(
                                change.apply(request).getBytes(StandardCharsets.ISO_8859_1)));
                String reply =
                        changeReply.apply(
                                new String(server.receiveBytes(), StandardCharsets.ISO_8859_1));
                client.getOutputStream()
                        .write(RawClient.frame(reply.getBytes(StandardCharsets.ISO_8859_1)));
            }
        } catch (IOException closed) {
            // The command has ended.
        }
    }

    static <T> T join(Future<T> future) {
        return future.timeout(90, TimeUnit.SECONDS)
                .toCompletionStage()
                .toCompletableFuture()
                .join();
    }

    @Override
    public void close() {
        wire.close();
        join(cluster.stop());
        join(vertx.close());
    }
}
