package io.walrus.node.peer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.node.task.SystemScheduler;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyWriter;
import io.walrus.protocol.Request;
import io.walrus.protocol.RequestParser;
import io.walrus.protocol.internal.Field;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.Lane;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What one node sends another, seen by a server that answers as the test says. */
class PeerLinksTest {

    private static final SegmentId SEGMENT = new SegmentId("events", 7);

    private final Vertx vertx = Vertx.vertx();
    private final List<Request> seen = new CopyOnWriteArrayList<>();

    /** Of the requests seen, the connection that each came on. */
    private final List<NetSocket> ways = new CopyOnWriteArrayList<>();

    /** Connections that the other side has closed. */
    private final List<NetSocket> gone = new CopyOnWriteArrayList<>();

    private final PeerLinks links =
            new PeerLinks(
                    vertx,
                    new PeerOptions("peer", 1, 1, 30_000, 30_000, 1 << 20, () -> null),
                    new SystemScheduler("test-timer"));

    /** Its patience is soon at an end. */
    private final PeerLinks hasty =
            new PeerLinks(
                    vertx,
                    new PeerOptions("peer", 1, 1, 400, 30_000, 1 << 20, () -> null),
                    new SystemScheduler("test-timer"));

    private final List<Runnable> heldBack = new CopyOnWriteArrayList<>();
    private final List<NetSocket> greeted = new CopyOnWriteArrayList<>();
    private volatile Reply auth = Reply.ok();
    private volatile String hello = "{\"node\":2,\"store\":\"store\"}";
    private volatile boolean holdsBack;
    private volatile Function<Request, Reply> answer = request -> new Reply.Place(7, 0);

    @AfterEach
    void close() throws Exception {
        await(links.close());
        await(hasty.close());
        await(vertx.close());
    }

    @Test
    void aForwardedBatchNamesItsSegment() throws Exception {
        ForwardedAppend done = await(append(peer(), bytes("a", "b"), true));
        assertThat(seen)
                .contains(
                        new Command.BatchTo(
                                "events", 7, List.of(Buffer.buffer("a"), Buffer.buffer("b"))));
        assertThat(done.parts())
                .containsExactly(new ForwardedAppend.Part(2, new Reply.Place(7, 0)));
    }

    @Test
    void aForwardedEntryNamesItsSegment() throws Exception {
        await(append(peer(), bytes("a"), false));
        assertThat(seen).contains(new Command.AppendTo("events", 7, Buffer.buffer("a")));
    }

    @Test
    void aRefusedBatchMayBeRoutedAgainAndOneOfUnknownOutcomeMayNot() throws Exception {
        answer = request -> new Reply.Err(ErrorCode.NO_LEADER, "segment 8 is open here");
        assertThat(await(append(peer(), bytes("a", "b"), true)).remaining()).isEqualTo(2);
        answer = request -> new Reply.Err(ErrorCode.UNKNOWN, "the lease ran out");
        assertThat(await(append(peer(), bytes("a", "b"), true)).remaining()).isZero();
    }

    @Test
    void whoOwesAnAnswerIsNotWaitedForUntilItAnswersAgain() throws Exception {
        NodeMetadata peer = peer();
        var read = new Command.Read("events", 1, 0, 1);
        answer = request -> Reply.empty();
        holdsBack = true;
        assertThat(await(hasty.askBriefly(peer, read))).isEqualTo(silent());
        assertThat(hasty.askBriefly(peer, read)).isCompletedWithValue(silent());

        letGo();
        org.awaitility.Awaitility.await()
                .until(() -> await(hasty.askBriefly(peer, read)).equals(Reply.empty()));
    }

