package io.walrus.wal.tool;

import io.walrus.wal.catalog.CatalogScan;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFiles;
import io.walrus.wal.format.CatalogFormat;
import io.walrus.wal.format.DirectoryFormat;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.format.RunRecord;
import io.walrus.wal.health.Finding;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/** Reads the two files that say what a directory is: the mark of its format and the catalogue. */
final class DirectoryCheck {

    /** There is no log that this program can read, or not that topic in it. */
    static final class NotThereException extends Exception {
        private static final long serialVersionUID = 1L;

        NotThereException(String message) {
            super(message);
        }
    }

    private final Disk disk;
    private final Path dir;
    private final Findings findings;

    DirectoryCheck(Disk disk, Path dir, Findings findings) {
        this.disk = disk;
        this.dir = dir;
        this.findings = findings;
    }

    void format() throws IOException, NotThereException {
        Path format = dir.resolve(LogLayout.FORMAT);
        if (!disk.exists(format)) {
            throw new NotThereException(
                    "%s is not a log directory, because it has no %s%s"
                            .formatted(dir, LogLayout.FORMAT, logBelow()));
        }
        ByteBuffer bytes = DiskFiles.readAll(disk, format);
        int version = DirectoryFormat.versionIn(bytes);
        if (version < 0) {
            findings.damaged(format, 0, "both copies of the format marker are damaged");
        } else if (version > DirectoryFormat.NEWEST) {
            throw new NotThereException(
                    ("the log in %s has format %d, but this version reads only "
                                    + "formats up to %d. Use the version of Walrus that wrote it")
                            .formatted(dir, version, DirectoryFormat.NEWEST));
        } else if (DirectoryFormat.damagedCopy(bytes) >= 0) {
            findings.damaged(
                    format,
                    DirectoryFormat.damagedCopy(bytes),
                    "one of the two copies of the format marker is damaged; nothing is lost");
        }
        if (RunRecord.damagedCopy(bytes) >= 0) {
            findings.damaged(
                    format,
                    RunRecord.damagedCopy(bytes),
                    RunRecord.in(bytes).isPresent()
                            ? "one of the two copies of the run record is damaged; nothing is lost"
                            : "both copies of the run record are damaged, so it is unknown whether writes were lost");
        }
    }

    /** The user may have named the parent of a log's directory. */
    private String logBelow() {
        try {
            for (String name : disk.list(dir)) {
                if (disk.exists(dir.resolve(name).resolve(LogLayout.FORMAT))) {
                    return "; there is a log in " + dir.resolve(name);
                }
            }
        } catch (IOException noDirectory) {
            // Then nothing is below it, and that no log is there is said already.
        }
        return "";
    }

    CatalogScan catalog() throws IOException {
        Path file = dir.resolve(LogLayout.CATALOG);
        if (!disk.exists(file)) {
            findings.damaged(file, 0, "the catalog is missing");
            return CatalogScan.of(CatalogFormat.bytesOf(new CatalogFormat.Header(1, 1, 0)));
        }
        ByteBuffer bytes = DiskFiles.readAll(disk, file);
        CatalogScan scan = CatalogScan.of(bytes);
        for (CatalogScan.Lost lost : scan.lost()) {
            findings.damaged(
                    file,
                    lost.position(),
                    lost.sequence() == 0
                            ? "both copies of the header are damaged"
                            : ("the records starting at %d are damaged, so the topic "
                                            + "changes that they recorded are unknown")
                                    .formatted(lost.sequence()));
        }
        int header = CatalogFormat.damagedHeaderCopy(bytes);
        if (header >= 0 && CatalogFormat.headerIn(bytes).isPresent()) {
            findings.damaged(
                    file,
                    header,
                    "one of the two copies of the header is damaged; nothing is lost");
        }
        long tornAt = scan.cutAt();
        for (CatalogScan.Copy copy : scan.damagedCopies()) {
            if (copy.next() == scan.end()) {
                tornAt = copy.position();
            } else {
                findings.damaged(
                        file,
                        copy.position(),
                        "one of the two copies of a record is damaged; nothing is lost");
            }
        }
        if (scan.finding().equals(Optional.of(Finding.DAMAGE))) {
            findings.damaged(
                    file,
                    scan.lostFrom(),
                    "the last records are damaged or missing, and may have been acknowledged");
        } else if (scan.gap()) {
            findings.note(
                    file,
                    scan.cutAt(),
                    "some records are missing, as after a power cut before their sync");
        } else if (tornAt >= 0) {
            findings.note(file, tornAt, "the last record is torn or still being written");
        }
        return scan;
    }
}
