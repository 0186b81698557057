package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.storage.producer.InTransaction.Marker;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Limits.Usages;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionalProducer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Acknowledgements in transactions, at the group's coordinator. */
final class ReservedEntriesTest {

    private final OneGroup node = new OneGroup();

    @Test
    void onlyTheLatestDeliveryAndOneTransactionCanReserve() {
        List<Receipt> stale = takeOne(0);
        node.expire();
        List<Receipt> latest = node.take(1);

        assertRefused(reserve(1, stale), ErrorCode.NOT_HELD);
        assertThat(reserve(2, latest)).isEqualTo(Reply.ok());
        assertThat(reserve(2, latest)).isEqualTo(Reply.ok());
        assertRefused(reserve(3, latest), ErrorCode.NOT_HELD);
        end(2, true);
        assertRefused(reserve(3, latest), ErrorCode.NOT_HELD);
        node.expire();
        assertThat(node.take(1)).isEmpty();
    }

    @Test
    void refusedRequestReservesNothing() {
        Receipt held = takeOne(0).get(0);
        assertRefused(reserve(1, List.of(held, new Receipt(1, 9, 1))), ErrorCode.NOT_HELD);
        assertThat(reserve(2, List.of(held))).isEqualTo(Reply.ok());
    }

    @Test
    void reservationOutlastsItsHoldAndFailoversUntilAnAbortWakesTheWorkers() {
        reserve(1, takeOne(0));
        for (int round = 0; round < 3; round++) {
            node.failOver(1);
            assertThat(node.take(1)).isEmpty();
            node.pass(2L * GroupCommand.HOLD_MILLIS_MAX);
            assertThat(node.take(1)).isEmpty();
        }
        var work = node.groups.awaitWork(node.ownName(), 5_000).toCompletableFuture();
        assertThat(work).isNotDone();
        end(1, false);
        assertThat(work).isDone();
        end(1, true);
        assertThat(node.take(1)).containsExactly(new Receipt(1, 0, 2));
    }

    @Test
    void abortLetsTheHoldContinue() {
        List<Receipt> taken = takeOne(0);
        reserve(1, taken);
        node.ask(new GroupCommand.Extend("t", "g", 5_000, taken));
        node.failOver(1);
        end(1, false);
        node.pass(4_000);
        assertThat(node.take(1)).isEmpty();
        node.pass(1_000);
        assertThat(node.take(1)).hasSize(1);
    }

    @Test
    void giveBackMakesNoDeadLetterBeforeTheAbort() {
        List<Receipt> taken = takeOne(1);
        reserve(1, taken);
        node.giveBack(taken, 0);
        node.expire();
        assertThat(node.report("dead_letters")).isZero();
        end(1, false);
        node.expire();
        assertThat(node.report("dead_letters")).isOne();
    }

    @Test
    void entryWhoseLetterIsBeingWrittenCannotBeReserved() {
        List<Receipt> taken = takeOne(1);
        node.slowTopic = "dead";
        node.expire();
        assertRefused(reserve(1, taken), ErrorCode.NOT_HELD);
    }

    @Test
    void plainAckUnblocksTheKeyOnlyAfterTheMarker() {
        node.ask(new GroupCommand.SetByKey(OneGroup.settings(0)));
        node.put(2, OneGroup.keyed("key"));
        List<Receipt> taken = node.take(2);
        reserve(1, taken);
        node.acknowledge(taken);
        for (int round = 0; round < 2; round++) {
            node.failOver(1);
            assertThat(node.take(1)).isEmpty();
        }
        end(1, false);
        assertThat(node.take(2)).containsExactly(new Receipt(1, 1, 1));
    }

    @Test
    void groupCannotMoveWhileAnEntryIsReserved() {
        reserve(1, takeOne(0));
        var move = new GroupCommand.Move("t", "g", 1, 0);
        assertRefused(node.ask(move), ErrorCode.BAD_REQUEST);
        end(1, true);
        assertThat(node.ask(move)).isEqualTo(Reply.ok());
    }

    @Test
    void requestThatItsMarkerOvertakesReservesNothing() {
        CompletableFuture<Void> enlisted = new CompletableFuture<>();
        node.enlisted = enlisted;
        CompletableFuture<Reply> reply = node.send(request(1, takeOne(0)));
        end(1, false);
        enlisted.complete(null);
        assertRefused(reply.join(), ErrorCode.NO_LEADER);
        node.expire();
        assertThat(node.take(1)).hasSize(1);
    }

    @Test
    void orphanIsReleased() {
        reserve(1, takeOne(0));
        node.orphans = List.of(1L);
        node.pass(20_000);
        assertThat(node.take(1)).hasSize(1);
    }

    @Test
    void reservationsHaveALimit() {
        node.set(0);
        node.put(ReservedEntries.COUNT_MAX + 1, "x");
        for (int count = 0; count < ReservedEntries.COUNT_MAX; count += 1_000) {
            assertThat(reserve(1, node.take(1_000))).isEqualTo(Reply.ok());
        }
        List<Receipt> last = node.take(1);
        assertRefused(reserve(2, last), ErrorCode.AT_LIMIT);
        assertThat(Usages.of(node.runtime::measure).ratioOf(Limit.TRANSACTIONAL_ACKS)).isOne();
        end(1, true);
        assertThat(reserve(2, last)).isEqualTo(Reply.ok());
    }

    private List<Receipt> takeOne(int deliveriesMax) {
        node.set(deliveriesMax);
        node.put("job");
        return node.take(1);
    }

    private Reply reserve(int transaction, List<Receipt> receipts) {
        return node.ask(request(transaction, receipts));
    }

    private static GroupCommand request(int transaction, List<Receipt> receipts) {
        return new GroupCommand.AcknowledgeInTransaction(
                "t", "g", new TransactionalProducer("id", 1, transaction), receipts);
    }

    private void end(int transaction, boolean commits) {
        assertThat(node.participants.end(node.own(), new Marker(transaction, commits)))
                .isCompleted();
    }

    private static void assertRefused(Reply reply, ErrorCode code) {
        assertThat(reply)
                .isInstanceOfSatisfying(
                        Reply.Err.class, err -> assertThat(err.code()).isEqualTo(code));
    }
}
