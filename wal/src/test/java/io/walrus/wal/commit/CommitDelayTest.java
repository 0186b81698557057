package io.walrus.wal.commit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.walrus.wal.WalOptions;
import io.walrus.wal.stream.PendingCommit;
import io.walrus.wal.thread.SpinGate;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CommitDelayTest {

    private static final long LONG_NANOS = 600_000_000_000L;

    private final CommitQueue queue = new CommitQueue();
    private long now;
    private long yieldNanos = 10_000;
    private final SpinGate gate = new SpinGate(() -> now, () -> now += yieldNanos);
    private final CommitDelay delay = new CommitDelay(queue, Duration.ofMillis(1), gate);

    @Test
    void neitherAppendersNorTheCommitterYieldOnABusyMachine() {
        var pending = PendingCommit.sync(null);
        synced(100_000, 4);
        assertThat(yieldsOf(() -> delay.spinFor(pending))).isEqualTo(20);
        synced(100_000, 40);
        assertThat(yieldsOf(() -> delay.spinFor(pending))).isEqualTo(2);
        delay.awaitFirst(0);
        assertThat(yieldsOf(() -> delay.awaitFirst(0))).isEqualTo(15);

        yieldNanos = 4_000_000;
        assertThat(yieldsOf(() -> delay.spinFor(pending))).isOne();

        assertThat(yieldsOf(() -> delay.spinFor(pending))).isZero();
        synced(100_000, 4);
        assertThat(yieldsOf(() -> delay.spinFor(pending))).isZero();
        delay.awaitFirst(0);
        assertThat(yieldsOf(() -> delay.awaitFirst(0))).isZero();
    }

    @Test
    void waitsForThoseItLetGoAndThoseWhoWaitAlready() {
        synced(100_000, 3);
        put(2);
        synced(100_000, 3);
        assertThat(delay.goal()).isEqualTo(5);
        assertThat(delay.goal()).as("once a group").isZero();
    }

    @Test
    void nobodyIsWaitedForWithoutThreads() {
        synced(100_000, 0);
        assertThat(delay.goal()).isZero();
        synced(100_000, 1);
        assertThat(delay.goal()).as("the first to come is all there will be").isZero();
        synced(100_000, 17);
        assertThat(delay.goal()).as("many gather by themselves").isZero();
    }

    @Test
    void slowSyncWaitsForTheRestOfABurstButNotForALoneAppender() {
        synced(2_000_000, 0);
        assertThat(pausesFor(1)).isZero();
        put(1);
        synced(2_000_000, 0);
        assertThat(pausesFor(4)).isEqualTo(4);
        assertThat(pausesFor(1_000)).as("a quarter of a sync").isEqualTo(5);
        assertThat(pausesFor(1)).isOne();
        assertThat(pausesFor(1)).isZero();
        put(1);
        synced(100_000, 0);
        assertThat(pausesFor(4)).as("a fast disk").isZero();
    }

    @Test
    void fastSyncIsNotWaitedBefore() {
        synced(5_000, 4);
        assertThat(delay.goal()).isZero();
    }

    @Test
    void whoDoesNotComeBackIsWaitedForLessAndLess() {
        int[] groupsBetween = new int[4];
        for (int wait = 0; wait < groupsBetween.length; wait++) {
            synced(100_000, 4);
            while (delay.goal() == 0) {
                groupsBetween[wait]++;
                synced(100_000, 4);
            }
            delay.gathered(1);
        }
        assertThat(groupsBetween).containsExactly(0, 1, 3, 7);
    }

    @Test
    void whoComesBackIsWaitedForAgain() {
        synced(100_000, 4);
        assertThat(delay.goal()).isEqualTo(4);
        delay.gathered(0);
        synced(100_000, 4);
        assertThat(delay.goal()).isZero();
        for (int group = 0; group < 3; group++) {
            synced(100_000, 4);
            assertThat(delay.goal()).isEqualTo(4);
            delay.gathered(3);
        }
    }

    @Test
    void fewThreadsStayAwakeForAFastSync() {
        synced(100_000, 4);
        assertThat(delay.spinNanos()).isPositive();
        synced(100_000, 2);
        assertThat(delay.spinNanos()).as("two gain little").isZero();
        synced(100_000, 40);
        assertThat(delay.spinNanos()).as("many would be in each other's way").isZero();
        synced(10_000_000, 4);
        assertThat(delay.spinNanos()).as("a slow disk").isZero();
    }

    @Test
    void manyThreadsGiveWayBeforeTheySleep() {
        synced(100_000, 40);
        assertThat(delay.yields()).isPositive();
        synced(100_000, 4);
        assertThat(delay.yields()).as("few stay awake for a time instead").isZero();
        synced(10_000_000, 40);
        assertThat(delay.yields()).as("a slow disk").isPositive();
    }

    @Test
    void nobodyStaysAwakeIfThatIsNotWanted() {
        var asleep = new CommitDelay(queue, Duration.ZERO, gate);
        for (int n = 0; n < 200; n++) {
            asleep.synced(100_000, 4);
        }
        assertThat(asleep.spinNanos()).isZero();
        asleep.synced(100_000, 40);
        assertThat(asleep.yields()).isZero();
        assertThatThrownBy(() -> WalOptions.in(Path.of("log")).spin(Duration.ofMillis(11)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("spin must be between 0 and 10 ms, got PT0.011S");
    }

    @Test
    void sleeperWakesWhenAllAreThere() {
        var gathered = new AtomicInteger();
        var thread = new Thread(() -> gathered.set(queue.gather(3, LONG_NANOS)));
        thread.start();
        awaitSleep(thread);
        put(2);
        assertThat(gathered).hasValue(0);
        put(1);
        await().until(() -> !thread.isAlive());
        assertThat(gathered).hasValue(3);
    }

    @Test
    void sleeperWakesForFewerWhenTheTimeIsOverOrSomebodyWakesHim() {
        put(1);
        assertThat(queue.gather(2, 1_000)).isEqualTo(1);
        var gathered = new AtomicInteger();
        var thread = new Thread(() -> gathered.set(queue.gather(2, LONG_NANOS)));
        thread.start();
        awaitSleep(thread);
        queue.wake();
        await().until(() -> !thread.isAlive());
        assertThat(gathered).hasValue(1);
    }

    /** Lets a burst arrive at an empty queue, with one commit in each pause. */
    private long pausesFor(int burst) {
        queue.takeAll();
        put(1);
        long before = now;
        delay.awaitBurst(
                nanos -> {
                    now += 100_000;
                    put(queue.depth() < burst ? 1 : 0);
                });
        return (now - before) / 100_000;
    }

    private long yieldsOf(Runnable wait) {
        long before = now;
        wait.run();
        return (now - before) / yieldNanos;
    }

    private static void awaitSleep(Thread thread) {
        await().until(() -> thread.getState() == Thread.State.TIMED_WAITING);
    }

    /** As often as it takes to be the time that syncs take. */
    private void synced(long nanos, int threads) {
        for (int n = 0; n < 200; n++) {
            delay.synced(nanos, threads);
        }
    }

    private void put(int count) {
        for (int n = 0; n < count; n++) {
            queue.put(PendingCommit.async(null, new CompletableFuture<>()));
        }
    }
}
