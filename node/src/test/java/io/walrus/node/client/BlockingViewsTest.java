package io.walrus.node.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.walrus.client.BlockingClient;
import io.walrus.client.BlockingGroup;
import io.walrus.client.BlockingTable;
import io.walrus.client.BlockingTopic;
import io.walrus.client.BlockingWorker;
import io.walrus.client.Codec;
import io.walrus.client.CommandTransport;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.OffsetConflictException;
import io.walrus.client.RecordDecodeException;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Blocking groups, topics, tables and workers on a real node. */
@Tag("slow")
class BlockingViewsTest {

    private static NodeFixture node;

    @SuppressWarnings("NullAway") // The node starts before JUnit creates an instance.
    private final ConsumerFixture app = new ConsumerFixture(node);

    private final BlockingClient client = app.client.blocking();
    private final BlockingTopic<String, String> orders =
            client.topic(app.topic, Codec.string(), Codec.string());
    private final BlockingTopic<String, String> bills =
            client.topic(app.topic + "-bills", Codec.string(), Codec.string());
    private final BlockingGroup billing = orders.group("billing");
    private final GroupWorkerOptions options = new GroupWorkerOptions().setDelayMillis(1);
    private final List<Thread> threads = new CopyOnWriteArrayList<>();
    private final CountDownLatch release = new CountDownLatch(1);

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        node = NodeFixture.start(dir);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @BeforeEach
    void appendAnOrder() {
        client.register(orders.name());
        client.register(bills.name());
        billing.create(new TopicGroupOptions());
        orders.append("ada", "tea");
    }

    @AfterEach
    void closeApplication() {
        release.countDown();
        app.close();
    }

