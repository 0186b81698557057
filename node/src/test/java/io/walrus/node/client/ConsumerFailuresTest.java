package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.streams.WriteStream;
import io.walrus.client.Entry;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicReader;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TopicTaker;
import io.walrus.client.TopicTakerOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.bus.DurableEventBus;
import io.walrus.client.bus.DurableEventBusOptions;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What streams and workers do when a request, a handler or a write fails. */
@Tag("slow")
class ConsumerFailuresTest {

    private static NodeFixture node;

    private ConsumerFixture app;
    private final List<String> seen = new CopyOnWriteArrayList<>();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        node = NodeFixture.start(dir);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @BeforeEach
    void startApplication() {
        app = new ConsumerFixture(node);
    }

    @AfterEach
    void stopApplication() {
        app.close();
    }

    private final RuntimeException bug = new IllegalStateException("a bug in the handler");

    @Test
    void readerRetriesItsLastCommit() {
        app.fill("a", "b");
        var options = new TopicReaderOptions().setCursor("c").setEndingAtEnd(true);

        await(
                app.losingFirst(3, Verb.SEEK)
                        .reader(app.topic, options)
                        .collect(Collectors.toList()));

        assertThat(await(app.client.cursorOffset(app.topic, "c"))).isEqualTo(2);
    }

    @Test
    void takerContinuesAfterLostRepliesOnlyWithAHandler() {
        app.fill("a");
        WalrusClient losing = app.losingFirst(4, Verb.GETB);
        var options = new TopicTakerOptions().setEndingAtEnd(true);

        assertThatThrownBy(
                        () -> await(losing.taker(app.topic, options).collect(Collectors.toList())))
                .hasMessageContaining("no reply");
        TopicTaker throwing =
                losing.taker(app.topic, options)
                        .lostReplyHandler(
                                lost -> {
                                    throw bug;
                                });
        assertThatThrownBy(() -> await(throwing.collect(Collectors.toList())))
                .hasMessageContaining(bug.getMessage());

        TopicTaker taker = losing.taker(app.topic, options).lostReplyHandler(failures::add);
        assertThat(await(taker.collect(Collectors.toList()))).hasSize(1);
        assertThat(failures).hasSize(2);
    }

    @Test
    void busCreatesItsTopicAndGroupDespiteLostReplies() {
        WalrusClient losing = app.losingFirst(3, Verb.REGISTER, Verb.GROUPSET);
        var bus = DurableEventBus.create(app.vertx, losing, new DurableEventBusOptions());

        await(bus.send(app.topic, "a"));
        await(
                bus.<String>consumer(
                        app.topic, message -> Future.succeededFuture(seen.add(message.body()))));

        Awaitility.await().until(() -> seen.contains("a"));
    }

    @Test
    void workerAndStreamsRetryWhileANodeLacksTheNewSegment() {
        app.fill("a");
        Map<Class<?>, AtomicInteger> requests = new ConcurrentHashMap<>();
        WalrusClient lagging =
                app.intercepted(
                        command ->
                                requests.computeIfAbsent(
                                                                command.getClass(),
                                                                any -> new AtomicInteger())
                                                        .incrementAndGet()
                                                <= 2
                                        ? new Reply.Err(
                                                ErrorCode.NO_SEGMENT, "has 1 to 1, asked for 2")
                                        : null);
        await(app.client.group(app.topic, "other").create(new TopicGroupOptions()));

        lagging.group(app.topic, "workers").work(new GroupWorkerOptions(), this::record);
        until(() -> app.state("offset") == 1);
        requests.clear();
        lagging.group(app.topic, "other").stream(new TakeOptions()).handler(this::record);
        lagging.taker(app.topic, new TopicTakerOptions()).handler(entry -> seen.add("" + entry));

        until(() -> seen.size() == 3);
        assertThat(seen).containsOnly("a");
    }

    @Test
    void workerWaitsForItsTopicAndGroupAndReportsEachOnce() {
        app.deploy(
                ThreadingModel.EVENT_LOOP,
                () ->
                        app.group
                                .work(new GroupWorkerOptions(), this::record)
                                .exceptionHandler(failures::add));
        until(() -> failures.size() == 1);
        await(app.client.register(app.topic));
        until(() -> failures.size() == 2);

        app.fill("a");

        until(() -> seen.contains("a"));
        assertThat(failures)
                .extracting(failure -> ((WalrusClientException) failure).errorCode().orElseThrow())
                .containsExactly(ErrorCode.NO_TOPIC, ErrorCode.NO_GROUP);
    }

    @Test
    void workerReportsHandlerFailuresAndBacksOff() {
        app.fill();
        List<Integer> delays = new CopyOnWriteArrayList<>();
        WalrusClient watched =
                app.intercepted(
                        command -> {
                            if (command instanceof GroupCommand.GiveBack back) {
                                delays.add(back.delayMillis());
                            }
                            return null;
                        });
        watched.group(app.topic, "workers")
                .work(
                        new GroupWorkerOptions().setDelayMillis(1).setDelayMillisMax(5),
                        entry -> entry.deliveries() <= 4 ? Future.failedFuture(bug) : record(entry))
                .exceptionHandler(failures::add);

        app.put("a");

        until(() -> seen.contains("a"));
        assertThat(delays).containsExactly(1, 2, 4, 5);
        assertThat(failures).containsExactly(bug, bug, bug, bug);
    }

    @Test
    void readerStopsAtTheEntryWhoseHandlerThrew() {
        app.fill("a", "b", "c");

        app.client
                .reader(app.topic, new TopicReaderOptions().setCursor("me"))
                .exceptionHandler(failures::add)
                .handler(entry -> failAt("b", entry.payload()));

        until(() -> !failures.isEmpty());
        assertThat(failures).containsExactly(bug);
        assertThat(seen).containsExactly("a", "b");
        assertThat(cursorOffset()).isOne();
    }

