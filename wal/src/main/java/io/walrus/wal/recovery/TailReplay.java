package io.walrus.wal.recovery;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.DiskFiles;
import io.walrus.wal.disk.FullDisk;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.format.TailHeader;
import io.walrus.wal.health.LossMark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Copies the last frames of a killed process from its tail files to the stream files, syncs those,
 * and deletes the tail files. Idempotent.
 */
final class TailReplay {

    private final Disk disk;
    private final Path log;
    private final LossMark loss;

    TailReplay(Disk disk, Path log, LossMark loss) {
        this.loss = loss;
        this.disk = disk;
        this.log = log;
    }

    void run() throws IOException {
        Path dir = log.resolve(LogLayout.TAILS);
        if (!disk.exists(dir)) {
            return;
        }
        for (String name : disk.list(dir)) {
            Path path = dir.resolve(name);
            loss.foundUnclosedWrites();
            replay(path, DiskFiles.readAll(disk, path));
            disk.delete(path);
        }
        // They must not come back: what they hold may be cut off next, and others follow there. A
        // killed opening may have deleted some.
        disk.syncDirectory(dir);
    }

    private void replay(Path tailPath, ByteBuffer tail) throws IOException {
        TailHeader header = TailHeader.read(tail);
        if (header == null) {
            return;
        }
        FileHeader owner = header.file();
        Path path =
                LogLayout.streamIn(log, owner.streamId())
                        .resolve(LogLayout.streamFile(owner.seq()));
        int end = header.end(tail);
        if (end > TailHeader.BYTES && disk.exists(path)) {
            try (DiskFile file = disk.open(path)) {
                int from = header.position();
                int to = from + end - TailHeader.BYTES;
                if (isThat(file, owner)) {
                    copy(tailPath, tail.limit(end), file, from);
                    file.force(from, to);
                }
            }
        }
    }

    /** If the disk is full, the rest of the tail file makes room for its frames. */
    private void copy(Path tailPath, ByteBuffer tail, DiskFile to, int position)
            throws IOException {
        try {
            to.write(position, tail.position(TailHeader.BYTES));
        } catch (IOException refused) {
            if (!FullDisk.isToldBy(refused)) {
                throw refused;
            }
            try (DiskFile source = disk.open(tailPath)) {
                source.truncate(tail.limit());
            }
            to.write(position, tail.position(TailHeader.BYTES));
        }
    }

    /** A power cut may have taken the file's header, and then what it began with. */
    private static boolean isThat(DiskFile file, FileHeader owner) throws IOException {
        FileHeader found = RecoveredFile.headerIn(file);
        return found != null && found.salt() == owner.salt();
    }
}
