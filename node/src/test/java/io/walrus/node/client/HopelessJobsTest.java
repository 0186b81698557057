package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.smallrye.mutiny.helpers.test.AssertSubscriber;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.BlockingGroup;
import io.walrus.client.Codec;
import io.walrus.client.DeadLetter;
import io.walrus.client.DeadLetterException;
import io.walrus.client.Delivery;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TypedTopic;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Every kind of consumer can send an entry straight to the dead letters. */
@Tag("slow")
final class HopelessJobsTest {

    private static final GroupWorkerOptions WORK = new GroupWorkerOptions().setDelayMillis(0);
    private static final String WHY = "no such customer";

    enum Consumer {
        WORKER,
        WRAPPING_WORKER,
        ATOMIC_WORKER,
        BLOCKING_WORKER,
        STREAM,
        PUBLISHER,
        TAKER
    }

    private static NodeFixture node;

    @SuppressWarnings("NullAway") // The node starts before JUnit creates an instance.
    private final ConsumerFixture app = new ConsumerFixture(node);

    private final List<Throwable> reported = new CopyOnWriteArrayList<>();
    private final DeadLetterException hopeless = new DeadLetterException(WHY);

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        node = NodeFixture.start(dir);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @AfterEach
    void stopApplication() {
        app.close();
    }

    @ParameterizedTest
    @EnumSource
    void firstDeliveryEndsInALetterWithTheReason(Consumer consumer) {
        app.fill("job");
        BlockingGroup blocking = app.client.blocking().group(app.topic, "workers");

        switch (consumer) {
            case WORKER ->
                    app.group
                            .work(WORK, job -> Future.failedFuture(hopeless))
                            .exceptionHandler(reported::add);
            case WRAPPING_WORKER ->
                    app.group
                            .work(
                                    WORK,
                                    job -> Future.failedFuture(new CompletionException(hopeless)))
                            .exceptionHandler(reported::add);
            case ATOMIC_WORKER ->
                    app.group
                            .workAtomically(WORK, (job, tx) -> Future.failedFuture(hopeless))
                            .exceptionHandler(reported::add);
            case BLOCKING_WORKER ->
                    blocking.work(WORK, this::giveUp).exceptionHandler(reported::add);
            case STREAM ->
                    app.group.stream(new TakeOptions())
                            .exceptionHandler(reported::add)
                            .handler(this::giveUp);
            case PUBLISHER -> {
                AssertSubscriber<Delivery<TakenEntry>> subscriber = AssertSubscriber.create(1);
                app.group.publisher(new TakeOptions()).subscribe(subscriber);
                await(subscriber.awaitItems(1).getItems().get(0).reject(hopeless));
            }
            case TAKER ->
                    assertThat(blocking.deadLetter(blocking.take(new TakeOptions()), WHY))
                            .isEmpty();
        }

        assertThat(letter())
                .extracting(DeadLetter::why, DeadLetter::deliveries)
                .containsExactly(WHY, 1);
    }

    @Test
    void typedHandlerGivesUpAfterCountingItsDeliveries() {
        app.fill("job");
        TypedTopic<String, String> jobs =
                app.client.topic(app.topic, Codec.string(), Codec.string());

        jobs.work(
                        "workers",
                        WORK,
                        job ->
                                job.deliveries() < 3
                                        ? Future.failedFuture("later")
                                        : Future.failedFuture(hopeless))
                .exceptionHandler(reported::add);

        assertThat(letter().deliveries()).isEqualTo(3);
        assertThat(reported).hasSize(3).endsWith(hopeless);
        var read = new CompletableFuture<Integer>();
        jobs.reader(new TopicReaderOptions()).handler(job -> read.complete(job.deliveries()));
        assertThat(await(Future.fromCompletionStage(read))).isZero();
    }

    @Test
    void olderNodeGetsAShareConsumersRejection() {
        app.fill("job");
        WalrusClient older =
                app.intercepted(
                        command ->
                                command.verb() == Verb.REJECT
                                        ? new Reply.Err(ErrorCode.NO_COMMAND, "no such command")
                                        : null);

        await(
                older.group(app.topic, "workers")
                        .deadLetter(await(app.group.take(new TakeOptions())), WHY));

        assertThat(letter().why()).isEqualTo("(rejected by a share consumer)");
    }

    /** An extension would end the node's claim on the entry, whose letter is then written twice. */
    @Test
    void holdIsNotExtendedWhileTheLetterIsWritten() {
        app.fill("bad", "slow");
        var isRejected = new AtomicBoolean();
        List<GroupCommand.Extend> extensions = new CopyOnWriteArrayList<>();
        WalrusClient slow =
                app.intercepted(
                        command -> {
                            if (command instanceof GroupCommand.Extend extend && isRejected.get()) {
                                extensions.add(extend);
                            }
                            if (command.verb() != Verb.REJECT || !extensions.isEmpty()) {
                                return null;
                            }
                            isRejected.set(true);
                            return new Reply.Err(ErrorCode.NO_LEADER, "not written yet");
                        });
        Promise<Void> finished = Promise.promise();

        slow.group(app.topic, "workers")
                .work(
                        new GroupWorkerOptions().setHoldMillis(900),
                        job ->
                                job.place().offset() == 0
                                        ? Future.failedFuture(hopeless)
                                        : finished.future())
                .exceptionHandler(reported::add);

        Awaitility.await().until(() -> !extensions.isEmpty());
        finished.complete();
        assertThat(extensions.get(0).receipts()).map(Receipt::offset).containsExactly(1L);
    }

    private void giveUp(TakenEntry job) {
        throw hopeless;
    }

    private DeadLetter letter() {
        Awaitility.await().until(() -> app.state("dead_letters") == 1);
        return DeadLetter.read(await(app.client.get(app.topic + ".workers.dead")).orElseThrow())
                .orElseThrow();
    }
}
