package io.walrus.wal.commit;

import io.walrus.wal.WalObserver;
import io.walrus.wal.disk.Closeables;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.file.FileHandleCache;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.stream.DirtyFiles;
import io.walrus.wal.stream.FileChain;
import io.walrus.wal.stream.Stream;
import io.walrus.wal.thread.EngineRuntime;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;

/**
 * Syncs what was written. Runs on engine threads, one call at a time.
 *
 * <p>After a failure every call fails: the system may have dropped the bytes, and would report
 * success for them the next time. The journal keeps them as long as no sync has succeeded.
 */
public final class Syncer {

    /** Fewer files are synced one after another, unless a group commit waits for them. */
    private static final int FORCED_TOGETHER_FROM = 16;

    private final Disk disk;
    private final DirtyFiles dirty;
    private final WalObserver observer;
    private final LogRecords records;
    private final FileHandleCache openFiles;
    private final EngineRuntime runtime;
    private final ParallelSync forcers;
    private final IdleBuffers idleTails = new IdleBuffers();
    private final LongAdder syncs = new LongAdder();
    private final LongAdder syncNanos = new LongAdder();
    private volatile Throwable failure;
    private volatile boolean isSyncingManyStreams;

    /** The catalogue and the cursors. */
    public interface LogRecords {

        /** Syncs the catalogue; called before the first entry of a new stream is durable. */
        void forceCatalog() throws IOException;

        void forceCursors() throws IOException;

        boolean isCatalogDirty();

        boolean areCursorsDirty();

        /** The shared logs. A topic's own files are synced only after its shared frames. */
        default List<Stream> sharedLogs() {
            return List.of();
        }
    }

    public Syncer(
            Disk disk,
            DirtyFiles dirty,
            WalObserver observer,
            LogRecords records,
            FileHandleCache openFiles,
            EngineRuntime runtime) {
        this.disk = disk;
        this.dirty = dirty;
        this.observer = observer;
        this.records = records;
        this.openFiles = openFiles;
        this.runtime = runtime;
        this.forcers = new ParallelSync(runtime);
    }

    /** Syncs everything written before this call. */
    public synchronized void syncAll() throws IOException {
        finalIfFailed(this::syncEverything);
    }

    private void syncEverything() throws IOException {
        syncCatalog();
        syncFiles();
        if (records.areCursorsDirty()) {
            timed(records::forceCursors);
        }
        openFiles.synced();
        if (!dirty.isEmpty()) {
            // Written during this sync, which suppressed a request for another.
            openFiles.syncNeeded();
        }
    }

    /** Syncs the catalogue if it changed. */
    void syncCatalog() throws IOException {
        if (records.isCatalogDirty()) {
            timed(records::forceCatalog);
        }
    }

    /** The number of stream files that need a sync. */
    int dirtyFiles() {
        return dirty.count();
    }

    /** Whether there is nothing to sync. */
    boolean isClean() {
        return dirty.isEmpty() && !records.isCatalogDirty() && !records.areCursorsDirty();
    }

    /** Runs work that removes files, while no sync is running. */
    public synchronized void exclusively(Force work) throws IOException {
        work.run();
    }

    /** Syncs everything written to one stream before this call. */
    public void syncStream(Stream stream) throws IOException {
        syncStreams(List.of(stream));
    }

    /** Syncs everything written to some streams before this call. */
    public synchronized void syncStreams(Collection<Stream> streams) throws IOException {
        finalIfFailed(() -> syncInParallel(prepareFilesOf(streams)));
    }

    /**
     * Like {@link #syncStreams}, but appends are waiting, so all files are synced at once. Repeated
     * calls do not lengthen the queue of dirty files.
     *
     * @param groupBytes the streams, with their bytes in the group
     * @param beside other syncs, which run at the same time
     */
    synchronized void syncForCommit(Map<Stream, Long> groupBytes, List<Force> beside)
            throws IOException {
        Set<Stream> streams = groupBytes.keySet();
        dirty.forget(streams);
        finalIfFailed(() -> syncAtOnce(prepareFilesOf(streams), beside));
        for (Stream stream : streams) {
            StreamFile last = stream.chain().last();
            if (last != null && !stream.isRemoved()) {
                last.committedInPlace(groupBytes.getOrDefault(stream, 0L));
                // Checkpoints find idle write buffers through the queue.
                dirty.putBack(new DirtyFiles.Dirty(stream, last));
            }
        }
    }

