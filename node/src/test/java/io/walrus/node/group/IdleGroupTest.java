package io.walrus.node.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An idle group has no timer, and signals its waiting workers when there is work. */
class IdleGroupTest {

    private final OneGroup group = new OneGroup();
    private List<Receipt> held = List.of();

    @BeforeEach
    void takeAll() {
        group.set(0);
        group.put("a", "b");
        held = group.take(2, 1 << 20, 30_000);
    }

    private CompletableFuture<Void> awaitWork() {
        return group.groups.awaitWork(group.ownName(), 60_000).toCompletableFuture();
    }

    @Test
    void groupWithoutRunningDeadlinesHasNoTimer() {
        group.acknowledge(held);

        group.pass(5_000);

        assertThat(group.scheduler.isIdle()).isTrue();
        assertThat(group.budget.usedBytes()).isZero();
    }

    @Test
    void expiredHoldIsSignalledAndThenNeedsNoTimer() {
        CompletableFuture<Void> work = awaitWork();
        group.pass(29_800);
        assertThat(work).isNotDone();

        group.pass(300);
        assertThat(work).isDone();
        assertThat(awaitWork()).isDone();

        group.pass(120_000);
        assertThat(group.scheduler.isIdle()).isTrue();
    }

    @Test
    void returnedEntryIsSignalledAtOnce() {
        CompletableFuture<Void> work = awaitWork();
        group.acknowledge(held.subList(0, 1));
        assertThat(work).isNotDone();

        group.giveBack(held.subList(1, 2), 0);

        assertThat(work).isDone();
    }

    @Test
    void waitersShareOneWaitForTheNextEntry() {
        List<CompletableFuture<Void>> work = List.of(awaitWork(), awaitWork());
        assertThat(group.waits.keySet())
                .containsExactly(
                        new PinnedCommand(
                                group.topic("t").id(), 0, new Command.Wait("t", 1, 2, 60_000)));

        group.waits.values().forEach(wait -> wait.complete(Reply.ok()));

        assertThat(work).allMatch(CompletableFuture::isDone);
    }

    @Test
    void newCoordinatorIsSignalled() {
        CompletableFuture<Void> work = awaitWork();
        group.pass(1_000);

        group.failOver(2);
        group.pass(100);

        assertThat(work).isDone();
    }
}
