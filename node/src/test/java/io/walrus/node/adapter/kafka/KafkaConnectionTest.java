package io.walrus.node.adapter.kafka;

import static io.walrus.node.adapter.kafka.RawKafkaClient.join;
import static io.walrus.node.adapter.kafka.RawKafkaClient.records;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.vertx.core.Vertx;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.ChangeAccess;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.node.adapter.kafka.api.BrokerState;
import io.walrus.node.adapter.kafka.api.KafkaApi;
import io.walrus.node.adapter.kafka.api.KafkaReply;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.tcp.ClientProgress;
import io.walrus.node.adapter.tcp.ListeningPort;
import io.walrus.node.adapter.tcp.ProtocolOptions;
import io.walrus.node.observe.status.ConnectionCounts;
import io.walrus.node.options.LoginMethod;
import io.walrus.node.security.access.AccessControl;
import io.walrus.node.security.access.Identity;
import io.walrus.node.security.access.NewToken;
import io.walrus.node.security.access.Quotas;
import io.walrus.node.security.access.Tokens;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.MemoryOwner;
import io.walrus.node.task.MemoryPlan;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Reservation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** The listener's connections, with handlers that the test completes and a clock that it moves. */
class KafkaConnectionTest {

    private static final int PRODUCE = 9;
    private static final int FETCH = 12;
    private static final int REQUESTS_MAX = 8;
    private static final int CONNECTIONS_MAX = 3;
    private static final long LIMIT_MILLIS = 20;
    private static final NewToken TOKEN = NewToken.of("app", List.of("*"), List.of(), List.of());

    private record Call(KafkaRequest request, CompletableFuture<KafkaReply> reply) {}

    private final Vertx vertx = Vertx.vertx();
    private final ManualScheduler clock = new ManualScheduler();
    private final NodeMemory memory =
            new NodeMemory(new MemoryPlan(1 << 30, 8 << 20), 1 << 20, System::nanoTime);
    private final MemoryOwner others = new MemoryOwner();
    private final ConnectionCounts counts = new ConnectionCounts();
    private final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();
    private final List<RawKafkaClient> clients = new ArrayList<>();
    private final Queue<String> logged = new ConcurrentLinkedQueue<>();
    private final Logger log = (Logger) LoggerFactory.getLogger(ConnectionLog.class);
    private volatile Tokens rules = Tokens.open();
    private volatile AccessPolicy quotaPolicy = AccessPolicy.NONE;
    private final Quotas quotas = new Quotas(() -> quotaPolicy, clock, counts::throttled);
    private int port;

    @BeforeEach
    void listenToTheLog() {
        var appender =
                new AppenderBase<ILoggingEvent>() {
                    @Override
                    protected void append(ILoggingEvent event) {
                        logged.add(event.getFormattedMessage());
                    }
                };
        appender.start();
        log.addAppender(appender);
        log.setAdditive(false);
    }

    @AfterEach
    void allMemoryIsReturned() {
        try {
            others.close();
            clients.forEach(RawKafkaClient::close);
            until(
                    () -> {
                        calls.forEach(call -> call.reply().complete(KafkaReply.NONE));
                        return Arrays.stream(NodeMemory.Use.values())
                                .allMatch(use -> memory.budget(use).usedBytes() == 0);
                    });
        } finally {
            log.detachAndStopAllAppenders();
            log.setAdditive(true);
            KafkaCluster.await(vertx.close());
        }
    }

    @Test
    void producesOverlapAndTheirRepliesKeepTheirOrder() throws Exception {
        RawKafkaClient client = connect();
        client.send(produce(1, 10), PRODUCE);
        client.send(produce(0, 10), PRODUCE);
        client.send(produce(1, 10), PRODUCE);
        Call first = nextCall();
        Call silent = nextCall();
        Call third = nextCall();

        third.reply().complete(KafkaReply.of(new ProduceResponseData().setThrottleTimeMs(3)));
        silent.reply().complete(KafkaReply.NONE);
        first.reply().complete(KafkaReply.of(new ProduceResponseData().setThrottleTimeMs(1)));

        assertThat(client.receive(ProduceResponseData.class).throttleTimeMs()).isEqualTo(1);
        assertThat(client.readFrame().getInt()).as("correlation id").isEqualTo(3);
    }

