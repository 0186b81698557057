package io.walrus.client.connection;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.Codec;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import io.walrus.internal.NodeGreeting;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.protocol.Verb;
import io.walrus.scripted.ScriptedServer;
import io.walrus.scripted.ScriptedServer.Conversation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The client has only the address of node 1, and node 2 leads every partition. */
final class LeaderRouterTest {

    private static final Command READ = new Command.Read("t", 1, 0, 1_000);
    private static final Command PUT = new Command.Put("t", Buffer.buffer("entry"));
    private static final PinnedCommand WAIT =
            new PinnedCommand(7, 0, new Command.Wait("t", 1, 0, 20_000));
    private static final GroupCommand.Take TAKE =
            new GroupCommand.Take("t", "g", 1, 1_000, 30_000, 20_000);

    private final Vertx vertx = Vertx.vertx();
    private final Node home = new Node();
    private final Node leader = new Node();
    private final WalrusClientOptions options =
            new WalrusClientOptions()
                    .setAddresses(home.server.address())
                    .setToken("secret")
                    .setRequestTimeoutMillis(600_000);
    private ConnectionRouter client = HomeConnection.open(vertx.getOrCreateContext(), options);

    private volatile int leaderNode = 2;
    private volatile String fingerprint = "ours";
    private volatile Node advertised = leader;

    @AfterEach
    void stop() {
        await(vertx.close());
    }

    @Test
    void readsAndTakesGoToTheLeaderAndOtherCallsStay() {
        routeToLeader();

        assertThat(await(client.sendApart(WAIT))).isEqualTo(leader.answer());
        assertThat(await(client.sendApart(TAKE))).isEqualTo(leader.answer());
        assertThat(await(client.send(TAKE.withoutWaiting()))).isEqualTo(leader.answer());
        assertThat(await(client.send(new Command.Topics()))).isEqualTo(home.answer());
        await(client.close());
        until(() -> home.server.openConnections() + leader.server.openConnections() == 0);
    }

    @Test
    void readWaitsForAnEarlierAppendOnAnotherConnection() {
        routeToLeader();
        home.holds = PUT::equals;
        client.send(PUT);
        Future<Reply> read = client.send(READ);
        until(() -> home.held.size() == 1);
        // The read would have been answered by the end of these round trips.
        await(client.sendApart(WAIT));
        await(client.sendApart(WAIT));
        assertThat(read.isComplete()).isFalse();

        home.held.get(0).reply(Reply.ok());
        assertThat(await(read)).isEqualTo(leader.answer());
    }

    @Test
    void takeIsNotSentIfAnEarlierCallHasUsedUpItsTime() {
        routeToLeader();
        options.setRequestTimeoutMillis(1_000);
        home.holds = PUT::equals;
        client.send(PUT);

        requireUnsentAfterLateReply(client.send(TAKE.withoutWaiting()), Reply.ok());
    }

    @Test
    void takeIsNotSentIfConnectingHasUsedUpItsTime() {
        ScriptedServer slow = ScriptedServer.start(vertx, (from, request) -> home.held.add(from));
        var checked =
                new WalrusClientOptions()
                        .setAddresses(slow.address())
                        .setServerCheck(hello -> Optional.empty());
        var connection = HomeConnection.open(vertx.getOrCreateContext(), checked).main();

        requireUnsentAfterLateReply(
                connection.send(TAKE.withoutWaiting(), 1_000), new Reply.Json("{}"));
    }

    private void requireUnsentAfterLateReply(Future<Reply> taken, Reply late) {
        vertx.setTimer(910, timer -> home.held.forEach(from -> from.reply(late)));
        until(taken::isComplete);
        assertThat(taken.cause())
                .isInstanceOfSatisfying(
                        WalrusClientException.class,
                        failure -> assertThat(failure.mayHaveHappened()).isFalse());
    }

    @Test
    void readFollowsAnAppendToANewLeader() {
        WalrusClient full = WalrusClient.create(vertx, options);
        await(full.put("other", Buffer.buffer("entry")));
        until(() -> await(full.send(READ)).equals(leader.answer()));

        leaderNode = 1;
        await(full.put("t", Buffer.buffer("entry")));
        assertThat(await(full.send(READ))).isEqualTo(home.answer());
    }

    @Test
    void typedAppendFollowsALeaderToAnotherAddress() {
        var moved = new Node();

        appendBeforeAndAfter(() -> advertised = moved);

        assertThat(moved.appends()).isEqualTo(1);
    }

    @Test
    void typedAppendContinuesWhenAnUpgradeRevealsTheFingerprint() {
        fingerprint = "";

        appendBeforeAndAfter(() -> fingerprint = "ours");

        assertThat(leader.appends()).isEqualTo(2);
    }

