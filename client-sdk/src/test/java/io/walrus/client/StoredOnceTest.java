package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.scripted.ScriptedServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What the client does with an append that gets no answer, or the answer of a wrong segment. */
class StoredOnceTest {

    private static final Reply.Err NO_LEADER = new Reply.Err(ErrorCode.NO_LEADER, "elsewhere");

    private final Vertx vertx = Vertx.vertx();
    private final List<AutoCloseable> servers = new ArrayList<>();
    private final AtomicInteger topicId = new AtomicInteger(5);
    private final AtomicInteger segment = new AtomicInteger(1);
    private int timeoutMillis = 20_000;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable server : servers) {
            server.close();
        }
        await(vertx.close());
    }

    @Test
    void anAppendWithoutAReplyIsSentAgainUnderTheSameNumber() {
        var tries = new ArrayList<Command.AppendNumbered>();
        WalrusClient client =
                client(
                        (conversation, append) -> {
                            tries.add(append);
                            if (tries.size() == 1) {
                                conversation.close();
                            } else {
                                conversation.reply(new Reply.Place(1, 0));
                            }
                        });
        assertThat(await(client.append("t", Buffer.buffer("a")))).isEqualTo(new Place(1, 0));
        assertThat(tries).hasSize(2);
        assertThat(tries.get(1)).isEqualTo(tries.get(0));
    }

    @Test
    void afterARolloverTheOldSegmentIsAskedFirst() {
        ScriptedServer server =
                server(
                        (conversation, append) -> {
                            segment.set(2);
                            conversation.close();
                        },
                        find -> new Reply.Place(1, 5));
        assertThat(await(client(server).append("t", Buffer.buffer("a"))))
                .isEqualTo(new Place(1, 5));
        assertThat(server.received().stream().filter(Command.AppendNumbered.class::isInstance))
                .hasSize(1);
    }

    /** The reply to the first append is lost, and the next segment is open. */
    private void rollOverWithoutAReply(
            ScriptedServer.Conversation conversation, Command.AppendNumbered append) {
        if (append.segment() == 1) {
            segment.set(2);
            conversation.close();
        } else {
            conversation.reply(new Reply.Place(2, 0));
        }
    }

    @Test
    void appendMissingFromTheOldSegmentGoesToTheOpenOne() {
        ScriptedServer server = server(this::rollOverWithoutAReply, find -> Reply.empty());
        WalrusClient client = client(server);
        Future<Place> first = client.append("t", Buffer.buffer("a"));
        Future<Void> second = client.put("t", Buffer.buffer("b"));
        assertThat(await(first)).isEqualTo(new Place(2, 0));
        await(second);
        List<String> appended =
                server.received().stream()
                        .filter(Command.AppendNumbered.class::isInstance)
                        .map(Command.AppendNumbered.class::cast)
                        .filter(append -> append.segment() == 2)
                        .map(append -> append.entries().get(0).toString())
                        .toList();
        assertThat(appended).containsExactly("a", "b");
    }

    @Test
    void laterAppendsWaitWhileTheOldSegmentIsLookedUp() {
        var lost = new AtomicReference<ScriptedServer.Conversation>();
        ScriptedServer server =
                keep(
                        ScriptedServer.start(
                                vertx,
                                (conversation, request) -> {
                                    if (isForSegment(1, request)) {
                                        segment.set(2);
                                        conversation.close();
                                    } else if (isForSegment(2, request)) {
                                        conversation.reply(new Reply.Place(2, 0));
                                    } else if (((Command) request).unpinned()
                                            instanceof Command.Find) {
                                        if (!lost.compareAndSet(null, conversation)) {
                                            conversation.reply(Reply.empty());
                                        }
                                    } else {
                                        conversation.reply(state());
                                    }
                                }));
        WalrusClient client = client(server);
        Future<Void> first = client.put("t", Buffer.buffer("a"));
        Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> lost.get() != null);
        Future<Void> second = client.put("t", Buffer.buffer("b"));
        lost.get().close();
        await(first);
        await(second);
        assertThat(server.received())
                .filteredOn(request -> isForSegment(2, request))
                .extracting(request -> ((Command.AppendNumbered) request).entries().get(0))
                .containsExactly(Buffer.buffer("a"), Buffer.buffer("b"));
    }

    private static boolean isForSegment(int number, Request request) {
        return request instanceof Command.AppendNumbered append && append.segment() == number;
    }

    @Test
    void laterAppendsContinueWhileTheOldLeaderIsAway() {
        var isBack = new AtomicBoolean();
        ScriptedServer server =
                server(
                        this::rollOverWithoutAReply,
                        find -> isBack.get() ? new Reply.Place(1, 3) : NO_LEADER);
        WalrusClient client = client(server);
        Future<Place> open = client.append("t", Buffer.buffer("a"));
        Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> segment.get() == 2);
        assertThat(await(client.append("t", Buffer.buffer("b")))).isEqualTo(new Place(2, 0));
        assertThat(open.isComplete()).isFalse();
        isBack.set(true);
        assertThat(await(open)).isEqualTo(new Place(1, 3));
    }

    @Test
    void anAppendUnderWayWhenItsTopicIsDeletedGoesToTheNewOneOfThatName() {
        segment.set(3);
        WalrusClient client =
                client(
                        (conversation, append) -> {
                            if (append.segment() == 3) {
                                topicId.set(9);
                                segment.set(1);
                                conversation.close();
                            } else {
                                conversation.reply(new Reply.Place(1, 0));
                            }
                        });
        assertThat(await(client.append("t", Buffer.buffer("a")))).isEqualTo(new Place(1, 0));
    }

    @Test
    void appendIsNotLookedForInADeletedTopicThatANodeStillShows() {
        var lookups = new AtomicInteger();
        var appends = new AtomicInteger();
        Function<Request, Reply> script =
                request -> {
                    if (request instanceof Command.State) {
                        boolean isBehind = lookups.incrementAndGet() == 2;
                        topicId.set(isBehind ? 5 : 9);
                        segment.set(lookups.get() == 1 ? 1 : 2);
                    } else if (request instanceof Command.AppendNumbered) {
                        return appends.incrementAndGet() == 1
                                ? new Reply.Err(ErrorCode.UNKNOWN, "stored, but not confirmed")
                                : new Reply.Place(2, 0);
                    } else if (((Command) request).unpinned() instanceof Command.Find) {
                        // Without the new id, a node that is behind searches the deleted topic.
                        return request instanceof PinnedCommand pinned && pinned.topicId() == 9
                                ? new Reply.Place(1, 0)
                                : Reply.empty();
                    }
                    return state();
                };
        WalrusClient client = client(keep(ScriptedServer.answering(vertx, script)));

        assertThat(await(client.append("t", Buffer.buffer("a")))).isEqualTo(new Place(1, 0));
        assertThat(appends).hasValue(1);
    }

    @Test
    void refusalOfAClosedSegmentIsRetried() {
        WalrusClient client =
                client(
                        (conversation, append) -> {
                            segment.set(2);
                            conversation.reply(
                                    append.segment() == 1 ? NO_LEADER : new Reply.Place(2, 0));
                        });
        assertThat(await(client.append("t", Buffer.buffer("a")))).isEqualTo(new Place(2, 0));
    }

    @Test
    void anAppendIsNeverStoredBehindALaterOne() {
        WalrusClient client =
                client(
                        (conversation, append) -> {
                            String entry = append.entries().get(0).toString();
                            if (entry.equals("b")) {
                                conversation.reply(NO_LEADER);
                            }
                            if (!entry.equals("a")) {
                                conversation.reply(new Reply.Place(1, 0));
                            }
                        });
        await(client.append("t", Buffer.buffer("before")));
        Future<Place> first = client.append("t", Buffer.buffer("a"));
        Future<Place> second = client.append("t", Buffer.buffer("b"));
        assertThat(await(second)).isEqualTo(new Place(1, 0));
        WalrusClientException failure = failureOf(first);
        assertThat(failure.errorCode()).contains(ErrorCode.NO_LEADER);
        assertThat(failure.mayHaveHappened()).isFalse();
        assertThat(failure.mayRetry()).isTrue();
    }

    @Test
    void timedOutAppendMayHaveHappened() {
        timeoutMillis = 300;
        WalrusClient client = client((conversation, append) -> {});
        WalrusClientException failure = failureOf(client.put("t", Buffer.buffer("a")));
        assertThat(failure.kind()).isEqualTo(Kind.TIMED_OUT);
        assertThat(failure.mayHaveHappened()).isTrue();
        assertThat(failure.mayRetry()).isFalse();
        assertThat(failure)
                .hasMessageStartingWith(
                        "put() on topic t (1 bytes): timed out without a definite reply");
    }

    @Test
    void appendToAnUnknownTopicIsRefused() {
        ScriptedServer server =
                keep(ScriptedServer.answering(vertx, request -> Reply.Err.unknownTopic("t")));
        assertThat(failureOf(client(server).put("t", Buffer.buffer("a"))).errorCode())
                .contains(ErrorCode.NO_TOPIC);
    }

    @Test
    void serverWithoutNumberedAppendsGetsPlainOnes() {
        ScriptedServer server =
                keep(
                        ScriptedServer.answering(
                                vertx,
                                request -> {
                                    if (request instanceof Command.State) {
                                        return state();
                                    }
                                    if (request instanceof Command.Put) {
                                        return Reply.ok();
                                    }
                                    return request instanceof Command.Append
                                            ? new Reply.Place(1, 7)
                                            : new Reply.Err(ErrorCode.NO_COMMAND, "what?");
                                }));
        WalrusClient client = client(server);
        assertThat(await(client.append("t", Buffer.buffer("a")))).isEqualTo(new Place(1, 7));
        await(client.put("t", Buffer.buffer("b")));
        assertThat(server.received().stream().filter(Command.AppendNumbered.class::isInstance))
                .hasSize(1);
    }

    @Test
    void closingWaitsForWhatIsSentAgain() {
        var tries = new AtomicInteger();
        WalrusClient client =
                client(
                        (conversation, append) -> {
                            if (tries.incrementAndGet() == 1) {
                                conversation.close();
                            } else {
                                conversation.reply(new Reply.Place(1, 0));
                            }
                        });
        Future<Void> put = client.put("t", Buffer.buffer("a"));
        await(client.close());
        assertThat(put.succeeded()).isTrue();
        assertThat(failureOf(client.put("t", Buffer.buffer("b"))).kind()).isEqualTo(Kind.CLOSED);
    }

    @Test
    void idleProducersAreForgottenWhenThereAreMany() {
        ScriptedServer server =
                server(
                        (conversation, append) -> conversation.reply(new Reply.Place(1, 0)),
                        find -> Reply.empty());
        WalrusClient client = client(server);
        await(client.put("first", Buffer.buffer("a")));
        var others = new ArrayList<Future<Void>>();
        for (int i = 0; i < 1_000; i++) {
            others.add(client.put("t" + i, Buffer.buffer("a")));
        }
        await(Future.all(others));
        await(client.put("one-more", Buffer.buffer("a")));
        await(client.put("first", Buffer.buffer("b")));

        assertThat(server.received()).filteredOn(new Command.State("first")::equals).hasSize(2);
    }

    @Test
    void appendsGoStraightToTheLeader() {
        ScriptedServer leader =
                server(
                        (conversation, append) -> conversation.reply(new Reply.Place(1, 0)),
                        find -> Reply.empty());
        ScriptedServer other = follower(leader.address());
        WalrusClient client = client(other);
        assertThat(await(client.append("t", Buffer.buffer("a")))).isEqualTo(new Place(1, 0));
        await(client.put("t", Buffer.buffer("b")));
        assertThat(leader.received().stream().filter(Command.AppendNumbered.class::isInstance))
                .hasSize(2);
        assertThat(other.received())
                .startsWith(new Command.State("t"), new Command.Metrics())
                .noneMatch(Command.AppendNumbered.class::isInstance);
        await(client.close());
    }

    @Test
    void aLeaderThatCannotBeReachedIsWrittenToThroughAnyNode() {
        ScriptedServer gone = ScriptedServer.answering(vertx, request -> Reply.ok());
        String nobody = gone.address();
        gone.close();
        WalrusClient client = client(follower(nobody));
        assertThat(await(client.append("t", Buffer.buffer("a")))).isEqualTo(new Place(1, 9));
    }

    /** It does not lead, and says who does. */
    private ScriptedServer follower(String leaderAddress) {
        return keep(
                ScriptedServer.answering(
                        vertx,
                        request -> {
                            if (request instanceof Command.State) {
                                return new Reply.Json("{\"current_segment\":1,\"leader_node\":2}");
                            }
                            if (request instanceof Command.Metrics) {
                                return new Reply.Json(
                                        "{\"membership_config\":{\"membership\":{\"nodes\":{"
                                                + "\"1\":{\"addr\":\"x\"},"
                                                + "\"2\":{\"client_addr\":\""
                                                + leaderAddress
                                                + "\"}}}}}");
                            }
                            return new Reply.Place(1, 9);
                        }));
    }

    @Test
    void anAppendThatPausesFailsWhenItsVerticleEnds() {
        var refusals = new AtomicInteger();
        ScriptedServer server =
                server(
                        (conversation, append) -> {
                            refusals.incrementAndGet();
                            conversation.reply(NO_LEADER);
                        },
                        find -> Reply.empty());
        var options =
                new WalrusClientOptions()
                        .setAddresses(server.address())
                        .setReconnectPauseMillisMin(600_000)
                        .setRequestTimeoutMillis(600_000);
        var created = new AtomicReference<WalrusClient>();
        String id =
                await(
                        vertx.deployVerticle(
                                new VerticleBase() {
                                    @Override
                                    public Future<?> start() {
                                        created.set(WalrusClient.create(vertx, options));
                                        return Future.succeededFuture();
                                    }
                                }));
        Future<Void> put = created.get().put("t", Buffer.buffer("a"));
        Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> refusals.get() == 2);
        // This reply follows the refusal, so the append is no longer in flight.
        await(created.get().send(new Command.State("t")));
        await(vertx.undeploy(id));
        assertThat(failureOf(put).kind()).isEqualTo(Kind.CLOSED);
    }

    @Test
    void producerAsksOnlyForTheLeaderOfAnOldTopicAndFallsBackOnTheState() {
        ScriptedServer server =
                keep(
                        ScriptedServer.start(
                                vertx,
                                (conversation, request) ->
                                        conversation.reply(asOldTopic(request))));

        await(client(server).put("t", Buffer.buffer("a")));

        assertThat(server.received())
                .filteredOn(
                        request ->
                                request instanceof Command.State
                                        || request instanceof RecordCommand.Leader)
                .containsExactly(
                        new Command.State("t"),
                        new RecordCommand.Leader("t"),
                        new RecordCommand.Leader("t"),
                        new Command.State("t"));
    }

    /** Rolls over at each append until segment 3, where it refuses LEADER. */
    private Reply asOldTopic(Request request) {
        Command command = ((Command) request).unpinned();
        if (command instanceof Command.AppendNumbered) {
            return segment.getAndIncrement() < 3
                    ? new Reply.Err(ErrorCode.NO_LEADER, "sealed")
                    : new Reply.Place(3, 0);
        }
        if (command instanceof RecordCommand.Leader && segment.get() == 3) {
            return new Reply.Err(ErrorCode.NO_COMMAND, "LEADER");
        }
        return new Reply.Json("{\"merged_segments\":{},\"current_segment\":" + segment + "}");
    }

    private WalrusClient client(
            BiConsumer<ScriptedServer.Conversation, Command.AppendNumbered> onAppend) {
        return client(server(onAppend, find -> Reply.empty()));
    }

    private WalrusClient client(ScriptedServer server) {
        return WalrusClient.create(
                vertx,
                new WalrusClientOptions()
                        .setAddresses(server.address())
                        .setRequestTimeoutMillis(timeoutMillis)
                        .setReconnectPauseMillisMin(1)
                        .setReconnectPauseMillisMax(20));
    }

    private ScriptedServer server(
            BiConsumer<ScriptedServer.Conversation, Command.AppendNumbered> onAppend,
            Function<Command.Find, Reply> onFind) {
        return keep(
                ScriptedServer.start(
                        vertx,
                        (conversation, request) -> play(conversation, request, onAppend, onFind)));
    }

    private void play(
            ScriptedServer.Conversation conversation,
            Request request,
            BiConsumer<ScriptedServer.Conversation, Command.AppendNumbered> onAppend,
            Function<Command.Find, Reply> onFind) {
        if (request instanceof Command.AppendNumbered append) {
            onAppend.accept(conversation, append);
        } else if (((Command) request).unpinned() instanceof Command.Find find) {
            conversation.reply(onFind.apply(find));
        } else {
            conversation.reply(state());
        }
    }

    private Reply state() {
        return new Reply.Json("{\"topic_id\":" + topicId + ",\"current_segment\":" + segment + "}");
    }

    private ScriptedServer keep(ScriptedServer server) {
        servers.add(server);
        return server;
    }

    private static WalrusClientException failureOf(Future<?> future) {
        return catchThrowableOfType(WalrusClientException.class, () -> await(future));
    }
}
