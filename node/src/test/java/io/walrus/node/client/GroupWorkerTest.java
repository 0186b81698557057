package io.walrus.node.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.CommandTransport;
import io.walrus.client.GroupWorker;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A handler's future decides what becomes of an entry. */
@Tag("slow")
class GroupWorkerTest {

    @TempDir private Path dir;
    private final Vertx vertx = Vertx.vertx();
    private NodeFixture node;
    private WalrusClient client;
    private TopicGroup group;
    private final Promise<Void> replied = Promise.promise();
    private final Promise<Void> arrival = Promise.promise();

    @BeforeEach
    void startNode() {
        node = NodeFixture.start(dir);
        client = node.node().client();
        group = client.group("orders", "billing");
        NodeFixture.await(client.register("orders"));
        NodeFixture.await(group.create(new TopicGroupOptions().setDeliveriesMax(2)));
    }

    @AfterEach
    void stopNode() {
        node.close();
        NodeFixture.await(vertx.close());
    }

    @Test
    void successAcknowledgesAndFailureGivesBackUntilItIsADeadLetter() {
        put("good", "bad", "throws");
        Collection<String> seen = new ConcurrentLinkedQueue<>();

        GroupWorker worker =
                group.work(
                        new GroupWorkerOptions().setDelayMillis(1),
                        entry -> {
                            String text = entry.payload().toString();
                            seen.add(text + entry.deliveries());
                            if (text.equals("throws")) {
                                throw new IllegalStateException("thrown");
                            }
                            return text.equals("good")
                                    ? Future.succeededFuture()
                                    : Future.failedFuture("refused");
                        });

        await().until(() -> state("dead_letters") == 2);
        assertThat(seen).containsExactlyInAnyOrder("good1", "bad1", "bad2", "throws1", "throws2");
        assertThat(state("taken") + state("waiting")).isZero();
        NodeFixture.await(worker.close());
    }

    @Test
    void closingWaitsForTheWorkAtHandAndNoMoreIsTaken() {
        put("a", "b", "c");
        Collection<Promise<Void>> atHand = new ConcurrentLinkedQueue<>();
        GroupWorker worker =
                group.work(
                        new GroupWorkerOptions().setConcurrency(2),
                        entry -> {
                            Promise<Void> done = Promise.promise();
                            atHand.add(done);
                            return done.future();
                        });
        await().until(() -> atHand.size() == 2);

        Future<Void> closed = worker.close();
        assertThat(state("taken")).isEqualTo(2);
        assertThat(closed.isComplete()).isFalse();
        atHand.forEach(Promise::complete);
        NodeFixture.await(closed);

        assertThat(atHand).hasSize(2);
        assertThat(state("taken")).isZero();
        assertThat(state("waiting")).isEqualTo(1);
    }

    @Test
    void nextEntryIsTakenWithTheAcknowledgementButHandledAfterIt() {
        put("a", "b", "c");
        Collection<String> seen = new ConcurrentLinkedQueue<>();
        TopicGroup slow =
                through(
                        command ->
                                command.verb() == Verb.ACK
                                        ? arrival.future().compose(now -> client.send(command))
                                        : client.send(command));
        GroupWorker worker =
                slow.work(
                        new GroupWorkerOptions().setConcurrency(1),
                        entry -> {
                            seen.add(
                                    entry.payload()
                                            + (arrival.future().isComplete()
                                                    ? " after"
                                                    : " before"));
                            return Future.succeededFuture();
                        });

        await().until(() -> state("waiting") == 1);
        assertThat(state("taken")).isEqualTo(2);
        arrival.complete();

        await().until(() -> seen.size() == 3);
        assertThat(seen).containsExactly("a before", "b after", "c after");
        NodeFixture.await(worker.close());
    }

    @Test
    void entryThatWaitsForAFailingAcknowledgementGoesToOtherWorkers() {
        put("a", "b");
        var isDown = new AtomicBoolean(true);
        TopicGroup failing =
                through(
                        command ->
                                command.verb() == Verb.ACK && isDown.get()
                                        ? arrival.future()
                                                .map(
                                                        new Reply.Err(
                                                                ErrorCode.NO_LEADER, "try again"))
                                        : client.send(command));
        GroupWorker worker =
                failing.work(
                        new GroupWorkerOptions().setConcurrency(1),
                        entry -> Future.succeededFuture());
        await().until(() -> state("taken") == 2);
        arrival.complete();

        assertThat(await().until(this::take, taken -> !taken.isEmpty()))
                .extracting(entry -> entry.payload().toString())
                .containsExactly("b");
        isDown.set(false);
        NodeFixture.await(worker.close());
    }

    @Test
    void unansweredTakeDoesNotHoldBackAnAcknowledgement() {
        put("a", "b");
        Promise<Void> tookAhead = Promise.promise();
        var isFrozen = new AtomicBoolean();
        TopicGroup frozen =
                through(
                        command -> {
                            if (!isFrozen.get() || command.verb() == Verb.ACK) {
                                return client.send(command);
                            }
                            tookAhead.tryComplete();
                            return arrival.future().compose(now -> client.send(command));
                        });
        GroupWorker worker =
                frozen.work(
                        new GroupWorkerOptions().setConcurrency(2),
                        entry ->
                                isFrozen.getAndSet(true)
                                        ? tookAhead.future()
                                        : Future.succeededFuture());

        NodeFixture.await(tookAhead.future());
        await().until(() -> state("offset") == 2);
        arrival.complete();
        NodeFixture.await(worker.close());
    }

