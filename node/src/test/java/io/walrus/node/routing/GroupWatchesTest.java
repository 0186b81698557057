package io.walrus.node.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyWriter;
import io.walrus.protocol.Request;
import io.walrus.protocol.RequestParser;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node waits for a coordinator's signal only if the coordinator has shown that it sends one. */
class GroupWatchesTest {

    private final AtomicLong probes = new AtomicLong();
    private volatile boolean isUpgraded;

    @Test
    void coordinatorIsPolledUntilItSupportsWatches(@TempDir Path dir) {
        try (var node = new OneRouter(dir, 30_000, () -> 0)) {
            int port =
                    node.vertx
                            .createNetServer()
                            .connectHandler(this::coordinate)
                            .listen(0, "127.0.0.1")
                            .await()
                            .actualPort();
            node.metadata.apply(
                    new RegisterNode(
                            new NodeMetadata(2, "h:2", "127.0.0.1", port, "store-2", 1), ""));
            node.metadata.apply(new CreateTopic("t", Placement.single(2)));
            long id = node.metadata.view().topic("t").orElseThrow().id();
            node.metadata.apply(
                    new CreateTopic(new GroupTopic(id, "g").name(), Placement.single(2)));
            var nanos = new AtomicLong();
            var watches =
                    new GroupWatches(
                            1,
                            node.metadata,
                            node.links,
                            node.plane.groups(),
                            () -> nanos.addAndGet(60_000_000_000L));

            await().until(
                            () -> {
                                assertThat(watches.watch("t", "g")).isEmpty();
                                return probes.get() >= 3;
                            });
            isUpgraded = true;

            assertThat(
                            await().until(() -> watches.watch("t", "g"), Optional::isPresent)
                                    .orElseThrow()
                                    .isCurrent()
                                    .getAsBoolean())
                    .isTrue();
        }
    }

    @Test
    void onlyAnotherNodeCanWatchAGroup(@TempDir Path dir) {
        try (var node = new OneRouter(dir, 30_000, () -> 0)) {
            String own = new GroupTopic(1, "g").name();
            node.startWith(own, 1);
            var probe = new Command.Wait(own, Integer.MAX_VALUE, 0, 0);
            var toNode = new CompletableFuture<Reply>();
            var toClient = new CompletableFuture<Reply>();

            node.router.ask(probe, true, () -> true, toNode::complete);
            node.router.ask(probe, false, () -> true, toClient::complete);

            assertThat(toNode).isCompletedWithValue(Reply.ok());
            assertThat(toClient).isCompletedWithValue(Reply.empty());
        }
    }

    private void coordinate(NetSocket socket) {
        var parser = new RequestParser(1 << 20);
        socket.handler(
                read -> {
                    for (Request request : parser.parse(read)) {
                        boolean isWait = request instanceof Command.Wait;
                        probes.addAndGet(isWait ? 1 : 0);
                        Buffer out = Buffer.buffer();
                        ReplyWriter.append(
                                out,
                                isWait && !isUpgraded
                                        ? Reply.empty()
                                        : OneRouter.replyOfNodeTwo(request));
                        socket.write(out);
                    }
                });
    }
}