    @Test
    void produceAboveTheQuotaWaitsWithoutMemoryOrTimeouts() throws Exception {
        limit(AccessPolicy.PRODUCE_RATE, 10_000);
        RawKafkaClient client = connect();
        client.send(produce(1, 40_000), PRODUCE);
        nextCall().reply().complete(KafkaReply.of(new ProduceResponseData()));
        assertThat(client.receive(ProduceResponseData.class).throttleTimeMs()).isEqualTo(1_000);

        client.send(produce(0, 100), PRODUCE);
        until(() -> quotas.isThrottled(Identity.ANONYMOUS));
        letTheEventLoopRun();
        clock.advance(3_000);
        letTheEventLoopRun();
        assertThat(calls).isEmpty();
        assertThat(memory.usedBytes()).containsOnlyKeys(NodeMemory.Use.UNPARSED);

        clock.advance(100);
        nextCall().reply().complete(KafkaReply.NONE);
        assertThat(logged).isEmpty();
    }

    @Test
    void fetchAboveTheQuotaIsAnsweredWithoutRecords() throws Exception {
        limit(AccessPolicy.CONSUME_RATE, 16_000);
        RawKafkaClient client = connect();
        client.send(new FetchRequestData(), FETCH);
        Call first = nextCall();
        assertThat(first.request().data(FetchRequestData.class).maxBytes()).isEqualTo(2_000);
        first.reply().complete(KafkaReply.of(twoPartitionsWith(100_000)));
        assertThat(client.receive(FetchResponseData.class).throttleTimeMs()).isEqualTo(1_000);

        client.send(new FetchRequestData(), FETCH);
        until(() -> quotas.isThrottled(Identity.ANONYMOUS));
        letTheEventLoopRun();
        assertThat(calls).isEmpty();
        clock.advance(KafkaThrottle.FETCH_HOLD_MILLIS);
        Call second = nextCall();
        second.reply().complete(KafkaReply.NONE);
        assertThat(second.request().data(FetchRequestData.class).maxBytes())
                .isEqualTo(KafkaRequest.NO_RECORDS);
    }

    @Test
    void shareFetchAboveTheQuotaMayTakeNoRecords() throws Exception {
        limit(AccessPolicy.CONSUME_RATE, 16_000);
        var topic = new ShareFetchResponseData.ShareFetchableTopicResponse();
        topic.partitions()
                .add(new ShareFetchResponseData.PartitionData().setRecords(records(200_000)));
        var large = new ShareFetchResponseData();
        large.responses().add(topic);
        RawKafkaClient client = connect();
        client.send(new ShareFetchRequestData(), 1);
        Call first = nextCall();
        assertThat(first.request().data(ShareFetchRequestData.class).maxBytes()).isEqualTo(2_000);
        first.reply().complete(KafkaReply.of(large));
        assertThat(client.receive(ShareFetchResponseData.class).throttleTimeMs()).isEqualTo(1_000);

        client.send(new ShareFetchRequestData(), 1);
        until(() -> quotas.isThrottled(Identity.ANONYMOUS));
        letTheEventLoopRun();
        clock.advance(KafkaThrottle.FETCH_HOLD_MILLIS);
        Call second = nextCall();
        second.reply().complete(KafkaReply.NONE);
        assertThat(second.request().data(ShareFetchRequestData.class).maxBytes()).isNotPositive();
    }

    private void limit(String name, double rate) {
        var quota = new ChangeAccess.Quota(AccessPolicy.DEFAULT_USER, name, Optional.of(rate));
        quotaPolicy = quotaPolicy.with(ChangeAccess.ofQuotas(List.of(quota)));
    }

    @Test
    void anyOtherRequestRunsAlone() throws Exception {
        RawKafkaClient client = connect();
        client.write(
                join(
                        RawKafkaClient.frame(produce(1, 10), PRODUCE),
                        RawKafkaClient.frame(new FetchRequestData(), FETCH),
                        RawKafkaClient.frame(produce(1, 10), PRODUCE)));

        for (ApiKeys expected : List.of(ApiKeys.PRODUCE, ApiKeys.FETCH, ApiKeys.PRODUCE)) {
            Call call = nextCall();
            letTheEventLoopRun();
            assertThat(call.request().body().apiKey()).isEqualTo(expected);
            assertThat(calls).isEmpty();
            call.reply().complete(KafkaReply.NONE);
        }
    }

