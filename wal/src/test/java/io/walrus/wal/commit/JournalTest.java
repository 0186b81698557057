package io.walrus.wal.commit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.WalObserver;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.file.FileHandleCache;
import io.walrus.wal.format.JournalHeader;
import io.walrus.wal.format.LittleEndian;
import io.walrus.wal.health.LogHealth;
import io.walrus.wal.sim.ChangedDisk;
import io.walrus.wal.sim.SimulatedDisk;
import io.walrus.wal.stream.DirtyFiles;
import io.walrus.wal.stream.FutureCompleter;
import io.walrus.wal.stream.InFlightLimit;
import io.walrus.wal.thread.ThreadedRuntime;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How the journal's files follow each other. */
@Timeout(60)
final class JournalTest {

    private static final Path DIR = Path.of("/journal").toAbsolutePath();
    private static final int FILE_BYTES = 1 << 20;

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final AtomicInteger salts = new AtomicInteger();
    private Journal journal;

    @BeforeEach
    void open() throws IOException {
        disk.createDirectories(DIR);
        journal = new Journal(disk, DIR, salts::incrementAndGet, 0, FILE_BYTES);
    }

    /** A cursor's move that is replayed before an older one would go back. */
    @Test
    void filesAreUsedInTheOrderOfTheirSequencesAlsoWithoutASpare() throws IOException {
        List<Long> used = new ArrayList<>();
        used.add(activeSequence());
        journal.prepareSpare();
        journal.rotate(syncer(() -> {}));
        disk.leaveRoom(FILE_BYTES); // too little for another file
        for (int n = 0; n < 6; n++) {
            journal.rotate(syncer(() -> {}));
            used.add(activeSequence());
        }
        assertThat(used).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void manyBusyFilesPutTheCheckpointOffButNotForEver() throws IOException {
        journal.scaleFor(1_000_000);
        for (int retired = 0; retired < 4; retired++) {
            assertThat(journal.wantsCheckpoint()).isFalse();
            journal.rotate(syncer(() -> {}));
        }
        assertThat(journal.wantsCheckpoint()).isTrue();
    }

    /** The disk reports space and then refuses it: a quota, or another process. */
    @Test
    void goesOnWithoutASpareThatThereWasNoSpaceFor() throws IOException {
        journal =
                new Journal(
                        ChangedDisk.withAvailableBytes(disk, Long.MAX_VALUE),
                        DIR,
                        salts::incrementAndGet,
                        9,
                        FILE_BYTES);
        disk.leaveRoom(FILE_BYTES / 2);
        fill();
        journal.prepareSpare();
        assertThat(disk.availableBytes(DIR)).as("nothing is left of it").isEqualTo(FILE_BYTES / 2);
        assertThat(journal.wantsSpare()).as("not tried for each group").isFalse();
        journal.rotate(syncer(() -> {}));
        assertThat(journal.room()).isGreaterThan(FILE_BYTES / 2);
        disk.heal();
        fill();
        assertThat(journal.wantsSpare()).isTrue();
        journal.prepareSpare();
        assertThat(journal.wantsSpare()).isFalse();
    }

    @Test
    void theNextFileIsMadeWhileACheckpointRuns() throws Exception {
        var running = new CountDownLatch(1);
        var goOn = new CountDownLatch(1);
        journal.prepareSpare();
        journal.rotate(syncer(() -> {}));
        Syncer slow =
                syncer(
                        () -> {
                            running.countDown();
                            await(goOn);
                        });
        var checkpoint = CompletableFuture.runAsync(() -> checkpoint(slow));
        await(running);
        long before = activeSequence();
        journal.prepareSpare();
        journal.rotate(slow);
        assertThat(activeSequence()).isGreaterThan(before);
        assertThat(checkpoint).isNotDone();
        goOn.countDown();
        checkpoint.get(50, TimeUnit.SECONDS);
    }

    /** On a disk with slow syncs, one for each step would hold up all appends for many seconds. */
    @Test
    void largeFileIsSyncedInStepsOnlyWhileNoAppendWaitsForIt() throws IOException {
        var syncs = new AtomicInteger();
        openGrowing(syncs::incrementAndGet);

        syncs.set(0);
        journal.rotate(syncer(() -> {}));
        assertThat(syncs).hasValue(1);

        syncs.set(0);
        journal.prepareSpare();
        assertThat(syncs).hasValue(4 + 1);
    }

    @Test
    void remainingStepsAreSkippedOnceAnAppendWaitsForTheFile() throws Exception {
        var syncs = new AtomicInteger();
        Syncer syncer = syncer(() -> {});
        var rotation =
                new FutureTask<Integer>(
                        () -> {
                            journal.rotate(syncer);
                            return journal.room();
                        });
        var committer = new Thread(rotation);
        openGrowing(
                () -> {
                    // The first sync is that of the first file.
                    if (syncs.incrementAndGet() == 2) {
                        committer.start();
                        Awaitility.await()
                                .until(() -> committer.getState() == Thread.State.WAITING);
                    }
                });

        journal.prepareSpare();

        assertThat(rotation.get()).isGreaterThan(3 * FILE_BYTES);
        assertThat(syncs).hasValue(3);
    }

    private void openGrowing(Runnable beforeSync) throws IOException {
        Disk watched = ChangedDisk.beforeSyncsOfNewFiles(disk, beforeSync);
        journal = new Journal(watched, DIR, salts::incrementAndGet, 9, 4 * FILE_BYTES);
    }

    @Test
    void nothingIsMadeAheadWhenTwoFilesWaitForACheckpoint() throws IOException {
        for (int n = 0; n < 2; n++) {
            fill();
            assertThat(journal.wantsSpare()).isTrue();
            journal.prepareSpare();
            journal.rotate(syncer(() -> {}));
        }
        fill();
        assertThat(journal.wantsSpare()).isFalse();
        assertThat(journal.wantsCheckpoint()).isTrue();
        journal.checkpoint(syncer(() -> {}));
        assertThat(journal.bytes()).isEqualTo(3L * FILE_BYTES);
        assertThat(journal.wantsCheckpoint()).isFalse();
    }

    @Test
    void aCheckpointThatFailsFreesNothing() throws IOException {
        journal.prepareSpare();
        journal.rotate(syncer(() -> {}));
        Syncer failing =
                syncer(
                        () -> {
                            throw new IOException("the disk failed");
                        });
        assertThatThrownBy(() -> journal.checkpoint(failing)).isInstanceOf(IOException.class);
        assertThat(journal.wantsCheckpoint()).isTrue();
    }

    /** A checkpoint frees what was retired when it began; the rest is the next one's. */
    @Test
    void aCheckpointThatIsDueWhileOneRunsIsAskedForAtTheNextLook() throws Exception {
        var running = new CountDownLatch(1);
        var goOn = new CountDownLatch(1);
        Syncer slow =
                syncer(
                        () -> {
                            running.countDown();
                            await(goOn);
                        });
        var health = new LogHealth(WalObserver.NONE, cause -> {});
        var completer =
                new FutureCompleter(health, new InFlightLimit(1, 1), new ThreadedRuntime(), 1);
        var flusher =
                new Flusher(health, slow, completer, FsyncPolicy.none(), new ThreadedRuntime());
        flusher.start();
        var maintenance =
                new JournalMaintenance(
                        journal, slow, health, Runnable::run, flusher, System::nanoTime);
        journal.rotate(slow);
        maintenance.look();
        await(running);
        journal.rotate(slow);
        maintenance.look();
        goOn.countDown();
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .until(
                        () -> {
                            maintenance.look();
                            return !journal.wantsCheckpoint();
                        });
        assertThat(health.isFailed()).isFalse();
        flusher.close();
        completer.close();
        slow.close();
    }

    private void fill() throws IOException {
        journal.write(ByteBuffer.allocate(journal.room()));
        journal.force();
    }

    private long activeSequence() {
        for (byte[] file : disk.files().values()) {
            ByteBuffer head = LittleEndian.allocate(JournalHeader.BYTES);
            head.put(file, 0, JournalHeader.BYTES).flip();
            JournalHeader header = JournalHeader.read(head);
            if (header.salt() == journal.salt()) {
                return header.sequence();
            }
        }
        throw new AssertionError("expected the file with the active salt");
    }

    /** The system may have dropped what it could not write, and say nothing of it again. */
    @Test
    void aCheckpointAfterAFailedSyncFreesNothing() throws IOException {
        var failsOnce = new AtomicBoolean(true);
        Syncer syncer =
                syncer(
                        () -> {
                            if (failsOnce.getAndSet(false)) {
                                throw new IOException("no space on the device");
                            }
                        });
        journal.prepareSpare();
        journal.rotate(syncer);
        int before = salts.get();
        assertThatThrownBy(() -> journal.checkpoint(syncer)).hasMessage("no space on the device");
        assertThatThrownBy(() -> journal.checkpoint(syncer))
                .hasMessageContaining("an earlier sync failed")
                .hasMessageContaining("no space on the device");
        assertThat(salts).as("a freed file gets a new salt").hasValue(before);
    }

    private void checkpoint(Syncer syncer) {
        try {
            journal.checkpoint(syncer);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private static void await(CountDownLatch latch) {
        try {
            assertThat(latch.await(50, TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException stopped) {
            throw new AssertionError(stopped);
        }
    }

    /** A syncer that has nothing but the catalogue to force, which does something. */
    private Syncer syncer(Syncer.Force catalog) {
        var records =
                new Syncer.LogRecords() {
                    @Override
                    public void forceCatalog() throws IOException {
                        catalog.run();
                    }

                    @Override
                    public void forceCursors() {}

                    @Override
                    public boolean isCatalogDirty() {
                        return true;
                    }

                    @Override
                    public boolean areCursorsDirty() {
                        return false;
                    }
                };
        var openFiles = new FileHandleCache(16, WalObserver.NONE);
        return new Syncer(
                disk,
                new DirtyFiles(openFiles),
                WalObserver.NONE,
                records,
                openFiles,
                new ThreadedRuntime());
    }
}
