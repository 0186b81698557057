package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static reactor.adapter.JdkFlowAdapter.flowPublisherToFlux;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.helpers.test.AssertSubscriber;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.Codec;
import io.walrus.client.Delivery;
import io.walrus.client.Entry;
import io.walrus.client.Place;
import io.walrus.client.RecordDecodeException;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TypedTopic;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/** What the publishers commit and acknowledge under the operators of Reactor and Mutiny. */
@Tag("slow")
class PublishersTest {

    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static NodeFixture node;

    private ConsumerFixture app;
    private final RuntimeException bug = new IllegalStateException("processing failed");
    private final TopicReaderOptions options =
            new TopicReaderOptions().setCursor("me").setEndingAtEnd(true);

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

    @ParameterizedTest
    @CsvSource({"3, 0", "191, 0", "200, 191", "499, 383"})
    void prefetchingReactorNeverSkipsAFailedEntry(long failing, long resumed) {
        fill(500);
        var publisher = app.client.publisher(app.topic, options);
        var pipeline =
                flowPublisherToFlux(publisher)
                        .publishOn(Schedulers.fromExecutor(ForkJoinPool.commonPool()))
                        .doOnNext(entry -> failAt(failing, entry));

        assertThatThrownBy(() -> pipeline.blockLast(LIMIT)).isSameAs(bug);

        assertThat(resumedAt(publisher)).isEqualTo(resumed);
    }

    @Test
    void operatorThatRequestsBeforeItProcessesSkipsNothing() {
        fill(20);
        var publisher = app.client.publisher(app.topic, options);

        try (var entries = flowPublisherToFlux(publisher).toStream(4)) {
            assertThatThrownBy(() -> entries.forEach(entry -> failAt(5, entry))).isSameAs(bug);
        }

        assertThat(resumedAt(publisher)).isEqualTo(5);
    }

    @Test
    void prefetchingMutinyNeverSkipsAFailedEntry() {
        fill(500);
        var publisher = app.client.publisher(app.topic, options);

        subscribe(
                        Multi.createFrom()
                                .publisher(publisher)
                                .emitOn(ForkJoinPool.commonPool())
                                .invoke(entry -> failAt(300, entry)))
                .awaitFailure(LIMIT);

        assertThat(resumedAt(publisher)).isBetween(1L, 300L);
    }

    @Test
    void unboundedDemandCommitsUpToAFailureAndThenToTheEnd() {
        fill(10);
        var publisher = app.client.publisher(app.topic, options);
        var failing = flowPublisherToFlux(publisher).doOnNext(entry -> failAt(3, entry));
        assertThatThrownBy(() -> failing.blockLast(LIMIT)).isSameAs(bug);

        assertThat(flowPublisherToFlux(publisher).count().block(LIMIT)).isEqualTo(7);
        assertThat(cursorOf(app.topic)).isEqualTo(10);
    }

    @Test
    void takeResumesAtTheEntryDuringWhichItCancelled() {
        fill(20);
        var poll =
                flowPublisherToFlux(numbers().publisher(options))
                        .map(entry -> entry.value())
                        .take(5)
                        .collectList();

        assertThat(poll.block(LIMIT)).startsWith(0);
        assertThat(poll.block(LIMIT)).startsWith(4);
        assertThat(poll.block(LIMIT)).startsWith(8);
    }

    @Test
    void completionCommitsEveryPartitionBeforeItIsSignalled() {
        fill(10);
        await(app.client.setPartitions(app.topic, 2));
        await(app.client.append(app.topic + "@1", Buffer.buffer("a")));

        subscribe(app.client.publisher(app.topic, options), 256).awaitCompletion(LIMIT);

        assertThat(cursorOf(app.topic + "@0")).isEqualTo(10);
        assertThat(cursorOf(app.topic + "@1")).isOne();
    }

    @Test
    void failureInAQueueAfterTheCompletionMovesTheCursorBack() {
        fill(10);
        var publisher = app.client.publisher(app.topic, options);
        Sinks.Empty<Void> work = Sinks.empty();
        var pipeline =
                flowPublisherToFlux(publisher)
                        .concatMap(entry -> work.asMono(), 32)
                        .then()
                        .toFuture();
        until(() -> cursorOf(app.topic) == 10);

        work.tryEmitError(bug).orThrow();

        assertThat(pipeline).failsWithin(LIMIT);
        assertThat(flowPublisherToFlux(publisher).count().block(LIMIT)).isEqualTo(10);
    }

