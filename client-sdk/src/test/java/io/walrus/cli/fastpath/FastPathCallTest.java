package io.walrus.cli.fastpath;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.EntryWriter;
import io.walrus.cli.output.ExitCode;
import io.walrus.fuzz.Corpus;
import io.walrus.internal.NodeGreeting;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandWriter;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.MalformedReplyException;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyParser;
import io.walrus.protocol.Verb;
import io.walrus.scripted.ClosedPort;
import io.walrus.scripted.ScriptedServer;
import io.walrus.testing.Effort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A plain request does and says what the whole command line does and says, only sooner. */
@Tag("slow")
class FastPathCallTest extends CliAtServer {

    @Test
    void triesEveryAddressOfANameAndSkipsANodeThatCannotServe() throws IOException {
        InetAddress[] all = {
            InetAddress.getByName("127.0.0.2"), InetAddress.getByName("127.0.0.1")
        };
        var greetings =
                new ConcurrentLinkedQueue<>(
                        List.of(
                                new NodeGreeting("c", 0, true),
                                new NodeGreeting("c", 10, false),
                                new NodeGreeting("c", 0, false)));
        Vertx own = Vertx.vertx();
        try (var node =
                ScriptedServer.answering(
                        own,
                        hello ->
                                new Reply.Json(
                                        greetings.remove().addTo(new JsonObject()).encode()))) {
            assertThat(FastPathCall.connectToAny(all, node.port())).isNull();
            assertThat(FastPathCall.connectToAny(all, node.port())).isNull();
            try (Socket socket = FastPathCall.connectToAny(all, node.port())) {
                assertThat(socket.getInetAddress()).isEqualTo(all[1]);
            }
        } finally {
            own.close().await();
        }
    }

    @Test
    void successIsPrintedAsByTheFullCommandLine() {
        log.with("t");
        alike("register", "new");
        alike("put", "t", "Gr\u00fc\u00dfe \u2603");
        alike("put", "t", "");
        alike("state", "t");
        alike("metrics");
        log.with("same", "x\r", "x\r", "", "");
        alike("get", "same");
        alike("get", "same");
        alike("get", "same");
    }

    @Test
    void refusalIsPrintedAsByTheFullCommandLine() {
        alike("put", "nowhere", "x");
        alike("get", "nowhere");
        useServer(request -> new Reply.Err(ErrorCode.STORAGE_FULL, "no space"));
        alike("put", "t", "x");
        alike("metrics");
    }

    @ParameterizedTest
    @ValueSource(strings = {"HTTP!", "OK", "OK and more", "EMPTY", "EMPTY ", "ERR", "{}", "[1]"})
    void everyReplyIsPrintedAsByTheFullCommandLine(String body) {
        server =
                ScriptedServer.start(
                        vertx,
                        (conversation, request) ->
                                conversation.raw(
                                        Buffer.buffer()
                                                .appendIntLE(body.length())
                                                .appendString(body)));
        alike("register", "t");
        alike("put", "t", "x");
        alike("get", "t");
        alike("state", "t");
        alike("metrics");
    }

    @Test
    void lostConnectionIsPrintedAsByTheFullCommandLine() {
        server = ScriptedServer.start(vertx, (conversation, request) -> conversation.close());
        alike("put", "t", "x");
        alike("get", "t");
        alike("state", "t");
        server =
                ScriptedServer.start(
                        vertx,
                        (conversation, request) ->
                                conversation.raw(
                                        Buffer.buffer("HTTP/1.1 400 Bad Request\r\n\r\n")));
        alike("put", "t", "x");
    }

    @Test
    void storedEntrySucceedsAlthoughTheCheckForCompactionGetsNoAnswer() {
        server =
                ScriptedServer.start(
                        vertx,
                        (conversation, request) -> {
                            if (request instanceof Command.Put) {
                                conversation.reply(Reply.ok());
                            }
                        });

        assertThat(run("put", "t", "x").err()).isEqualTo("OK\n");
        alike("put", "t", "x");
    }

