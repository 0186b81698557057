package io.walrus.wal.engine;

import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.RecoveryReport;
import io.walrus.wal.Retention;
import io.walrus.wal.WalException;
import io.walrus.wal.WalObserver;
import io.walrus.wal.WalOptions;
import io.walrus.wal.WalStats;
import io.walrus.wal.catalog.Catalog;
import io.walrus.wal.catalog.CursorStore;
import io.walrus.wal.commit.Committer;
import io.walrus.wal.commit.Flusher;
import io.walrus.wal.commit.Journal;
import io.walrus.wal.commit.JournalMaintenance;
import io.walrus.wal.commit.Syncer;
import io.walrus.wal.disk.Closeables;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.file.BufferMemory;
import io.walrus.wal.file.DirectFiles;
import io.walrus.wal.file.FileFactory;
import io.walrus.wal.file.FileHandleCache;
import io.walrus.wal.file.ReservedSpace;
import io.walrus.wal.file.RetryingDisk;
import io.walrus.wal.file.SealedFiles;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.file.TailFiles;
import io.walrus.wal.file.WriteBuffers;
import io.walrus.wal.format.DirectoryFormat;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.format.TopicTotals;
import io.walrus.wal.health.DiskErrors;
import io.walrus.wal.health.FailureMark;
import io.walrus.wal.health.LogHealth;
import io.walrus.wal.health.LossMark;
import io.walrus.wal.recovery.LogRecovery;
import io.walrus.wal.stream.DirtyFiles;
import io.walrus.wal.stream.FrameBody;
import io.walrus.wal.stream.FutureCompleter;
import io.walrus.wal.stream.InFlightLimit;
import io.walrus.wal.stream.LogClock;
import io.walrus.wal.stream.PendingCommit;
import io.walrus.wal.stream.SharedLogs;
import io.walrus.wal.stream.Stream;
import io.walrus.wal.stream.StreamContext;
import io.walrus.wal.thread.EnginePool;
import io.walrus.wal.thread.EngineRuntime;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;

/**
 * One open log: wires its parts together, holds its streams by name, and opens and closes them.
 *
 * <p>The engine's threads are the committer and the maker of journal files (under {@code each()}),
 * the flusher with its parallel syncs, the preparers, the maker of large files, and the thread that
 * completes futures. The {@link EngineRuntime} supplies all of them.
 */
public final class Engine {

    /**
     * One thread is slower than a few appenders, because it writes as many bytes as all of them.
     */
    private static final int PREPARERS = 2;

    /** A shared log has the appends of all its topics in flight, so it needs many buffers. */
    private static final int SHARED_BUFFERS_MAX = 96;

    private final WalOptions options;
    private final RetryingDisk disk;
    private final Closeable lock;
    private final LossMark loss;
    private final Batches batches;
    private final Catalog catalog;
    private final CursorStore cursors;
    private final LogHealth health;
    private final DirtyFiles dirty;
    private final AtomicBoolean cursorsDirty = new AtomicBoolean();
    private final AtomicBoolean isCompacting = new AtomicBoolean();
    private final EnginePool preparer;
    private final EnginePool maker;
    private final EnginePool journalMaker;
    private final FutureCompleter completer;
    private final Syncer syncer;
    private final Flusher flusher;
    private final Journal journal;
    private final Committer committer;
    private final StreamContext services;
    private final WriteBuffers tails;
    private final DirectFiles directFiles;
    private final SealedFiles sealedFiles;
    private final ReservedSpace reserve;
    private final SharedLogs sharedLogs;
    private final SharedLogCleaner cleaner;
    private final Map<String, Stream> streams = new ConcurrentHashMap<>();
    private final StreamCursors streamCursors = new StreamCursors(this);
    private final RecoveryReport recovery;
    private final FileLimits fileLimits;
    private final DiskProbe probe;

    /** Held shared while waiting for engine threads, exclusively to close the log. */
    private final ReadWriteLock inUse = new ReentrantReadWriteLock();

