package io.walrus.wal.health;

import io.walrus.wal.WalException;
import io.walrus.wal.WalObserver;
import io.walrus.wal.WalOptions;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.DiskFiles;
import io.walrus.wal.disk.FullDisk;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.format.RunRecord;
import io.walrus.wal.format.RunRecord.Run;
import io.walrus.wal.format.TopicTotals;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;

/**
 * The durable mark that a log may have lost acknowledged entries, cursor moves or catalog records.
 * It covers the whole log, because the topics of a lost write are unknown.
 *
 * <p>Only an opening sets the mark, and it does so before it removes the evidence. The mark stays
 * until its {@link Observer} clears it, and has no effect on the log itself.
 *
 * <p>Thread-safe. The monitor guards the record, and is held while the format file is written.
 */
public final class LossMark implements Finding.Judge {

    /** An observer that gets the mark of its log. */
    public interface Observer extends WalObserver {

        /** Called once, on one of the log's threads, before a successful opening returns. */
        void opened(LossMark mark);
    }

    /** Why writes may be lost. */
    public enum Cause {
        UNSYNCED("the log was not closed, and its unsynced writes may not have reached the disk"),
        FAILED_SYNC("a write or sync failed while acknowledged writes were not yet durable"),
        DAMAGE("the newest writes in one of the log's files were damaged or missing");

        private final String description;

        Cause(String description) {
            this.description = description;
        }

        /** Returns a clause for a message. */
        public String description() {
            return description;
        }
    }

    /**
     * A possible loss.
     *
     * @param id positive, and greater than that of every earlier loss of this log
     */
    public record Loss(long id, Cause cause) {}

    /** By their numbers on disk, from 1. */
    private static final List<Cause> CAUSES =
            List.of(Cause.UNSYNCED, Cause.FAILED_SYNC, Cause.DAMAGE);

    private final Disk disk;
    private final Path dir;
    private final Clock clock;
    private final boolean isObserved;

    /** Whether the page cache is known to have kept every write of the previous run. */
    private final boolean isCacheIntact;

    /** Whether this release's latest run was closed. An empty journal remains even then. */
    private final boolean wasClosed;

    private volatile RunRecord record;
    private boolean isSetByThisOpening;
    private boolean isRunning;
    private boolean isReleased;

    private LossMark(Disk disk, WalOptions options, RunRecord record) {
        this.disk = disk;
        this.dir = options.directory();
        this.clock = options.clock();
        this.isObserved = options.observer() instanceof Observer;
        this.record = record;
        this.wasClosed = record.run() == Run.CLOSED;
        this.isCacheIntact = hasSameCache() && !FailureMark.isIn(disk, dir);
    }

    /** Returns the latest loss, unless it was cleared. Does not block. */
    public Optional<Loss> loss() {
        RunRecord now = record;
        return now.cause() <= 0
                ? Optional.empty()
                : Optional.of(
                        new Loss(
                                now.lossId(),
                                CAUSES.get(Math.min(now.cause(), CAUSES.size()) - 1)));
    }

    /**
     * Durably clears the mark, unless it is that of another loss. This blocks for one sync, and
     * works on a full disk. Whatever the caller has noted about the loss must be durable first.
     *
     * @throws WalException CLOSED, or IO if the mark may still be set
     */
    public synchronized void clear(Loss noted) {
        if (isReleased) {
            throw new WalException(
                    WalException.Kind.CLOSED, "the log in %s is closed".formatted(dir));
        }
        if (loss().equals(Optional.of(noted))) {
            try {
                store(record.withLoss(0, noted.id()));
            } catch (IOException refused) {
                throw DiskErrors.of("clear the mark of lost writes", dir, refused);
            }
        }
    }

    // ---- for the engine

    /** Reads the mark of a locked directory, and sets it if the previous run's end requires it. */
    public static LossMark open(Disk disk, WalOptions options) throws IOException {
        Optional<RunRecord> found =
                RunRecord.in(
                        DiskFiles.readAll(disk, options.directory().resolve(LogLayout.FORMAT)));
        var mark = new LossMark(disk, options, found.orElse(RunRecord.NONE));
        if (found.isEmpty()) {
            mark.set(Cause.DAMAGE);
        }
        mark.judgePreviousRun();
        return mark;
    }

    private void judgePreviousRun() throws IOException {
        Run run = record.run();
        if (run == Run.CACHED && !isCacheIntact) {
            isSetByThisOpening =
                    storeUnlessFull(
                            withNewLoss(hasSameCache() ? Cause.FAILED_SYNC : Cause.UNSYNCED));
        } else if ((run == Run.UNRECORDED || run == Run.CLOSED) && hasJournal()) {
            // Only each() leaves a journal, whichever release ran.
            store(record.with(Run.JOURNALED, 0));
        }
    }