    @Test
    void replyMayHoldRecords() throws Exception {
        FetchResponseData reply = twoPartitionsWith(100_000);
        RawKafkaClient client = connect();

        client.send(new FetchRequestData(), FETCH);
        nextCall().reply().complete(KafkaReply.of(reply));

        assertThat(client.receive(FetchResponseData.class)).isEqualTo(reply);
    }

    @Test
    void failedHandlerGivesKafkasErrorOrClosesIfNoReplyIsExpected() throws Exception {
        RawKafkaClient client = connect();
        client.send(produce(1, 10), PRODUCE);
        client.send(produce(0, 10), PRODUCE);

        nextCall().reply().completeExceptionally(new NotLeaderOrFollowerException("moved"));
        nextCall().reply().completeExceptionally(new NotLeaderOrFollowerException("moved"));

        var topic = client.receive(ProduceResponseData.class).responses().iterator().next();
        assertThat(topic.partitionResponses().get(0).errorCode())
                .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
        assertClosed(client, "Produce failed: moved");
    }

    @Test
    void producesOfAClientThatHasClosedStillRun() throws Exception {
        RawKafkaClient client = connect();
        client.send(new FetchRequestData(), FETCH);
        client.send(produce(0, 10), PRODUCE);
        Call fetch = nextCall();
        client.close();
        until(() -> !fetch.request().isConnected());

        fetch.reply().complete(KafkaReply.of(new FetchResponseData()));

        Call produce = nextCall();
        assertThat(produce.request().body().apiKey()).isEqualTo(ApiKeys.PRODUCE);
        produce.reply().complete(KafkaReply.NONE);
    }

    @Test
    void connectionIsNotReadWhileTooMuchIsInFlight() throws Exception {
        RawKafkaClient client = connect();
        List<Call> running = new ArrayList<>();
        while (running.size() <= REQUESTS_MAX) {
            client.send(produce(0, 10), PRODUCE);
            running.add(nextCall());
        }

        client.send(produce(0, 10), PRODUCE);
        letTheEventLoopRun();
        assertThat(calls).isEmpty();

        running.forEach(call -> call.reply().complete(KafkaReply.NONE));
        nextCall().reply().complete(KafkaReply.NONE);
    }

    @Test
    void requestWaitsForMemory() throws Exception {
        MemoryBudget requests = memory.budget(NodeMemory.Use.REQUESTS);
        Reservation all = requests.newReservation();
        all.add(requests.limitBytes());
        byte[] frame = RawKafkaClient.frame(produce(0, 100_000), PRODUCE);
        RawKafkaClient client = connect();
        client.write(Arrays.copyOf(frame, 1_000));
        until(() -> requests.waiting() == 1);

        all.close();
        client.write(Arrays.copyOfRange(frame, 1_000, frame.length));

        Call call = nextCall();
        assertThat(call.request().body().data()).isEqualTo(produce(0, 100_000));
        assertThat(requests.usedBytes()).isGreaterThan(100_000);
        call.reply().complete(KafkaReply.NONE);
    }

    @Test
    void replyToACommandIsEncodedOnlyOnceItFits() throws Exception {
        Reservation full = fill(NodeMemory.Use.REPLIES);
        var reply = new SyncGroupResponseData().setAssignment(new byte[100_000]);
        RawKafkaClient client = connect();
        client.send(new SyncGroupRequestData(), 0);

        nextCall().reply().complete(KafkaReply.of(reply));

        until(() -> full.budget().waiting() == 1);
        assertThat(full.budget().freeBytes()).isZero();
        full.close();
        assertThat(client.receive(SyncGroupResponseData.class)).isEqualTo(reply);
        assertThat(calls).isEmpty();
    }

    @Test
    void queryWhoseReplyDoesNotFitRunsAgainWithMemoryReserved() throws Exception {
        Reservation full = fill(NodeMemory.Use.REPLIES);
        RawKafkaClient client = connect();
        client.send(new ListGroupsRequestData(), 0);

        nextCall().reply().complete(KafkaReply.of(groupNamed("a".repeat(20_000))));

        until(() -> full.budget().waiting() == 1);
        assertThat(full.budget().freeBytes()).isZero();
        full.close();
        Call again = nextCall();
        assertThat(full.budget().usedBytes()).isGreaterThan(20_000);
        again.reply().complete(KafkaReply.of(groupNamed("b".repeat(30_000))));
        assertThat(client.receive(ListGroupsResponseData.class))
                .isEqualTo(groupNamed("b".repeat(30_000)));
    }

