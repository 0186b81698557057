package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.client.DeadLetter;
import io.walrus.metadata.CursorPosition;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Redelivery and dead letters read no more than they may, and wait only after a real failure. */
class RedeliveryTest {

    private static final int MIB = 1 << 20;
    private static final String LARGE = "x".repeat(600_000);

    private final OneGroup group = new OneGroup();

    @ParameterizedTest
    @ValueSource(ints = {1, MIB, 64 * MIB})
    void scatteredLargeEntriesAreReadOnlyAsFarAsTheReplyHasRoom(int bytesMax) {
        group.set(0);
        group.giveBack(everyNth(2, takeLarge(20)), 0);
        group.bytesRead = 0;

        assertThat(group.take(100, bytesMax, 1_000)).hasSize(1);
        assertThat(group.bytesRead).isEqualTo(LARGE.length());
    }

    @Test
    void entriesThatDidNotFitAreRedeliveredAtOnceAndInOrder() {
        group.set(0);
        group.giveBack(takeLarge(20), 0);
        group.pass(100);

        for (long offset = 0; offset < 20; offset++) {
            assertThat(group.take(5)).containsExactly(new Receipt(1, offset, 2));
        }
    }

    @Test
    void entryThatKeepsFailingDoesNotStarveLaterOnes() {
        group.set(0);
        group.giveBack(takeLarge(2), 0);
        group.pass(100);
        group.giveBack(group.take(9), 0);

        assertThat(group.take(9)).containsExactly(new Receipt(1, 1, 2));
    }

    @Test
    void smallEntriesThatAreCloseTogetherShareARead() {
        group.set(0);
        group.put(2_000, "small");
        group.giveBack(everyNth(3, group.take(2_000)), 0);
        group.readCount = 0;

        assertThat(group.take(667)).hasSize(667).allMatch(one -> one.offset() % 3 == 0);
        assertThat(group.readCount).isOne();
    }

    @Test
    void damagedEntryDelaysOnlyItself() {
        group.set(0);
        group.put("a", "b", "c");
        group.giveBack(group.take(3), 0);
        group.damaged = new CursorPosition(1, 1);

        assertThat(group.take(3)).map(Receipt::offset).containsExactly(0L, 2L);
        group.damaged = null;
        assertThat(group.take(1)).isEmpty();
        group.pass(TakeQueue.RETRY_MILLIS);
        assertThat(group.take(3)).map(Receipt::offset).contains(1L);
    }

    @Test
    void exhaustedEntriesDoNotHideADueOneBehindThem() {
        group.set(2);
        group.put(5, "poison");
        group.giveBack(group.take(5), 0);
        group.take(5);
        group.put("good");
        group.take(1);
        group.scheduler.advance(OneGroup.HOLD_MILLIS);

        assertThat(group.take(1)).containsExactly(new Receipt(1, 5, 2));
    }

    @Test
    void largeDeadLettersAreWrittenOneBatchAfterTheOtherAndKeepTheirReason() {
        group.set(1);
        List<Receipt> taken = takeLarge(20);
        group.slowTopic = "dead";
        group.bytesRead = 0;

        for (int half = 0; half < 20; half += 10) {
            group.giveBack(
                    taken.subList(half, half + 10).stream().map(one -> one.because("bad")).toList(),
                    0);
        }
        assertThat(group.bytesRead).isEqualTo(LARGE.length());

        while (!group.delayedAnswers.isEmpty()) {
            group.delayedAnswers.remove().run();
        }
        assertThat(group.report("dead_letters")).isEqualTo(20);
        assertThat(group.segment(group.topic("dead"), 1))
                .map(letter -> DeadLetter.read(letter).orElseThrow().why())
                .hasSize(20)
                .containsOnly("bad");
    }

    @Test
    void takeWaitsForTheDeadLetterThatUnblocksItsKey() {
        CompletableFuture<Reply> take = takeBehindAnUnwrittenLetter();

        group.delayedAnswers.remove().run();

        assertThat(take.getNow(Reply.empty())).isInstanceOf(Reply.Entries.class);
    }

    @Test
    void takeStopsWaitingForADeadLetterThatIsStuck() {
        CompletableFuture<Reply> take = takeBehindAnUnwrittenLetter();

        group.pass(100);

        assertThat(take).isCompletedWithValue(Reply.empty());
    }

    private CompletableFuture<Reply> takeBehindAnUnwrittenLetter() {
        group.ask(new GroupCommand.SetByKey(OneGroup.settings(1)));
        group.put(2, OneGroup.keyed("k"));
        group.slowTopic = "dead";
        group.giveBack(group.take(1), 0);
        return group.send(OneGroup.takeCommand(1));
    }

    private List<Receipt> takeLarge(int count) {
        group.put(count, LARGE);
        return IntStream.range(0, count).mapToObj(n -> group.take(1, MIB, 60_000).get(0)).toList();
    }

    private static List<Receipt> everyNth(int n, List<Receipt> receipts) {
        return receipts.stream().filter(one -> one.offset() % n == 0).toList();
    }
}