    private boolean hasSameCache() {
        return record.pageCacheId() != 0 && record.pageCacheId() == pageCacheId();
    }

    private boolean hasJournal() throws IOException {
        Path journal = dir.resolve(LogLayout.JOURNAL);
        return disk.exists(journal)
                && disk.list(journal).stream().anyMatch(LogLayout::isJournalFile);
    }

    private long pageCacheId() {
        return disk.pageCacheId(dir).orElse(0);
    }

    /** Durably sets the mark. All that one opening finds is one loss. */
    private synchronized void set(Cause cause) throws IOException {
        if (!isSetByThisOpening) {
            store(withNewLoss(cause));
            isSetByThisOpening = true;
        }
    }

    private RunRecord withNewLoss(Cause cause) {
        // The clock keeps the ids apart if the record itself was lost.
        long id = Math.max(record.lossId() + 1, clock.millis());
        return record.withLoss(CAUSES.indexOf(cause) + 1, id).with(TopicTotals.NONE);
    }

    /**
     * Recovery has found writes that no closing has covered. An earlier release leaves no record,
     * so that is the only sign that it was not closed.
     */
    public void foundUnclosedWrites() throws IOException {
        if (record.run() == Run.UNRECORDED) {
            set(Cause.UNSYNCED);
        }
    }

    /**
     * Sets the mark unless the previous run's end explains a finding. A closed log has none, but an
     * earlier release may have run since.
     */
    @Override
    public boolean found(Finding finding) throws IOException {
        boolean isDamage =
                switch (finding) {
                    case TORN_WRITE -> false;
                    case LOST_WRITES -> isCacheIntact && record.run() == Run.CACHED;
                    case SHORTENED_FILE -> isCacheIntact;
                    case DAMAGE -> true;
                };
        if (isDamage || wasClosed) {
            set(Cause.DAMAGE);
        }
        foundUnclosedWrites();
        return isDamage;
    }

    /** Returns what the log held when it was last closed, unless a loss has been marked since. */
    public TopicTotals atClosing() {
        return record.atClosing();
    }

    /** Whether every write of the previous run is known to have survived. */
    public boolean isCacheIntact() {
        return isCacheIntact;
    }

    /** Whether a power cut may have taken unsynced writes of the previous run. */
    public boolean mayHaveLostPower() {
        return !isCacheIntact && record.run() != Run.CLOSED;
    }

    /** Whether the previous run has left a journal, and no opening has replayed it. */
    public boolean expectsJournal() {
        return record.run() == Run.JOURNALED;
    }

    /** Records that the journal is no longer needed, before its files are deleted. */
    public synchronized void journalReplayed() throws IOException {
        // After a failed sync, an earlier opening may have left this only in the page cache.
        if (expectsJournal() || record.run() == Run.SYNCED) {
            store(record.with(Run.SYNCED, record.pageCacheId()));
        }
    }

    /**
     * Records a new run, after recovery and before the first acknowledgement.
     *
     * @param isJournaled whether all that was recovered is durable, and every write will be before
     *     it is acknowledged
     */
    public synchronized void beginRun(boolean isJournaled) throws IOException {
        storeUnlessFull(record.with(isJournaled ? Run.JOURNALED : Run.CACHED, pageCacheId()));
        isRunning = true;
    }

    /** Records that everything is durable. After a failed opening, that is not known. */
    public synchronized void endRun(TopicTotals totals) throws IOException {
        if (isRunning) {
            storeUnlessFull(record.with(Run.CLOSED, 0).with(totals));
        }
    }

    /** The directory is about to be unlocked. */
    public synchronized void release() {
        isReleased = true;
    }

    /** Replaces the format file, which must keep the record. */
    public interface Replacement {
        void run(RunRecord kept) throws IOException;
    }

    public synchronized void replaceFormatFile(Replacement replacement) throws IOException {
        replacement.run(record);
    }

    /**
     * A copy-on-write file system needs space even for this. If no observer relies on the mark,
     * that must not keep the log from being opened and emptied.
     *
     * @return whether the record is durable
     */
    private boolean storeUnlessFull(RunRecord next) throws IOException {
        try {
            store(next);
            return true;
        } catch (IOException refused) {
            if (isObserved || !FullDisk.isToldBy(refused)) {
                throw refused;
            }
            record = next;
            return false;
        }
    }

    private void store(RunRecord next) throws IOException {
        try (DiskFile file = disk.awaitingFiles(() -> disk.open(dir.resolve(LogLayout.FORMAT)))) {
            file.writeAndForce(RunRecord.POSITION, next.bytes());
        }
        record = next;
    }
}
