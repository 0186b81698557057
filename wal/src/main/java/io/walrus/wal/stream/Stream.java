package io.walrus.wal.stream;

import io.walrus.wal.EntryVisitor;
import io.walrus.wal.WalException;
import io.walrus.wal.disk.Closeables;
import io.walrus.wal.disk.FullDisk;
import io.walrus.wal.file.FileIo;
import io.walrus.wal.file.FileVerifier;
import io.walrus.wal.file.SealedFiles;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.format.JournalRecord;
import io.walrus.wal.format.LittleEndian;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.health.DiskErrors;
import io.walrus.wal.health.LogHealth;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * One stream of entries: its writer, and the state that readers see.
 *
 * <p>The lock admits one writer at a time, while it copies a frame or creates a small file. Readers
 * do not take it: they use {@link #visibleEnd} and the array of files.
 */
public final class Stream implements FileIo.Ends {

    private final long id;
    private volatile String name;
    private final StreamContext engine;
    private final FileChain chain;

    /** It may use the reserve of a full disk. */
    private final boolean isReserved;

    final StreamLock lock = new StreamLock();
    private final CRC32C crc = new CRC32C();

    /** Futures that are not completed; incremented under the lock only. */
    private final AtomicInteger openFutures = new AtomicInteger();

    private volatile long startOffset;
    private volatile long visibleEnd;
    private volatile boolean sealed;
    private volatile boolean sealRecorded;
    private volatile boolean deleted;
    private volatile boolean gone;
    private volatile String stopped;

    private long nextOffset;
    private long lastTimestampMillis;

    /** The first entry that the log's clock has dated since the log was opened. */
    private volatile long firstDatedOffset = Long.MAX_VALUE;

    private ByteBuffer viewed;
    private ByteBuffer view;

    /** The memory of the frame that was just written through, if the journal has yet to copy it. */
    private @Nullable ByteBuffer keptScratch;

    /** The latest commit of a shared log. */
    private FrameRun run;

    private long entriesAcked;
    private long bytesAcked;

    public Stream(StreamContext engine, long id, String name) {
        this.engine = engine;
        this.id = id;
        this.name = name;
        this.isReserved = engine.reserve().isFor(name) || LogLayout.isReservedSharedLog(name);
        this.chain = new FileChain(engine, id, isReserved, engine.retention().apply(name));
    }

    /** Sets what recovery found; before the stream is visible. */
    public void recovered(
            long start, long end, long timestampMillis, boolean isSealed, String stop) {
        startOffset = start;
        nextOffset = end;
        visibleEnd = end;
        lastTimestampMillis = timestampMillis;
        sealed = isSealed;
        sealRecorded = isSealed;
        stopped = stop;
    }

    /**
     * Appends and waits until the policy's promise holds; returns the offset of the first entry.
     */
    public long append(FrameBody body) {
        PendingCommit waiting;
        lock.lock();
        try {
            StreamFile file = write(body);
            long first = nextOffset - body.count();
            if (engine.acks().isImmediate(this, first)) {
                acked(nextOffset, body.count(), body.payloadBytes());
                return first;
            }
            waiting = submit(PendingCommit.sync(this), file, body);
        } catch (RuntimeException | Error thrown) {
            throw failedUnlessRefused(thrown);
        } finally {
            lock.unlock();
        }
        engine.acks().await(waiting);
        return waiting.result;
    }

    /** Appends; the future completes when the policy's promise holds. */
    public CompletableFuture<Long> appendAsync(FrameBody body) {
        return appendAsync(body, false);
    }

    private CompletableFuture<Long> appendAsync(FrameBody body, boolean isQuick) {
        int frameBytes = FrameFormat.HEADER_BYTES + body.bytes();
        engine.inFlight().acquire(frameBytes);
        boolean waits = false;
        lock.lock();
        try {
            StreamFile file = write(body);
            long first = nextOffset - body.count();
            if (engine.acks().isImmediate(this, first)) {
                acked(nextOffset, body.count(), body.payloadBytes());
                if (openFutures.get() == 0) {
                    return CompletableFuture.completedFuture(first);
                }
                CompletableFuture<Long> queued = completedInOrder(first, frameBytes);
                waits = true;
                return queued;
            }
            PendingCommit pending = PendingCommit.async(this, new CompletableFuture<>());
            pending.isQuick = isQuick;
            submit(pending, file, body);
            openFutures.incrementAndGet();
            waits = true;
            return pending.future();
        } catch (RuntimeException | Error thrown) {
            throw failedUnlessRefused(thrown);
        } finally {
            lock.unlock();
            if (!waits) {
                engine.inFlight().release(frameBytes);
            }
        }
    }

    /**
     * As {@link #appendAsync} if that only copies into memory; null, with nothing done, if it would
     * wait for another thread or for the disk. The future's callbacks must return at once.
     */
    public CompletableFuture<Long> appendAsyncAtOnce(FrameBody body) {
        if (!lock.tryLock()) {
            return null;
        }
        try {
            if (stepsBack(body, timeOf(body))) {
                return null;
            }
            if (chain.mayShare()) {
                return engine.shared().atOnce(this, body, () -> appendAsync(body, true));
            }
            return takesAtOnce(FrameFormat.HEADER_BYTES + body.bytes())
                    ? appendAsync(body, true)
                    : null;
        } finally {
            lock.unlock();
        }
    }

    boolean takesAtOnce(int frameBytes) {
        StreamFile file = chain.last();
        return chain.hasRoom(nextOffset, FrameFormat.padded(frameBytes))
                && file.isFilledTo(file.usedBytes() + frameBytes)
                && file.bytes().takesAtOnce(file.usedBytes(), frameBytes);
    }

    /**
     * Under {@code window()} an entry may be acknowledged while futures before it are not completed
     * yet.
     */
    private CompletableFuture<Long> completedInOrder(long first, int frameBytes) {
        PendingCommit pending = PendingCommit.async(this, new CompletableFuture<>());
        pending.result = first;
        pending.frameBytes = frameBytes;
        pending.settle(null);
        openFutures.incrementAndGet();
        engine.completer().complete(pending);
        return pending.future();
    }

    /** A future of this stream was completed. */
    void futureCompleted() {
        openFutures.decrementAndGet();
    }

    /** After an unexpected error it is unknown whether the append was written. */
    private WalException failedUnlessRefused(Throwable thrown) {
        LogHealth health = engine.health();
        WalException told = thrown instanceof WalException refused ? refused : health.fail(thrown);
        health.reported();
        return told;
    }

    /** Writes the frame to its file; it is not visible yet. */
    private StreamFile write(FrameBody body) {
        requireWritable();
        if (chain.mayShare() && writeShared(body)) {
            return chain.last();
        }
        return isReserved ? engine.reserve().lend(() -> writeFrame(body)) : writeFrame(body);
    }

    /** Returns false if the frame belongs in a file of the stream's own. */
    private boolean writeShared(FrameBody body) {
        long millis = timeOf(body);
        if (stepsBack(body, millis)
                || !engine.shared().append(this, body, Math.max(lastTimestampMillis, millis))) {
            return false;
        }
        date(body, millis);
        nextOffset += body.count();
        return true;
    }

    /** Appends to a shared log, under its lock. Nobody waits: topics have their own commits. */
    StreamFile appendUnawaited(FrameBody body) {
        StreamFile file =
                chain.mayUseReserve()
                        ? engine.reserve().lend(() -> writeFrame(body))
                        : writeFrame(body);
        if (engine.acks().isJournaled()) {
            submitInRun(file, body);
        } else {
            acked(nextOffset, body.count(), body.payloadBytes());
        }
        return file;
    }

    private void submitInRun(StreamFile file, FrameBody body) {
        if (run == null || !run.extend(file, viewed, FrameFormat.HEADER_BYTES + body.bytes())) {
            PendingCommit pending = describe(PendingCommit.async(this, null), file, body);
            run = file.bytes().keepsReservedBytes() ? new FrameRun(pending) : null;
            pending.run = run;
            engine.acks().submit(pending);
        }
    }

    private StreamFile writeFrame(FrameBody body) {
        int frameBytes = FrameFormat.HEADER_BYTES + body.bytes();
        try {
            long millis = timeOf(body);
            int paddedBytes = FrameFormat.padded(frameBytes);
            if (stepsBack(body, millis)) {
                extend(paddedBytes, lastTimestampMillis);
                lastTimestampMillis = millis;
            } else if (!chain.hasRoom(nextOffset, paddedBytes)) {
                extend(paddedBytes, body.hasTimestamp() ? 0 : lastTimestampMillis);
            }
            StreamFile file = chain.last();
            put(file, body, frameBytes, millis);
            engine.dirty().written(this, file);
            return file;
        } catch (IOException failed) {
            throw engine.health().fail(failed);
        }
    }

    private long timeOf(FrameBody body) {
        return body.hasTimestamp() ? body.timestampMillis() : engine.clock().nowMillis();
    }

    /**
     * Whether the last timestamp is too far ahead to wait for. Timestamps then follow the clock
     * again, in a new file, so that they never decrease within a file. A caller's own timestamps
     * step back only from a date that is still in the future, except in a replica: its clock may
     * differ from that of the other replicas, and a copy may be made much later.
     */
    private boolean stepsBack(FrameBody body, long millis) {
        return LogClock.isFuture(lastTimestampMillis, millis)
                && (!body.hasTimestamp()
                        || engine.clock().isReplica()
                        || engine.clock().isFuture(lastTimestampMillis));
    }

    private void requireWritable() {
        engine.health().requireHealthy();
        requireNotDeleted();
        if (sealed) {
            throw new WalException(
                    WalException.Kind.SEALED,
                    "topic %s is sealed at offset %d and no longer accepts appends"
                            .formatted(name, nextOffset));
        }
        if (stopped != null) {
            throw new WalException(WalException.Kind.STOPPED, stopped);
        }
    }

    /** Refuses appends, cursor moves and reads after a deletion was requested. */
    public void requireNotDeleted() {
        if (deleted) {
            throw new WalException(WalException.Kind.NO_TOPIC, "the topic was deleted: " + name);
        }
    }

    /** A read of a closed log fails because its files are closed: report that. */
    void requireOpen() {
        engine.health().requireOpen();
    }

    void extend(int paddedBytes, long notBeforeMillis) throws IOException {
        // Retention takes the date of a file as the latest date of the entries before it.
        long createdMillis = Math.max(engine.clock().nowMillis(), notBeforeMillis);
        // A frame records only what was durable in its own file, so the first one records nothing.
        boolean followsDurable =
                engine.acks().isJournaled() && nextOffset > 0 && visibleEnd == nextOffset;
        try {
            chain.extend(
                    nextOffset,
                    paddedBytes,
                    createdMillis,
                    followsDurable ? FileHeader.Mark.EARLIER_FILES : FileHeader.Mark.NONE);
        } catch (WalException refused) {
            throw observed(refused);
        }
    }

    private WalException observed(WalException refused) {
        if (refused.kind() == WalException.Kind.FULL) {
            engine.observer().full(name);
        }
        return refused;
    }

    private void put(StreamFile file, FrameBody body, int frameBytes, long millis)
            throws IOException {
        int position = file.usedBytes();
        try {
            file.bytes().ensureBuffer(position, frameBytes, this);
        } catch (WalException refused) {
            throw observed(refused);
        }
        if (!writeThrough(file, body, frameBytes, millis)) {
            ByteBuffer to = reserve(file, position, frameBytes);
            encode(file, body, millis, to, file.bytes().index(position));
            file.bytes().commit(position, frameBytes);
        }
        date(body, millis);
        file.appended(nextOffset, body.count(), position + FrameFormat.padded(frameBytes));
        nextOffset += body.count();
        if (file.startsFillingAhead(frameBytes)) {
            chain.fillAhead(file);
        }
        if (file.usedBytes() > file.sizeBytes() / 2) {
            chain.prepareAhead();
        }
    }

    /** Writes a large frame with one system call; returns false if it must be reserved instead. */
    private boolean writeThrough(StreamFile file, FrameBody body, int frameBytes, long millis)
            throws IOException {
        if (!file.bytes().writesThrough(frameBytes)) {
            return false;
        }
        ByteBuffer scratch = engine.files().borrowScratch(frameBytes);
        if (scratch == null) {
            return false;
        }
        try {
            requireReserve(file, file.usedBytes() + frameBytes);

            encode(file, body, millis, scratch, 0);
            file.writeThrough(scratch.limit(frameBytes));
            if (engine.acks().isJournaled() && JournalRecord.holds(frameBytes)) {
                keptScratch = scratch;
            }
            return true;
        } catch (WalException refused) {
            throw observed(refused);
        } finally {
            if (keptScratch == null) {
                returnScratch(scratch);
            }
        }
    }

    void returnScratch(ByteBuffer scratch) {
        engine.files().returnScratch(scratch);
    }

    private void encode(StreamFile file, FrameBody body, long millis, ByteBuffer to, int at) {
        body.put(to, at + FrameFormat.HEADER_BYTES);
        FrameFormat.seal(
                to,
                viewOf(to),
                crc,
                at,
                FrameFormat.HEADER_BYTES + body.bytes(),
                (int) id,
                file.durableBytes(),
                nextOffset,
                Math.max(lastTimestampMillis, millis),
                body.count(),
                body.flags(),
                file.header().salt());
    }

    private void date(FrameBody body, long millis) {
        lastTimestampMillis = Math.max(lastTimestampMillis, millis);
        if (firstDatedOffset > nextOffset && !body.hasTimestamp()) {
            firstDatedOffset = nextOffset;
        }
    }

    /** Reopens the file if it was closed; if that fails, nothing is written. */
    private ByteBuffer reserve(StreamFile file, int position, int frameBytes) {
        try {
            requireReserve(file, position + frameBytes);
            return file.reserve(position, frameBytes, engine.clock().wall());
        } catch (IOException refused) {
            if (FullDisk.isToldBy(refused)) {
                engine.observer().full(name);
            }
            throw DiskErrors.of("store an append", file.path(), refused);
        }
    }

    private void requireReserve(StreamFile file, int endPosition) {
        if (!file.isFilledTo(endPosition)) {
            requireSpace();
        }
    }

    @Override
    public void requireSpace() {
        if (!chain.mayUseReserve()) {
            engine.reserve().requireWhole();
        }
    }

    private ByteBuffer viewOf(ByteBuffer buffer) {
        if (viewed != buffer) {
            viewed = buffer;
            view = buffer.duplicate();
        }
        return view;
    }

    private void attachFrame(PendingCommit pending, StreamFile file, FrameBody body) {
        int frameBytes = FrameFormat.HEADER_BYTES + body.bytes();
        pending.file = file;
        pending.position = file.usedBytes() - FrameFormat.padded(frameBytes);
        pending.frameBytes = frameBytes;
        pending.at = file.bytes().index(pending.position);
        if (file.bytes().keepsReservedBytes()) {
            pending.frame = viewed;
        } else if (keptScratch != null) {
            pending.frame = keptScratch;
            pending.at = 0;
            pending.holdsScratch = true;
            keptScratch = null;
        } else if (engine.acks().isJournaled() && JournalRecord.holds(frameBytes)) {
            pending.frame =
                    LittleEndian.allocate(frameBytes).put(0, viewed, pending.at, frameBytes);
            pending.at = 0;
        }
    }

    private PendingCommit submit(PendingCommit pending, StreamFile file, FrameBody body) {
        engine.acks().submit(describe(pending, file, body));
        return pending;
    }

    private PendingCommit describe(PendingCommit pending, StreamFile file, FrameBody body) {
        if (file.isShared()) {
            pending.frameBytes = FrameFormat.HEADER_BYTES + body.bytes();
        } else {
            attachFrame(pending, file, body);
        }
        pending.endOffset = nextOffset;
        pending.count = body.count();
        pending.payloadBytes = body.payloadBytes();
        pending.result = nextOffset - body.count();
        return pending;
    }

    /** Makes entries visible up to an offset. Called in order, by one thread at a time. */
    public void acked(long end, int count, long payloadBytes) {
        visibleEnd = end;
        entriesAcked += count;
        bytesAcked += payloadBytes;
        engine.observer().appended(name, count, payloadBytes);
    }

    /**
     * Returns the first entry that was dated since the log was opened, or {@code Long.MAX_VALUE}.
     */
    public long firstDatedOffset() {
        return firstDatedOffset;
    }

    FileVerifier verifier(int bytesMax, @Nullable EntryVisitor visitor) {
        return new FileVerifier(engine.disk(), engine.files(), bytesMax, visitor);
    }

    LogClock clock() {
        return engine.clock();
    }

    /** Returns the timestamp of the last entry, or 0 if recovery did not read that entry. */
    public long lastAppendMillis() {
        lock.lock();
        try {
            return lastTimestampMillis;
        } finally {
            lock.unlock();
        }
    }

    /** Runs work under the stream's lock. */
    public void locked(Runnable work) {
        lock.lock();
        try {
            work.run();
        } finally {
            lock.unlock();
        }
    }

    /** Writes the file's buffer out and marks the file clean; returns its used bytes. */
    public int flushBuffer(StreamFile file) throws IOException {
        lock.lock();
        try {
            file.dirty(false);
            file.bytes().flushBuffer();
            return file.usedBytes();
        } finally {
            lock.unlock();
        }
    }

    /** Releases the write buffer of an idle file. */
    public void releaseBuffer(StreamFile file) throws IOException {
        lock.lock();
        try {
            file.bytes().releaseBuffer();
        } finally {
            lock.unlock();
        }
    }

    /** Releases the files that have not changed since their last sync. No sync may run. */
    public void releaseSyncedFiles() throws IOException {
        lock.lock();
        try {
            viewed = null;
            view = null;
            for (StreamFile file : chain.files()) {
                if (!file.isDirty()) {
                    file.release();
                }
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * Moves the start forward, and returns the files that have no entries left. The caller must
     * close and delete them. No sync may run.
     */
    public StreamFile[] truncateBefore(long offset) {
        lock.lock();
        try {
            startOffset = offset;
            return chain.dropBefore(offset, nextOffset);
        } finally {
            lock.unlock();
        }
    }

    /** Closes a file that {@link #truncateBefore} returned. */
    public void closeDropped(StreamFile file) throws IOException {
        lock.lock();
        try {
            Closeables.all(List.<Closeable>of(file, chain::discardAheadIfEmpty));
        } finally {
            lock.unlock();
        }
    }

    /** Closes all files, under the lock because an append must not touch an unmapped file. */
    public void closeFiles() throws IOException {
        lock.lock();
        try {
            Closeables.all(List.of(chain::discardAhead, chain::close));
        } finally {
            lock.unlock();
        }
    }

    /** Frees what only the writer of a sealed stream needed. */
    public void unload(SealedFiles sealedFiles) {
        locked(
                () -> {
                    viewed = null;
                    view = null;
                    List.of(chain.files()).forEach(sealedFiles::unload);
                });
    }

    /** Refuses further appends; returns the end offset, which may not be durable yet. */
    public long stopForSeal() {
        lock.lock();
        try {
            if (!sealed) {
                requireWritable();
                sealed = true;
            }
            return nextOffset;
        } finally {
            lock.unlock();
        }
    }

    /** The seal failed for a transient reason: admits appends again. */
    public void unseal() {
        locked(() -> sealed = false);
    }

    /** Refuses appends and reads, or admits them again if the deletion failed. */
    public void markDeleted(boolean value) {
        locked(() -> deleted = value);
    }

    public long id() {
        return id;
    }

    public String name() {
        return name;
    }

    /** Takes the name that the catalog has recorded. */
    public void renamed(String other) {
        name = other;
    }

    public FileChain chain() {
        return chain;
    }

    public long startOffset() {
        return startOffset;
    }

    /** End of the visible entries, exclusive. */
    @Override
    public long visibleEnd() {
        return visibleEnd;
    }

    /** End of the written entries, exclusive; read under the lock. */
    @Override
    public long nextOffset() {
        return nextOffset;
    }

    /** Whether the seal is durable. */
    public boolean isSealRecorded() {
        return sealRecorded;
    }

    public void sealRecorded() {
        sealRecorded = true;
    }

    /** Its deletion is recorded; its files need no sync. */
    public void markRemoved() {
        gone = true;
    }

    public boolean isRemoved() {
        return gone;
    }

    /** Its deletion was requested, and may still fail. */
    public boolean isDeleted() {
        return deleted;
    }

    public long entriesAcked() {
        return entriesAcked;
    }

    public long bytesAcked() {
        return bytesAcked;
    }
}
