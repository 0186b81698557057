package io.walrus.node.adapter.tcp;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.walrus.node.security.PemFiles;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The progress by which both ports distinguish a steady reader from a stalled one. */
@Tag("slow")
final class NettyChannelTest {

    private static final int BUFFER_BYTES = 64 << 10;
    private static final int READ_BYTES = 256 << 10;
    private static final int REPLY_BYTES = 2 << 20;

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void stop() {
        await(vertx.close());
    }

    @Test
    void progressCountsEveryTlsRecordThatWasSentAndNoOthers(@TempDir Path dir) throws Exception {
        var pem = new PemFiles(dir);
        Promise<NettyChannel> accepted = Promise.promise();
        NetServer server =
                vertx.createNetServer(withTls(pem))
                        .connectHandler(socket -> accepted.complete(new NettyChannel(socket)));

        try (Socket reader = connect(await(server.listen(0, "127.0.0.1")), pem.crt("node"))) {
            NettyChannel channel = await(accepted.future());
            channel.runAfterReads(
                    () -> channel.send(List.of(ByteBuffer.allocate(REPLY_BYTES)), () -> {}));
            reader.getInputStream().skipNBytes(READ_BYTES);

            Promise<Long> progress = Promise.promise();
            channel.runAfterReads(() -> progress.complete(channel.bytesSentOfCurrentWrite()));
            assertThat(await(progress.future())).isBetween((long) READ_BYTES, REPLY_BYTES / 2L);
        }
    }

    @Test
    void tlsRecordsThatArriveTogetherBecomeOneReadUpToTheLimit(@TempDir Path dir) throws Exception {
        var pem = new PemFiles(dir);
        var written = new CompletableFuture<Void>();
        var ready = new CompletableFuture<Void>();
        List<Integer> reads = new CopyOnWriteArrayList<>();
        NetServer server = vertx.createNetServer(withTls(pem));
        server.connectHandler(
                socket -> {
                    var channel = new NettyChannel(socket);
                    channel.allowReadsOf(250);
                    socket.handler(read -> reads.add(read.length()));
                    // The event loop reads nothing until all records have been written.
                    channel.runAfterReads(
                            () -> {
                                ready.complete(null);
                                written.join();
                            });
                });

        try (Socket writer = connect(await(server.listen(0, "127.0.0.1")), pem.crt("node"))) {
            writer.setTcpNoDelay(true);
            ready.join();
            for (int i = 0; i < 3; i++) {
                writer.getOutputStream().write(new byte[100]);
            }
            written.complete(null);

            Awaitility.await().until(() -> reads.size() >= 2);
            assertThat(reads).containsExactly(200, 100);
        }
    }

    private static NetServerOptions withTls(PemFiles pem) throws Exception {
        pem.selfSigned("node");
        var keys =
                new PemKeyCertOptions()
                        .setCertPath(pem.crt("node").toString())
                        .setKeyPath(pem.key("node").toString());
        return new NetServerOptions()
                .setSsl(true)
                .setKeyCertOptions(keys)
                .setSendBufferSize(BUFFER_BYTES);
    }

    private Socket connect(NetServer server, Path certificate) throws Exception {
        var trust = new PemTrustOptions().addCertPath(certificate.toString());
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, trust.getTrustManagerFactory(vertx).getTrustManagers(), null);
        var socket = (SSLSocket) tls.getSocketFactory().createSocket();
        socket.setReceiveBufferSize(BUFFER_BYTES);
        socket.setSoTimeout(60_000);
        socket.connect(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), server.actualPort()));
        socket.startHandshake();
        return socket;
    }
}
