package io.walrus.wal.engine;

import io.walrus.wal.file.FileHandleCache;
import io.walrus.wal.file.MappingLimit;
import io.walrus.wal.stream.Stream;
import java.io.IOException;

/**
 * Runs the syncs that a log with very many files needs to give handles and mappings back to the
 * system.
 */
public final class FileLimits {

    private final Engine engine;
    private final FileHandleCache handles;
    private final MappingLimit mappings;

    FileLimits(Engine engine, FileHandleCache handles, MappingLimit mappings) {
        this.engine = engine;
        this.handles = handles;
        this.mappings = mappings;
        mappings.unmapBy(() -> engine.flusher().soon(this::unmapIdleFiles));
    }

    /** Waits for a sync if far too many files are open. The caller holds no stream's lock. */
    void awaitHandles() {
        if (handles.isOverrun()) {
            engine.whileOpen(() -> engine.flusher().call(this::syncIfOverrun));
        }
    }

    /** Closes the handles and the sealed files that were not used since the previous call. */
    public void closeIdleFiles() {
        engine.whileOpen(engine.sealedFiles()::unloadIdle);
        engine.whileOpen(handles::closeUnused);
    }

    private void syncIfOverrun() throws IOException {
        if (handles.isOverrun()) {
            engine.flusher().syncAll();
        }
    }

    private void unmapIdleFiles() throws IOException {
        if (engine.health().isClosed()) {
            return;
        }
        engine.flusher().syncAll();
        // The first sync has written a mark into each full file.
        engine.flusher().syncAll();
        for (Stream stream : engine.allStreams()) {
            engine.syncer().exclusively(stream::releaseSyncedFiles);
        }
        mappings.unmapped();
    }
}