    /** The client learns of the change through another topic, and closes the first's connection. */
    private void appendBeforeAndAfter(Runnable change) {
        WalrusClient full = WalrusClient.create(vertx, options);
        var orders = full.topic("orders", Codec.string(), Codec.string());
        await(orders.append("ada", "before"));
        change.run();
        leaderNode = 3;
        await(full.put("other", Buffer.buffer("entry")));
        leaderNode = 2;

        await(orders.append("ada", "after"));
    }

    @Test
    void typedAppendWaitsWhileOtherCallsFillItsConnection() {
        leaderNode = 1;
        WalrusClient full = WalrusClient.create(vertx, options.setPendingMax(1));
        var orders = full.topic("orders", Codec.string(), Codec.string());
        await(orders.append("ada", "before"));
        home.holds = PUT::equals;
        full.send(PUT);
        until(() -> home.held.size() == 1);

        Future<?> appended = orders.append("ada", "after");
        home.held.get(0).reply(Reply.ok());

        await(appended);
        assertThat(home.appends()).isEqualTo(2);
    }

    @Test
    void longPollThatIsRepeatedAtHomeEndsWhenTheFirstWouldHave() {
        client =
                HomeConnection.open(
                        vertx.getOrCreateContext(), options.setRequestTimeoutMillis(2_000));
        routeToLeader();
        leader.holds = request -> ((Command) request).verb() == Verb.TAKE;
        Future<Reply> taken = client.sendApart(TAKE);
        until(() -> leader.held.size() == 1);
        await(vertx.timer(1_100));

        leader.server.close();

        assertThat(await(taken)).isEqualTo(home.answer());
        assertThat(home.received(Verb.TAKE).get(0).waitMillis()).isLessThan(TAKE.waitMillis());
    }

    @Test
    void readAfterADeletionGoesToTheNodeThatConfirmedIt() {
        routeToLeader();
        client.send(new Command.Delete("t"));

        assertThat(await(client.send(READ))).isEqualTo(home.answer());
    }

    @Test
    void loginThatTheApplicationSendsKeepsItsCallsOnThatConnection() {
        routeToLeader();
        client.send(new Command.Auth("other"));

        assertThat(await(client.send(READ))).isEqualTo(home.answer());
        assertThat(client.members().isCluster()).isFalse();
    }

    @Test
    void lostLeaderFailsOnlyARequestThatIsUnsafeToRepeat() {
        routeToLeader();
        leader.holds = request -> true;
        Future<Reply> read = client.send(READ);
        Future<Reply> taken = client.sendApart(TAKE);
        Future<Reply> consumed = client.send(new Command.Get("t"));
        until(() -> leader.held.size() >= 3);
        leader.server.close();

        assertThat(await(read)).isEqualTo(home.answer());
        assertThat(await(taken)).isEqualTo(home.answer());
        until(consumed::failed);
    }

    @Test
    void anotherClusterAtAnAdvertisedAddressGetsNeitherTokenNorRequest() {
        leader.greet(new NodeGreeting("other", 0, false));
        WalrusClient full = WalrusClient.create(vertx, options);

        await(full.put("t", Buffer.buffer("entry")));
        for (int i = 0; i < 5; i++) {
            assertThat(await(full.send(READ))).isEqualTo(home.answer());
        }
        assertThat(leader.server.received()).containsOnly(new Command.Hello());
    }

    @Test
    void waitingReaderLeavesASickLeader() {
        routeToLeader();
        leader.holds = WAIT::equals;
        Future<Reply> waited = client.sendApart(WAIT);
        leader.greet(new NodeGreeting("ours", 0, true));

        until(waited::isComplete);
        assertThat(waited.result()).isEqualTo(home.answer());
    }

    @Test
    @Tag("slow")
    void clientLeavesASilentNodeBeforeItsLoginTimesOut() {
        routeToLeader();
        home.isSilent = true;
        Future<Reply> topics = client.send(new Command.Topics());

        until(topics::isComplete);
        assertThat(topics.result()).isEqualTo(leader.answer());
    }

    @Test
    @Tag("slow")
    void appendAvoidsABadLinkToALeaderDuringAnUpgrade() {
        fingerprint = "";
        options.setAddresses(List.of(home.server.address(), new Node().server.address()));
        var orders =
                WalrusClient.create(vertx, options).topic("orders", Codec.string(), Codec.string());
        await(orders.append("ada", "before"));
        leader.isSilent = true;

        Future<?> appended = orders.append("ada", "after");

        until(appended::succeeded);
        assertThat(home.appends()).isEqualTo(1);
    }

