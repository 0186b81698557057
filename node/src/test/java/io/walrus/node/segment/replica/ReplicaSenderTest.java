package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.MemoryBudget;
import io.walrus.protocol.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What reaches a replica is the leader's log, in order, whatever gets lost on the way. */
final class ReplicaSenderTest {

    private final List<Buffer> log = new ArrayList<>();
    private final List<Buffer> replica = new ArrayList<>();
    private final Deque<Runnable> network = new ArrayDeque<>();
    private final ManualScheduler scheduler = new ManualScheduler();
    private final MemoryBudget budget = new MemoryBudget(64 << 20);
    private long told;

    private boolean isInstant;
    private boolean wasToldUnderLock;
    private boolean isDown;
    private boolean isSilent;
    private final Deque<Runnable> awaitingNode = new ArrayDeque<>();
    private Random loss = new Random(0);
    private double lossRate;

    private final ReplicaSender sender =
            new ReplicaSender(
                    new Wire(), this::confirm, scheduler, new FailureLog(() -> "sending"), budget);

    @Test
    void entriesGoOutAsTheyAreWritten() {
        write(3);
        write(2);
        assertThat(network).hasSize(2);
        deliver();
        assertThat(replica).isEqualTo(log);
        assertThat(told).isEqualTo(5);
        assertThat(sender.silentNanos()).isZero();
    }

    @Test
    void sendsOneWriteAtATimeWhileOtherSendersHoldTheBudget() {
        budget.newReservation().add(budget.limitBytes());
        write(3);
        write(2);
        assertThat(network).hasSize(1);

        deliver();

        assertThat(replica).isEqualTo(log);
        assertThat(budget.freeBytes()).isZero();
    }

    @Test
    void sendsNothingToASilentNodeUntilItAnswersAgain() {
        isSilent = true;
        write(3);
        write(4);
        scheduler.advance(10_000);
        assertThat(network).isEmpty();

        assertThat(sender.isLagging()).isTrue();

        isSilent = false;
        awaitingNode.remove().run();
        deliver();
        assertThat(replica).isEqualTo(log);
        assertThat(told).isEqualTo(7);
    }

    @Test
    void replicaThatComesBackIsFedFromTheLog() {
        isDown = true;
        write(3);
        deliver();
        write(4);
        scheduler.advance(7);
        assertThat(sender.silentNanos()).isEqualTo(7_000_000);
        isDown = false;
        settle();
        assertThat(replica).isEqualTo(log);
        assertThat(told).isEqualTo(7);
    }

    @Test
    void backlogIsSentAgainOnlyAsFastAsTheReplicaConfirmsIt() {
        isDown = true;
        for (int i = 0; i < 1_000; i++) {
            var entry = Buffer.buffer(new byte[8 << 10]);
            log.add(entry);
            sender.written(i, List.of(entry), entry.length());
        }
        deliver();
        scheduler.advance(500);
        assertThat(budget.usedBytes()).as("in flight after a timeout").isEqualTo(64 << 10);

        isDown = false;
        network.remove().run();
        assertThat(budget.usedBytes())
                .as("in flight after one reply")
                .isBetween(65L << 10, 256L << 10);

        settle();
        assertThat(replica).isEqualTo(log);
    }

    @Test
    void rewindRefillsAShortenedReplicaEvenIfARequestIsLost() {
        assertThat(sender.rewind()).as("before the first write").isFalse();
        write(3);
        write(2);
        deliver();
        replica.subList(1, 5).clear();

        assertThat(sender.rewind()).isTrue();
        sender.catchUp();
        isDown = true;
        deliver();
        isDown = false;
        settle();

        assertThat(replica).isEqualTo(log);
    }

    @Test
    void entriesThatTheReplicaHadBeforeAreNotCountedUntilTheyWereCompared() {
        for (int i = 0; i < 10; i++) {
            replica.add(Buffer.buffer("from an earlier run"));
        }
        write(1);
        write(1);
        network.removeLast().run();
        assertThat(told).isZero();

        network.removeFirst().run();
        assertThat(told).isOne();
    }