    @Test
    void queryThatHadToDropAPartRunsAgain() throws Exception {
        Reservation full = fill(NodeMemory.Use.REPLIES);
        ListGroupsResponseData whole = groupNamed("a".repeat(20_000));
        RawKafkaClient client = connect();
        client.send(new ListGroupsRequestData(), 0);
        Call first = nextCall();

        assertThatThrownBy(() -> first.request().replyMemory().keep(whole.groups().get(0)))
                .isInstanceOf(ApiException.class);
        full.close();
        first.reply().complete(KafkaReply.of(new ListGroupsResponseData()));

        nextCall().reply().complete(KafkaReply.of(whole));
        assertThat(client.receive(ListGroupsResponseData.class)).isEqualTo(whole);
    }

    @Test
    void produceWithManyEmptyPartitionsWaitsForMemoryAndKeepsItsTurn() throws Exception {
        ProduceRequestData wide = produce(1, 10_000);
        var topic = wide.topicData().iterator().next();
        topic.setPartitionData(new ArrayList<>(topic.partitionData()));
        while (topic.partitionData().size() < 500) {
            topic.partitionData().add(new ProduceRequestData.PartitionProduceData());
        }
        Reservation replies = fill(NodeMemory.Use.REPLIES);
        Reservation small = fill(NodeMemory.Use.SMALL_REQUESTS);
        Reservation requests = fill(NodeMemory.Use.REQUESTS);
        requests.remove(20_000);

        connect()
                .write(
                        join(
                                RawKafkaClient.frame(wide, PRODUCE),
                                RawKafkaClient.frame(produce(1, 10), PRODUCE)));

        until(() -> replies.budget().waiting() == 1 || !calls.isEmpty());
        assertThat(requests.budget().freeBytes()).isNotNegative();
        assertThat(calls).isEmpty();
        replies.close();
        for (ProduceRequestData expected : List.of(wide, produce(1, 10))) {
            Call call = nextCall();
            assertThat(call.request().body().data()).isEqualTo(expected);
            call.reply().complete(KafkaReply.NONE);
        }
        small.close();
        requests.close();
    }

    private Reservation fill(NodeMemory.Use use) {
        Reservation all = others.newReservation(memory.budget(use));
        all.add(all.budget().limitBytes());
        return all;
    }

    private static ListGroupsResponseData groupNamed(String name) {
        return new ListGroupsResponseData()
                .setGroups(List.of(new ListGroupsResponseData.ListedGroup().setGroupId(name)));
    }

    @Test
    void stalledRequestGivesUpItsMemoryToOthers() throws Exception {
        MemoryBudget requests = memory.budget(NodeMemory.Use.REQUESTS);
        listen(0, 3_600_000);
        RawKafkaClient stalled = connect();
        stalled.write(Arrays.copyOf(RawKafkaClient.frame(produce(0, 2_000_000), PRODUCE), 100));
        until(() -> requests.usedBytes() > 0);
        connect().write(Arrays.copyOf(RawKafkaClient.frame(produce(0, 200_000), PRODUCE), 100));
        until(() -> requests.waiting() == 1);

        passTimeUntilLogged();

        assertClosed(stalled, "stalled while other clients were waiting");
        until(() -> requests.waiting() == 0);
    }

    @Test
    void incompleteRequestTimesOut() throws Exception {
        RawKafkaClient client = connect();
        client.write(Arrays.copyOf(RawKafkaClient.frame(produce(0, 100), PRODUCE), 20));

        passTimeUntilLogged();

        assertClosed(client, "the rest of a request did not arrive");
    }

    @Test
    void idleConnectionIsClosedButNotOneThatWaitsForAReply() throws Exception {
        listen(LIMIT_MILLIS, LIMIT_MILLIS);
        RawKafkaClient waiting = connect();
        waiting.send(new FetchRequestData(), FETCH);
        Call call = nextCall();
        RawKafkaClient idle = connect();
        until(() -> counts.open() == 2);

        until(
                () -> {
                    clock.advance(LIMIT_MILLIS);
                    return counts.open() < 2;
                });

        assertThat(idle.isClosedByNode()).isTrue();
        call.reply().complete(KafkaReply.of(new FetchResponseData()));
        assertThat(waiting.receive(FetchResponseData.class)).isNotNull();
    }

