package io.walrus.node.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyWriter;
import io.walrus.protocol.Request;
import io.walrus.protocol.RequestParser;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An append at another node wakes the consumers here. */
class LeaderWatchesTest {
    private volatile boolean hasEntry;

    @Test
    void waitIsAnsweredWithoutATick(@TempDir Path dir) {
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

            node.router.ask(
                    new Command.Wait("t", 1, 0, 60_000), false, () -> true, reply::complete);

            await().until(reply::isDone);
            assertThat(reply).isCompletedWithValue(Reply.ok());
        }
    }

    /** A leader that gets its first entry while a long poll waits there. */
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
        if (request instanceof Command.Metrics) {
            return new Reply.Json("{}");
        }
        return hasEntry || request instanceof Command.Auth ? Reply.ok() : Reply.empty();
    }

    @Test
    void watchesAreSharedAndLimited() {
        List<Promise<Boolean>> open = new ArrayList<>();
        List<String> woken = new ArrayList<>();
        var watches =
                new LeaderWatches(
                        (node, wait) -> {
                            open.add(Promise.promise());
                            return open.get(open.size() - 1).future();
                        },
                        woken::add);
        for (int n = 0; n < 4 * LeaderWatches.WATCHES_MAX; n++) {
            watches.watch(2, "t" + n / 2, 1, n);
        }
        assertThat(open).hasSize(LeaderWatches.WATCHES_MAX);

        open.get(0).fail("the leader is gone");
        open.get(1).complete(true);
        watches.watch(2, "t0", 1, 0);

        assertThat(woken).containsExactly("t0", "t1");
        assertThat(open).hasSize(LeaderWatches.WATCHES_MAX + 1);
    }
}