    @Test
    void groupsTablesAndWorkersWorkWhileAWorkerVerticleBlocks() {
        Deployable verticle =
                context -> {
                    List<TakenEntry> taken = billing.take(new TakeOptions());
                    assertThat(billing.extend(taken, 60_000)).isEmpty();
                    assertThat(billing.giveBack(taken, 0, "")).isEmpty();
                    billing.acknowledge(billing.take(new TakeOptions()));
                    assertThat(unfinished()).isZero();
                    billing.moveTo(0);
                    try (BlockingTable<String, String> table = bills.table()) {
                        BlockingWorker worker =
                                orders.work(
                                        "billing",
                                        options.setConcurrency(1),
                                        order -> bills.append(order.key(), order.value()));
                        await().until(() -> unfinished() == 0);
                        worker.close();
                        table.catchUp();
                        assertThat(table.get("ada")).isEqualTo("tea");
                    }
                    return Future.succeededFuture();
                };
        NodeFixture.await(
                app.vertx.deployVerticle(
                        verticle,
                        new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER)));
    }

    @Test
    void conflictKeepsItsTypeAndOffsetsAndHasTheCallersStack() {
        var conflict =
                catchThrowableOfType(
                        OffsetConflictException.class, () -> orders.appendIfAt(7, "ada", "milk"));

        assertThat(conflict.expectedOffset()).isEqualTo(7);
        assertThat(conflict.actualOffset()).isEqualTo(1);
        assertThat(conflict.errorCode()).isPresent();
        assertThat(conflict).hasStackTraceContaining("conflictKeepsItsType");
    }

    @Test
    void keyIsReadAndAppendedToIfItIsUnchanged() {
        long since = orders.readKey("ada").nextOffset();
        orders.appendIfUnchanged("ada", since, "milk");

        assertThatThrownBy(() -> orders.appendIfUnchanged("ada", since, "eggs"))
                .isInstanceOf(OffsetConflictException.class);
        assertThat(orders.readKey("ada", since).entries()).hasSize(1);
        var numbers = client.topic(app.topic, Codec.string(), Codec.json(Long.class));
        var undecodable =
                catchThrowableOfType(
                        RecordDecodeException.class, () -> numbers.readKey("ada", since));
        assertThat(undecodable.topicOffset()).isEqualTo(1);
        assertThat(undecodable).hasStackTraceContaining("keyIsRead");
    }

    @Test
    void updateRunsItsFunctionOnTheCallerAndAgainAfterAConflict() {
        try (BlockingTable<String, String> table = orders.table()) {
            String updated =
                    table.update(
                            "ada",
                            order -> {
                                threads.add(Thread.currentThread());
                                if (threads.size() == 1) {
                                    orders.append("ada", "milk");
                                }
                                return "hot " + order;
                            });

            assertThat(updated).isEqualTo("hot milk");
            assertThat(threads).containsOnly(Thread.currentThread());
        }
    }

    @Test
    void abandonedUpdateDoesNotBlockItsKey() {
        try (BlockingTable<String, String> table = orders.table()) {
            var refusal = new IllegalStateException("sold out");
            assertThatThrownBy(
                            () ->
                                    table.update(
                                            "ada",
                                            order -> {
                                                throw refusal;
                                            }))
                    .isSameAs(refusal);
            Thread.currentThread().interrupt();
            Throwable failure =
                    catchThrowableOfType(
                            WalrusClientException.class,
                            () -> table.update("ada", order -> "lost"));
            assertThat(Thread.interrupted()).isTrue();
            assertThat(failure).hasCauseInstanceOf(InterruptedException.class);

            assertThat(table.update("ada", order -> "hot " + order)).isEqualTo("hot tea");
        }
    }

    @Test
    void callersThatShareAFailureEachGetTheirOwnStack() {
        var shared =
                WalrusClientException.notSent(
                        WalrusClientException.Kind.OVERLOADED, "busy", new IOException());
        BlockingClient failing = through(command -> Future.failedFuture(shared));

        var first = catchThrowableOfType(WalrusClientException.class, failing::topics);
        assertThatThrownBy(() -> failing.register("t"))
                .hasStackTraceContaining("BlockingClient.register");

        assertThat(first).hasStackTraceContaining("BlockingClient.topics").hasMessage("busy");
        assertThat(first.getCause()).isSameAs(shared.getCause());
        assertThat(first.kind()).isEqualTo(shared.kind());
        assertThat(first.mayRetry()).isTrue();
        assertThat(first.mayHaveHappened()).isFalse();
        assertThat(shared.getStackTrace()).isEmpty();
    }

    @Test
    void moreHandlersBlockAtOnceThanVertxHasWorkersAndClosingWaitsForThem() {
        client.appendRecords(orders.name(), Collections.nCopies(30, orders.record("bob", "tea")));
        BlockingWorker worker = billing.work(options.setConcurrency(30), this::block);
        await().until(() -> threads.size() == 30);

        var closing = new Thread(worker::close);
        closing.start();
        await().until(() -> closing.getState() == Thread.State.TIMED_WAITING);
        release.countDown();
        await().until(() -> !closing.isAlive());

        assertThat(unfinished()).isEqualTo(1);
        await().until(() -> threads.stream().noneMatch(Thread::isAlive));
    }

    @Test
    void holdIsExtendedWhileTheHandlerBlocks() {
        var extensions = new AtomicInteger();
        BlockingClient counting =
                through(
                        command -> {
                            if (command.verb() == Verb.EXTEND && !threads.isEmpty()) {
                                extensions.incrementAndGet();
                            }
                            return app.client.send(command);
                        });
        counting.group(app.topic, "billing")
                .work(options.setHoldMillis(1_000).setConcurrency(1), this::block);

        await().until(() -> extensions.get() > 0);
    }

    @Test
    void closingInterruptsAHandlerAfterTheGraceAndGivesItsEntryBack() {
        var failure = new CompletableFuture<Throwable>();
        BlockingWorker worker =
                billing.work(options.setConcurrency(1), this::block)
                        .exceptionHandler(failure::complete);
        await().until(() -> threads.size() == 1);

        worker.close(Duration.ZERO);

        assertThat(failure.join()).isInstanceOf(InterruptedException.class);
        assertThat(billing.take(new TakeOptions().setWaitMillis(20_000))).hasSize(1);
    }

    @Test
    void handlerCanCloseItsOwnWorker() {
        var worker = new CompletableFuture<BlockingWorker>();
        worker.complete(billing.work(options, entry -> worker.get().close(Duration.ZERO)));

        await().until(() -> unfinished() == 0);
    }

    @Test
    void atomicHandlerThatThrowsStoresNothingAndGetsTheEntryAgain() {
        var attempts = new AtomicInteger();
        orders.workAtomically(
                        "billing",
                        options,
                        (order, tx) -> {
                            bills.append(
                                    tx, "attempt " + attempts.incrementAndGet(), order.value());
                            if (attempts.get() == 1) {
                                throw new IOException("the printer is offline");
                            }
                        })
                .exceptionHandler(expected -> {});
        await().until(() -> unfinished() == 0);

        try (BlockingTable<String, String> table = bills.table()) {
            assertThat(table.asMap()).containsOnlyKeys("attempt 2");
        }
    }

    private void block(TakenEntry entry) throws InterruptedException {
        threads.add(Thread.currentThread());
        release.await();
    }

    private long unfinished() {
        var report = billing.report();
        return report.waiting() + report.taken();
    }

    private BlockingClient through(Function<Command, Future<Reply>> send) {
        var transport =
                new CommandTransport() {
                    @Override
                    public Future<Reply> send(Command command) {
                        return send.apply(command);
                    }

                    @Override
                    public Future<Void> close() {
                        return Future.succeededFuture();
                    }
                };
        return WalrusClient.over(app.vertx, transport).blocking();
    }
}