    @Test
    void whoAsksAtAnHttpPortIsToldSo() {
        server =
                ScriptedServer.start(
                        vertx,
                        (conversation, request) ->
                                conversation.raw(
                                        Buffer.buffer("HTTP/1.1 400 Bad Request\r\n\r\n")));
        CliRun run = run("topic", "list");

        assertThat(run.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
        assertThat(run.err())
                .contains("the server replied with HTTP; connect to the node's client port")
                .doesNotContain("bytes")
                .doesNotContain("send it again");
    }

    @Test
    void anEntryLongerThanOneReadComesWhole() {
        log.with("t", "x".repeat(900_000), "x".repeat(900_000));
        alike("get", "t");
    }

    @Test
    void aSilentServerIsGivenUpAfterTenSeconds() {
        server = ScriptedServer.start(vertx, (conversation, request) -> {});
        var clock = new AtomicLong(-9_990_000_000L);
        CliStreams streams = CliRun.silentStreams();
        FastPathRequest request =
                FastPathRequest.of(
                        new String[] {"put", "t", "x", "--addr", server.address()},
                        StandardCharsets.UTF_8);
        var call =
                new FastPathCall(
                        request, new EntryWriter(streams), () -> clock.addAndGet(9_990_000_000L));

        assertThat(call.run()).hasValue(ExitCode.UNREACHABLE);
    }

    @Test
    void unreachableServerUsesTheFullCommandLine() throws IOException {
        int port = ClosedPort.next();
        String[] arguments = {"--addr", "127.0.0.1:" + port, "put", "t", "x"};
        assertThat(WalrusCommandLine.runPlain(CliRun.silentStreams(), arguments)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "put",
                "put t",
                "put t -",
                "put t x y",
                "put t --file f",
                "put t x --batch 1",
                "put ../t x",
                "get t -n 2",
                "get t u",
                "metrics t",
                "topic list",
                "tail t",
                "--addr h:1 --addr h:1 put t x",
                "--addr h:1,h:2 put t x",
                "--addr h put t x",
                "--addr h:0 put t x",
                "--addr h:65536 put t x",
                "--addr h:123456 put t x",
                "--addr :1 put t x",
                "--addr [::1]:1 put t x",
                "--timeout 1s put t x",
                "put t x --addr"
            })
    void otherArgumentsUseTheFullCommandLine(String arguments) {
        assertThat(FastPathRequest.of(arguments.split(" "), StandardCharsets.UTF_8)).isNull();
    }

    @Test
    void localeWithoutUtf8UsesTheFullCommandLine() {
        String[] arguments = {"put", "t", "\ufffd"};
        assertThat(FastPathRequest.of(arguments, StandardCharsets.US_ASCII)).isNull();
        assertThat(FastPathRequest.of(arguments, StandardCharsets.UTF_8)).isNotNull();
    }

    @Test
    void theRequestIsTheOneThatTheClientWrites() {
        for (String arguments :
                List.of("put t x=y", "register t", "get a.b-c_1", "state t", "metrics")) {
            FastPathRequest request =
                    FastPathRequest.of(arguments.split(" "), StandardCharsets.UTF_8);
            Buffer frame = Buffer.buffer();
            CommandWriter.append(frame, request.command());
            assertThat(Buffer.buffer(request.frame())).isEqualTo(frame);
        }
    }

    /** The first byte picks the request. */
    @Test
    void anyReplyIsReadAsTheClientReadsIt() {
        List<String> plain = List.of("put t x", "register t", "get t", "state t", "metrics");
        Corpus.of(Verb.class, "fuzz-replies")
                .feed(
                        Effort.of(500, 5_000),
                        input -> {
                            if (input.length > 1) {
                                int which = Byte.toUnsignedInt(input[0]) % plain.size();
                                isReadAlike(
                                        plain.get(which),
                                        Arrays.copyOfRange(input, 1, input.length));
                            }
                        });
    }

    private static void isReadAlike(String arguments, byte[] body) {
        FastPathRequest request = FastPathRequest.of(arguments.split(" "), StandardCharsets.UTF_8);
        var out = new ByteArrayOutputStream();
        var call =
                new FastPathCall(request, new EntryWriter(CliRun.streamsTo(out)), System::nanoTime);
        Reply reply;
        try {
            reply = ReplyParser.parse(request.verb(), Buffer.buffer(body), 0, body.length);
        } catch (MalformedReplyException malformed) {
            assertThatThrownBy(() -> call.tell(body)).isInstanceOf(CliFailure.class);
            return;
        }
        if (reply instanceof Reply.Err) {
            assertThatThrownBy(() -> call.tell(body)).isInstanceOf(CliFailure.class);
            return;
        }
        call.tell(body);
        if (reply instanceof Reply.OkPayload entry) {
            assertThat(Buffer.buffer(out.toByteArray()))
                    .isEqualTo(entry.payload().copy().appendString("\n"));
        } else if (reply instanceof Reply.Json) {
            assertThat(out.size()).isEqualTo(body.length + 1);
        } else {
            assertThat(out.size()).isZero();
        }
    }

    private void alike(String... arguments) {
        List<String> all = new ArrayList<>(List.of("--addr", server.address()));
        all.addAll(Arrays.asList(arguments));
        CliRun whole = CliRun.of(all.toArray(String[]::new));
        Object request = server.received().get(server.received().size() - 1);
        CliRun plain = CliRun.plain(all.toArray(String[]::new));

        assertThat(plain.out()).isEqualTo(whole.out());
        assertThat(plain.err()).isEqualTo(whole.err());
        assertThat(plain.exitCode()).isEqualTo(whole.exitCode());
        assertThat(server.received().get(server.received().size() - 1)).isEqualTo(request);
    }
}