    @Test
    void commitAtTheCompletionIsRetried() {
        fill(10);
        var publisher = app.losingFirst(3, Verb.SEEK).publisher(app.topic, options);

        flowPublisherToFlux(publisher).limitRate(32).blockLast(LIMIT);

        assertThat(cursorOf(app.topic)).isEqualTo(10);
    }

    @Test
    void moveBackAfterTheCompletionIsRetried() {
        fill(10);
        var faults = new AtomicInteger(3);
        var unknown = new Reply.Err(ErrorCode.UNKNOWN, "no reply");
        Predicate<Command> isLost =
                command ->
                        command instanceof Command.Seek seek
                                && seek.toOffset() == 0
                                && faults.getAndDecrement() > 0;
        var publisher =
                app.intercepted(command -> isLost.test(command) ? unknown : null)
                        .publisher(app.topic, options);
        Sinks.Empty<Void> work = Sinks.empty();
        var pipeline =
                flowPublisherToFlux(publisher)
                        .concatMap(entry -> work.asMono(), 32)
                        .then()
                        .toFuture();
        until(() -> cursorOf(app.topic) == 10);

        work.tryEmitError(bug).orThrow();

        assertThat(pipeline).failsWithin(LIMIT);
        assertThat(flowPublisherToFlux(publisher).count().block(LIMIT)).isEqualTo(10);
    }

    @Test
    void failedStreamDoesNotCountAsCompleted() {
        app.fill("7", "8", "nine");
        var publisher = numbers().publisher(options);

        subscribe(publisher, 256).awaitFailure(LIMIT);

        assertThat(subscribe(publisher, 256).awaitFailure(LIMIT).getItems()).hasSize(2);
    }

    @Test
    void warnsOnceForACursorThatDemandMoves() {
        var logger = (Logger) LoggerFactory.getLogger("io.walrus.client");
        var log = new ListAppender<ILoggingEvent>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger.addAppender(log);
        try {
            app.client.publisher(app.topic, new TopicReaderOptions());
            app.client.deliveryPublisher(app.topic, options);
            app.client.publisher(app.topic, options.setCursor("poller"));
            numbers().publisher(options);
        } finally {
            logger.detachAppender(log);
        }

        assertThat(log.list)
                .map(ILoggingEvent::getFormattedMessage)
                .filteredOn(message -> message.contains("deliveryPublisher"))
                .singleElement()
                .asString()
                .contains(app.topic, "cursor poller");
    }

    @Test
    void cursorStopsAtTheFirstUnconfirmedEntryOfEachPartition() {
        app.fill();
        await(app.client.setPartitions(app.topic, 2));
        var payloads = List.of(Buffer.buffer("a"), Buffer.buffer("b"), Buffer.buffer("c"));
        await(app.client.appendBatch(app.topic + "@0", payloads));
        await(app.client.appendBatch(app.topic + "@1", payloads));
        List<Delivery<Entry>> all =
                subscribe(app.client.deliveryPublisher(app.topic, options))
                        .awaitCompletion(LIMIT)
                        .getItems();

        for (int i = all.size() - 1; i >= 0; i--) {
            Entry entry = all.get(i).entry();
            if (entry.partition() == 0 || entry.topicOffset() != 1) {
                await(all.get(i).confirm());
            }
        }
        assertThat(cursorOf(app.topic + "@0")).isEqualTo(3);
        assertThat(cursorOf(app.topic + "@1")).isOne();

        all.forEach(delivery -> await(delivery.confirm()));
        assertThat(cursorOf(app.topic + "@1")).isEqualTo(3);
    }

    @Test
    void cursorPassesATransactionMarkerOnlyWithTheEntryBeforeIt() {
        app.fill();
        await(app.client.transaction(transaction -> numbers().append(transaction, "key", 1)));
        until(() -> await(app.client.stableEnd(app.topic)).offset() == 2);
        var subscriber = subscribe(numbers().deliveryPublisher(options)).awaitCompletion(LIMIT);
        assertThat(cursorOf(app.topic)).isZero();

        await(subscriber.getLastItem().confirm());

        assertThat(cursorOf(app.topic)).isEqualTo(2);
    }