    /** Whether another sync would have to wait for a long one. */
    boolean isSyncingManyStreams() {
        return isSyncingManyStreams;
    }

    boolean hasSharedLog(Set<Stream> streams) {
        return !Collections.disjoint(streams, records.sharedLogs());
    }

    /** Syncs what must be durable before the dirty files of these streams, and returns those. */
    private List<DirtyFiles.Dirty> prepareFilesOf(Collection<Stream> streams) throws IOException {
        syncCatalog();
        if (streams.stream().anyMatch(stream -> stream.chain().hasSharedFrames())) {
            syncSharedLogs();
        }
        return dirtyFilesOf(streams);
    }

    private void syncSharedLogs() throws IOException {
        syncFiles(dirtyFilesOf(records.sharedLogs()));
    }

    private static List<DirtyFiles.Dirty> dirtyFilesOf(Collection<Stream> streams) {
        List<DirtyFiles.Dirty> files = new ArrayList<>();
        for (Stream stream : streams) {
            for (StreamFile file : stream.chain().files()) {
                if (file.isDirty()) {
                    files.add(new DirtyFiles.Dirty(stream, file));
                }
            }
        }
        return files;
    }

    /**
     * Syncs the streams with many unsynced bytes, so that a checkpoint has little left to do: a
     * long one would keep the disk from the appends of that time.
     */
    synchronized void syncLarge(int bytesMin) throws IOException {
        finalIfFailed(() -> syncFilesOfLarge(bytesMin));
    }

    private void syncFilesOfLarge(int bytesMin) throws IOException {
        syncCatalog();
        for (List<DirtyFiles.Dirty> files : byStream(takeDirty())) {
            if (files.stream().mapToLong(one -> one.file().unsyncedBytes()).sum() >= bytesMin) {
                if (files.get(0).stream().chain().hasSharedFrames()) {
                    syncSharedLogs();
                }
                syncFiles(files);
            } else {
                files.forEach(dirty::putBack);
            }
        }
    }

    /** Files written from now on are left to the next call, or a sync might never end. */
    private List<DirtyFiles.Dirty> takeDirty() {
        // A file that was synced on its own stays queued, and may have been queued again.
        var taken = new LinkedHashSet<DirtyFiles.Dirty>();
        for (DirtyFiles.Dirty next = dirty.poll(); next != null; next = dirty.poll()) {
            taken.add(next);
        }
        return List.copyOf(taken);
    }

    private void syncFiles() throws IOException {
        List<DirtyFiles.Dirty> upTo = takeDirty();
        List<Stream> shared = records.sharedLogs();
        syncInParallel(upTo.stream().filter(one -> shared.contains(one.stream())).toList());
        syncInParallel(upTo.stream().filter(one -> !shared.contains(one.stream())).toList());
        idleTails.synced(upTo);
    }

    private void syncInParallel(List<DirtyFiles.Dirty> upTo) throws IOException {
        syncParents(upTo, new HashSet<>());
        Collection<List<DirtyFiles.Dirty>> streams = byStream(upTo);
        isSyncingManyStreams = streams.size() >= FORCED_TOGETHER_FROM;
        if (streams.size() < FORCED_TOGETHER_FROM) {
            for (List<DirtyFiles.Dirty> files : streams) {
                syncFiles(files);
            }
        } else if (disk.forcesTogether()) {
            syncTogether(streams, List.of());
        } else {
            forcers.all(worksFor(streams, List.of()));
        }
        isSyncingManyStreams = false;
    }

    private void syncAtOnce(List<DirtyFiles.Dirty> upTo, List<Force> beside) throws IOException {
        syncParents(upTo, new HashSet<>());
        Collection<List<DirtyFiles.Dirty>> streams = byStream(upTo);
        if (disk.forcesTogether() && streams.size() > 1) {
            syncTogether(streams, beside);
        } else {
            forcers.allAtOnce(worksFor(streams, beside));
        }
    }

    private List<Force> worksFor(Collection<List<DirtyFiles.Dirty>> streams, List<Force> beside) {
        var works = new ArrayList<>(beside);
        streams.forEach(files -> works.add(() -> syncFiles(files)));
        return works;
    }

    /** A file whose bytes are written and whose name is durable. */
    private record Written(DirtyFiles.Dirty file, int bytes) {}

