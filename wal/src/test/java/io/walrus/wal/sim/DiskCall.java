package io.walrus.wal.sim;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;

/** What may be asked of a disk, and so what may fail. */
public enum DiskCall {
    MAKE_DIRECTORY,
    LIST,
    CREATE,
    OPEN,
    RENAME,
    DELETE,
    SYNC_DIRECTORY,
    LOCK,
    SIZE,
    WRITE,
    READ,
    TRUNCATE,
    MAP,
    FORCE,
    CLOSE;

    /** Nothing about the disk changes by it. */
    boolean readsOnly() {
        return switch (this) {
            case LIST, OPEN, READ, SIZE -> true;
            default -> false;
        };
    }

    /** The io_uring backend opens a file again to read or change its size. */
    boolean opensFile() {
        return switch (this) {
            case LIST, CREATE, OPEN, SYNC_DIRECTORY, MAP, SIZE, TRUNCATE -> true;
            default -> false;
        };
    }
}
