package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataCommand;
import io.walrus.node.adapter.verb.GroupRequests;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.util.List;
import org.assertj.core.data.Offset;
import org.junit.jupiter.api.Test;

/** The groups of a node share limits on their memory, and give back what they do not use. */
class GroupMemoryTest {

    private static final String ENTRY = "x".repeat(10_000);

    private final OneGroup group = new OneGroup();

    @Test
    void readAheadIsChargedUntilTheGroupIsIdle() {
        startReadingAhead();

        for (int i = 0; i < 20; i++) {
            group.pass(500);
            group.acknowledge(group.take(1));
        }
        assertThat(group.readCount).isOne();

        group.pass(1_000);
        assertThat(group.budget.usedBytes()).isZero();
    }

    @Test
    void deletedGroupReleasesItsReadAhead() {
        startReadingAhead();

        group.apply(new MetadataCommand.DeleteTopic(group.ownName(), group.own().id()));
        group.groups.monitor();
        group.pass(1_000);

        assertThat(group.budget.usedBytes()).isZero();
    }

    @Test
    void failedReadReleasesItsReservation() {
        group.set(0);
        group.readFailure = new RefusedException(ErrorCode.NO_LEADER, "down");

        assertThat(group.ask(OneGroup.takeCommand(1))).isInstanceOf(Reply.Err.class);
        assertThat(group.budget.usedBytes()).isZero();
    }

    @Test
    void groupWithoutBudgetReadsOnlyWhatItsWorkerAsksFor() {
        group.set(0);
        group.put(500, ENTRY);
        group.budget.newReservation().add(group.budget.limitBytes());

        assertThat(group.take(2)).hasSize(2);
        assertThat(group.take(100, 35_000, 1_000)).hasSize(3);
        assertThat(group.bytesRead).isEqualTo(5L * ENTRY.length());
        assertThat(group.budget.freeBytes()).isZero();
    }

    @Test
    void onlyAFewGroupsHaveDeadLettersInMemoryAtATime() {
        group.put("a");
        group.slowTopic = "dead";
        int count = 3 * GroupMemory.JOBS_MAX;
        for (int i = 0; i < count; i++) {
            String own = new GroupTopic(group.topic("t").id(), "g" + i).name();
            group.create(own);
            for (GroupCommand command : List.of(OneGroup.settings(1), OneGroup.takeCommand(1))) {
                GroupRequests.answer(
                        group.groups, group.topic(own), group.topic("t"), command, () -> true);
            }
        }

        group.expire();

        assertThat(group.delayedAnswers).hasSize(GroupMemory.JOBS_MAX);
        while (!group.delayedAnswers.isEmpty()) {
            group.delayedAnswers.remove().run();
        }
        assertThat(group.segment(group.topic("dead"), 1)).hasSize(count);
    }

    @Test
    void workerThatNeverAcknowledgesGetsNoNewEntriesBeyondTheLimit() {
        group.set(0);
        group.put(300_000, "x");
        List<Receipt> first = group.take(2_000);
        long taken = 0;
        for (List<Receipt> some = first; !some.isEmpty(); some = group.take(2_000)) {
            taken += some.size();
        }
        assertThat(taken).isCloseTo(OneGroup.STATE_BYTES_MAX / 72, Offset.offset(2_000L));

        group.acknowledge(first);

        assertThat(group.take(1)).hasSize(1);
    }

    private void startReadingAhead() {
        group.set(0);
        group.put(500, ENTRY);
        group.acknowledge(group.take(1));
        assertThat(group.budget.usedBytes()).isBetween(group.bytesRead, 2 * group.bytesRead);
    }
}
