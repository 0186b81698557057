package io.walrus.metadata.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import io.vertx.core.AsyncResult;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.ServerSSLOptions;
import io.walrus.metadata.raft.Members;
import io.walrus.metadata.raft.replication.MemberThreads;
import io.walrus.testing.Effort;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import jdk.net.ExtendedSocketOptions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The metadata port: who may speak on it, and what becomes of a call when the other side does not.
 */
@Tag("slow")
final class PortTest {

    /** For what is to come: a busy machine makes a test slow, and never red. */
    private static final int WAIT_MILLIS = 60_000;

    private static final int ROUNDS = Effort.of(5, 20);

    private final Vertx vertx = Vertx.vertx();
    private final List<MemberThreads> threads = new ArrayList<>();
    private final List<MemberPort> ports = new ArrayList<>();
    private final List<String> refusedCallers = new CopyOnWriteArrayList<>();
    private final Map<String, MemberPolicy.Access> accesses = new ConcurrentHashMap<>();
    private final List<String> foreignMembers = new CopyOnWriteArrayList<>();
    private MemberPort server;
    private String address;

    @BeforeEach
    void open() {
        server = port("one", "c", "secret");
        server.handle("echo", call -> call.reply("echo", call.body()));
        server.handle("silent", call -> {});
        server.handle("broken", call -> call.fail("no luck"));
        server.handle(PortNames.CLUSTER, call -> call.reply("cluster", new byte[] {1}));
        address = "127.0.0.1:" + Members.await(server.listen("127.0.0.1", 0).toCompletionStage());
    }

    @AfterEach
    void close() throws InterruptedException {
        ports.forEach(port -> Members.await(port.close().toCompletionStage()));
        for (MemberThreads one : threads) {
            one.close();
        }
        Members.await(vertx.close().toCompletionStage());
    }