    private Engine(
            WalOptions options,
            RetryingDisk disk,
            EngineRuntime runtime,
            Closeable lock,
            LossMark loss,
            Catalog catalog,
            CursorStore cursors,
            LogRecovery left)
            throws IOException {
        this.options = options;
        this.disk = disk;
        this.lock = lock;
        this.loss = loss;
        this.batches = new Batches(disk, options, loss);
        this.catalog = catalog;
        this.cursors = cursors;
        this.preparer = runtime.pool("preparer", PREPARERS);
        this.maker = runtime.pool("maker", 1);
        this.journalMaker = runtime.pool("journal", 1);
        this.health =
                new LogHealth(
                        options.observer(),
                        cause -> FailureMark.leave(disk, options.directory(), cause));
        var inFlight = new InFlightLimit(options.inFlightMax(), options.inFlightBytesMax());
        this.completer =
                new FutureCompleter(
                        health,
                        inFlight,
                        runtime,
                        options.replica() ? runtime.callbackThreadsMax() : 1);
        FileHandleCache openFiles = disk.handles();
        this.dirty = new DirtyFiles(openFiles);
        var records = new CatalogAndCursors(this);
        this.syncer = new Syncer(disk, dirty, options.observer(), records, openFiles, runtime);
        this.flusher = new Flusher(health, syncer, completer, options.fsync(), runtime);
        openFiles.syncBy(() -> flusher.soon(flusher::syncAll));
        long recoveryStartNanos = runtime.nanoTime();
        Path dir = options.directory();
        left.replayTails();
        long lastSequence = left.replayJournal();
        boolean each = options.fsync() instanceof FsyncPolicy.Each;
        this.journal = each ? openJournal(dir, runtime, lastSequence) : null;
        this.committer = each ? committer(runtime) : null;
        this.tails =
                each
                        ? WriteBuffers.journaled(new BufferMemory(BufferMemory.defaultBytesMax()))
                        : WriteBuffers.withTailFiles(new TailFiles(disk, dir), options.fileBytes());
        this.reserve = new ReservedSpace(disk, options);
        var files = new FileFactory(disk, options.backend(), options.fileBytes(), openFiles, tails);
        this.sealedFiles = new SealedFiles(dir, files, options.observer());
        WriteBuffers sharedBuffers =
                each
                        ? WriteBuffers.journaled(
                                new BufferMemory(
                                        BufferMemory.defaultBytesMax(), SHARED_BUFFERS_MAX))
                        : tails;
        int sharedFileBytes = (int) Math.min(options.fileBytes(), SharedLogs.FILE_BYTES_MAX);
        this.directFiles = new DirectFiles(disk, dir, sharedFileBytes);
        var forSharedLogs =
                new StreamContext(
                        disk,
                        dir.resolve(LogLayout.STREAMS),
                        files.with(sharedBuffers, sharedFileBytes, each ? directFiles : null),
                        reserve,
                        preparer,
                        maker,
                        health,
                        each ? committer : flusher,
                        completer,
                        inFlight,
                        dirty,
                        runtime::nextSalt,
                        new LogClock(options.clock(), runtime, options.replica()),
                        name -> Retention.FOREVER,
                        WalObserver.NONE,
                        null);
        this.sharedLogs =
                new SharedLogs(
                        forSharedLogs,
                        options,
                        left.sharedFiles(),
                        streams::size,
                        this::createSharedLog);
        this.services =
                forSharedLogs.forTopics(
                        files, options::retentionOf, options.observer(), sharedLogs);
        this.cleaner = new SharedLogCleaner(this, sharedLogs, runtime.pool("cleaner", 1));
        try {
            left.recoverStreams(services, sharedLogs, sealedFiles, streams);
        } catch (IOException | RuntimeException | Error failed) {
            allStreams().forEach(stream -> Closeables.allAfter(failed, stream.chain()::close));
            Closeables.allAfter(failed, journal == null ? null : journal::close);
            throw failed;
        }
        this.recovery = left.report(streams.size(), runtime.nanoTime() - recoveryStartNanos);
        this.fileLimits = new FileLimits(this, openFiles, services.files().mappingLimit());
        this.probe = new DiskProbe(this, runtime.pool("probe", 1), runtime::nanoTime);
    }

