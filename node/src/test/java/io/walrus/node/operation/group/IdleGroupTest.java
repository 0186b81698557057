package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import java.time.Instant;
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
    void delayedEntriesAreSignalledEachAtItsTime() {
        group.acknowledge(held);
        for (long millis : List.of(10_000L, 20_000L)) {
            Instant due = Instant.ofEpochMilli(group.scheduler.currentTimeMillis() + millis);
            group.put(TopicRecord.of(null, "later").withNotBefore(due));
        }
        assertThat(group.take(1)).isEmpty();

        for (int i = 0; i < 2; i++) {
            CompletableFuture<Void> work = awaitWork();
            assertThat(group.waits.keySet()).containsExactly(waitAt(4));
            group.pass(9_800);
            assertThat(work).isNotDone();
            group.pass(300);
            assertThat(work).isDone();
            assertThat(group.take(1, 1 << 20, 60_000)).hasSize(1);
        }
    }

    @Test
    void entryThatIsBlockedByItsKeyIsSignalledByTheAcknowledgement() {
        var keyed = new OneGroup();
        keyed.ask(new GroupCommand.SetByKey(OneGroup.settings(0)));
        keyed.put(TopicRecord.of("key", "first"), TopicRecord.of("key", "second"));
        List<Receipt> first = keyed.take(2, 1 << 20, 30_000);
        var work = keyed.groups.awaitWork(keyed.ownName(), 60_000).toCompletableFuture();
        keyed.pass(10_000);
        assertThat(keyed.waits.keySet()).containsExactly(waitAt(2));
        assertThat(work).isNotDone();

        keyed.acknowledge(first);

        assertThat(work).isDone();
    }

    @Test
    void fullGroupIsSignalledOnlyWhenItHasRoom() {
        group.put(300_000, "x");
        List<Receipt> first = group.take(2_000, 1 << 20, 30_000);
        for (List<Receipt> some = first; !some.isEmpty(); ) {
            some = group.take(2_000, 1 << 20, 30_000);
        }
        CompletableFuture<Void> work = awaitWork();
        group.pass(10_000);
        assertThat(group.waits).as("waits for an entry that is already there").isEmpty();
        assertThat(work).isNotDone();

        group.acknowledge(first);
        group.pass(200);

        assertThat(work).isDone();
        assertThat(group.take(1)).hasSize(1);
    }

    private Command waitAt(long offset) {
        return new PinnedCommand(
                group.topic("t").id(), 0, new Command.Wait("t", 1, offset, 60_000));
    }

    @Test
    void waitersShareOneWaitForTheNextEntry() {
        List<CompletableFuture<Void>> work = List.of(awaitWork(), awaitWork());
        assertThat(group.waits.keySet()).containsExactly(waitAt(2));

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