    @Test
    void retryResumesExactlyAtTheFailedEntry() {
        fill(10);
        var hasFailed = new AtomicBoolean();

        Long processed =
                flowPublisherToFlux(app.client.deliveryPublisher(app.topic, options))
                        .flatMap(
                                delivery ->
                                        delivery.entry().topicOffset() == 3
                                                        && !hasFailed.getAndSet(true)
                                                ? Mono.<Boolean>error(bug)
                                                : Mono.fromCompletionStage(
                                                        delivery.confirm()
                                                                .map(true)
                                                                .toCompletionStage()))
                        .retry(1)
                        .count()
                        .block(LIMIT);

        assertThat(processed).isEqualTo(10);
        assertThat(cursorOf(app.topic)).isEqualTo(10);
    }

    @Test
    void confirmationCommitsWithoutAnIntervalAndRejectionEndsTheStream() {
        fill(3);
        options.setEndingAtEnd(false).setCommitMillis(0);
        var subscriber =
                subscribe(app.client.deliveryPublisher(app.topic, options)).awaitItems(3, LIMIT);

        await(subscriber.getItems().get(0).confirm());
        assertThat(cursorOf(app.topic)).isOne();

        await(subscriber.getItems().get(1).reject(bug));
        await(subscriber.getItems().get(2).confirm());
        assertThat(subscriber.awaitFailure(LIMIT).getFailure()).isSameAs(bug);
        assertThat(cursorOf(app.topic)).isOne();
    }

    @Test
    void readerWaitsAtItsLimitOfUnconfirmedEntries() {
        for (int batch = 0; batch < 35; batch++) {
            fill(2_000);
        }
        var received = new LinkedBlockingQueue<Delivery<Entry>>();
        var done =
                flowPublisherToFlux(app.client.deliveryPublisher(app.topic, options))
                        .doOnNext(received::add)
                        .count()
                        .toFuture();
        until(() -> received.size() >= 65_536);
        assertThat(cursorOf(app.topic)).isZero();
        assertThat(received.size()).isLessThan(65_536 + 2_000);

        await(Future.all(received.stream().limit(5_000).map(Delivery::confirm).toList()));

        assertThat(done).succeedsWithin(LIMIT).isEqualTo(70_000L);
        assertThat(cursorOf(app.topic)).isEqualTo(5_000);
    }

    @Test
    void typedPublisherStopsAtARecordThatItCannotDecode() {
        app.fill("7", "seven", "8");

        var subscriber = subscribe(numbers().publisher(options)).awaitFailure(LIMIT);

        assertThat(subscriber.getLastItem().value()).isEqualTo(7);
        assertThat(subscriber.getFailure()).isInstanceOf(RecordDecodeException.class);
        assertThat(cursorOf(app.topic)).isOne();
    }

    @Test
    void groupAcknowledgesConfirmedEntriesAndBuriesRejectedOnes() {
        fill(10);
        await(app.group.create(new TopicGroupOptions().setDeliveriesMax(1)));

        subscribe(
                Multi.createFrom()
                        .publisher(numbers().publisher("workers", new TakeOptions()))
                        .map(
                                job ->
                                        job.entry().topicOffset() == 3
                                                ? job.reject(bug)
                                                : job.confirm())
                        .call(sent -> Uni.createFrom().completionStage(sent.toCompletionStage())));

        until(
                () ->
                        app.state("dead_letters") == 1
                                && app.state("waiting") + app.state("taken") == 0);
    }

    @Test
    void cancelReturnsQueuedEntriesToTheGroupWithoutCountingThem() {
        fill(4);
        await(app.group.create(new TopicGroupOptions().setDeliveriesMax(1)));
        var subscriber = subscribe(app.group.publisher(new TakeOptions()), 4).awaitItems(4, LIMIT);
        await(subscriber.getItems().get(0).confirm());

        subscriber.cancel();

        until(() -> app.state("taken") == 1);
        assertThat(app.takeAvailable()).containsExactlyInAnyOrder("2", "3");
        assertThat(app.state("dead_letters")).isZero();
    }

