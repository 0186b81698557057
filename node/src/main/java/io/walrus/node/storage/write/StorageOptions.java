package io.walrus.node.storage.write;

import io.walrus.node.storage.packed.PackOptions;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import java.nio.file.Path;

/**
 * Settings of the segment store.
 *
 * @param dir where the log engine keeps its files
 * @param fsync what an ack promises
 * @param segmentEntriesMax a segment is full at this many entries; at least 1
 * @param segmentBytesMax a segment is full once its payloads reach this many bytes; at least 1
 * @param workers threads of the storage pool
 * @param backend how the log engine reads and writes its files
 * @param packing how sealed segments are compressed
 */
public record StorageOptions(
        Path dir,
        FsyncPolicy fsync,
        long segmentEntriesMax,
        long segmentBytesMax,
        int workers,
        Backend backend,
        PackOptions packing) {

    public StorageOptions {
        if (segmentEntriesMax < 1) {
            throw new IllegalArgumentException(
                    "expected a segment limit of at least 1 entry, got " + segmentEntriesMax);
        }
        if (segmentBytesMax < 1) {
            throw new IllegalArgumentException(
                    "expected a segment limit of at least 1 byte, got " + segmentBytesMax);
        }
        if (workers < 1) {
            throw new IllegalArgumentException(
                    "expected at least 1 storage worker, got " + workers);
        }
    }

    /** Whether reading what is in memory calls neither the system nor another thread. */
    public boolean readsMemory() {
        return backend == Backend.MAPPED || backend == Backend.AUTO;
    }
}
