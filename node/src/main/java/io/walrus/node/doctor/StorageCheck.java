package io.walrus.node.doctor;

import io.walrus.wal.Backend;
import io.walrus.wal.Wal;
import java.util.Optional;

/** Tells which of the log's ways to read and write files work here. */
final class StorageCheck {

    private StorageCheck() {}

    static Finding check() {
        return finding(Wal.obstacle(Backend.IO_URING));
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