    @Test
    void healthCheckDoesNotShareAConnectionWithForwardedRequests() throws Exception {
        NodeMetadata peer = peer();
        await(append(peer, bytes("a"), false));
        answer = request -> new Reply.Json("{}");
        await(links.askNode(peer, new Command.Metrics()));
        await(links.askNode(peer, new Command.Health()));

        assertThat(ways).hasSize(3).doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @CsvSource({"12, false", "13, true"})
    void fieldsAreSentOnlyIfEveryMemberCanParseThem(int level, boolean isSent) throws Exception {
        NodeMetadata peer = peer();
        Fields fields = Fields.NONE.with(Field.number("node.x"), 1L);
        Command.OnTopic roll = fields.on(new PinnedCommand(3, 0, new Command.Roll("events")));
        answer = request -> Reply.ok();
        links.followLevel(() -> level);

        await(links.ask(peer, roll));
        await(links.askBriefly(peer, roll));
        await(links.askReplica(peer, roll));
        await(links.replicate(peer, roll));
        await(links.askNode(peer, roll));

        assertThat(seen).hasSize(5).containsOnly(isSent ? roll : Fields.NONE.on(roll));
    }

    @Test
    void whoCallsOnAnEventLoopIsAnsweredThereOverAConnectionOfThatLoop() throws Exception {
        NodeMetadata peer = peer();
        for (Context loop : twoLoops()) {
            Thread thread = await(on(loop, () -> Future.succeededFuture(Thread.currentThread())));
            Thread answered =
                    await(
                            on(
                                    loop,
                                    () ->
                                            append(peer, bytes("a"), false)
                                                    .map(done -> Thread.currentThread())));
            assertThat(answered).isSameAs(thread);
        }
        assertThat(ways).hasSize(2).doesNotHaveDuplicates();
    }

    @Test
    void manyEventLoopsShareALimitedNumberOfConnections() throws Exception {
        NodeMetadata peer = peer();
        Vertx large = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(40));
        try {
            for (int loop = 0; loop < 40; loop++) {
                Context own = ((VertxInternal) large).createEventLoopContext();
                assertThat(await(on(own, () -> append(peer, bytes("a"), false))).remaining())
                        .isZero();
            }

            assertThat(ways).hasSize(40);
            assertThat(Set.copyOf(ways)).hasSize(24);
            await(links.close());
        } finally {
            await(large.close());
        }
    }

    @Test
    void anAppendTakesTheConnectionOfThoseUnderWayToItsTopicWhoeverCalls() throws Exception {
        NodeMetadata peer = peer();
        List<Context> loops = twoLoops();
        holdsBack = true;
        var first = on(loops.get(0), () -> append(peer, bytes("a"), false));
        org.awaitility.Awaitility.await().until(() -> seen.size() == 1);
        var second = on(loops.get(1), () -> append(peer, bytes("b"), false));
        org.awaitility.Awaitility.await().until(() -> seen.size() == 2);
        assertThat(ways.get(1)).isSameAs(ways.get(0));

        letGo();
        await(first);
        await(second);
        await(on(loops.get(1), () -> append(peer, bytes("c"), false)));
        assertThat(ways.get(2)).isNotSameAs(ways.get(0));
    }

    @Test
    void noAppendOvertakesThoseUnderWayOverAConnectionWithNewCertificates() throws Exception {
        NodeMetadata peer = peer();
        holdsBack = true;
        Future<ForwardedAppend> first = append(peer, bytes("a"), false);
        org.awaitility.Awaitility.await().until(() -> seen.size() == 1);

        links.reconnect();
        Future<ForwardedAppend> second = append(peer, bytes("b"), false);
        assertThat(second.succeeded()).isTrue();
        assertThat(second.result().remaining()).isEqualTo(1);

        letGo();
        assertThat(await(first).remaining()).isZero();
        assertThat(await(append(peer, bytes("b"), false)).remaining()).isZero();
        assertThat(ways.get(1)).isNotSameAs(ways.get(0));
    }

