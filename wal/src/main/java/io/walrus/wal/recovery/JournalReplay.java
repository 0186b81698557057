package io.walrus.wal.recovery;

import io.walrus.wal.WalException;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.DiskFiles;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.JournalHeader;
import io.walrus.wal.format.JournalRecord;
import io.walrus.wal.format.LogLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Replays the journal: each frame to its exact position, each cursor to its slot. The result is
 * synced before the journal is deleted. Replay is idempotent, also after a crash in the middle of
 * it.
 *
 * <p>Replay makes one pass over the journal for every {@code openFilesMax} files. A file must stay
 * open from its first write until its sync, and the journal of 10,000 busy topics refers to more
 * files than a process may open.
 */
final class JournalReplay {

    private final Disk disk;
    private final Path dir;
    private final RecoveryReportBuilder findings;
    private final ReplayTarget target;
    private long lastSequence;

    private record JournalFile(Path path, JournalHeader header) {}

    JournalReplay(Disk disk, Path dir, RecoveryReportBuilder findings, ReplayTarget target) {
        this.disk = disk;
        this.dir = dir;
        this.findings = findings;
        this.target = target;
    }

    /** Returns the highest sequence that was ever used. */
    long run() throws IOException {
        if (!disk.exists(dir)) {
            return 0;
        }
        // A killed opening may have deleted a file, which must not be replayed again.
        disk.syncDirectory(dir);
        List<JournalFile> files = files();
        RecoveryReportBuilder report = findings;
        do {
            for (JournalFile file : files) {
                replay(file, report);
            }
            // Later passes find the same.
            report = new RecoveryReportBuilder();
        } while (target.endPass());
        target.force();
        for (JournalFile done : files) {
            disk.delete(done.path());
            disk.syncDirectory(dir);
        }
        return lastSequence;
    }

    private List<JournalFile> files() throws IOException {
        List<JournalFile> files = new ArrayList<>();
        for (String name : disk.list(dir)) {
            Path path = dir.resolve(name);
            if (!LogLayout.isJournalFile(name)) {
                disk.delete(path);
                continue;
            }
            JournalHeader header;
            try (DiskFile file = disk.openReadOnly(path)) {
                header = JournalHeader.read(DiskFiles.readStart(file, JournalHeader.BYTES));
            }
            if (header == null) {
                throw new WalException(
                        WalException.Kind.DAMAGED,
                        "both copies of the journal file's header are damaged, so the "
                                + "file was not replayed. Restore it from a backup",
                        path,
                        0,
                        null);
            }
            lastSequence = Math.max(lastSequence, header.sequence());
            files.add(new JournalFile(path, header));
        }
        files.sort(Comparator.comparingLong(file -> file.header().sequence()));
        return files;
    }

    private void replay(JournalFile journal, RecoveryReportBuilder report) throws IOException {
        try (DiskFile file = disk.openReadOnly(journal.path())) {
            replay(journal.path(), new JournalRecords(file, journal.header().salt()), report);
        }
    }

    private void replay(Path path, JournalRecords records, RecoveryReportBuilder report)
            throws IOException {
        int position = JournalHeader.BYTES;
        while (true) {
            JournalRecord record = records.at(position);
            if (record == null) {
                int next = records.nextAfterDamage(position);
                if (next < 0) {
                    break;
                }
                report.damage(
                        "",
                        path,
                        position,
                        -1,
                        "a journal record is damaged, and the damage extends to byte " + next);
                position = next;
                continue;
            }
            apply(record, records, position);
            position += JournalRecord.padded(record.frameBytes());
        }
        report.scanned(position);
    }

    private void apply(JournalRecord record, JournalRecords records, int position)
            throws IOException {
        FileHeader file = record.file();
        if (record.kind() == JournalRecord.CURSOR) {
            target.cursor(file.streamId(), file.seq(), file.firstOffset());
        } else {
            target.frame(file, record.position(), records.frame(position, record));
        }
    }
}
