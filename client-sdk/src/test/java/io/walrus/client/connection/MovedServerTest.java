package io.walrus.client.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.util.NetUtil;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.datagram.DatagramPacket;
import io.vertx.core.datagram.DatagramSocket;
import io.vertx.core.dns.AddressResolverOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.common.ServerAddress;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyWriter;
import io.walrus.protocol.Request;
import io.walrus.protocol.RequestParser;
import io.walrus.scripted.ScriptedServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A client whose server's name comes to stand for another address, or stands for several. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs a second loopback address")
final class MovedServerTest {

    @TempDir private Path dir;

    private final Vertx dnsVertx = Vertx.vertx();
    private volatile List<String> dnsRecords = List.of();
    private Vertx vertx;
    private NetServer first;
    private WalrusClientOptions options;

    @BeforeEach
    void start() throws IOException {
        nameLeadsTo("127.0.0.1");
        var resolver = new AddressResolverOptions().setHostsPath(dir.resolve("hosts").toString());
        DatagramSocket dns = dnsVertx.createDatagramSocket();
        dns.handler(query -> answerDns(dns, query)).listen(0, "127.0.0.1").await();
        resolver.addServer("127.0.0.1:" + dns.localAddress().port()).setSearchDomains(List.of());
        vertx = Vertx.vertx(new VertxOptions().setAddressResolverOptions(resolver));
        first = listen("127.0.0.1", 0, 1);
        listen("127.0.0.2", first.actualPort(), 2);
        options = new WalrusClientOptions().setAddresses("walrus.test:" + first.actualPort());
    }

    @AfterEach
    void stop() {
        vertx.close().await();
        dnsVertx.close().await();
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

    @Test
    void oneRoundTriesEveryAddressOfAName() throws IOException {
        dnsAnswers("127.0.0.1", "127.0.0.2");
        first.close().await();

        assertThat(nodeOf(WalrusClient.create(vertx, options.setConnectRoundsMax(1)))).isEqualTo(2);
    }

    @Test
    void addressThatHangsUpIsSkipped() throws IOException {
        vertx.createNetServer()
                .connectHandler(socket -> socket.handler(read -> socket.close()))
                .listen(first.actualPort(), "127.0.0.3")
                .await();
        dnsAnswers("127.0.0.3", "127.0.0.2");
        WalrusClient client = WalrusClient.create(vertx, options);

        assertThat(nodeOf(client)).isEqualTo(2);
    }

    @Test
    void sickNodeOfANameGetsNoRequestUnlessNoOtherServes() throws IOException {
        vertx.createNetServer()
                .connectHandler(socket -> serve(socket, "{\"node\":3,\"sick\":true}"))
                .listen(first.actualPort(), "127.0.0.3")
                .await();
        dnsAnswers("127.0.0.3", "127.0.0.1");
        assertThat(nodeOf(WalrusClient.create(vertx, options))).isEqualTo(1);

        first.close().await();
        assertThat(nodeOf(WalrusClient.create(vertx, options))).isEqualTo(3);
    }

    @Test
    void unreachableAddressDoesNotHideWhyAnotherWasRejected() throws IOException {
        dnsAnswers("127.0.0.2", "127.0.0.1");
        first.close().await();
        options.setConnectRoundsMax(1).setServerCheck(hello -> Optional.of("wrong cluster"));

        assertThatThrownBy(() -> nodeOf(WalrusClient.create(vertx, options)))
                .hasMessageContaining("wrong cluster");
    }

    @Test
    void everyAddressKeepsTheNameThatTlsVerifies() throws IOException {
        dnsAnswers("127.0.0.1", "127.0.0.2");

        assertThat(
                        new HostLookups(vertx)
                                .resolve(ServerAddress.parse(options.getAddresses().get(0)))
                                .await())
                .extracting(address -> address.hostName() + " " + address.hostAddress())
                .containsExactly("walrus.test 127.0.0.1", "walrus.test 127.0.0.2");
    }

    @Test
    void waitingReaderLeavesASilentAddressForAnotherOfTheSameName() throws IOException {
        try (var serving = ScriptedServer.answering(vertx, MovedServerTest::answerWithLease)) {
            var hasGreeted = new AtomicBoolean();
            vertx.createNetServer()
                    .connectHandler(socket -> greetOnce(socket, hasGreeted))
                    .listen(serving.port(), "127.0.0.3")
                    .await();
            dnsAnswers("127.0.0.3", "127.0.0.1");
            options.setAddresses("walrus.test:" + serving.port()).setRequestTimeoutMillis(500);

            var wait = new Command.Wait("t", 1, 0, 15_000);
            assertThat(WalrusClient.create(vertx, options).send(wait).await())
                    .isEqualTo(Reply.ok());
        }
    }

    private static void greetOnce(NetSocket socket, AtomicBoolean hasGreeted) {
        Buffer hello = Buffer.buffer();
        ReplyWriter.append(hello, ScriptedServer.OLD_HELLO);
        socket.handler(
                read -> {
                    if (!hasGreeted.getAndSet(true)) {
                        socket.write(hello);
                    }
                });
    }

    private static Reply answerWithLease(Request request) {
        return request instanceof Command.Hello
                ? new Reply.Json("{\"lease_expired_millis\":0}")
                : Reply.ok();
    }

    /** Vert.x takes only one address from the hosts file, so several need a DNS server. */
    private void dnsAnswers(String... ips) throws IOException {
        Files.writeString(dir.resolve("hosts"), "");
        dnsRecords = List.of(ips);
    }

    private void answerDns(DatagramSocket dns, DatagramPacket query) {
        int headerBytes = 12;
        Buffer asked = query.data();
        int nameEnd = headerBytes;
        while (asked.getByte(nameEnd) != 0) {
            nameEnd++;
        }
        boolean wantsIpv4 = asked.getShort(nameEnd + 1) == 1;
        List<String> ips = wantsIpv4 ? dnsRecords : List.of();
        // A reply repeats the header and the question, with its own flags and counts.
        Buffer reply =
                asked.getBuffer(0, nameEnd + 5)
                        .setUnsignedShort(2, 0x8180)
                        .setUnsignedShort(6, ips.size())
                        .setInt(8, 0);
        for (String ip : ips) {
            // A record has the question's name, type and class, a lifetime, and four bytes.
            reply.appendBuffer(asked.getBuffer(headerBytes, nameEnd + 5))
                    .appendInt(60)
                    .appendUnsignedShort(4)
                    .appendBytes(NetUtil.createByteArrayFromIpAddressString(ip));
        }
        dns.send(reply, query.sender().port(), query.sender().host());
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
                .connectHandler(socket -> serve(socket, "{\"node\":" + node + "}"))
                .listen(port, ip)
                .await();
    }

    private static void serve(NetSocket socket, String json) {
        var parser = new RequestParser(1 << 10);
        var reply = new Reply.Json(json);
        socket.handler(
                read -> {
                    Buffer replies = Buffer.buffer();
                    parser.parse(read).forEach(request -> ReplyWriter.append(replies, reply));
                    socket.write(replies);
                });
    }
}