    /** Opens the log, or creates a new one. */
    public static Engine open(WalOptions options, Disk system, EngineRuntime runtime) {
        var disk =
                new RetryingDisk(
                        system, new FileHandleCache(options.openFilesMax(), options.observer()));
        Closeable lock = DirectoryLock.take(disk, options);
        Catalog catalog = null;
        CursorStore cursors = null;
        LogRecovery recovery = null;
        Engine engine = null;
        try {
            Path dir = options.directory();
            LossMark loss = LossMark.open(disk, options);
            catalog = Catalog.open(disk, dir, options.clock().millis(), loss);
            cursors = CursorStore.open(disk, dir, catalog.cursorSlotsInUse());
            recovery = new LogRecovery(options, disk, loss, catalog, cursors);
            engine = new Engine(options, disk, runtime, lock, loss, catalog, cursors, recovery);
            engine.start();
            new RecoverySync(engine).run();
            loss.beginRun(engine.isEach());
            engine.cleaner.start();
            disk.waitIndefinitely(true);
            if (options.observer() instanceof LossMark.Observer observer) {
                observer.opened(loss);
            }
            return engine;
        } catch (IOException | RuntimeException | Error failed) {
            if (!(failed instanceof WalException refused) || refused.mayRetry()) {
                FailureMark.leave(disk, options.directory(), failed);
            }
            if (engine == null) {
                Closeables.allAfter(failed, cursors, catalog, lock);
            } else {
                Closeables.allAfter(failed, engine::close);
            }
            if (failed instanceof Error error) {
                throw error;
            }
            WalException refusal =
                    failed instanceof WalException refused
                                    && refused.kind() != WalException.Kind.STOPPED
                            ? refused
                            : DiskErrors.of(
                                    "open the log",
                                    options.directory(),
                                    failed instanceof IOException io
                                            ? io
                                            : new IOException(failed));
            throw recovery == null ? refusal : recovery.withCuts(refusal);
        }
    }

    private void start() {
        flusher.start();
        if (RetentionSweep.isAsked(options)) {
            flusher.everySecond(new RetentionSweep(this, services.clock())::run);
        }
        if (committer != null) {
            committer.start();
        }
    }

    private Journal openJournal(Path dir, EngineRuntime runtime, long lastSequence)
            throws IOException {
        Path journalDir = dir.resolve(LogLayout.JOURNAL);
        disk.createDirectories(journalDir);
        return new Journal(disk, journalDir, runtime::nextSalt, lastSequence, options.fileBytes());
    }

    private Committer committer(EngineRuntime runtime) {
        var maintenance =
                new JournalMaintenance(
                        journal, syncer, health, journalMaker, flusher, runtime::nanoTime);
        return new Committer(
                health, journal, syncer, completer, maintenance, options.spin(), runtime);
    }

    /**
     * The stream of a name.
     *
     * @throws WalException NO_TOPIC or CLOSED
     */
    public Stream openStream(String topic) {
        health.requireOpen();
        Stream stream = find(topic);
        if (stream == null) {
            TopicNames.check(topic, options.topicNameLengthMax());
            throw new WalException(WalException.Kind.NO_TOPIC, "no such topic: " + topic);
        }
        return stream;
    }

    /** The stream of a name, or null. */
    public Stream find(String topic) {
        return topic == null ? null : streams.get(topic);
    }

    /**
     * The stream of a name, created if necessary; not synced. Waits if files must be closed first.
     */
    public Stream streamOrNew(String topic) {
        fileLimits.awaitHandles();
        Stream there = find(topic);
        if (there != null) {
            return there;
        }
        health.requireHealthy();
        TopicNames.check(topic, options.topicNameLengthMax());
        var made = new Stream[1];
        whileOpen(() -> made[0] = streams.computeIfAbsent(topic, this::create));
        flusher.written();
        return made[0];
    }

    /** As {@link #streamOrNew}, after checking the size of the entry. */
    public Stream appendable(String topic, int payloadBytes) {
        batches.requireFits(payloadBytes);
        return streamOrNew(topic);
    }

    public CompletionStage<Long> appendAsync(String topic, FrameBody.Batch batch) {
        Stream stream = streamOrNew(topic);
        batches.prepareFor(batch);
        return stream.appendAsync(batch);
    }