    @Test
    void clientThatDoesNotReadItsReplyIsClosed() throws Exception {
        connect().send(new FetchRequestData(), FETCH);
        nextCall().reply().complete(KafkaReply.of(twoPartitionsWith(16 << 20)));

        passTimeUntilLogged();

        assertThat(logged).singleElement().asString().contains("did not read a reply");
    }

    @Test
    void connectionsAboveTheLimitAreClosed() throws Exception {
        for (int i = 0; i < CONNECTIONS_MAX; i++) {
            connect().call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class);
        }
        assertClosed(connect(), "limit of 3 connections");
    }

    @ParameterizedTest
    @CsvSource({
        "7fffffff, got a length of 2147483647",
        "ffffffff00000000, got a length of -1",
        "00000000, got a length of 0",
        "0000001003e70000, unknown API key 999",
        "160301020001, the client uses TLS",
        "474554202f20485454502f312e31, the client uses HTTP",
        "0500000048454c4c4f, the client uses the Walrus protocol",
        "0000000a0000000200000001ffff, does not support version 2 of Kafka's Produce",
        "000000080003000100000001, it ends too early",
        "0000000e0003000100000001ffff7fffffff, cannot parse version 1 of a Metadata request"
    })
    void garbageClosesTheConnectionWithAReason(String hex, String reason) throws Exception {
        RawKafkaClient client = connect();
        client.write(HexFormat.of().parseHex(hex));
        assertClosed(client, reason);
    }

    @Test
    void requestWithTooManyFieldsIsRefused() throws Exception {
        var fetch = new FetchRequestData();
        for (int i = 0; i < 20_000; i++) {
            fetch.topics().add(new FetchRequestData.FetchTopic());
        }
        RawKafkaClient client = connect();
        client.send(fetch, FETCH);
        assertClosed(client, "more than 32768 fields");
    }

    /** Kafka's classes can parse version 5, but not version 99. */
    @ParameterizedTest
    @ValueSource(strings = {"0005", "0063"})
    void newerClientLearnsTheVersionsOfApiVersions(String version) throws Exception {
        RawKafkaClient client = connect();
        client.write(HexFormat.of().parseHex("0000000b0012" + version + "00000007ffff00"));

        ByteBuffer reply = client.readFrame();

        assertThat(reply.getInt()).isEqualTo(7);
        assertThat(reply.getShort()).isEqualTo(Errors.UNSUPPORTED_VERSION.code());
        assertThat(reply.getInt()).as("listed APIs").isOne();
        assertThat(reply.getShort()).isEqualTo(ApiKeys.API_VERSIONS.id);
        assertThat(reply.getShort()).as("oldest version").isZero();
        assertThat(reply.getShort()).as("newest version").isEqualTo((short) 4);
        assertThat(
                        client.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class)
                                .apiKeys())
                .extracting(api -> ApiKeys.forId(api.apiKey()))
                .contains(ApiKeys.PRODUCE, ApiKeys.API_VERSIONS)
                .doesNotContain(ApiKeys.END_TXN);
        assertThat(client.call(new EndTxnRequestData(), 1, EndTxnResponseData.class).errorCode())
                .isEqualTo(Errors.UNSUPPORTED_VERSION.code());
    }

    @Test
    void firstVersionOfSaslSendsItsTokenWithoutAHeader() throws Exception {
        requireToken();
        RawKafkaClient client = connect();
        client.call(
                new SaslHandshakeRequestData().setMechanism("PLAIN"),
                0,
                SaslHandshakeResponseData.class);
        byte[] token = ("\0user\0" + TOKEN.token()).getBytes(UTF_8);
        client.write(join(ByteBuffer.allocate(4).putInt(token.length).array(), token));
        assertThat(client.readFrame().remaining()).isZero();

        client.send(new FetchRequestData(), FETCH);

        Call call = nextCall();
        assertThat(call.request().context().principal().getName()).isEqualTo("app");
        assertThat(call.request().rights().mayRead("orders")).isTrue();
        assertThat(call.request().rights().mayWrite("orders")).isFalse();
        call.reply().complete(KafkaReply.NONE);

        rules = Tokens.parse("{\"tokens\": []}");
        client.send(new FetchRequestData(), FETCH);
        assertClosed(client, "no longer in the tokens file");
    }

    @Test
    void clientWithoutATokenReachesNoHandler() throws Exception {
        requireToken();
        RawKafkaClient client = connect();
        client.send(produce(1, 10), PRODUCE);
        assertClosed(client, "this node requires a token");

        RawKafkaClient large = connect();
        large.write(Arrays.copyOf(RawKafkaClient.frame(produce(1, 100_000), PRODUCE), 8));
        assertClosed(large, "before authentication");

        logged.clear();
        RawKafkaClient silent = connect();
        passTimeUntilLogged();
        assertClosed(silent, "did not authenticate");
        assertThat(calls).isEmpty();
    }

    private void requireToken() {
        rules = Tokens.parse("{\"tokens\": [" + TOKEN.entry() + "]}");
    }

    private void listen(long idleMillis, long frameMillis) {
        KafkaApi.Handler handler =
                request -> {
                    var call = new Call(request, new CompletableFuture<>());
                    calls.add(call);
                    return call.reply();
                };
        var apis =
                new ApiTable(
                        List.of(
                                new KafkaApi(ApiKeys.PRODUCE, 0, PRODUCE, handler),
                                new KafkaApi(ApiKeys.FETCH, 4, FETCH, handler),
                                new KafkaApi(ApiKeys.SHARE_FETCH, 1, 1, handler),
                                new KafkaApi(
                                        ApiKeys.SYNC_GROUP, 0, 0, KafkaApi.Kind.COMMAND, handler),
                                new KafkaApi(
                                        ApiKeys.LIST_GROUPS, 0, 0, KafkaApi.Kind.QUERY, handler)),
                        () -> 0);
        var options =
                new ProtocolOptions(
                        1 << 20,
                        CONNECTIONS_MAX,
                        REQUESTS_MAX,
                        16 << 20,
                        idleMillis,
                        frameMillis,
                        LIMIT_MILLIS);
        var verticle =
                new KafkaVerticle(
                        new KafkaVerticle.Shared(
                                apis,
                                () -> ClusterMetadata.EMPTY,
                                options,
                                LIMIT_MILLIS,
                                memory,
                                AccessControl.of(() -> rules),
                                quotas,
                                counts,
                                clock,
                                new ConnectionLog(clock::nanoTime),
                                new Outages(Set::of, Set::of, clock::nanoTime),
                                listener -> BrokerState.SERVING,
                                () -> false),
                        new ListeningPort("", LoginMethod.DEFAULTS, "127.0.0.1", 0, () -> null));
        KafkaCluster.await(vertx.deployVerticle(verticle));
        port = verticle.port();
    }

    private RawKafkaClient connect() throws IOException {
        if (port == 0) {
            listen(0, LIMIT_MILLIS);
        }
        var client = new RawKafkaClient(port);
        clients.add(client);
        return client;
    }

    private Call nextCall() throws InterruptedException {
        return Objects.requireNonNull(calls.poll(60, TimeUnit.SECONDS), "no request started");
    }

    /** All connections share one event loop, which has served the others by the end of this. */
    private void letTheEventLoopRun() throws IOException {
        try (var other = new RawKafkaClient(port)) {
            other.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class);
            other.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class);
        }
        until(() -> counts.open() == 1);
    }

    private void passTimeUntilLogged() {
        until(
                () -> {
                    clock.advance(ClientProgress.STALL_MILLIS);
                    return !logged.isEmpty();
                });
    }

    private void assertClosed(RawKafkaClient client, String reason) throws IOException {
        assertThat(client.isClosedByNode()).isTrue();
        assertThat(logged).anyMatch(line -> line.contains(reason));
    }

    private static void until(Callable<Boolean> condition) {
        await().pollInterval(Duration.ofMillis(5)).atMost(Duration.ofSeconds(60)).until(condition);
    }

    private static ProduceRequestData produce(int acks, int bytes) {
        return RawKafkaClient.produceRequest("t", records(bytes)).setAcks((short) acks);
    }

    private static FetchResponseData twoPartitionsWith(int recordBytes) {
        var partition = new FetchResponseData.PartitionData().setRecords(records(recordBytes));
        var reply = new FetchResponseData();
        reply.responses()
                .add(
                        new FetchResponseData.FetchableTopicResponse()
                                .setTopic("t")
                                .setPartitions(List.of(partition, partition)));
        return reply;
    }
}