    @Test
    void recordThatCannotBeDecodedIsTheOnlyOneThatIsBlamed() {
        app.fill("7", "seven", "8");
        await(app.group.create(new TopicGroupOptions().setDeliveriesMax(1)));

        subscribe(numbers().publisher("workers", new TakeOptions())).awaitFailure(LIMIT);

        until(() -> app.state("dead_letters") == 1);
        assertThat(app.takeAvailable()).containsExactlyInAnyOrder("7", "8");
    }

    @Test
    void cancelBlamesTheEntryThatWasDeliveredMostOften() {
        fill(2);
        List<TakenEntry> taken = await(app.group.take(new TakeOptions()));
        await(app.group.giveBack(List.of(taken.get(1)), 0, "failed"));
        List<TakenEntry> again = await(app.group.take(new TakeOptions()));
        await(app.group.giveBack(List.of(taken.get(0)), 0, "failed"));
        await(app.group.giveBack(again, 0, "failed"));
        var subscriber = subscribe(app.group.publisher(new TakeOptions()), 2).awaitItems(2, LIMIT);

        subscriber.cancel();

        until(() -> app.state("taken") == 1);
        assertThat(app.takeAvailable()).containsExactly("0");
    }

    @Test
    void groupKeepsHoldingAnUnconfirmedEntry() {
        fill(1);
        var extensions = new CopyOnWriteArrayList<GroupCommand.Extend>();
        var client =
                app.intercepted(
                        command -> {
                            if (command instanceof GroupCommand.Extend extend) {
                                extensions.add(extend);
                            }
                            return null;
                        });

        subscribe(
                client.group(app.topic, "workers").publisher(new TakeOptions().setHoldMillis(300)),
                1);

        until(() -> extensions.size() >= 2);
    }

    @Test
    void groupWaitsAtItsLimitOfUnconfirmedEntries() {
        fill(2_000);
        fill(5);
        AssertSubscriber<Delivery<TakenEntry>> subscriber =
                subscribe(app.group.publisher(new TakeOptions())).awaitItems(2_000, LIMIT);

        await(subscriber.getLastItem().confirm());

        subscriber.awaitItems(2_001, LIMIT);
        assertThat(app.state("waiting")).isEqualTo(4);
    }

    @Test
    void publishersReportTrimmedEntriesAndMayStopThere() {
        fill(5);
        await(app.client.commit(app.topic, "me", new Place(1, 1)));
        await(app.client.trim(app.topic, 4));
        var missed = new CopyOnWriteArrayList<Long>();

        var failing =
                new TopicReaderOptions(options)
                        .missedHandler(
                                count -> {
                                    throw bug;
                                });
        assertThat(
                        subscribe(numbers().publisher(failing))
                                .awaitFailure(LIMIT)
                                .assertHasNotReceivedAnyItem()
                                .getFailure())
                .isSameAs(bug);
        subscribe(numbers().deliveryPublisher(options.missedHandler(missed::add)))
                .awaitItems(1, LIMIT);
        assertThat(missed).containsExactly(3L);
    }

    private void fill(int entries) {
        app.fill(IntStream.range(0, entries).mapToObj(String::valueOf).toArray(String[]::new));
    }

    private TypedTopic<String, Integer> numbers() {
        return app.client.topic(app.topic, Codec.string(), Codec.json(Integer.class));
    }

    private void failAt(long offset, Entry entry) {
        if (entry.topicOffset() == offset) {
            throw bug;
        }
    }

    private long cursorOf(String partition) {
        return await(app.client.cursorOffset(partition, "me"));
    }

    /** A new subscriber waits for the last commit of the previous one. */
    private static long resumedAt(Flow.Publisher<Entry> publisher) {
        return subscribe(publisher, 1).awaitItems(1, LIMIT).getLastItem().topicOffset();
    }

    private static <T> AssertSubscriber<T> subscribe(Flow.Publisher<T> publisher) {
        return subscribe(publisher, Long.MAX_VALUE);
    }

    private static <T> AssertSubscriber<T> subscribe(Flow.Publisher<T> publisher, long demand) {
        AssertSubscriber<T> subscriber = AssertSubscriber.create(demand);
        publisher.subscribe(subscriber);
        return subscriber;
    }

    private static void until(Callable<Boolean> condition) {
        Awaitility.await().atMost(LIMIT).until(condition);
    }
}
