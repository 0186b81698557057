package io.walrus.wal;

import static io.walrus.wal.LogOnDisk.TOPIC;
import static io.walrus.wal.LogOnDisk.bytes;
import static io.walrus.wal.LogOnDisk.refused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.LogPaths;
import io.walrus.wal.thread.IdleThread;
import io.walrus.wal.thread.ThreadedRuntime;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** While durable appends come one at a time, each is synced by the thread that made it. */
@Timeout(60)
final class LoneAppenderTest {

    private final LogOnDisk log = new LogOnDisk(FsyncPolicy.each(), Backend.MAPPED, 1 << 20);
    private final Thread appender = Thread.currentThread();
    private final AtomicInteger ownSyncs = new AtomicInteger();
    private final List<String> appended = new ArrayList<>();
    private final Queue<Runnable> deferred = new ArrayDeque<>();
    private Runnable duringOwnSync = () -> {};
    private boolean isIdle = true;
    private final AtomicLong nowNanos = new AtomicLong();
    private volatile long syncNanos;

    @BeforeEach
    void watchSyncs() {
        log.wal.close();
        log.wal = Wal.open(log.options, log.disk, new ThreadedRuntime(nowNanos::get));
        log.disk.onCall(
                (call, path) -> {
                    nowNanos.addAndGet(call == DiskCall.FORCE ? syncNanos : 0);
                    if (call == DiskCall.FORCE && isOwnJournalCall(path)) {
                        ownSyncs.incrementAndGet();
                        duringOwnSync.run();
                    }
                });
        IdleThread.CURRENT.set(
                new IdleThread() {
                    @Override
                    public boolean isIdle() {
                        return isIdle;
                    }

                    @Override
                    public void runAfterTasks(Runnable work) {
                        deferred.add(work);
                    }
                });
    }

    @AfterEach
    void close() {
        IdleThread.CURRENT.remove();
        deferred.forEach(Runnable::run);
        log.closeCrashed();
    }

    @Test
    void appendsAreSyncedOnTheCallersThreadAndSurviveAPowerCut() {
        for (int n = 0; n < 100; n++) {
            appendUntilOwnSync();
        }

        log.cutPowerAndOpen(1);

        assertThat(log.read(TOPIC)).isEqualTo(appended);
    }

    @Test
    void failedSyncOnTheCallersThreadStopsTheLog() {
        log.disk.failOnce(DiskCall.FORCE, this::isOwnJournalCall, 0);

        assertThat(refused(this::appendUntilOwnSync).kind()).isEqualTo(WalException.Kind.FAILED);

        assertThat(refused(() -> log.append("later")).kind()).isEqualTo(WalException.Kind.STOPPED);
        assertThat(log.wal.endOffset(TOPIC)).isEqualTo(appended.size() - 1);
    }

    @Test
    void appendDuringTheCallersSyncFollowsItAndCompletesOnAnotherThread() {
        var completedOn = new CompletableFuture<Thread>();
        duringOwnSync =
                () -> {
                    duringOwnSync = () -> {};
                    var _ =
                            appendAsync()
                                    .thenRun(() -> completedOn.complete(Thread.currentThread()));
                };

        appendUntilOwnSync();

        assertThat(completedOn.join()).isNotSameAs(appender);
        assertThat(log.read(TOPIC)).isEqualTo(appended);
    }

    @Test
    void idleThreadCommitsItsAppendWithThoseThatFollow() {
        CompletableFuture<Long> first = appendUntilDeferred();
        CompletableFuture<Long> second = appendAsync();
        assertThat(first).isNotDone();
        int before = ownSyncs.get();

        deferred.remove().run();

        assertThat(first.join()).isEqualTo(appended.size() - 2);
        assertThat(second.join()).isEqualTo(appended.size() - 1);
        assertThat(ownSyncs).hasValue(before + 1);
        log.cutPowerAndOpen(1);
        assertThat(log.read(TOPIC)).isEqualTo(appended);
    }

    @Test
    void appendDoesNotOvertakeAnEarlierOneThatIsQueued() {
        for (int round = 0; round < 20; round++) {
            appendUntilOwnSync();
            CompletableFuture<Long> earlier = appendAsync();

            long offset = log.append(next());

            assertThat(earlier.join()).isEqualTo(offset - 1);
            assertThat(log.wal.endOffset(TOPIC)).isEqualTo(offset + 1);
        }
    }

