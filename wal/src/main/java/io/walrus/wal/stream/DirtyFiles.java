package io.walrus.wal.stream;

import io.walrus.wal.file.FileHandleCache;
import io.walrus.wal.file.StreamFile;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/** The stream files that were written since their last sync. Any thread. */
public final class DirtyFiles {

    private final Queue<Dirty> queue = new ConcurrentLinkedQueue<>();
    private final FileHandleCache openFiles;
    private int changesUntilPurge;

    /**
     * @param openFiles is notified when a file needs a sync
     */
    public DirtyFiles(FileHandleCache openFiles) {
        this.openFiles = openFiles;
    }

    public record Dirty(Stream stream, StreamFile file) {
        /** Files are sealed and removed only while no sync runs. */
        public boolean needsSync() {
            return !file.isSealed() && !stream.isRemoved() && stream.chain().holds(file);
        }
    }

    /** Called under the stream's lock, after the bytes are in place. */
    public void written(Stream stream, StreamFile file) {
        if (!file.isDirty()) {
            file.dirty(true);
            queue.add(new Dirty(stream, file));
            openFiles.syncNeeded();
        }
    }

    public Dirty poll() {
        return queue.poll();
    }

    /** What {@link #poll} returned needs its sync still. */
    public void putBack(Dirty file) {
        queue.add(file);
    }

    /**
     * Reports that streams were sealed, truncated or deleted. A log may never sync, so their files
     * are dropped here, but only often enough that the cost per change is constant. No sync may
     * run.
     */
    public void purgeAfter(int changes) {
        changesUntilPurge -= changes;
        if (changesUntilPurge <= 0) {
            queue.removeIf(one -> !one.needsSync());
            changesUntilPurge = queue.size() / 8;
        }
    }

    /** Drops the files of streams that the caller is about to sync. No other sync may run. */
    public void forget(Set<Stream> streams) {
        queue.removeIf(one -> streams.contains(one.stream()));
    }

    /** Counts them one by one. */
    public int count() {
        return queue.size();
    }

    public boolean isEmpty() {
        return queue.isEmpty();
    }
}