    @Test
    void takerWhoseHandlerThrewDeliversWhatItHasTakenAndTakesNoMore() {
        app.fill("a", "b", "c");

        app.client
                .taker(app.topic, new TopicTakerOptions().setEntriesMax(2))
                .exceptionHandler(failures::add)
                .handler(entry -> failAt("a", entry));

        until(() -> !failures.isEmpty());
        assertThat(failures).containsExactly(bug);
        assertThat(seen).containsExactly("a", "b");
        assertThat(await(app.client.get(app.topic))).contains(Buffer.buffer("c"));
    }

    @Test
    void groupStreamWhoseHandlerThrewGivesBackThatEntryAndTheRest() {
        app.fill("a", "b", "c");

        app.group.stream(new TakeOptions())
                .exceptionHandler(failures::add)
                .handler(entry -> failAt("b", entry.payload()));

        until(() -> !failures.isEmpty());
        assertThat(seen).containsExactly("a", "b");
        assertThat(app.takeAvailable()).containsExactlyInAnyOrder("b", "c");
    }

    @Test
    void blockingStreamCommitsOnlyWhatItsConsumerHasProcessed() {
        app.fill("a", "b", "c");
        TopicReader reader = app.client.reader(app.topic, new TopicReaderOptions().setCursor("me"));

        assertThatThrownBy(
                        () ->
                                reader.blockingStream()
                                        .forEach(
                                                entry -> {
                                                    if (entry.offset() == 1) {
                                                        throw bug;
                                                    }
                                                }))
                .isSameAs(bug);
        await(reader.commit());

        assertThat(cursorOffset()).isOne();
    }

    @Test
    void blockingStreamCommitsEverythingAtItsEnd() {
        app.fill(IntStream.range(0, 600).mapToObj(String::valueOf).toArray(String[]::new));
        var options = new TopicReaderOptions().setCursor("me").setEndingAtEnd(true);

        assertThat(app.client.reader(app.topic, options).blockingStream().toList()).hasSize(600);
        assertThat(cursorOffset()).isEqualTo(600);
        assertThatThrownBy(() -> app.client.reader("missing", options).blockingStream().toList())
                .hasMessageContaining("unknown topic");
    }

    @Test
    void pipeCommitsOnlyUpToTheFirstFailedWrite() {
        app.fill("a", "b", "c");
        var destination = new ManualWrites();
        Future<Void> piped =
                app.client
                        .reader(app.topic, new TopicReaderOptions().setCursor("me"))
                        .pipeTo(destination);
        until(() -> destination.writes.size() == 3);

        destination.writes.get(2).complete();
        destination.writes.get(0).complete();
        destination.writes.get(1).fail(bug);

        assertThatThrownBy(() -> await(piped)).isSameAs(bug);
        assertThat(cursorOffset()).isOne();
    }

    @Test
    void pipeCommitsWritesThatAreConfirmedWhenTheDestinationEnds() {
        app.fill("a", "b", "c");
        var options = new TopicReaderOptions().setCursor("me").setEndingAtEnd(true);

        await(app.client.reader(app.topic, options).pipeTo(new ManualWrites()));

        assertThat(cursorOffset()).isEqualTo(3);
    }

    @Test
    void subscriptionCancelledFromAnotherThreadDoesNotCommitTheEntryInFlight() {
        app.fill("a", "b", "c");
        app.client
                .publisher(app.topic, new TopicReaderOptions().setCursor("me"))
                .subscribe(
                        new Flow.Subscriber<Entry>() {
                            private final CompletableFuture<Flow.Subscription> subscribed =
                                    new CompletableFuture<>();

                            @Override
                            public void onSubscribe(Flow.Subscription subscription) {
                                subscribed.complete(subscription);
                                subscription.request(Long.MAX_VALUE);
                            }

                            @Override
                            public void onNext(Entry entry) {
                                if (entry.topicOffset() == 1) {
                                    subscribed.thenAcceptAsync(Flow.Subscription::cancel).join();
                                }
                            }

                            @Override
                            public void onError(Throwable failure) {}

                            @Override
                            public void onComplete() {}
                        });

        until(() -> cursorOffset() > 0);
        assertThat(cursorOffset()).isOne();
    }

    private Future<?> record(TakenEntry entry) {
        seen.add(entry.payload().toString());
        return Future.succeededFuture();
    }

    private void failAt(String poison, Buffer payload) {
        seen.add(payload.toString());
        if (payload.toString().equals(poison)) {
            throw bug;
        }
    }

    private long cursorOffset() {
        return await(app.client.cursor(app.topic, "me")).offset();
    }

    /** A destination that confirms a write when the test says so, or when it is ended. */
    private static final class ManualWrites implements WriteStream<Entry> {

        final List<Promise<Void>> writes = new CopyOnWriteArrayList<>();

        @Override
        public Future<Void> write(Entry entry) {
            Promise<Void> write = Promise.promise();
            writes.add(write);
            return write.future();
        }

        @Override
        public Future<Void> end() {
            writes.forEach(Promise::tryComplete);
            return Future.succeededFuture();
        }

        @Override
        public boolean writeQueueFull() {
            return false;
        }

        @Override
        public WriteStream<Entry> setWriteQueueMaxSize(int maxSize) {
            return this;
        }

        @Override
        public WriteStream<Entry> drainHandler(Handler<Void> handler) {
            return this;
        }

        @Override
        public WriteStream<Entry> exceptionHandler(Handler<Throwable> handler) {
            return this;
        }
    }

    private static void until(Callable<Boolean> condition) {
        Awaitility.await().until(condition);
    }
}
