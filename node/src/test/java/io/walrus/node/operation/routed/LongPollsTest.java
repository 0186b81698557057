package io.walrus.node.operation.routed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.routing.OneRouter;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyWriter;
import io.walrus.protocol.Request;
import io.walrus.protocol.RequestParser;
import io.walrus.protocol.WatchCommand;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LongPollsTest {

    private volatile boolean hasEntry;

    @Test
    void entryAtAnOlderLeaderEndsAWaitWithoutATick(@TempDir Path dir) {
        try (var node = new OneRouter(dir, 30_000, () -> 0)) {
            int port =
                    node.vertx
                            .createNetServer()
                            .connectHandler(this::lead)
                            .listen(0, "127.0.0.1")
                            .await()
                            .actualPort();
            node.metadata.apply(
                    new RegisterNode(
                            new NodeMetadata(2, "h:2", "127.0.0.1", port, "store-2", 1), ""));
            node.startWith("t", 2);
            var reply = new CompletableFuture<Reply>();

            node.plane
                    .router()
                    .ask(new Command.Wait("t", 1, 0, 60_000), false, () -> true, reply::complete);

            await().until(reply::isDone);
            assertThat(reply).isCompletedWithValue(Reply.ok());
        }
    }

    /**
     * A leader that does not know WATCH, and gets its first entry while a long poll waits there.
     */
    private void lead(NetSocket socket) {
        var parser = new RequestParser(1 << 20);
        socket.handler(
                read -> {
                    for (Request request : parser.parse(read)) {
                        hasEntry |= ((Command) request).waitMillis() > 0;
                        Buffer out = Buffer.buffer();
                        ReplyWriter.append(out, replyTo(request));
                        socket.write(out);
                    }
                });
    }

    private Reply replyTo(Request request) {
        if (request instanceof Command.Hello) {
            return new Reply.Json("{\"node\":2}");
        }
        if (request instanceof WatchCommand) {
            return new Reply.Err(ErrorCode.NO_COMMAND, "unknown command");
        }
        if (request instanceof Command.Metrics) {
            return new Reply.Json("{}");
        }
        return hasEntry || request instanceof Command.Auth ? Reply.ok() : Reply.empty();
    }

    @Test
    void onlyAnotherNodeCanWatchAGroup(@TempDir Path dir) {
        try (var node = new OneRouter(dir, 30_000, () -> 0)) {
            String own = new GroupTopic(1, "g").name();
            node.startWith(own, 1);
            var probe = new Command.Wait(own, Integer.MAX_VALUE, 0, 0);
            var toNode = new CompletableFuture<Reply>();
            var toClient = new CompletableFuture<Reply>();

            node.plane.router().ask(probe, true, () -> true, toNode::complete);
            node.plane.router().ask(probe, false, () -> true, toClient::complete);

            assertThat(toNode).isCompletedWithValue(Reply.ok());
            assertThat(toClient).isCompletedWithValue(Reply.empty());
        }
    }
}