    /** All files at once, but for those of a stream that has several: only its last one. */
    private void syncTogether(Collection<List<DirtyFiles.Dirty>> streams, List<Force> beside)
            throws IOException {
        Queue<Written> written = new ConcurrentLinkedQueue<>();
        List<Force> works = new ArrayList<>(beside);
        for (List<DirtyFiles.Dirty> files : streams) {
            int last = files.size() - 1;
            works.add(
                    () -> {
                        syncFiles(files.subList(0, last));
                        if (files.get(last).needsSync()) {
                            written.add(write(files.get(last), new HashSet<>()));
                        }
                    });
        }
        forcers.all(works);
        timed(() -> forceTogether(written));
        for (Written file : written) {
            synced(file);
        }
    }

    /** Waits for all that have begun, even if one fails. */
    private static void forceTogether(Iterable<Written> files) throws IOException {
        List<Closeable> begun = new ArrayList<>();
        try {
            for (Written one : files) {
                begun.add(one.file().file().bytes().startForce(one.bytes())::await);
            }
        } finally {
            Closeables.all(begun);
        }
    }

    /** Syncs the parent once for all new stream directories. */
    private void syncParents(List<DirtyFiles.Dirty> all, Set<Path> syncedDirs) throws IOException {
        for (DirtyFiles.Dirty next : all) {
            FileChain chain = next.stream().chain();
            if (chain.isNameDirty()) {
                syncOnce(chain.dir().getParent(), syncedDirs);
                chain.nameSynced();
            }
        }
    }

    /** A file is synced only after the one before it; recovery relies on that. */
    private static Collection<List<DirtyFiles.Dirty>> byStream(List<DirtyFiles.Dirty> all) {
        Map<Stream, List<DirtyFiles.Dirty>> files = new LinkedHashMap<>();
        for (DirtyFiles.Dirty next : all) {
            files.computeIfAbsent(next.stream(), stream -> new ArrayList<>()).add(next);
        }
        return files.values();
    }

    private void syncFiles(List<DirtyFiles.Dirty> ofOneStream) throws IOException {
        Set<Path> syncedDirs = new HashSet<>();
        for (DirtyFiles.Dirty next : ofOneStream) {
            syncFile(next, syncedDirs);
        }
    }

    private void syncFile(DirtyFiles.Dirty next, Set<Path> syncedDirs) throws IOException {
        if (next.needsSync()) {
            Written written = write(next, syncedDirs);
            timed(() -> next.file().bytes().force(written.bytes()));
            synced(written);
        }
    }

    private Written write(DirtyFiles.Dirty next, Set<Path> syncedDirs) throws IOException {
        int bytes = next.stream().flushBuffer(next.file());
        syncNames(next.stream().chain(), next.file(), syncedDirs);
        return new Written(next, bytes);
    }

    private void synced(Written written) throws IOException {
        DirtyFiles.Dirty next = written.file();
        StreamFile file = next.file();
        file.durableUpTo(written.bytes());
        file.syncedUpTo(written.bytes());
        if (file != next.stream().chain().last() && disk.awaitingFiles(file::mark)) {
            // The next sync covers the mark: until then its file has to stay open.
            next.stream().locked(() -> dirty.written(next.stream(), file));
        }
    }

    private void syncNames(FileChain chain, StreamFile file, Set<Path> syncedDirs)
            throws IOException {
        if (chain.isNameDirty()) {
            syncOnce(chain.dir().getParent(), syncedDirs);
            chain.nameSynced();
        }
        if (file.isNameDirty()) {
            syncOnce(chain.dir(), syncedDirs);
            file.nameSynced();
        }
    }

    private void syncOnce(Path dir, Set<Path> syncedDirs) throws IOException {
        if (syncedDirs.add(dir)) {
            timed(() -> disk.syncDirectory(dir));
        }
    }

    /** One sync, counted. */
    public interface Force {
        void run() throws IOException;
    }

    private void finalIfFailed(Force force) throws IOException {
        Throwable earlier = failure;
        if (earlier != null) {
            throw new IOException("an earlier sync failed: " + earlier, earlier);
        }
        try {
            force.run();
        } catch (IOException | RuntimeException | Error failed) {
            failure = failed;
            throw failed;
        }
    }

    void timed(Force force) throws IOException {
        long started = runtime.nanoTime();
        finalIfFailed(force);
        long nanos = runtime.nanoTime() - started;
        syncs.increment();
        syncNanos.add(nanos);
        observer.synced(nanos);
    }

    /** Stops the threads. */
    public void close() {
        forcers.close();
    }

    public long syncs() {
        return syncs.sum();
    }

    public long syncNanos() {
        return syncNanos.sum();
    }
}
