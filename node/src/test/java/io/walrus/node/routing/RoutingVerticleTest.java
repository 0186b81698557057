package io.walrus.node.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.FoundCluster;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.assembly.data.DataPlaneWiring;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.peer.PeerOptions;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.segment.compaction.CleanerOptions;
import io.walrus.node.segment.replica.BalanceOptions;
import io.walrus.node.segment.scrub.ScrubOptions;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.task.DiskUsage;
import io.walrus.node.task.MemoryPlan;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.SystemScheduler;
import io.walrus.protocol.Command;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyWriter;
import io.walrus.protocol.Request;
import io.walrus.protocol.RequestParser;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The routing exists from the verticle's deployment until its undeployment. */
class RoutingVerticleTest {

    private static final RoutingOptions OPTIONS =
            new RoutingOptions(30_000, 100, 600_000, 1_000, ReadRule.AT_MOST_ONCE);

    private final Vertx vertx = Vertx.vertx();
    private final SystemScheduler scheduler = new SystemScheduler("test-timer");
    private final FakeMetadata metadata = new FakeMetadata();
    private OpenStore open;
    private final CompletableFuture<DataPlaneWiring> plane = new CompletableFuture<>();

    @BeforeEach
    void openStore(@TempDir Path dir) {
        metadata.apply(new FoundCluster("cluster", 1, 1));
        metadata.apply(new RegisterNode(new NodeMetadata(1, "h:1", "h", 1, "store-1", 1), ""));
        metadata.apply(new CreateTopic("events", Placement.single(1)));
        open = OpenStore.in(dir, Runnable::run);
    }

    @AfterEach
    void close() {
        join(vertx.close());
        open.close();
        scheduler.close();
    }

    @Test
    void createsTheRoutingAtDeploymentAndEndsItAtUndeployment() {
        RoutingVerticle routing = verticle(this::newPlane);
        assertThat(routing.plane()).isEmpty();
        assertThat(routing.peers()).isEmpty();

        String id = join(vertx.deployVerticle(routing));
        Future<Reply> poll = ask(new Command.Wait("events", 1, 0, 30_000));
        assertThat(metadata.subscriptions()).isOne();
        assertThat(poll.isComplete()).isFalse();

        join(vertx.undeploy(id));
        assertThat(metadata.subscriptions()).isZero();
        assertThat(poll.isComplete()).isTrue();
    }

    @Test
    void routesOnTheCallersThreadEvenAfterMaintenanceHasStopped() {
        RoutingVerticle routing = verticle(this::newPlane);
        join(vertx.deployVerticle(routing));
        join(routing.stopMaintenance());
        assertThat(metadata.subscriptions()).isZero();

        var answeredOn = new AtomicReference<Thread>();
        plane.join()
                .verbs()
                .answer(
                        new Command.Register("events"),
                        false,
                        () -> true,
                        reply -> answeredOn.set(Thread.currentThread()));

        assertThat(answeredOn).hasValue(Thread.currentThread());
    }

    @Test
    void stopWaitsForAStartInProgress() {
        var mayStart = new CompletableFuture<Void>();
        RoutingVerticle routing =
                verticle(
                        peers -> {
                            mayStart.join();
                            return newPlane(peers);
                        });
        Future<String> deployed = vertx.deployVerticle(routing);
        await().until(() -> routing.peers().isPresent());

        Future<Void> stopped = routing.stopMaintenance();
        mayStart.complete(null);
        join(deployed);
        join(stopped);

        assertThat(metadata.subscriptions()).isZero();
    }

    @Test
    void failedStartReportsItsCause() {
        RoutingVerticle routing =
                verticle(
                        peers -> {
                            throw new IllegalStateException("no data plane");
                        });

        assertThatThrownBy(() -> join(vertx.deployVerticle(routing)))
                .hasRootCauseMessage("no data plane");
        join(routing.stopMaintenance());
        assertThat(vertx.deploymentIDs()).isEmpty();
    }

    @Test
    void undeploymentClosesTheLinksToOtherNodes() {
        Promise<Void> closed = Promise.promise();
        NetServer other =
                join(
                        vertx.createNetServer()
                                .connectHandler(
                                        socket -> serve(socket.closeHandler(closed::complete)))
                                .listen(0, "127.0.0.1"));
        var node = new NodeMetadata(2, "h:2", "127.0.0.1", other.actualPort(), "store-2", 1);
        metadata.apply(new RegisterNode(node, ""));
        RoutingVerticle routing = verticle(this::newPlane);
        String id = join(vertx.deployVerticle(routing));
        metadata.apply(new CreateTopic("remote", Placement.single(2)));
        join(routing.stopMaintenance());
        assertThat(join(ask(new Command.Roll("remote")))).isNotInstanceOf(Reply.Err.class);
        assertThat(closed.future().isComplete()).isFalse();

        join(vertx.undeploy(id));

        join(closed.future());
    }

    private RoutingVerticle verticle(Function<PeerLinks, RoutingVerticle.Parts> newPlane) {
        var peers = new PeerOptions("peer", 1, 1, 30_000, 30_000, 1 << 20, () -> null);
        return new RoutingVerticle(metadata, OPTIONS, peers, scheduler, newPlane);
    }

    private RoutingVerticle.Parts newPlane(PeerLinks peers) {
        var created =
                new DataPlaneWiring(
                        new LeaseHolder(1, "store-1", 1),
                        metadata,
                        open.store(),
                        peers,
                        new NoGossip(),
                        (segment, epoch) -> true,
                        OPTIONS,
                        () -> Set.of(1),
                        () -> -1,
                        scheduler,
                        new NodeMemory(
                                new MemoryPlan(1 << 30, 256 << 20), 1 << 20, System::nanoTime),
                        BalanceOptions.OFF,
                        () -> new DiskUsage(0, 0, 0),
                        CleanerOptions.DEFAULTS,
                        ScrubOptions.DEFAULTS);
        plane.complete(created);
        return created.routing();
    }

    private Future<Reply> ask(Command command) {
        Promise<Reply> reply = Promise.promise();
        plane.join().verbs().answer(command, false, () -> true, reply::complete);
        return reply.future();
    }

    private static <T> T join(Future<T> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(30, TimeUnit.SECONDS)
                .join();
    }

    private static void serve(NetSocket socket) {
        var parser = new RequestParser(FrameParser.FRAME_BYTES_MAX);
        socket.handler(
                bytes -> {
                    Buffer replies = Buffer.buffer();
                    for (Request request : parser.parse(bytes)) {
                        ReplyWriter.append(replies, OneRouter.replyOfNodeTwo(request));
                    }
                    socket.write(replies);
                });
    }
}
