package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.BlockingTopic;
import io.walrus.client.Codec;
import io.walrus.client.KeyDecision;
import io.walrus.client.KeyHistory;
import io.walrus.client.KeyHistoryPage;
import io.walrus.client.OffsetConflictException;
import io.walrus.client.RecordPlace;
import io.walrus.client.TopicOptions;
import io.walrus.client.TypedEntry;
import io.walrus.client.TypedTopic;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.Verb;
import io.walrus.report.TopicState;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** A typed topic creates itself, and runs commands on an aggregate, on a real node. */
final class DecideTest {
    private static NodeFixture node;

    @SuppressWarnings("NullAway") // The node starts before JUnit creates an instance.
    private final ConsumerFixture app = new ConsumerFixture(node);

    private final String name = app.topic + "-events";
    private final TypedTopic<String, Integer> events = topicOf(app.client);

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        node = NodeFixture.start(dir);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @AfterEach
    void closeApplication() {
        app.close();
    }

    @Test
    void createAppliesOptionsButNeverAddsPartitions() {
        await(events.create(3));
        await(events.create());
        await(events.create(5, new TopicOptions().setCompacted(true)));
        TopicState state = await(app.client.topicState(name));
        assertThat(state.partitions()).isEqualTo(3);
        assertThat(state.isCompacted()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void laterLoadsTakeOneRequestUnlessTheNodeIsOld(boolean isOld) {
        await(events.create());
        for (int event = 1; event <= 3; event++) {
            await(events.append("ada", event));
            await(app.client.send(new Command.Roll(name)));
        }
        var sent = new CopyOnWriteArrayList<Verb>();
        TypedTopic<String, Integer> watched =
                topicOf(
                        app.intercepted(
                                command -> {
                                    sent.add(command.verb());
                                    return isOld && command.verb() == Verb.HISTORY
                                            ? new Reply.Err(ErrorCode.NO_COMMAND, "no such command")
                                            : null;
                                }));
        KeyHistory<TypedEntry<String, Integer>> first = await(watched.readKey("ada"));
        sent.clear();

        assertThat(await(watched.readKey("ada"))).isEqualTo(first);
        assertThat(first.entries()).hasSize(3);
        assertThat(sent).startsWith(Verb.HISTORY).hasSize(isOld ? 4 : 1);
    }

    @Test
    void loadFailsWhileNodesDisagreeAboutThePartitions() {
        await(events.create(2));
        Reply outdated = await(app.client.send(new Command.State(name)));
        await(app.client.setPartitions(name, 4));
        var isBehind = new AtomicBoolean(true);
        TypedTopic<String, Integer> misled =
                topicOf(
                        app.intercepted(
                                command ->
                                        isBehind.get() && command.verb() == Verb.STATE
                                                ? outdated
                                                : null));
        await(events.append("ada", 1));

        assertThatThrownBy(() -> await(misled.readKey("ada")))
                .hasMessageContaining("disagree about the partitions of " + name);
        isBehind.set(false);
        assertThat(await(misled.readKey("ada")).entries()).hasSize(1);
    }

    @Test
    void competingClientsLoseNoDecisionWhileTheTopicGrows() {
        await(events.create());
        var rival = new ConsumerFixture(node);
        var decisions = new ArrayList<Future<List<Integer>>>();
        List<String> keys = List.of("a", "b", "c", "d", "e", "f");
        for (int round = 0; round < 60; round++) {
            for (String key : keys) {
                decisions.add(
                        (round % 2 == 0 ? events : topicOf(rival.client))
                                .decide(key, history -> List.of(history.size())));
            }
        }
        for (int count = 2; count <= 4; count++) {
            await(decisions.get(30 * count));
            await(app.client.setPartitions(name, count));
        }
        await(Future.all(decisions));
        rival.close();
        for (String key : keys) {
            assertThat(await(events.readKey(key)).entries())
                    .map(TypedEntry::value)
                    .isEqualTo(IntStream.range(0, 60).boxed().toList());
        }
    }

    /** Reads stop at the transaction, so the key looks absent until it ends. */
    @ParameterizedTest
    @ValueSource(strings = {"appends", "appends nothing", "throws"})
    void decisionOnAHiddenHistoryIsRepeated(String ifAbsent) {
        await(events.create());
        Promise<List<RecordPlace>> opened = Promise.promise();
        Promise<Void> commit = Promise.promise();
        app.client.transaction(
                tx ->
                        events.appendAll(tx, List.of(events.record("other", 0)))
                                .onComplete(opened)
                                .compose(places -> commit.future()));
        await(opened.future());
        await(events.appendAll(List.of(events.record("ada", 1), events.record("ada", 2))));
        var attempts = new AtomicInteger();

        Future<List<Integer>> decided =
                events.decide(
                        "ada",
                        history -> {
                            if (attempts.incrementAndGet() == 11) {
                                commit.complete();
                            }
                            if (history.isEmpty() && ifAbsent.equals("throws")) {
                                throw new IllegalStateException("no such account");
                            }
                            return history.isEmpty() && ifAbsent.equals("appends nothing")
                                    ? List.of()
                                    : List.of(history.size() + 1);
                        });

        assertThat(await(decided)).containsExactly(3);
    }

    @Test
    void longHistoryIsReadInPagesAcrossAGrowth() {
        await(events.create(2));
        String key = keyThatMoves();
        appendRange(key, 0, 30_000);
        KeyHistoryPage<TypedEntry<String, Integer>> page = await(events.readKeyPage(key, 0));
        assertThat(page.isLast()).isFalse();
        await(app.client.setPartitions(name, 4));
        appendRange(key, 30_000, 50_000);

        var values = new ArrayList<>(page.entries().stream().map(TypedEntry::value).toList());
        while (!page.isLast()) {
            page = await(events.readKeyPage(key, page.nextOffset()));
            page.entries().forEach(entry -> values.add(entry.value()));
        }
        assertThat(values).isEqualTo(IntStream.range(0, 50_000).boxed().toList());
        long end = page.nextOffset();
        await(events.appendIfUnchanged(key, await(events.readKeyPage(key, end)).nextOffset(), -1));
        assertThatThrownBy(() -> await(events.appendIfUnchanged(key, end, -2)))
                .isInstanceOf(OffsetConflictException.class);
    }

    @Test
    void decisionContinuesFromItsSnapshotAcrossAGrowthAndSeesHeaders() {
        await(events.create());
        String key = keyThatMoves();
        appendRange(key, 0, 30_000);
        BiFunction<Integer, TypedEntry<String, Integer>, Integer> count =
                (seen, entry) -> seen + 1 + 1_000_000 * entry.raw().headers().size();
        Function<Integer, List<TopicRecord>> note =
                seen -> List.of(events.record(key, seen).withHeader("cause", "test"));

        KeyDecision<Integer> first = await(events.decide(key, 0, 0, count, note));
        await(app.client.setPartitions(name, 4));
        await(events.append(key, 0));
        BlockingTopic<String, Integer> blocking =
                app.client.blocking().topic(name, Codec.string(), Codec.json(Integer.class));
        KeyDecision<Integer> second =
                blocking.decide(key, first.state(), first.nextOffset(), count, note);

        assertThat(first.state()).isEqualTo(30_000);
        assertThat(second.state()).isEqualTo(1_030_002);
        assertThat(second.appended()).isEqualTo(note.apply(1_030_002));
    }

    @Test
    void decisionContinuesAfterATrimIfItAcceptsWhatRemains() {
        await(events.create());
        appendRange("ada", 0, 30_000);
        await(app.client.trim(name, 10));
        Function<Long, Future<KeyDecision<Integer>>> from =
                offset ->
                        events.decide(
                                "ada",
                                0,
                                offset,
                                (seen, entry) -> seen + 1,
                                seen -> List.of(events.record("ada", seen)));

        assertThatThrownBy(() -> await(from.apply(0L)))
                .hasMessageContaining("KeyHistory.REMAINING");
        assertThat(await(from.apply(KeyHistory.REMAINING)).state()).isEqualTo(29_990);
    }

    @Test
    void nodeWarnsOnceOfAKeyThatNoLoadCanFind() {
        await(events.create(2));
        String moved = keyThatMoves();
        await(events.append(moved, 1));
        await(app.client.setPartitions(name, 4));
        int own = Partitioner.ofKey(Buffer.buffer(moved), 4);
        String foreign = name + "@" + (5 - own);
        await(app.client.appendRecord(foreign, events.record(moved, 2)));
        var logger = (Logger) LoggerFactory.getLogger("io.walrus.node.segment.read");
        var logged = new ListAppender<ILoggingEvent>();
        logged.start();
        logger.addAppender(logged);
        try {
            for (int load = 0; load < 2; load++) {
                await(events.readKey(moved));
                await(app.client.readKey(foreign, Buffer.buffer("other"), 0));
            }
        } finally {
            logger.detachAppender(logged);
        }

        assertThat(logged.list)
                .map(ILoggingEvent::getFormattedMessage)
                .singleElement()
                .asString()
                .contains("offset 0 of " + foreign, "partition " + own, "murmur2_random");
    }

    @Test
    void blockingDeciderRunsOnItsCallerAndMayRefuse() {
        BlockingTopic<String, Integer> blocking =
                app.client.blocking().topic(name, Codec.string(), Codec.json(Integer.class));
        blocking.create(2);
        Thread caller = Thread.currentThread();
        var refusal = new IllegalStateException("refused");

        assertThatThrownBy(
                        () ->
                                blocking.decide(
                                        "ada",
                                        history -> {
                                            throw refusal;
                                        }))
                .isSameAs(refusal);
        assertThat(blocking.decide("ada", history -> List.of())).isEmpty();
        assertThat(
                        blocking.decide(
                                "ada",
                                history ->
                                        caller.equals(Thread.currentThread())
                                                ? List.of(1, 2)
                                                : List.of()))
                .containsExactly(1, 2);
        assertThat(blocking.readKey("ada").entries()).hasSize(2);
    }

    @Test
    void deciderRunsOnTheContextOfItsCaller() {
        await(events.create());
        Promise<List<Integer>> decided = Promise.promise();
        app.vertx.deployVerticle(
                context ->
                        events.decide(
                                        "ada",
                                        history ->
                                                List.of(
                                                        context.equals(Vertx.currentContext())
                                                                ? 1
                                                                : 0))
                                .onComplete(decided));
        assertThat(await(decided.future())).containsExactly(1);
    }

    private void appendRange(String key, int from, int to) {
        await(
                events.appendAll(
                        IntStream.range(from, to)
                                .mapToObj(value -> events.record(key, value))
                                .toList()));
    }

    @Test
    void conditionOnAKeyThatNeverMovedReadsNothing() {
        await(events.create(4));
        var reads = new CopyOnWriteArrayList<RecordCommand.ReadKey>();
        TypedTopic<String, Integer> watched = recording(reads);
        long since = await(watched.readKeyPage("ada", 0)).nextOffset();
        reads.clear();

        await(watched.appendIfUnchanged("ada", since, 1));
        assertThat(reads).isEmpty();
    }

    @Test
    void clientCountsEachLateRecordOnce() {
        String moved = keyThatMoves();
        String former = name + "@0";
        await(events.create());
        await(app.client.setPartitions(name, 4));
        await(app.client.topic(former, Codec.string(), Codec.json(Integer.class)).append(moved, 1));
        var reads = new CopyOnWriteArrayList<RecordCommand.ReadKey>();
        TypedTopic<String, Integer> watched = recording(reads);
        long snapshot = await(watched.readKey(moved)).nextOffset();
        await(watched.readKey(moved, snapshot));
        reads.clear();

        await(watched.readKey(moved, snapshot));
        await(watched.appendIfUnchanged(moved, snapshot, 2));
        assertThat(reads)
                .filteredOn(read -> read.topic().equals(former))
                .map(RecordCommand.ReadKey::fromOffset)
                .containsExactly(1L, 1L);
    }

    private TypedTopic<String, Integer> recording(List<RecordCommand.ReadKey> reads) {
        return topicOf(
                app.intercepted(
                        command -> {
                            if (command.unpinned() instanceof RecordCommand.ReadKey read) {
                                reads.add(read);
                            }
                            return null;
                        }));
    }

    /** Returns a key of a partition that only a topic with four has. */
    private static String keyThatMoves() {
        return IntStream.range(0, 100)
                .mapToObj(n -> "key-" + n)
                .filter(key -> Partitioner.ofKey(Buffer.buffer(key), 4) >= 2)
                .findFirst()
                .orElseThrow();
    }

    private TypedTopic<String, Integer> topicOf(WalrusClient client) {
        return client.topic(name, Codec.string(), Codec.json(Integer.class));
    }
}