    @Test
    void aPeerThatIsBehindByAFullQueueIsSentNoMoreAndTheRestIsRefusedAtOnce() throws Exception {
        NodeMetadata peer = peer();
        holdsBack = true;
        List<Future<ForwardedAppend>> taken = new ArrayList<>();
        while (taken.size() < PeerPool.IN_FLIGHT_MAX) {
            taken.add(append(peer, bytes("a"), false));
        }
        Future<ForwardedAppend> refused = append(peer, bytes("b"), false);
        assertThat(refused.succeeded()).isTrue();
        assertThat(refused.result().remaining()).isEqualTo(1);
        assertThat(refused.result().why()).contains("are already pending");
        assertThat(taken.stream().filter(Future::isComplete).count()).isZero();

        org.awaitility.Awaitility.await().until(() -> seen.size() >= taken.size());
        letGo();
        for (Future<ForwardedAppend> one : taken) {
            assertThat(await(one).remaining()).isZero();
        }
        assertThat(seen).doesNotContain(new Command.AppendTo("events", 7, Buffer.buffer("b")));
    }

    @Test
    void whoHasLeftIsDisconnectedAfterWhatIsUnderWayAndTheOthersAreNot() throws Exception {
        NodeMetadata stays = peer();
        NodeMetadata leaves = peer();
        await(append(stays, bytes("a"), false));
        holdsBack = true;
        Future<ForwardedAppend> underWay = append(leaves, bytes("b"), false);
        org.awaitility.Awaitility.await().until(() -> seen.size() == 2);

        links.keepOnly(List.of(stays));
        letGo();
        assertThat(await(underWay).remaining()).isZero();
        org.awaitility.Awaitility.await().until(() -> gone.contains(ways.get(1)));

        await(append(stays, bytes("c"), false));
        assertThat(ways.get(2)).isSameAs(ways.get(0));
    }

