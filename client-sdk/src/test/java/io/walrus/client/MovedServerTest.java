package io.walrus.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.dns.AddressResolverOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyWriter;
import io.walrus.protocol.RequestParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A client whose server's name comes to stand for another address. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs a second loopback address")
final class MovedServerTest {

    @TempDir private Path dir;

    private Vertx vertx;
    private NetServer first;
    private WalrusClientOptions options;

    @BeforeEach
    void start() throws IOException {
        nameLeadsTo("127.0.0.1");
        var resolver = new AddressResolverOptions().setHostsPath(dir.resolve("hosts").toString());
        vertx = Vertx.vertx(new VertxOptions().setAddressResolverOptions(resolver));
        first = listen("127.0.0.1", 0, 1);
        listen("127.0.0.2", first.actualPort(), 2);
        options = new WalrusClientOptions().setAddresses("walrus.test:" + first.actualPort());
    }

    @AfterEach
    void stop() {
        vertx.close().await();
    }

    @Test
    void nameIsResolvedAgainAlthoughTheApplicationsResolverKeepsIt() throws IOException {
        WalrusClient client = WalrusClient.create(vertx, options);
        assertThat(nodeOf(client)).isEqualTo(1);

        nameLeadsTo("127.0.0.2");
        first.close().await();

        // The first request may still be written to the connection that has just been closed.
        client.metrics().otherwiseEmpty().await();
        assertThat(nodeOf(client)).isEqualTo(2);
    }

    @Test
    void serverThatFailsTheCheckCountsAsUnreachable() throws IOException {
        options.setServerCheck(
                hello -> hello.getInteger("node") == 2 ? Optional.empty() : Optional.of("not 2"));
        WalrusClient hasty =
                WalrusClient.create(vertx, new WalrusClientOptions(options).setConnectRoundsMax(1));
        WalrusClient patient = WalrusClient.create(vertx, options);

        assertThatThrownBy(() -> nodeOf(hasty))
                .hasMessageContaining("not 2")
                .isInstanceOfSatisfying(
                        WalrusClientException.class,
                        refused -> assertThat(refused.mayHaveHappened()).isFalse());

        nameLeadsTo("127.0.0.2");
        assertThat(nodeOf(patient)).isEqualTo(2);
    }

    private static int nodeOf(WalrusClient client) {
        return client.send(new Command.Hello())
                .map(reply -> new JsonObject(((Reply.Json) reply).text()))
                .await()
                .getInteger("node");
    }

    private void nameLeadsTo(String ip) throws IOException {
        Files.writeString(dir.resolve("hosts"), ip + " walrus.test\n");
    }

    private NetServer listen(String ip, int port, int node) {
        return vertx.createNetServer()
                .connectHandler(socket -> serve(socket, node))
                .listen(port, ip)
                .await();
    }

    private static void serve(NetSocket socket, int node) {
        var parser = new RequestParser(1 << 10);
        var reply = new Reply.Json("{\"node\":" + node + "}");
        socket.handler(
                read -> {
                    Buffer replies = Buffer.buffer();
                    parser.parse(read).forEach(request -> ReplyWriter.append(replies, reply));
                    socket.write(replies);
                });
    }
}