    @Test
    void replicaLagsUntilItHasCaughtUp() {
        write(1);
        write(1);
        assertThat(sender.isLagging()).isFalse();

        scheduler.advance(3_000);
        assertThat(sender.isLagging()).isTrue();
        network.poll().run();
        assertThat(sender.isLagging()).as("after some progress").isTrue();
        deliver();
        assertThat(sender.isLagging()).isFalse();
    }

    @Test
    void replicaThatIsAlwaysOneWriteBehindDoesNotLag() {
        write(1);
        for (int i = 0; i < 100; i++) {
            scheduler.advance(100);
            write(1);
            network.poll().run();
            assertThat(sender.isLagging()).isFalse();
        }
    }

    @Test
    void memoryForASlowReplicaIsBounded() {
        byte[] mebibyte = new byte[1 << 20];
        for (int i = 0; i < 100; i++) {
            Buffer entry = Buffer.buffer(mebibyte);
            log.add(entry);
            sender.written(i, List.of(entry), mebibyte.length);
        }
        assertThat(network).hasSizeLessThan(20);
        settle();
        assertThat(replica).hasSize(100);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20})
    void lostRequestsAndRepliesChangeNothing(int seed) {
        loss = new Random(seed);
        lossRate = 0.3;
        for (int i = 0; i < 200; i++) {
            write(1 + loss.nextInt(5));
            while (!network.isEmpty() && loss.nextInt(3) > 0) {
                network.poll().run();
            }
            if (loss.nextInt(4) == 0) {
                scheduler.advance(500);
            }
        }
        lossRate = 0;
        settle();
        assertThat(replica).isEqualTo(log);
        assertThat(told).isEqualTo(log.size());
    }

    /** An acknowledgement may append to another topic, and so take another sender's lock. */
    @Test
    void earlyReplyIsHandledWithoutTheLock() {
        isInstant = true;
        write(3);
        isSilent = true;
        write(2);
        isSilent = false;
        awaitingNode.remove().run();

        assertThat(told).isEqualTo(5);
        assertThat(wasToldUnderLock).isFalse();
    }

    private void confirm(long count) {
        told = Math.max(told, count);
        wasToldUnderLock |= Thread.holdsLock(sender);
    }

    private void write(int count) {
        long offset = log.size();
        List<Buffer> entries = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            entries.add(Buffer.buffer(Long.toString(offset + i)));
        }
        log.addAll(entries);
        sender.written(offset, entries, count);
    }

    private void deliver() {
        while (!network.isEmpty()) {
            network.poll().run();
        }
    }

    private void settle() {
        for (int i = 0; i < 1_000 && !(network.isEmpty() && scheduler.isIdle()); i++) {
            deliver();
            scheduler.advance(500);
        }
    }

    private final class Wire implements ReplicaSender.Line {
        @Override
        public CompletionStage<Reply> send(long offset, List<Buffer> entries) {
            CompletableFuture<Reply> reply = new CompletableFuture<>();
            network.add(
                    () -> {
                        if (isDown || loss.nextDouble() < lossRate) {
                            reply.completeExceptionally(new IllegalStateException("lost"));
                            return;
                        }
                        store(offset, entries);
                        if (loss.nextDouble() < lossRate) {
                            reply.completeExceptionally(new IllegalStateException("no reply"));
                        } else {
                            reply.complete(new Reply.Place(1, replica.size()));
                        }
                    });
            if (isInstant) {
                deliver();
            }
            return reply;
        }

        @Override
        public boolean awaitNode(Runnable task) {
            return isSilent && awaitingNode.add(task);
        }

        private void store(long offset, List<Buffer> entries) {
            if (offset <= replica.size()) {
                int known = (int) Math.min(entries.size(), replica.size() - offset);
                replica.addAll(entries.subList(known, entries.size()));
            }
        }

        @Override
        public CompletionStage<List<Buffer>> read(long offset, int bytesMax) {
            int count = Math.min(10, Math.max(1, bytesMax / log.get(log.size() - 1).length()));
            int to = (int) Math.min(log.size(), offset + count);
            return CompletableFuture.completedStage(List.copyOf(log.subList((int) offset, to)));
        }
    }
}
