package io.walrus.wal.health;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.format.LogLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * An empty file that records a failed write or sync, or an unfinished repair, since the machine was
 * started.
 *
 * <p>It makes the next opening rewrite whole files; see {@link UnsyncedBytes}. The mark needs no
 * sync: a machine that loses it has lost its cache too, and recovery notices.
 */
public final class FailureMark {

    private static final int ATTEMPTS = 2;

    private FailureMark() {}

    /** As far as a failing disk lets us: one that refuses once may still take it. */
    public static void leave(Disk disk, Path dir, Throwable because) {
        leave(disk, dir, because::addSuppressed);
    }

    static void leave(Disk disk, Path dir, Consumer<IOException> onRefusal) {
        Path mark = dir.resolve(LogLayout.FAILURE_MARK);
        for (int attempt = 1; attempt <= ATTEMPTS; attempt++) {
            try {
                if (!disk.exists(mark)) {
                    disk.create(mark).close();
                }
                return;
            } catch (IOException alsoFailed) {
                onRefusal.accept(alsoFailed);
            }
        }
    }

    public static boolean isIn(Disk disk, Path dir) {
        return disk.exists(dir.resolve(LogLayout.FAILURE_MARK));
    }

    /** Everything is known to be durable again. */
    public static void remove(Disk disk, Path dir) throws IOException {
        disk.delete(dir.resolve(LogLayout.FAILURE_MARK));
    }
}
