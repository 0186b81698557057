package io.walrus.node.operation.routed;

import static io.walrus.node.task.PartTickers.tickerOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.GroupTopic;
import io.walrus.node.operation.plane.PeerCalls;
import io.walrus.node.routing.Answer;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.routing.wait.Waiters.Event;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.Requester;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Workers wait on their node until their group has entries for them. */
class LongTakesTest {

    private static final Reply ENTRIES = new Reply.Entries(List.of(Buffer.buffer("one")));

    private static final String STATE = new GroupTopic(0, "billing").name();
    private static final Reply CUT_OFF = new Reply.Err(ErrorCode.NO_LEADER, "cut off");

    private final ManualScheduler scheduler = new ManualScheduler();
    private final Waiters waiters = new Waiters(scheduler);
    private final List<Reply> replies = new ArrayList<>();
    private final List<String> watched = new ArrayList<>();
    private Reply answer = Reply.empty();
    private int questions;
    private boolean isConnected = true;
    private Consumer<Consumer<Reply>> coordinator = reply -> reply.accept(answer);
    private final LongTakes takes = new LongTakes(watched::add, waiters, scheduler::nanoTime);

    LongTakesTest() {
        tickerOf(waiters).start(scheduler, 100);
    }

    @Test
    void groupIsForgottenWhenNobodyWaitsForIt() {
        for (int i = 0; i < 100; i++) {
            take("group" + i, 1_000);
        }
        scheduler.advance(999);
        assertThat(takes.groups()).isEqualTo(100);
        assertThat(replies).isEmpty();

        scheduler.advance(1);
        assertThat(replies).hasSize(100).containsOnly(Reply.empty());

        scheduler.advance(1_000);
        assertThat(takes.groups()).isZero();
        assertThat(waiters.isAwaited(Event.ENTRIES, "orders")).isFalse();
    }

    @Test
    void signalOfAGroupWakesOnlyItsWorkers() {
        take("billing", 1_000);
        take("audit", 1_000);
        answer = ENTRIES;

        waiters.signal(Event.WORK, STATE);

        assertThat(replies).containsExactly(ENTRIES);
    }

    @Test
    void entryThatComesDuringAQuestionIsAskedForWithoutATick() {
        var open = new ArrayDeque<Consumer<Reply>>();
        coordinator = open::add;
        take("billing", 1_000);
        open.remove().accept(Reply.empty());
        waiters.signal(Event.ENTRIES, "orders");

        waiters.signal(Event.ENTRIES, "orders");
        open.remove().accept(Reply.empty());

        assertThat(open).hasSize(1);
        open.remove().accept(Reply.empty());
        assertThat(open).isEmpty();
    }

    @Test
    void workerWhoseTimeIsUpDuringItsQuestionGetsThatReply() {
        take("billing", 1_000);
        var open = new ArrayDeque<Consumer<Reply>>();
        coordinator = open::add;
        waiters.signal(Event.ENTRIES, "orders");
        scheduler.advance(2_000);
        assertThat(replies).isEmpty();

        open.remove().accept(ENTRIES);

        assertThat(replies).containsExactly(ENTRIES);
        assertThat(open).isEmpty();
    }

    /** The signal of an append may still be on its way. */
    @Test
    void workerThatHasNotAskedIsNotToldEmptyBecauseOfARecentAnswer() {
        take("billing", 1_000);
        List<Buffer> entries = List.of(Buffer.buffer("one"));
        LongTakes.Worker brief =
                takes.newWorker(
                        "orders",
                        STATE,
                        1,
                        Requester.IMPATIENT,
                        () -> CompletableFuture.completedStage(entries));

        brief.start(true);
        scheduler.advance(100);

        assertThat(brief.result()).isCompletedWithValue(entries);
    }

    @Test
    void workerIsNotToldEmptyWhileNoCoordinatorAnswers() {
        take("billing", 10);
        take("billing", 10);
        answer = CUT_OFF;
        waiters.signal(Event.ENTRIES, "orders");

        scheduler.advance(10);

        assertThat(replies).containsExactly(CUT_OFF, CUT_OFF);
    }

    @Test
    void failedQuestionIsRepeatedWithoutASignal() {
        answer = CUT_OFF;
        take("billing", 60_000);
        scheduler.advance(1_000);

        answer = ENTRIES;
        scheduler.advance(100);

        assertThat(replies).containsExactly(ENTRIES);
    }

    @Test
    void workerOfADeletedGroupDoesNotHoldUpThoseOfTheNewOne() {
        Reply deleted = new Reply.Err(ErrorCode.NO_GROUP, "deleted");
        take("billing", 1_000, reply -> reply.accept(answer.equals(ENTRIES) ? deleted : answer));
        take("billing", 1_000);
        answer = ENTRIES;

        waiters.signal(Event.ENTRIES, "orders");

        assertThat(replies).containsExactly(deleted, ENTRIES);
    }

    @Test
    void idleWorkerAsksOnlyWhenItsWatchEnds() {
        take("billing", 60_000);

        scheduler.advance(50_000);
        assertThat(questions).isOne();
        assertThat(watched).containsExactly(STATE);

        answer = ENTRIES;
        waiters.signal(Event.WORK, STATE);
        assertThat(replies).containsExactly(ENTRIES);
        scheduler.advance(20_000);
        assertThat(scheduler.isIdle()).isTrue();
    }

    @Test
    void watchedWorkerAsksAgainWhenItsTimeIsUp() {
        take("billing", 5_500);
        scheduler.advance(1_000);

        answer = CUT_OFF;
        scheduler.advance(4_500);

        assertThat(replies).containsExactly(CUT_OFF);
    }

    @Test
    void workerThatHasDisconnectedTakesNothing() {
        take("billing", 60_000);
        scheduler.advance(1_000);
        answer = ENTRIES;

        isConnected = false;
        scheduler.advance(1_000);

        assertThat(replies).containsExactly(Reply.empty());
    }

    @Test
    void stoppingNodeEndsAllWaiting() {
        take("billing", 60_000);
        take("billing", 60_000);

        waiters.stop();
        take("billing", 60_000);

        assertThat(replies).hasSize(3).containsOnly(Reply.empty());
    }

    @Test
    void endedWorkerLeavesAtOnceUnlessItIsAsking() {
        LongTakes.Worker asking = take("billing", 1_000);
        LongTakes.Worker waiting = take("billing", 1_000);
        var open = new ArrayDeque<Consumer<Reply>>();
        coordinator = open::add;
        waiters.signal(Event.ENTRIES, "orders");

        asking.end();
        waiting.end();
        assertThat(replies).containsExactly(Reply.empty());

        open.remove().accept(ENTRIES);
        assertThat(replies).containsExactly(Reply.empty(), ENTRIES);
        assertThat(takes.usedRatio()).isZero();
    }

    private LongTakes.Worker take(String group, int waitMillis) {
        return take(group, waitMillis, reply -> coordinator.accept(reply));
    }

    private LongTakes.Worker take(String group, int waitMillis, Consumer<Consumer<Reply>> asked) {
        LongTakes.Worker worker =
                takes.newWorker(
                        "orders",
                        new GroupTopic(0, group).name(),
                        waitMillis,
                        () -> isConnected,
                        () -> {
                            questions++;
                            var entries = new CompletableFuture<List<Buffer>>();
                            asked.accept(Answer.to(entries, PeerCalls.TAKEN));
                            return entries;
                        });
        Answer.of(replies::add).completeWith(PeerCalls.TAKEN, worker.result());
        worker.start(false);
        return worker;
    }
}
