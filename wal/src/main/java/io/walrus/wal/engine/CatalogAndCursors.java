package io.walrus.wal.engine;

import io.walrus.wal.commit.Syncer;
import io.walrus.wal.stream.Stream;
import java.util.List;

/** The log's own files, for the syncer. */
record CatalogAndCursors(Engine engine) implements Syncer.LogRecords {

    @Override
    public void forceCatalog() {
        engine.catalog().force();
    }

    @Override
    public void forceCursors() {
        engine.cursorsDirty().set(false);
        engine.cursors().force();
    }

    @Override
    public boolean isCatalogDirty() {
        return engine.catalog().isDirty();
    }

    @Override
    public boolean areCursorsDirty() {
        return engine.cursorsDirty().get();
    }

    @Override
    public List<Stream> sharedLogs() {
        return engine.sharedLogs().streams();
    }
}