    private Stream create(String name) {
        Supplier<Stream> made = () -> new Stream(services, catalog.create(name).id(), name);
        // An empty topic may be what its owner needs in order to delete a full one.
        return failingForGood(
                () -> reserve.isFor(name) ? reserve.lend(made) : reserve.lendHalf(made));
    }

    private long createSharedLog(String name) {
        return changeCatalog(
                () -> {
                    batches.raiseFormat(DirectoryFormat.SHARED_FILES);
                    return catalog.create(name).id();
                });
    }

    /**
     * Changes the catalogue. A failed change fails the log, because it may be on disk although
     * memory does not have it.
     */
    <T> T changeCatalog(Supplier<T> change) {
        return failingForGood(() -> reserve.lend(change));
    }

    private <T> T failingForGood(Supplier<T> change) {
        try {
            return change.get();
        } catch (WalException refused) {
            if (refused.kind() == WalException.Kind.FAILED) {
                health.fail(refused);
            }
            throw refused;
        } catch (RuntimeException | Error unexpected) {
            throw health.fail(unexpected);
        }
    }

    void changeCatalog(Runnable change) {
        changeCatalog(
                () -> {
                    change.run();
                    return null;
                });
    }

    /** Rewrites the catalog in the background if most of its records are obsolete. */
    void compactCatalogIfDue() {
        if (catalog.isCompactionDue() && isCompacting.compareAndSet(false, true)) {
            preparer.execute(this::compactCatalog);
        }
    }

    private void compactCatalog() {
        Path dir = options.directory();
        inBackground(
                dir.resolve(LogLayout.CATALOG),
                () ->
                        failingForGood(
                                () -> {
                                    catalog.compact(disk, dir, options.clock().millis());
                                    return null;
                                }));
        isCompacting.set(false);
    }

    /** Unmapping a large stream takes long, so its seal does not wait for that. */
    void unloadSoon(Stream sealed) {
        preparer.execute(
                () -> {
                    try {
                        sealed.unload(sealedFiles);
                    } catch (RuntimeException | Error unexpected) {
                        health.fail(unexpected);
                    }
                });
    }

    /** Waits for everything submitted so far; the log must be open. */
    public void awaitAcks() {
        await(PendingCommit.sync(null));
    }

    /** Submits a commit and waits for it; the log must be open. */
    void await(PendingCommit pending) {
        services.acks().submit(pending);
        services.acks().await(pending);
    }

    /** Runs work that waits for engine threads; the log is not closed meanwhile. */
    public void whileOpen(Flusher.Work work) {
        inUse.readLock().lock();
        try {
            health.requireHealthy();
            work.run();
        } catch (IOException failed) {
            throw DiskErrors.of("update the log", options.directory(), failed);
        } finally {
            inUse.readLock().unlock();
        }
    }

    /** Like {@link #whileOpen}, for work that no caller asked for. Returns whether it succeeded. */
    boolean inBackground(Path subject, Flusher.Work work) {
        inUse.readLock().lock();
        try {
            if (health.isClosed() || health.isFailed()) {
                return false;
            }
            work.run();
            return true;
        } catch (IOException | WalException refused) {
            if (health.isFailed()) {
                health.reportAtClose();
            }
            options.observer()
                    .leftBehind(
                            subject,
                            refused instanceof IOException io ? io : new IOException(refused));
        } catch (RuntimeException | Error unexpected) {
            health.fail(unexpected);
        } finally {
            inUse.readLock().unlock();
        }
        return false;
    }

    /** Whether written entries may be invisible for a while. */
    boolean isAckDelayed() {
        return isEach() || options.fsync() instanceof FsyncPolicy.Window;
    }

    public boolean isEach() {
        return committer != null;
    }

    void forget(Stream stream) {
        streams.remove(stream.name(), stream);
    }

