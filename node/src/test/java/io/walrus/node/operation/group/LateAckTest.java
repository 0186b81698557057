package io.walrus.node.operation.group;

import static io.walrus.node.operation.group.DeposedCoordinatorTest.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.KeyedEntry;
import io.walrus.node.storage.format.VarBytes;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Limits.Usages;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An acknowledgement that was answered OK is final, even if the entry has a dead letter. */
@Tag("slow")
class LateAckTest {

    private final OneGroup group = new OneGroup();

    /** After one failover the change is replayed; after two it comes from a snapshot. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void acknowledgedDeadLetterIsNotCountedOrRedriven(int failovers) {
        List<Receipt> taken = bury("a", "b");
        failOver(failovers);

        assertThat(group.acknowledge(taken.subList(0, 1))).isEqualTo(Reply.ok());
        assertThat(group.acknowledge(taken.subList(0, 1))).isEqualTo(Reply.ok());
        failOver(failovers);

        assertThat(group.report("dead_letters")).isOne();
        assertThat(group.redrive()).isOne();
        assertThat(group.take(9)).containsExactly(taken.get(1));
        assertThat(group.report("dead_letters")).isZero();
    }

    @Test
    void acknowledgementWhileTheLetterIsWrittenIsFinal() {
        group.slowTopic = "dead";
        List<Receipt> taken = bury("a");

        group.acknowledge(taken);
        group.delayedAnswers.remove().run();

        assertThat(group.redrive()).isZero();
        assertThat(group.take(1)).isEmpty();
    }

    @Test
    void secondLetterDoesNotBringBackAFinishedEntry() {
        bury("a");
        group.redrive();
        group.acknowledge(group.take(1));
        List<Buffer> letters = group.segment(group.topic("dead"), 1);
        letters.add(letters.get(0));

        assertThat(group.redrive()).isZero();
    }

    @Test
    void redrivenEntryThatWaitsForItsKeyCanBeAcknowledged() {
        group.ask(new GroupCommand.SetByKey(OneGroup.settings(1)));
        String keyed = new KeyedEntry("k", Buffer.buffer("x")).write().toString();
        List<Receipt> first = bury(keyed);
        group.put(keyed);
        List<Receipt> second = group.take(1);
        group.redrive();

        group.acknowledge(first);
        group.acknowledge(second);

        assertThat(group.take(1)).isEmpty();
    }

    @Test
    void deadLetterOfAnEarlierReleaseCanBeAcknowledgedOrRedriven() {
        List<Receipt> taken = bury("a", "b");
        List<Buffer> records = group.segment(group.own(), 1);
        records.clear();
        Buffer snapshot = Buffer.buffer().appendByte((byte) GroupRecords.SNAPSHOT);
        VarBytes.append(snapshot, 1);
        VarBytes.appendText(snapshot, "dead");
        for (long number : new long[] {PackedPlace.of(1, 2), 2, 0, 0, 0}) {
            VarBytes.append(snapshot, number);
        }
        records.add(snapshot);
        failOver(1);

        group.acknowledge(taken.subList(0, 1));
        failOver(2);

        assertThat(group.redrive()).isOne();
        assertThat(group.take(9)).containsExactly(taken.get(1));
    }

    @Test
    void lateAcknowledgementsBeyondTheLimitAreRefusedUntilARedrive() {
        group.set(1);
        var batches = new ArrayList<List<Receipt>>();
        for (int count = 0; count <= BuriedEntries.PLACES_MAX; count += 1_000) {
            batches.add(bury("x".repeat(1_000).split("", 1_000)));
        }
        List<Receipt> last = batches.remove(batches.size() - 1);
        batches.forEach(batch -> assertThat(group.acknowledge(batch)).isEqualTo(Reply.ok()));

        assertRefused(group.acknowledge(last), ErrorCode.AT_LIMIT);
        assertThat(Usages.of(group.runtime::measure).ratioOf(Limit.LATE_ACKS)).isOne();

        failOver(2);
        assertThat(group.redrive()).isEqualTo(last.size());
        assertThat(Usages.of(group.runtime::measure).ratioOf(Limit.REDRIVEN_ENTRIES))
                .isEqualTo(0.001);
        assertThat(group.redrive()).isZero();
        group.take(last.size());
        group.expire();
        assertThat(group.acknowledge(last)).isEqualTo(Reply.ok());
    }

    private List<Receipt> bury(String... entries) {
        group.set(1);
        group.put(entries);
        List<Receipt> taken = group.take(entries.length);
        group.expire();
        return taken;
    }

    private void failOver(int times) {
        for (int i = 0; i < times; i++) {
            group.failOver(1);
            group.report("waiting");
        }
    }
}