    /** A proxy or a forwarded port accepts connections even if it cannot reach its node. */
    @ParameterizedTest(name = "older nodes: {0}, the address hangs up: {1}")
    @CsvSource({"true, false", "true, true", "false, true"})
    void appendAvoidsAnAddressThatAcceptsConnectionsButNeverReplies(
            boolean isOlder, boolean hangsUp) {
        if (isOlder) {
            fingerprint = "";
            Stream.of(home, leader).forEach(node -> node.greet(ScriptedServer.OLD_HELLO));
        }
        // As with the defaults, reconnecting takes less than an attempt's timeout.
        options.setAddresses(List.of(home.server.address(), leader.server.address()))
                .setReconnectPauseMillisMax(50)
                .setRequestTimeoutMillis(1_000);
        var orders =
                WalrusClient.create(vertx, options).topic("orders", Codec.string(), Codec.string());
        until(() -> await(orders.append("ada", "before").map(true).otherwise(false)));
        leader.isSilent = true;
        leader.hangsUp = hangsUp;

        until(() -> await(orders.append("ada", "after").map(true).otherwise(false)));

        assertThat(home.appends()).isPositive();
    }

    @Test
    void appendReturnsToItsLeaderAfterOneLostConnection() {
        var orders =
                WalrusClient.create(vertx, options).topic("orders", Codec.string(), Codec.string());
        leader.holds = request -> leader.held.isEmpty() && leader.appends() == 1;
        Future<?> appended = orders.append("ada", "entry");
        until(() -> leader.held.size() == 1);

        leader.held.getFirst().close();

        await(appended);
        assertThat(home.appends()).isZero();
    }

    @Test
    void clientWithOneAddressUsesAMemberButNeverDrainsIt() {
        routeToLeader();
        int port = home.server.port();
        home.server.close();
        until(() -> leader.answer().equals(await(client.send(PUT).otherwiseEmpty())));

        Future<Reply> drained = client.send(new Command.Drain());
        assertThat(await(client.send(PUT))).isEqualTo(leader.answer());
        ScriptedServer.startAt(port, vertx, home::serve);
        assertThat(await(drained)).isEqualTo(home.answer());
    }

    private void routeToLeader() {
        await(client.send(new Command.State("t")));
        await(client.sendApart(WAIT));
        until(() -> await(client.send(READ)).equals(leader.answer()));
    }

    private static void until(Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(20))
                .pollInterval(Duration.ofMillis(5))
                .until(condition);
    }

    private Reply metrics() {
        return new Reply.Json(
                """
                {"cluster_fingerprint": "%s", "membership_config": {"membership": {"nodes": {
                 "1": {"client_addr": "%s"}, "2": {"client_addr": "%s"}}}}}"""
                        .formatted(
                                fingerprint, home.server.address(), advertised.server.address()));
    }

    private final class Node {
        final ScriptedServer server = ScriptedServer.start(vertx, this::serve);
        final List<Conversation> held = new CopyOnWriteArrayList<>();
        volatile Predicate<Request> holds = request -> false;
        volatile boolean isSilent;
        volatile boolean hangsUp;
        private volatile Reply hello = ScriptedServer.OLD_HELLO;

        Node() {
            greet(new NodeGreeting("ours", 0, false));
        }

        void greet(NodeGreeting greeting) {
            greet(new Reply.Json(greeting.addTo(new JsonObject()).encode()));
        }

        void greet(Reply reply) {
            hello = reply;
            server.answerProbesWith(hello);
        }

        int appends() {
            return received(Verb.APPENDR).size();
        }

        List<Command> received(Verb verb) {
            return server.received().stream()
                    .map(Command.class::cast)
                    .filter(command -> command.verb() == verb)
                    .toList();
        }

        /** An error is a valid reply to every verb, and this one names its node. */
        Reply answer() {
            return new Reply.Err(ErrorCode.BAD_REQUEST, equals(home) ? "home" : "leader");
        }

        void serve(Conversation from, Request request) {
            if (hangsUp) {
                from.close();
            }
            if (isSilent) {
                return;
            }
            Verb verb = ((Command) request).verb();
            if (verb == Verb.HELLO || verb == Verb.AUTH) {
                from.reply(verb == Verb.HELLO ? hello : Reply.ok());
            } else if (holds.test(request)) {
                held.add(from);
            } else if (verb == Verb.LEADER || verb == Verb.STATE) {
                from.reply(
                        new Reply.Json(
                                "{\"topic_id\":7,\"current_segment\":1,\"leader_node\":%s}"
                                        .formatted(leaderNode)));
            } else if (verb == Verb.APPENDP || verb == Verb.APPENDR) {
                from.reply(new Reply.Place(1, 0));
            } else {
                from.reply(verb == Verb.METRICS ? metrics() : answer());
            }
        }
    }
}