    @Test
    void whatWasKnownOfWhoHasLeftIsForgotten() throws Exception {
        NodeMetadata peer = peer();
        var read = new Command.Read("events", 1, 0, 1);
        holdsBack = true;
        assertThat(await(hasty.askBriefly(peer, read))).isEqualTo(silent());
        hasty.askBriefly(peer, read);
        hasty.askBriefly(peer, read);
        org.awaitility.Awaitility.await().until(() -> seen.size() == 2);

        hasty.keepOnly(List.of());
        hasty.askBriefly(peer, read);
        org.awaitility.Awaitility.await().until(() -> seen.size() == 3);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    {"node":3,"store":"other"} | expected node 2, found node 3
                    {"node":3}                 | expected node 2, found node 3
                    {"node":2,"store":"other"} | expected store store of node 2, found store other
                    {"node":"two"}             | cannot verify the server
                    """)
    void anotherMemberAtTheAddressGetsNoRequest(String reported, String why) throws Exception {
        hello = reported;
        assertNotSent(peer(), why);
    }

    @Test
    void nodeOfAnotherClusterGetsNoRequest() throws Exception {
        auth = new Reply.Err(ErrorCode.UNAUTHORIZED, "the token is not recognized");
        assertNotSent(peer(), "refused AUTH");
    }

    @Test
    void earlierReleaseIsVerifiedByItsNodeAlone() throws Exception {
        hello = "{\"node\":2}";
        assertThat(await(append(peer(), bytes("a"), false)).remaining()).isZero();
    }

    @Test
    void everyReconnectIsVerified() throws Exception {
        NodeMetadata peer = peer();
        var fence = new Command.Fence("events", 7, 1);
        answer = request -> new Reply.Json("{}");
        await(links.askReplica(peer, fence));
        String right = hello;
        hello = "{\"node\":3}";
        await(ways.get(0).close());

        org.awaitility.Awaitility.await()
                .untilAsserted(
                        () ->
                                assertThatThrownBy(() -> await(links.askReplica(peer, fence)))
                                        .hasMessageContaining("found node 3"));
        assertThat(seen).hasSize(1);

        hello = right;
        assertThat(await(links.askReplica(peer, fence))).isEqualTo(new Reply.Json("{}"));
    }

    @Test
    void nodeThatTakesOverAnAddressDoesNotInheritItsConnection() throws Exception {
        NodeMetadata peer = peer();
        await(append(peer, bytes("a"), false));
        seen.clear();

        assertNotSent(
                new NodeMetadata(3, "127.0.0.1:2", "127.0.0.1", peer.clientPort(), "third", 1),
                "expected node 3, found node 2");
    }

    private void assertNotSent(NodeMetadata peer, String why) throws Exception {
        ForwardedAppend refused = await(append(peer, bytes("a"), false));

        assertThat(refused.remaining()).isEqualTo(1);
        assertThat(refused.why()).contains(why);
        org.awaitility.Awaitility.await()
                .until(() -> !greeted.isEmpty() && gone.contains(greeted.get(greeted.size() - 1)));
        assertThat(seen).isEmpty();
    }

    /** Contexts of two event loops. */
    private List<Context> twoLoops() throws Exception {
        List<Context> loops = new CopyOnWriteArrayList<>();
        await(
                vertx.deployVerticle(
                        () ->
                                new VerticleBase() {
                                    @Override
                                    public Future<?> start() {
                                        loops.add(context);
                                        return Future.succeededFuture();
                                    }
                                },
                        new DeploymentOptions().setInstances(2)));
        return loops;
    }

    private static <T> Future<T> on(Context loop, Supplier<Future<T>> call) {
        Promise<T> done = Promise.promise();
        loop.runOnContext(turn -> call.get().onComplete(done));
        return done.future();
    }

    private static Reply silent() {
        return new Reply.Err(ErrorCode.NO_LEADER, "node 2 is not responding");
    }

    private NodeMetadata peer() throws Exception {
        NetServer server =
                vertx.createNetServer()
                        .connectHandler(
                                socket -> {
                                    var parser = new RequestParser(FrameParser.FRAME_BYTES_MAX);
                                    socket.closeHandler(closed -> gone.add(socket));
                                    socket.handler(
                                            bytes -> {
                                                Buffer replies = Buffer.buffer();
                                                int seenBefore = seen.size();
                                                for (Request request : parser.parse(bytes)) {
                                                    ReplyWriter.append(
                                                            replies, reply(request, socket));
                                                }
                                                write(socket, replies, seen.size() > seenBefore);
                                            });
                                });
        await(server.listen(0, "127.0.0.1"));
        return new NodeMetadata(2, "127.0.0.1:1", "127.0.0.1", server.actualPort(), "store", 1);
    }

    private void write(NetSocket socket, Buffer replies, boolean mayWait) {
        synchronized (heldBack) {
            if (holdsBack && mayWait) {
                heldBack.add(() -> socket.write(replies));
            } else {
                socket.write(replies);
            }
        }
    }

    private void letGo() {
        synchronized (heldBack) {
            holdsBack = false;
            heldBack.forEach(Runnable::run);
        }
    }

    private Reply reply(Request request, NetSocket socket) {
        if (request instanceof Command.Auth) {
            return auth;
        }
        if (request instanceof Command.Hello) {
            greeted.add(socket);
            return new Reply.Json(hello);
        }
        ways.add(socket);
        seen.add(request);
        return answer.apply(request);
    }

    private static List<ByteBuffer> bytes(String... payloads) {
        return List.of(payloads).stream().map(p -> ByteBuffer.wrap(p.getBytes(UTF_8))).toList();
    }

    private Future<ForwardedAppend> append(
            NodeMetadata node, List<ByteBuffer> payloads, boolean isAtomic) {
        Promise<ForwardedAppend> done = Promise.promise();
        PeerLinks.Wording wording =
                (ahead, entries) ->
                        isAtomic
                                ? new Command.BatchTo(SEGMENT.topic(), SEGMENT.number(), entries)
                                : new Command.AppendTo(
                                        SEGMENT.topic(), SEGMENT.number(), entries.get(0));
        links.forward(
                node, SEGMENT.topic(), Lane.PARTITION, payloads, isAtomic, wording, done::complete);
        return done.future();
    }

    private static <T> T await(Future<T> future) throws Exception {
        return await(future.toCompletionStage());
    }

    private static <T> T await(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(30, TimeUnit.SECONDS);
    }
}
