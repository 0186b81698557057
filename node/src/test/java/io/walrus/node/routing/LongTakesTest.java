package io.walrus.node.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.task.ManualScheduler;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Workers wait on their node until their group has something for them. */
class LongTakesTest {

    private static final Reply ENTRIES = new Reply.Entries(List.of(Buffer.buffer("one")));

    private final List<Reply> replies = new ArrayList<>();
    private long nowNanos;
    private Reply answer = Reply.empty();
    private LongTakes takes =
            new LongTakes((take, request, reply) -> reply.accept(answer), () -> nowNanos);

    @Test
    void groupIsForgottenWhenNobodyWaitsForIt() {
        for (int i = 0; i < 100; i++) {
            take("group" + i, 10);
        }
        takes.ticker().tick();
        assertThat(takes.groups()).isEqualTo(100);
        assertThat(replies).isEmpty();

        nowNanos = 10_000_000;
        takes.ticker().tick();

        assertThat(replies).hasSize(100).containsOnly(Reply.empty());
        assertThat(takes.groups()).isZero();
    }

    @Test
    void workerGetsAtOnceWhatAnotherOneLetsGoOn() {
        take("billing", 1_000);
        take("audit", 1_000);
        answer = ENTRIES;

        takes.lookAgain("orders", "billing");
        takes.lookAgain("orders", "unheard-of");
        takes.lookAgain("pears", "billing");

        assertThat(replies).containsExactly(ENTRIES);
    }

    @Test
    void entryThatComesDuringAQuestionIsAskedForWithoutATick() {
        var questions = new ArrayDeque<Consumer<Reply>>();
        takes = new LongTakes((take, request, reply) -> questions.add(reply), () -> nowNanos);
        take("billing", 1_000);
        questions.remove().accept(Reply.empty());
        takes.lookAgain("orders");

        takes.lookAgain("orders");
        questions.remove().accept(Reply.empty());

        assertThat(questions).hasSize(1);
        questions.remove().accept(Reply.empty());
        assertThat(questions).isEmpty();
    }

    @Test
    void workerIsNotToldEmptyWhileNoCoordinatorAnswers() {
        take("billing", 10);
        take("billing", 10);
        answer = new Reply.Err(ErrorCode.NO_LEADER, "cut off");
        takes.ticker().tick();

        nowNanos = 10_000_000;
        takes.ticker().tick();

        assertThat(replies).containsExactly(answer, answer);
    }

    @Test
    void workerOfADeletedGroupDoesNotHoldUpThoseOfTheNewOne() {
        Reply deleted = new Reply.Err(ErrorCode.NO_GROUP, "deleted");
        takes =
                new LongTakes(
                        (take, request, reply) ->
                                reply.accept(
                                        answer.equals(ENTRIES) && request.pin().groupId() == 2
                                                ? deleted
                                                : answer),
                        () -> nowNanos);
        var take = new GroupCommand.Take("orders", "billing", 1, 1, 1, 1_000);
        for (long groupId = 2; groupId <= 3; groupId++) {
            var pinned = new PinnedCommand(1, groupId, take);
            takes.add(take, new RoutedRequest(pinned, false, 0, () -> true, replies::add));
        }
        answer = ENTRIES;

        takes.lookAgain("orders");

        assertThat(replies).containsExactly(deleted, ENTRIES);
    }

    @Test
    void idleWorkerAsksOnlyWhenItsWatchEnds() {
        var scheduler = new ManualScheduler();
        var questions = new AtomicInteger();
        var signal = new CompletableFuture<Void>();
        takes =
                new LongTakes(
                        (take, request, reply) -> {
                            questions.incrementAndGet();
                            reply.accept(answer);
                        },
                        scheduler::nanoTime);
        takes.watchWith((topic, group) -> Optional.of(new TakeLine.Watch(signal, () -> true)));
        takes.ticker().start(scheduler, 100);
        take("billing", 60_000);

        scheduler.advance(50_000);
        assertThat(questions).hasValue(2);

        answer = ENTRIES;
        signal.complete(null);
        assertThat(replies).containsExactly(ENTRIES);
        scheduler.advance(2_000);
        assertThat(scheduler.isIdle()).isTrue();
    }

    @Test
    void watchedWorkerAsksAgainBeforeItsTimeIsUp() {
        var scheduler = new ManualScheduler();
        takes = new LongTakes((take, request, reply) -> reply.accept(answer), scheduler::nanoTime);
        var silent = new TakeLine.Watch(new CompletableFuture<>(), () -> true);
        takes.watchWith((topic, group) -> Optional.of(silent));
        takes.ticker().start(scheduler, 100);
        take("billing", 5_500);
        scheduler.advance(1_000);

        answer = new Reply.Err(ErrorCode.NO_LEADER, "cut off");
        scheduler.advance(4_600);

        assertThat(replies).containsExactly(answer);
    }

    private void take(String group, int waitMillis) {
        var take = new GroupCommand.Take("orders", group, 1, 1, 1, waitMillis);
        takes.add(take, new RoutedRequest(take, false, 0, () -> true, replies::add));
    }
}
