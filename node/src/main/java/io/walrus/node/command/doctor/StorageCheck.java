package io.walrus.node.command.doctor;

import io.walrus.internal.ZstdLibrary;
import io.walrus.wal.Backend;
import io.walrus.wal.Wal;
import java.util.Optional;

/** Tells which of the log's ways to read and write files work here. */
final class StorageCheck {

    private StorageCheck() {}

    static Finding check() {
        return finding(Wal.obstacle(Backend.IO_URING));
    }

    static Finding zstd(boolean isUsable) {
        return isUsable
                ? Finding.ok("zstd", "the library works, so sealed segments are compressed with it")
                : Finding.note(
                        "zstd",
                        "the library does not work here, so sealed segments are compressed with the"
                                + " slower Deflater, and a node that already has zstd blocks will not"
                                + " start; "
                                + ZstdLibrary.ADVICE);
    }

    static Finding finding(Optional<String> ringObstacle) {
        return ringObstacle
                .map(
                        reason ->
                                Finding.note(
                                        "storage",
                                        "mapped (the default) and channel are available, but"
                                                + " io-uring is not: "
                                                + reason))
                .orElseGet(
                        () ->
                                Finding.ok(
                                        "storage",
                                        "mapped (the default), channel and io-uring are"
                                                + " available"));
    }
}
