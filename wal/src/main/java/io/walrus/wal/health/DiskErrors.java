package io.walrus.wal.health;

import io.walrus.wal.WalException;
import io.walrus.wal.WalException.Kind;
import io.walrus.wal.disk.FullDisk;
import io.walrus.wal.disk.Shortage;
import java.io.IOException;
import java.nio.file.Path;

/** Maps an {@link IOException} of the disk to the exception that the log's caller gets. */
public final class DiskErrors {

    private DiskErrors() {}

    /**
     * FULL if the disk has no space, BUSY for a {@link Shortage}, IO otherwise.
     *
     * @param doing what was tried, such as "grow the catalogue"
     */
    public static WalException of(String doing, Path file, IOException refused) {
        if (FullDisk.isToldBy(refused)) {
            return new WalException(
                    Kind.FULL,
                    ("no space left to %s at %s. Free some disk space and "
                                    + "retry; the log recovers automatically")
                            .formatted(doing, file),
                    refused);
        }
        if (Shortage.ofEither(refused)) {
            return new WalException(
                    Kind.BUSY,
                    ("could not %s at %s: %s. Retry later, or raise "
                                    + "'ulimit -n' or vm.max_map_count")
                            .formatted(doing, file, refused.getMessage()),
                    refused);
        }
        return new WalException(
                Kind.IO, "could not %s at %s: %s".formatted(doing, file, refused), refused);
    }

    /** A failed write or sync is final, because it is unknown what is on the disk. */
    public static WalException failed(String doing, Path file, IOException failure) {
        return new WalException(
                Kind.FAILED,
                ("could not %s at %s: %s. The data may or may not be"
                                + " on disk. Close and reopen the log")
                        .formatted(doing, file, failure),
                failure);
    }
}
