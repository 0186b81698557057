package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Entries that no node has any more are skipped and counted, and never become dead letters. */
class MissedEntriesTest {

    private final OneGroup group = new OneGroup();

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 5})
    void expiredAndDelayedEntriesAreMissed(int deliveriesMax) {
        group.set(0);
        group.put(10, "old");
        group.giveBack(group.take(10).subList(0, 4), 3_600_000);
        group.set(deliveriesMax);
        group.removeEntries("t");
        group.put("fresh");

        group.expire();

        assertThat(group.report("waiting")).isOne();
        assertThat(group.take(1)).containsExactly(new Receipt(2, 0, 1));
        assertMissed(10);
    }

    @Test
    void entriesBlockedBehindAKeyAreSkippedInBulk() {
        blockBehindAKey(20_000);
        group.removeEntries("t");
        group.put(OneGroup.keyed("k"));
        group.scheduler.advance(OneGroup.HOLD_MILLIS);

        assertThat(group.take(9)).containsExactly(new Receipt(2, 0, 1));
        assertThat(group.segment(group.own(), 1)).hasSizeLessThan(50);
        assertMissed(20_000);
    }

    @Test
    void redrivePassesAGivenUpSegmentOfDeadLetters() {
        group.create("dead");
        group.roll(group.topic("dead"), 2);
        group.set(1);
        group.put("its letter is lost", "its letter is kept");
        List<Receipt> held = group.take(2);
        group.giveBack(held.subList(0, 1), 0);
        group.roll(group.topic("dead"), 1);
        group.giveBack(held.subList(1, 2), 0);
        group.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.RECOVERY));
        group.apply(new MetadataCommand.RemoveNode(2, "store-2"));

        assertThat(group.redrive()).isOne();

        assertThat(group.take(9)).map(Receipt::offset).containsExactly(1L);
    }

    @Test
    void entriesOfAGivenUpSegmentAreSkippedInBulk() {
        group.roll(group.topic("t"), 2);
        blockBehindAKey(5_000);
        group.put(7, "never seen");
        group.roll(group.topic("t"), 1);
        group.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.RECOVERY));
        group.apply(new MetadataCommand.RemoveNode(2, "store-2"));
        group.put(OneGroup.keyed("k"));
        group.expire();

        assertThat(group.take(9)).containsExactly(new Receipt(3, 0, 1));
        assertThat(group.segment(group.own(), 1)).hasSizeLessThan(50);
        assertMissed(5_007);
    }

    @Test
    void workerKeepsARemovedEntryAndItsKeyUntilItIsDone() {
        List<Receipt> held = blockBehindAKey(3);
        group.removeEntries("t");
        group.put(OneGroup.keyed("k"));

        assertThat(group.take(9)).isEmpty();
        group.acknowledge(held);

        assertThat(group.take(9)).containsExactly(new Receipt(2, 0, 1));
        assertMissed(2);
    }

    @Test
    void removedEntryThatIsGivenBackForTheLastTimeGetsNoLetter() {
        group.set(1);
        group.put("a");
        List<Receipt> held = group.take(1);
        group.removeEntries("t");

        group.giveBack(held, 0);

        assertMissed(1);
    }

    @Test
    void removedEntryThatIsGivenBackWithADelayDoesNotBlockItsKey() {
        List<Receipt> held = blockBehindAKey(1);
        group.removeEntries("t");
        group.put(OneGroup.keyed("k"));
        group.pass(100);

        group.giveBack(held, 3_600_000);

        assertThat(group.take(9)).containsExactly(new Receipt(2, 0, 1));
        assertMissed(1);
    }

    @Test
    void entryWhoseLetterIsBeingWrittenStaysADeadLetter() {
        group.set(1);
        group.put("a");
        group.slowTopic = "dead";
        group.giveBack(group.take(1), 0);
        group.removeEntries("t");
        group.pass(100);

        group.delayedAnswers.remove().run();

        assertThat(group.report("missed")).isZero();
        assertThat(group.redrive()).isOne();
        assertThat(group.take(1)).hasSize(1);
    }

    @Test
    void redrivenEntryIsMissedOnceItsLetterIsRemovedToo() {
        group.set(1);
        group.put("a");
        group.giveBack(group.take(1), 0);
        group.redrive();
        group.removeEntries("t");
        assertThat(group.report("waiting")).isOne();

        group.removeEntries("dead");

        assertThat(group.take(1)).isEmpty();
        assertThat(group.report("missed")).isOne();
        assertThat(group.segment(group.topic("dead"), 2)).isEmpty();
    }

    private List<Receipt> blockBehindAKey(int count) {
        group.ask(new GroupCommand.SetByKey(OneGroup.settings(0)));
        group.put(count, OneGroup.keyed("k"));
        List<Receipt> held = group.take(1);
        assertThat(group.take(1)).isEmpty();
        assertThat(group.report("blocked")).isEqualTo(count - 1);
        return held;
    }

    /** After one failover the changes are replayed; after two they come from a snapshot. */
    private void assertMissed(long count) {
        assertThat(group.metadata.view().topic("dead")).isEmpty();
        for (int failovers = 0; failovers <= 2; failovers++) {
            assertThat(group.report("missed")).isEqualTo(count);
            assertThat(group.report("waiting") + group.report("overdue")).isZero();
            group.failOver(1);
        }
    }
}