    @Test
    void threadWithOtherWorkLeavesTheSyncToTheLog() {
        commitOnIdleThread();
        isIdle = false;

        CompletableFuture<Long> stored = appendFromEventLoop();

        assertThat(deferred).isEmpty();
        assertThat(stored.join()).isEqualTo(appended.size() - 1);
    }

    @Test
    void idleThreadLeavesABatchToTheLog() {
        commitOnIdleThread();

        CompletableFuture<Long> stored = appendFromEventLoop(List.of(next(), next()));

        assertThat(deferred).isEmpty();
        assertThat(stored.join()).isEqualTo(appended.size() - 2);
    }

    @Test
    void idleThreadLeavesASlowDiskToTheLogUntilItIsFastAgain() {
        appendUntilOwnSync();
        syncNanos = 2_000_000;
        for (int n = 0; n < 8; n++) {
            log.append(next());
        }

        CompletableFuture<Long> slow = appendFromEventLoop();
        assertThat(deferred).isEmpty();
        slow.join();

        syncNanos = 0;
        commitOnIdleThread();
    }

    @Test
    void closeWaitsForTheCommitOfAnIdleThread() throws InterruptedException {
        CompletableFuture<Long> stored = appendUntilDeferred();
        var closing = new Thread(log.wal::close);
        closing.start();
        await().until(() -> closing.getState() != Thread.State.RUNNABLE);

        deferred.remove().run();
        closing.join();

        assertThat(stored.join()).isEqualTo(appended.size() - 1);
        log.open();
        assertThat(log.read(TOPIC)).isEqualTo(appended);
    }

    /** A frame that is too large for the journal is synced in its file, with the file's name. */
    @Test
    void interruptedCallerCanSyncADirectory(@TempDir Path dir) {
        var observer =
                new WalObserver() {
                    @Override
                    public void appended(String topic, int entries, long bytes) {
                        if (Thread.currentThread().equals(appender)) {
                            ownSyncs.incrementAndGet();
                        }
                    }
                };
        try (Wal wal = Wal.open(WalOptions.in(dir).fsync(FsyncPolicy.each()).observer(observer))) {
            while (ownSyncs.get() == 0) {
                wal.append(TOPIC, bytes("small"));
            }
            appender.interrupt();

            long offset = wal.append("large", new byte[512 << 10]);

            assertThat(Thread.interrupted()).isTrue();
            assertThat(offset).isZero();
        }
    }

    private boolean isOwnJournalCall(Path path) {
        return Thread.currentThread().equals(appender) && LogPaths.isBelow(path, "journal");
    }

    private String next() {
        String text = LogOnDisk.text(appended.size());
        appended.add(text);
        return text;
    }

    /** The committer's thread takes any append that arrives while it is awake. */
    private void appendUntilOwnSync() {
        int before = ownSyncs.get();
        while (ownSyncs.get() == before) {
            log.append(next());
        }
    }

    private void commitOnIdleThread() {
        CompletableFuture<Long> kept = appendUntilDeferred();
        deferred.remove().run();
        assertThat(kept.join()).isEqualTo(appended.size() - 1);
    }

    /** Returns the append whose commit the log has left to this thread. */
    private CompletableFuture<Long> appendUntilDeferred() {
        appendUntilOwnSync();
        CompletableFuture<Long> stored = appendFromEventLoop();
        while (deferred.isEmpty()) {
            stored.join();
            stored = appendFromEventLoop();
        }
        return stored;
    }

    private CompletableFuture<Long> appendAsync() {
        return log.wal.appendAsync(TOPIC, ByteBuffer.wrap(bytes(next()))).toCompletableFuture();
    }

    private CompletableFuture<Long> appendFromEventLoop() {
        return appendFromEventLoop(List.of(next()));
    }

    private CompletableFuture<Long> appendFromEventLoop(List<String> texts) {
        List<ByteBuffer> batch = texts.stream().map(text -> ByteBuffer.wrap(bytes(text))).toList();
        CompletionStage<Long> stored =
                log.wal
                        .tryAppendBatchAsync(TOPIC, batch, Instant.EPOCH)
                        .orElseGet(() -> log.wal.appendBatchAsync(TOPIC, batch));
        return stored.toCompletableFuture();
    }
}