    /**
     * Stops the threads, syncs everything unless the log failed, and closes the files.
     *
     * @throws WalException if that fails, or the log failed and no caller was told
     */
    public void close() {
        disk.waitIndefinitely(false);
        inUse.writeLock().lock();
        try {
            health.close(options.directory());
        } finally {
            inUse.writeLock().unlock();
        }
        boolean heardBefore = health.isReported();
        streams.values().forEach(stream -> stream.locked(() -> {}));
        probe.close();
        cleaner.close();
        if (committer != null) {
            committer.close();
        }
        var failures = new IOException("closing the log failed");
        WalException unfinished = null;
        try {
            flusher.call(this::finish);
        } catch (WalException failed) {
            unfinished = failed;
        }
        flusher.close();
        syncer.close();
        completer.close();
        preparer.close();
        maker.close();
        journalMaker.close();
        for (Stream stream : allStreams()) {
            Closeables.allAfter(failures, stream::closeFiles);
        }
        tails.close();
        cursors.refuseSets();
        streams.values().forEach(streamCursors::awaitMoves);
        loss.release();
        Closeables.allAfter(
                failures, cursors, catalog, journal == null ? null : journal::close, lock);
        if (unfinished != null && !heardBefore) {
            // STOPPED means that another thread hit the failure first, which the caller has not
            // seen.
            throw unfinished.kind() == WalException.Kind.STOPPED
                    ? health.fail(Objects.requireNonNullElse(unfinished.getCause(), unfinished))
                    : unfinished;
        }
        if (failures.getSuppressed().length > 0 && !heardBefore) {
            throw DiskErrors.of("close the log", options.directory(), Closeables.first(failures));
        }
    }

    /** Runs on the flusher after the last append. */
    private void finish() throws IOException {
        if (health.isFailed()) {
            throw health.fail(health.failure());
        }
        streamCursors.settle();
        cursorsDirty.set(true);
        flusher.syncAll();
        if (journal != null) {
            journal.checkpoint(syncer);
            journal.clear();
        }
        for (Stream stream : allStreams()) {
            stream.chain().markDurable();
        }
        tails.clear();
        directFiles.clear();
        TopicTotals totals = TopicTotals.NONE;
        for (Stream topic : streams.values()) {
            totals = totals.plus(topic.id(), topic.visibleEnd());
        }
        loss.endRun(totals);
    }

    public WalOptions options() {
        return options;
    }

    Disk disk() {
        return disk;
    }

    public Batches batches() {
        return batches;
    }

    Catalog catalog() {
        return catalog;
    }

    ReservedSpace reserve() {
        return reserve;
    }

    CursorStore cursors() {
        return cursors;
    }

    public StreamCursors streamCursors() {
        return streamCursors;
    }

    AtomicBoolean cursorsDirty() {
        return cursorsDirty;
    }

    public LossMark lossMark() {
        return loss;
    }

    public LogHealth health() {
        return health;
    }

    SealedFiles sealedFiles() {
        return sealedFiles;
    }

    Syncer syncer() {
        return syncer;
    }

    public Flusher flusher() {
        return flusher;
    }

    DirtyFiles dirty() {
        return dirty;
    }

    public Map<String, Stream> streams() {
        return streams;
    }

    /** Returns a snapshot of the shared logs and the topics. */
    List<Stream> allStreams() {
        List<Stream> all = new ArrayList<>(sharedLogs.streams());
        all.addAll(streams.values());
        return all;
    }

    public SharedLogs sharedLogs() {
        return sharedLogs;
    }

    public void useDirectIo() {
        health.requireOpen();
        directFiles.enable();
    }

    public FileLimits fileLimits() {
        return fileLimits;
    }

    public DiskProbe probe() {
        return probe;
    }

    SharedLogCleaner cleaner() {
        return cleaner;
    }

    public RecoveryReport recovery() {
        return recovery;
    }

    public WalStats stats() {
        long entries = 0;
        long payload = 0;
        long onDisk =
                reserve.bytes()
                        + tails.bytesOnDisk()
                        + directFiles.bytesOnDisk()
                        + (journal == null ? 0 : journal.bytes());
        for (Stream stream : streams.values()) {
            entries += stream.entriesAcked();
            payload += stream.bytesAcked();
        }
        for (Stream stream : allStreams()) {
            for (StreamFile file : stream.chain().files()) {
                onDisk += file.sizeBytes();
            }
        }
        return new WalStats(
                streams.size(),
                entries,
                payload,
                syncer.syncs(),
                syncer.syncNanos(),
                onDisk,
                health.isFailed());
    }
}
