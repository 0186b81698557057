package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.DeadLetter;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.GroupCommand.GiveBack;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** EXCUSE postpones a dead letter a few times, and REJECT writes it at once. */
final class ExcusesAndRejectionsTest {

    private final OneGroup group = new OneGroup();

    @ParameterizedTest
    @ValueSource(ints = {FeatureLevel.RESILIENCE, FeatureLevel.INTEGRITY})
    void entryIsExcusedThreeTimesAlthoughItsCoordinatorsChange(int level) {
        start(level, 2, "job");

        assertThat(shutdownsUntilDead()).isEqualTo(3 + 2);
        assertThat(reasons()).containsExactly("shutdown");
    }

    @Test
    void unhandledDeliveriesUseNoExcuses() {
        start(FeatureLevel.INTEGRITY, 1, "job");
        for (int i = 0; i < 5; i++) {
            group.giveBack(because(GiveBack.UNHANDLED, group.take(1)), 0);
        }

        assertThat(shutdownsUntilDead()).isEqualTo(3 + 1);
    }

    @Test
    void lastDeliveryIsExcusedAfterRealFailures() {
        start(FeatureLevel.INTEGRITY, 5, "job");
        for (int i = 0; i < 4; i++) {
            group.giveBack(because("no database", group.take(1)), 0);
        }

        assertThat(shutdownsUntilDead()).isEqualTo(3 + 1);
    }

    @Test
    void redrivenEntryGetsNewExcuses() {
        start(FeatureLevel.INTEGRITY, 1, "job");
        shutdownsUntilDead();
        group.redrive();

        assertThat(shutdownsUntilDead()).isEqualTo(3 + 1);
    }

    @Test
    void stateStaysReadableForEarlierReleasesBelowLevel13() {
        start(FeatureLevel.RESILIENCE, 1, "job");
        excuse(group.take(1));

        var replay = new GroupReplay();
        group.segment(group.own(), 1).forEach(replay::add);
        GroupState stored = replay.state().orElseThrow();
        assertThat(stored.exempt()).hasSize(1);
        assertThat(stored.excused()).isEmpty();
    }

    @Test
    void entryThatCausesShutdownsBuriesOnlyItself() {
        start(FeatureLevel.INTEGRITY, 2, "a", "bad", "c", "d");

        for (int round = 0; round < 100; round++) {
            List<Receipt> held = group.take(10);
            if (held.stream().anyMatch(receipt -> receipt.offset() == 1)) {
                held.forEach(receipt -> excuse(List.of(receipt)));
            } else if (!held.isEmpty()) {
                group.acknowledge(held);
            }
        }

        assertThat(letters()).map(DeadLetter::payload).containsExactly(Buffer.buffer("bad"));
        assertThat(group.report("waiting") + group.report("taken")).isZero();
    }

    @Test
    void rejectedEntriesBecomeDeadLettersWithTheirReasonsAlthoughThereIsNoLimit() {
        start(FeatureLevel.INTEGRITY, 0, "a", "b");
        List<Receipt> held = group.take(2);
        var reject =
                new GroupCommand.Reject("t", "g", List.of(held.get(0).because("bad"), held.get(1)));

        assertThat(group.ask(reject)).isEqualTo(Reply.ok());
        assertThat(group.ask(reject)).isEqualTo(Reply.ok());

        assertThat(reasons()).containsExactly("bad", "its worker rejected it");
        assertThat(group.redrive()).isEqualTo(2);
    }

    @Test
    void rejectionOfARedeliveredEntryIsLate() {
        start(FeatureLevel.INTEGRITY, 0, "job");
        List<Receipt> first = group.take(1);
        group.expire();
        group.take(1);

        assertThat(group.ask(new GroupCommand.Reject("t", "g", first)))
                .isInstanceOf(Reply.Entries.class);
        assertThat(group.report("taken")).isOne();
    }

    private void start(int level, int deliveriesMax, String... entries) {
        group.apply(new MetadataCommand.UseFeatureLevel(level));
        group.set(deliveriesMax);
        group.put(entries);
    }

    /** Repeats each request. The second coordinator after it has only a snapshot to read. */
    private int shutdownsUntilDead() {
        int shutdowns = 0;
        for (; group.report("dead_letters") == 0 && shutdowns < 20; shutdowns++) {
            List<Receipt> held = group.take(1);
            excuse(held);
            excuse(held);
            group.failOver(1);
            group.report("waiting");
            group.failOver(1);
        }
        return shutdowns;
    }

    private void excuse(List<Receipt> held) {
        group.ask(new GroupCommand.Excuse("t", "g", 0, because("shutdown", held)));
    }

    private static List<Receipt> because(String reason, List<Receipt> receipts) {
        return receipts.stream().map(receipt -> receipt.because(reason)).toList();
    }

    private List<String> reasons() {
        return letters().stream().map(DeadLetter::why).toList();
    }

    private List<DeadLetter> letters() {
        return group.segment(group.topic("dead"), 1).stream()
                .map(letter -> DeadLetter.read(letter).orElseThrow())
                .toList();
    }
}
