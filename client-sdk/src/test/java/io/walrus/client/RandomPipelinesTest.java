package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.internal.wire.ErrorToken;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.scripted.ScriptedLog;
import io.walrus.scripted.ScriptedServer;
import io.walrus.scripted.ScriptedServer.Conversation;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Pipelines random requests beside slow downloads and a quota, which make a client use all kinds of
 * connection. A seed determines the requests, but not how the network interleaves them.
 */
final class RandomPipelinesTest {

    private static final int STEPS = 200;
    private static final int IN_FLIGHT_MAX = 32;
    private static final int NEVER_MILLIS = 60_000;
    private static final List<String> COLD_TOPICS = List.of("a", "b", "c");
    private static final String APPENDED = "appended";
    private static final Command OVER_QUOTA = new Command.Register("over-quota");
    private static final Reply THROTTLED =
            new Reply.Json("{\"verbs\":[\"HELLO\",\"POLSET\"],\"throttled\":true}");
    private static final Reply GAVE_WAY =
            new Reply.Err(ErrorCode.NO_LEADER, ErrorToken.GAVE_WAY.mark("cold"));

    private record Call(Command command, Future<Reply> reply, Reply expected) {}

    private final Vertx vertx = Vertx.vertx();

    /** Executes each command when it is called. The client's replies must be the same. */
    private final ScriptedLog model = filledLog();

    private final List<Call> calls = new ArrayList<>();
    private final List<Future<Boolean>> longPolls = new ArrayList<>();

    static IntStream seeds() {
        return IntStream.range(0, 3 * Integer.getInteger("walrus.seedFactor", 1));
    }

    @AfterEach
    void closeVertx() {
        await(vertx.close());
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void repliesAreThoseOfOneRequestAtATime(int seed) {
        var random = new Random(seed);
        var node = new SlowNode(new Random(random.nextLong()));
        ScriptedServer server = ScriptedServer.start(vertx, node::receive);
        server.answerProbesWith(THROTTLED);
        var options =
                new WalrusClientOptions()
                        .setAddresses(server.address())
                        .setRequestTimeoutMillis(NEVER_MILLIS)
                        .setInFlightMax(2 + random.nextInt(IN_FLIGHT_MAX - 1));
        WalrusClient client = WalrusClient.create(vertx, options);
        Future<Boolean> endless = client.waitFor(APPENDED, new Place(1, 2 * STEPS), NEVER_MILLIS);

        // A client takes a second to notice a quota, so only some seeds have one.
        int throttledStep = seed % 3 == 0 ? random.nextInt(STEPS) : -1;
        for (int step = 0; step < STEPS; step++) {
            if (step == throttledStep) {
                exceedQuota(client);
            }
            takeStep(client, random);
        }
        append(client);
        longPolls.forEach(poll -> assertThat(await(poll)).isTrue());
        for (int i = 0; i < IN_FLIGHT_MAX; i++) {
            read(client, random);
        }
        await(client.close());

        for (Call call : calls) {
            assertThat(await(call.reply())).as("%s", call.command()).isEqualTo(call.expected());
        }
        assertThat(node.log.entries(APPENDED)).isEqualTo(model.entries(APPENDED));
        assertThatThrownBy(() -> await(endless)).hasMessageContaining("the client is closed");
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .until(() -> server.openConnections() == 0);
    }

    private void takeStep(WalrusClient client, Random random) {
        int choice = random.nextInt(20);
        if (choice == 0) {
            // On the main connection, it would block the append that it waits for.
            var end = new Place(1, model.entries(APPENDED).size());
            longPolls.add(client.waitFor(APPENDED, end, NEVER_MILLIS));
        } else if (choice == 1 && !calls.isEmpty()) {
            await(calls.get(random.nextInt(calls.size())).reply());
        } else if (choice < 7) {
            append(client);
        } else {
            read(client, random);
        }
    }

    private void append(WalrusClient client) {
        send(client, new Command.Put(APPENDED, Buffer.buffer("call " + calls.size())));
    }

    private void read(WalrusClient client, Random random) {
        String topic = COLD_TOPICS.get(random.nextInt(COLD_TOPICS.size()));
        var read = new Command.Read(topic, 1, random.nextInt(STEPS), 1 << 16);
        send(client, random.nextInt(3) == 0 ? read : new Command.Get(topic));
    }

    /** The node delays this backlog until the EXTEND has overtaken it. */
    private void exceedQuota(WalrusClient client) {
        for (int i = 0; i < IN_FLIGHT_MAX; i++) {
            send(client, OVER_QUOTA);
        }
        var receipts = List.of(new Receipt(1, 0, 1, ""));
        send(client, new GroupCommand.Extend(APPENDED, "workers", 1_000, receipts));
    }

    private void send(WalrusClient client, Command command) {
        calls.add(new Call(command, client.send(command), model.apply(command)));
    }

    private static ScriptedLog filledLog() {
        var log = new ScriptedLog().with(APPENDED);
        for (String topic : COLD_TOPICS) {
            log.with(
                    topic,
                    IntStream.range(0, STEPS).mapToObj(i -> topic + i).toArray(String[]::new));
        }
        return log;
    }

    /** Answers the requests of each connection in order. Used on the server's event loop. */
    private final class SlowNode {
        private final ScriptedLog log = filledLog();
        private final Map<Conversation, Deque<Request>> backlogs = new LinkedHashMap<>();
        private final Random random;
        private boolean hasSeenExtend;

        SlowNode(Random random) {
            this.random = random;
        }

        void receive(Conversation from, Request request) {
            if (backlogs.isEmpty()) {
                vertx.setPeriodic(1, tick -> backlogs.forEach(this::serve));
            }
            hasSeenExtend |= request instanceof GroupCommand.Extend;
            backlogs.computeIfAbsent(from, first -> new ArrayDeque<>()).add(request);
        }

        private void serve(Conversation to, Deque<Request> backlog) {
            while (!backlog.isEmpty() && !mustWait(backlog.element())) {
                Request next = backlog.element();
                boolean isRead = next instanceof Command.Get || next instanceof Command.Read;
                boolean isDownloading = isRead && random.nextInt(3) == 0;
                if (isDownloading && backlog.size() == 1) {
                    return;
                }
                backlog.remove();
                to.reply(isDownloading ? GAVE_WAY : execute(next));
            }
        }

        private boolean mustWait(Request request) {
            return request instanceof Command.Wait wait
                    ? wait.offset() >= log.entries(wait.topic()).size()
                    : request.equals(OVER_QUOTA) && !hasSeenExtend;
        }

        private Reply execute(Request request) {
            if (request instanceof Command.Hello) {
                return THROTTLED;
            }
            return request instanceof Command.Wait ? Reply.ok() : log.apply(request);
        }
    }
}