    @Test
    void memberGetsItsAnswersInAnyNumber() throws Exception {
        MemberPort client = port("two", "c", "secret");
        List<CompletableFuture<PortFrame>> answers = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            answers.add(client.call(address, "echo", bytes("call " + i), WAIT_MILLIS));
        }
        for (int i = 0; i < 500; i++) {
            assertThat(answers.get(i).get().text()).isEqualTo("call " + i);
        }
    }

    @Test
    void bigMessagePasses() throws Exception {
        byte[] big = new byte[3 << 20];
        big[big.length - 1] = 7;
        PortFrame answer = port("two", "c", "secret").call(address, "echo", big, WAIT_MILLIS).get();
        assertThat(answer.body()).isEqualTo(big);
    }

    /** The side that is called speaks first, and may do so before the caller's thread looks. */
    @Test
    void whatIsSaidFirstIsHeardOnEveryConnection() throws Exception {
        // A few at a time: on a busy machine all at once take longer than a hello may take.
        for (int round = 0; round < ROUNDS; round++) {
            List<CompletableFuture<PortFrame>> answers = new ArrayList<>();
            for (int i = 0; i < 10; i++) {
                MemberPort client = port("two", "c", "secret");
                answers.add(client.call(address, "echo", bytes("call " + i), WAIT_MILLIS));
            }
            for (int i = 0; i < 10; i++) {
                assertThat(answers.get(i).get().text()).isEqualTo("call " + i);
            }
        }
    }

    /**
     * A link may be about to connect while its port closes: it is told, and the log has no trace.
     */
    @Test
    void whoConnectsBehindTheCloseIsToldThatItFailed() throws Exception {
        MemberPort closed = port("two", "c", "secret");
        Members.await(closed.close().toCompletionStage());
        var told = new CompletableFuture<AsyncResult<NetSocket>>();

        closed.connect(1, "127.0.0.1", told::complete);

        assertThat(told.get(WAIT_MILLIS, TimeUnit.MILLISECONDS).failed()).isTrue();
    }

    @Test
    void idleConnectionIsProbed() throws Exception {
        NetServer silent = vertx.createNetServer().connectHandler(socket -> {});
        int port = silent.listen(0, "127.0.0.1").await().actualPort();
        var opened = new CompletableFuture<AsyncResult<NetSocket>>();

        server.connect(port, "127.0.0.1", opened::complete);

        ChannelConfig config =
                ((NetSocketInternal) opened.get().result())
                        .channelHandlerContext()
                        .channel()
                        .config();
        assertThat(config.getOption(ChannelOption.SO_KEEPALIVE)).isTrue();
        assertThat(config.getOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE)))
                .isLessThanOrEqualTo(30);
        silent.close().await();
    }

    @Test
    void wrongSecretIsRefusedBeforeAnythingIsHeard() {
        assertFails(port("two", "c", "other"), "echo", PortException.Kind.NOT_SENT, "secret");
        assertThat(refusedCallers).contains("127.0.0.1");
    }

    @Test
    void memberOfAnotherClusterIsRefused() {
        accesses.put("two", MemberPolicy.Access.STRANGER);
        assertFails(port("two", "d", "secret"), "echo", PortException.Kind.NOT_SENT, "cluster");
    }

    @Test
    void onlyAProvedMemberOfAnotherClusterIsToldOf() {
        accesses.put("two", MemberPolicy.Access.STRANGER);
        assertFails(port("two", "e", "other"), "echo", PortException.Kind.NOT_SENT, "secret");
        assertFails(port("two", "", "secret"), "echo", PortException.Kind.NOT_SENT, "cluster");
        assertThat(foreignMembers).isEmpty();
        assertFails(port("two", "d", "secret"), "echo", PortException.Kind.NOT_SENT, "cluster");
        assertThat(foreignMembers).containsExactly("d");
    }

    @Test
    void guestMayOnlyAskToBeLetIn() throws Exception {
        accesses.put("two", MemberPolicy.Access.GUEST);
        MemberPort guest = port("two", "", "secret");
        assertFails(guest, "echo", PortException.Kind.FAILED, "only members");
        assertThat(guest.call(address, PortNames.CLUSTER, new byte[0], WAIT_MILLIS).get().body())
                .hasSize(1);
    }

    @Test
    void memberThatWasReplacedLosesItsVoiceOnAnOpenConnection() throws Exception {
        MemberPort client = port("two", "c", "secret");
        client.call(address, "echo", bytes("x"), WAIT_MILLIS).get();
        accesses.put("two", MemberPolicy.Access.GUEST);
        assertFails(client, "echo", PortException.Kind.FAILED, "only members");
    }

    @Test
    void callerChecksWhoAnswersToo() {
        accesses.put("one", MemberPolicy.Access.GUEST);
        assertFails(
                port("two", "c", "secret"), "echo", PortException.Kind.NOT_SENT, "not a member");
    }

    @Test
    void callWithoutAnswerMayHaveHappened() throws Exception {
        MemberPort client = port("two", "c", "secret");
        client.call(address, "echo", bytes("the connection is there"), WAIT_MILLIS).get();
        assertThatThrownBy(() -> client.call(address, "silent", bytes("x"), 100).get())
                .cause()
                .isInstanceOfSatisfying(
                        PortException.class,
                        failure -> assertThat(failure.mayHaveHappened()).isTrue());
    }

    @Test
    void failureAndUnknownNameAreAnswers() {
        MemberPort client = port("two", "c", "secret");
        assertFails(client, "broken", PortException.Kind.FAILED, "no luck");
        assertFails(client, "never heard", PortException.Kind.FAILED, "no handler");
    }

    @Test
    void nobodyThereMeansNotSentAndComesBackWhenSomebodyIs() throws Exception {
        MemberPort client = port("two", "c", "secret");
        Members.await(server.close().toCompletionStage());
        assertFails(client, "echo", PortException.Kind.NOT_SENT, "");
        int port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
        MemberPort again = port("one", "c", "secret");
        again.handle("echo", call -> call.reply("echo", call.body()));
        Members.await(again.listen("127.0.0.1", port).toCompletionStage());
        Members.eventually(() -> answers(client));
    }

    @Test
    void oversizeLengthClosesTheConnectionBeforeAnythingIsAllocated() throws IOException {
        assertThat(refusalOf(new byte[] {0x7f, 0, 0, 0, 1, 2, 3})).contains("expected a message");
    }

    @Test
    void helloWithoutAProofIsRefusedInWords() throws IOException {
        String hello =
                "{\"v\":1,\"hello\":{\"clusterId\":\"c\",\"nodeId\":2,\"storeId\":\"s\","
                        + "\"raftAddress\":\"h:1\",\"challenge\":\"x\",\"proof\":null}}";
        var frame = new PortFrame(PortFrame.REQUEST, 1, PortNames.HELLO, bytes(hello));
        assertThat(refusalOf(frame.encoded().getBytes())).contains("malformed message", "proof");
    }

    @Test
    void portTellsWhileSomebodyHasNotSaidWhoHeIs() throws IOException {
        assertThat(server.isGreeting()).isFalse();
        try (Socket silent = connected()) {
            Members.eventually(() -> silent.isConnected() && server.isGreeting());
        }
        Members.eventually(() -> !server.isGreeting());
    }

    private Socket connected() throws IOException {
        int port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
        return new Socket(InetAddress.getLoopbackAddress(), port);
    }

    /** What the port says to somebody who says that first, before it closes the connection. */
    private String refusalOf(byte[] said) throws IOException {
        try (Socket socket = connected()) {
            socket.setSoTimeout(WAIT_MILLIS);
            socket.getOutputStream().write(said);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            in.skipNBytes(in.readInt());
            byte[] refusal = new byte[in.readInt()];
            in.readFully(refusal);
            assertThat(refusal[0]).isEqualTo(PortFrame.FAILURE);
            assertThat(in.read()).isEqualTo(-1);
            return new String(refusal, StandardCharsets.US_ASCII);
        }
    }

    @Test
    void portThatRequiresTlsAcceptsNothingElseInPlainText() throws IOException {
        var tls = new PortSecurity.Tls(ServerSSLOptions::new, ClientSSLOptions::new, true);
        MemberPort strict = port("strict", "c", new PortSecurity("secret", Optional.of(tls)));
        address = "127.0.0.1:" + Members.await(strict.listen("127.0.0.1", 0).toCompletionStage());
        Buffer hello = new PortFrame(PortFrame.REQUEST, 0, PortNames.HELLO, bytes("{}")).encoded();
        Buffer startTls = new PortFrame(PortFrame.REQUEST, 0, PortNames.TLS, new byte[0]).encoded();

        assertThat(refusalOf(hello.getBytes())).contains("accepts only TLS", "--raft-tls");
        assertThat(refusalOf(startTls.appendBuffer(hello).getBytes()))
                .contains("expected a single request to start TLS");
    }

    @Test
    void framesComeOutWholeHoweverTheyAreCut() {
        Buffer bytes = Buffer.buffer();
        for (int i = 0; i < 10; i++) {
            bytes.appendBuffer(
                    new PortFrame(PortFrame.REPLY, i, "name" + i, new byte[i]).encoded());
        }
        for (int chunk : new int[] {1, 3, 7, 1000}) {
            PortFrame.Parser parser = new PortFrame.Parser();
            List<PortFrame> frames = new ArrayList<>();
            for (int at = 0; at < bytes.length(); at += chunk) {
                parser.add(bytes.getBuffer(at, Math.min(bytes.length(), at + chunk)));
                PortFrame next = parser.next(1000);
                while (next != null) {
                    frames.add(next);
                    next = parser.next(1000);
                }
            }
            assertThat(frames).hasSize(10);
            assertThat(frames.get(9).name()).isEqualTo("name9");
            assertThat(frames.get(9).body()).hasSize(9);
        }
        PortFrame.Parser parser = new PortFrame.Parser();
        parser.add(Buffer.buffer().appendInt(2000));
        assertThatThrownBy(() -> parser.next(1000)).hasMessageContaining("2000");
    }

    @Test
    void proofOfOneSideIsNoneOfTheOtherAndOfNoOtherChallenge() {
        Hello.Self self = new Hello.Self("c", 1, "s", "h:1");
        Hello hello = Hello.from(Hello.Side.CALLER, self, "mine", "theirs", "secret");
        assertThat(hello.isProved(Hello.Side.CALLER, "theirs", "secret")).isTrue();
        assertThat(hello.isProved(Hello.Side.CALLED, "theirs", "secret")).isFalse();
        assertThat(hello.isProved(Hello.Side.CALLER, "another", "secret")).isFalse();
        assertThat(hello.isProved(Hello.Side.CALLER, "theirs", "guess")).isFalse();
        Hello forged = new Hello("c", 2, "s", "h:1", hello.challenge(), hello.proof());
        assertThat(forged.isProved(Hello.Side.CALLER, "theirs", "secret")).isFalse();
    }

    private boolean answers(MemberPort client) throws InterruptedException {
        try {
            client.call(address, "echo", bytes("x"), 1_000).get();
            return true;
        } catch (ExecutionException e) {
            return false;
        }
    }

    private void assertFails(MemberPort client, String name, PortException.Kind kind, String says) {
        assertThatThrownBy(() -> client.call(address, name, bytes("x"), WAIT_MILLIS).get())
                .cause()
                .isInstanceOfSatisfying(
                        PortException.class,
                        failure -> {
                            assertThat(failure.kind()).isEqualTo(kind);
                            assertThat(failure.getMessage()).contains(says);
                        });
    }

    private MemberPort port(String storeId, String clusterId, String secret) {
        return port(
                storeId,
                clusterId,
                new PortSecurity(
                        secret, Optional.empty(), (host, why) -> refusedCallers.add(host)));
    }

    private MemberPort port(String storeId, String clusterId, PortSecurity security) {
        MemberThreads own = new MemberThreads(ports.size() + 1);
        threads.add(own);
        MemberPolicy policy =
                new MemberPolicy() {
                    @Override
                    public Hello.Self self() {
                        return new Hello.Self(clusterId, 1, storeId, "");
                    }

                    @Override
                    public Access accessOf(Hello hello) {
                        return accesses.getOrDefault(hello.storeId(), Access.MEMBER);
                    }

                    @Override
                    public String addressOf(String raftName) {
                        return raftName;
                    }

                    @Override
                    public void heard(Hello hello) {}

                    @Override
                    public void foreignMemberCalled(Hello foreignMember) {
                        foreignMembers.add(foreignMember.clusterId());
                    }
                };
        MemberPort port =
                new MemberPort(
                        vertx, policy, security, own.owner().timer(), own.work(), WAIT_MILLIS);
        ports.add(port);
        return port;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
