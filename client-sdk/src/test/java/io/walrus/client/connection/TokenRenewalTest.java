package io.walrus.client.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.walrus.client.WalrusClientOptions;
import io.walrus.protocol.Command;
import io.walrus.protocol.FrameHandler;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.FrameRefused;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyWriter;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A server holds back the replies on its first connection, and reports a quota on the others. */
final class TokenRenewalTest {
    private static final Reply THROTTLED =
            new Reply.Json("{\"verbs\":[\"POLSET\"],\"throttled\":true}");

    private final Vertx vertx = Vertx.vertx();
    private final List<String> backlog = new CopyOnWriteArrayList<>();
    private final CompletableFuture<NetSocket> slow = new CompletableFuture<>();
    private final Promise<Void> released = Promise.promise();
    private final AtomicInteger questions = new AtomicInteger();

    @AfterEach
    void stop() {
        vertx.close().await();
    }

    @Test
    @Tag("slow")
    void throttledConnectionSendsOnlyRenewalsUntilTheyAreAnswered() {
        int port =
                vertx.createNetServer()
                        .connectHandler(this::serve)
                        .listen(0, "127.0.0.1")
                        .await()
                        .actualPort();
        var options =
                new WalrusClientOptions()
                        .setAddresses("127.0.0.1:" + port)
                        .setRequestTimeoutMillis(60_000)
                        .setTokenSupplier(TokenRenewalTest::dueToken);
        ConnectionRouter transport = HomeConnection.open(vertx.getOrCreateContext(), options);
        transport.send(new Command.Register("first"));
        await().until(() -> questions.get() > 1 && backlog.size() > 2);

        Future<Reply> held = transport.send(new Command.Register("second"));
        int before = backlog.size();
        await().until(() -> backlog.size() > before + 1);

        assertThat(backlog).doesNotContain("REGISTER second");
        released.complete();
        assertThat(held.await()).isEqualTo(Reply.ok());
    }

    /** Its expiry has passed, so the client asks for another one every second. */
    private static Future<String> dueToken() {
        return Future.succeededFuture("eyJhbGciOiJFUzI1NiJ9.eyJleHAiOjF9." + UUID.randomUUID());
    }

    private void serve(NetSocket socket) {
        slow.complete(socket);
        FrameParser frames = FrameParser.ofReplies();
        var handler =
                new FrameHandler() {
                    @Override
                    public void onFrame(Buffer bytes, int start, int end) {
                        answer(socket, bytes.getString(start, end));
                    }

                    @Override
                    public void onRefused(FrameRefused refused) {
                        socket.close();
                    }
                };
        socket.handler(read -> frames.parse(read, handler));
    }

    private void answer(NetSocket socket, String request) {
        boolean isQuestion = request.equals("HELLO");
        questions.addAndGet(isQuestion ? 1 : 0);
        Buffer reply = Buffer.buffer();
        ReplyWriter.append(reply, isQuestion ? THROTTLED : Reply.ok());
        if (socket.equals(slow.join()) && backlog.add(request) && backlog.size() > 1) {
            released.future().onSuccess(now -> socket.write(reply));
        } else {
            socket.write(reply);
        }
    }
}