    @Test
    void streamTakesNoMoreThanIsDemanded() {
        put("a", "b", "c");
        Collection<String> seen = new ConcurrentLinkedQueue<>();
        var stream = group.stream(new TakeOptions()).pause();
        stream.handler(
                entry -> {
                    seen.add(entry.payload().toString());
                    group.acknowledge(entry);
                });
        stream.fetch(2);

        await().until(() -> state("offset") == 2);
        assertThat(seen).containsExactly("a", "b");
        assertThat(state("waiting")).isEqualTo(1);
        stream.handler(null);
    }

    @Test
    void handlerThatReturnsNullOrThrowsAnErrorFails() {
        put("null", "error");
        GroupWorker worker =
                group.work(
                        new GroupWorkerOptions().setDelayMillis(0),
                        entry -> {
                            if (entry.payload().toString().equals("error")) {
                                throw new AssertionError("thrown");
                            }
                            return null;
                        });

        await().until(() -> state("dead_letters") == 2);
        NodeFixture.await(worker.close());
    }

    @Test
    void timesOutOfRangeAreRefusedAtTheCall() {
        var options = new GroupWorkerOptions();
        assertThatIllegalArgumentException().isThrownBy(() -> options.setDelayMillis(-1));
        assertThatIllegalArgumentException().isThrownBy(() -> options.setHoldMillis(0));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> options.setHoldMillis(Integer.MAX_VALUE));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> group.stream(new TakeOptions().setHoldMillis(0)));
    }

    @Test
    void handlerThatOutlastsItsHoldGetsOneDelivery() {
        put("slow");
        Collection<Integer> deliveries = new ConcurrentLinkedQueue<>();
        Promise<Void> done = Promise.promise();
        GroupWorker worker =
                group.work(
                        new GroupWorkerOptions().setConcurrency(1).setHoldMillis(600),
                        entry -> {
                            deliveries.add(entry.deliveries());
                            return done.future();
                        });
        await().until(() -> !deliveries.isEmpty());

        // At that age the first hold is over, so only an extension keeps the entry taken.
        long ageMillis = state("oldest_millis") + 600;
        await().until(() -> state("oldest_millis") > ageMillis && state("taken") == 1);
        Future<Void> closed = worker.close();
        done.complete();
        NodeFixture.await(closed);
        assertThat(deliveries).containsExactly(1);
        assertThat(state("offset")).isOne();
    }

    @Test
    void entryThatArrivesDuringCloseIsNoDeadLetter() {
        NodeFixture.await(group.create(new TopicGroupOptions().setDeliveriesMax(1)));
        put("a");
        GroupWorker worker =
                withHeldReply().work(new GroupWorkerOptions(), entry -> Future.succeededFuture());

        whileReplyIsQueued(worker::close);
        NodeFixture.await(worker.close());

        assertThat(take()).hasSize(1);
    }

    @Test
    void entryThatArrivesAtAStoppedStreamIsNoDeadLetter() {
        NodeFixture.await(group.create(new TopicGroupOptions().setDeliveriesMax(1)));
        put("a");
        var stream = withHeldReply().stream(new TakeOptions()).handler(entry -> {});

        whileReplyIsQueued(() -> stream.handler(null));

        assertThat(take()).hasSize(1);
    }

    @Test
    void stoppedStreamReleasesItsBuffer() {
        put("a", "b", "c");
        var stream = group.stream(new TakeOptions().setHoldMillis(600_000));
        stream.handler(entry -> stream.handler(null));
        await().until(() -> state("taken") > 0);

        assertThat(take())
                .extracting(entry -> entry.payload().toString())
                .containsExactly("b", "c");
    }

    /** Runs a step on this thread while the held reply is the event loop's next task. */
    private void whileReplyIsQueued(Runnable step) {
        NodeFixture.await(replied.future());
        Promise<Void> queued = Promise.promise();
        var done = new CompletableFuture<Void>();
        vertx.runOnContext(
                turn -> {
                    vertx.runOnContext(next -> arrival.complete());
                    queued.complete();
                    done.join();
                });
        try {
            NodeFixture.await(queued.future());
            step.run();
        } finally {
            done.complete(null);
        }
    }

    private TopicGroup withHeldReply() {
        return through(
                command ->
                        command instanceof GroupCommand.State
                                ? client.send(command)
                                : client.send(command).compose(this::hold));
    }

    private Future<Reply> hold(Reply reply) {
        replied.tryComplete();
        return arrival.future().map(reply);
    }

    private TopicGroup through(Function<Command, Future<Reply>> link) {
        var transport =
                new CommandTransport() {
                    @Override
                    public Future<Reply> send(Command command) {
                        return link.apply(command);
                    }

                    @Override
                    public Future<Void> close() {
                        return Future.succeededFuture();
                    }
                };
        return WalrusClient.over(vertx, transport).group("orders", "billing");
    }

    private List<TakenEntry> take() {
        return NodeFixture.await(group.take(new TakeOptions()));
    }

    private void put(String... payloads) {
        for (String payload : payloads) {
            NodeFixture.await(client.put("orders", Buffer.buffer(payload)));
        }
    }

    private long state(String key) {
        return NodeFixture.await(group.state()).getLong(key);
    }
}
