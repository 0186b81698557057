package io.walrus.wal.stream;

import io.walrus.wal.Retention;
import io.walrus.wal.WalException;
import io.walrus.wal.disk.Closeables;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.file.FileFactory;
import io.walrus.wal.file.SealedFiles;
import io.walrus.wal.file.SharedFrames;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.health.DiskErrors;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * The files of one stream, oldest first. Changed under the stream's lock; readers use the current
 * array. When a large file is half full, the next one is created in the background.
 */
public final class FileChain {

    private static final int RESERVED_FILE_BYTES_MAX = 64 << 10;
    private static final StreamFile[] NONE = {};

    /** The newest files keep an index, so that reading recent entries touches no old pages. */
    private static final int INDEXED_FILES = 2;

    /**
     * Retention deletes whole files, so a file ends once it holds this fraction of a limit.
     * Otherwise one file could fill the disk and never become eligible.
     */
    public static final int FILES_PER_LIMIT = 4;

    /** Files do not end early below this size, because each new file costs a sync. */
    private static final int EARLY_END_BYTES_MIN = 4 << 20;

    private final StreamContext engine;
    private final long streamId;

    private final boolean isReserved;
    private final Retention limits;

    /** The number of the last file that retention wants to end because of its age. */
    private volatile int agedSeq;

    private volatile StreamFile[] files = NONE;
    private CompletableFuture<StreamFile> next;
    private int lastSeq;
    private boolean startsSmall;
    private volatile boolean borrows;

    /** The directory's own entry is not synced. */
    private volatile boolean nameDirty;

    /** The stream's directory exists. */
    private boolean directoryMade;

    /**
     * @param isReserved it may use the reserve of a full disk, and takes little of it at a time
     */
    FileChain(StreamContext engine, long streamId, boolean isReserved, Retention limits) {
        this.limits = limits;
        this.isReserved = isReserved;
        this.engine = engine;
        this.streamId = streamId;
    }

    public Path dir() {
        return engine.streamsDir().resolve(LogLayout.streamDirectory(streamId));
    }

    /** Whether the stream has never had a file of its own, so that its frames may be shared. */
    boolean mayShare() {
        return lastSeq == 0 && engine.shared() != null;
    }

    /** Whether the stream starts with frames in a shared log. */
    public boolean hasSharedFrames() {
        StreamFile[] now = files;
        return now.length > 0 && now[0].isShared();
    }

    boolean hasRetention() {
        return !limits.equals(Retention.FOREVER);
    }

    boolean mayUseReserve() {
        return isReserved || borrows;
    }

    /** Lets the next appends use the reserve of a full disk, or ends that. */
    void borrow(boolean value) {
        borrows = value;
    }

    /** Makes the next file as small as a stream's first. */
    void startSmall() throws IOException {
        discardAhead();
        startsSmall = true;
    }

    public boolean isNameDirty() {
        return nameDirty;
    }

    public void nameSynced() {
        nameDirty = false;
    }

    public StreamFile[] files() {
        return files;
    }

    /** Bytes of all files that are in use. */
    public long usedBytes() {
        long used = 0;
        for (StreamFile file : files) {
            used += file.usedBytes();
        }
        return used;
    }

    public boolean holds(StreamFile file) {
        for (StreamFile one : files) {
            if (one == file) {
                return true;
            }
        }
        return false;
    }

    /** The file that is written to, or null. */
    public StreamFile last() {
        StreamFile[] now = files;
        return now.length == 0 ? null : now[now.length - 1];
    }

    /** Sets the files that recovery found. */
    public void found(StreamFile[] found, int highestSeq) {
        files = found;
        for (int at = 0; at < found.length - INDEXED_FILES; at++) {
            found[at].index(null);
        }
        lastSeq = highestSeq;
    }

    /** Whether a frame can be appended to the last file. */
    boolean hasRoom(long nextOffset, int paddedFrameBytes) {
        StreamFile last = last();
        return last != null
                && paddedFrameBytes <= last.sizeBytes() - last.usedBytes()
                && !endsEarly(last, nextOffset);
    }

    private boolean endsEarly(StreamFile last, long nextOffset) {
        return last.usedBytes() >= EARLY_END_BYTES_MIN
                && (last.usedBytes() >= limits.bytes() / FILES_PER_LIMIT
                        || nextOffset - last.firstOffset() >= limits.entries() / FILES_PER_LIMIT
                        || last.seq() == agedSeq);
    }

    /** Reports that a file spans its share of the age limit. Any thread. */
    public void aged(StreamFile file) {
        agedSeq = file.seq();
    }

    /** The last file is half full: creates the next one in the background if it is large. */
    void prepareAhead() {
        int size = next == null ? sizeAfter(last().sizeBytes()) : 0;
        if (size >= FileFactory.PREPARED_AHEAD_FROM_BYTES) {
            next = prepareOn(engine.preparer(), size, FileHeader.BYTES);
        }
    }

    /**
     * Fills a file in the background. If that fails, the append that needs the space reports it.
     */
    @SuppressWarnings("ThreadPriorityCheck") // Appends may be waiting for this processor.
    void fillAhead(StreamFile file) {
        engine.preparer()
                .execute(
                        () -> {
                            try {
                                engine.reserve().requireWhole();
                                while (file.fillAhead()) {
                                    Thread.yield();
                                }
                            } catch (IOException | WalException refused) {
                                // The disk is full, or the file has been closed.
                            } catch (RuntimeException | Error unexpected) {
                                engine.health().fail(unexpected);
                            }
                        });
    }

    private int sizeAfter(int sizeBytes) {
        int size = engine.files().sizeAfter(sizeBytes);
        return isReserved && engine.shared() != null
                ? Math.min(RESERVED_FILE_BYTES_MAX, size)
                : size;
    }

    /** Creates a file on an engine thread. */
    private CompletableFuture<StreamFile> prepareOn(Executor thread, int size, int needed) {
        int seq = ++lastSeq;
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return prepare(seq, size, needed);
                    } catch (IOException failed) {
                        throw new CompletionException(failed);
                    }
                },
                thread);
    }

    /**
     * Begins the next file, with room for a frame.
     *
     * @param createdMillis the date of the file
     * @param mark what the new file says about the earlier ones
     * @throws WalException FULL if there is no space; the chain is as before
     */
    StreamFile extend(
            long firstOffset, int paddedFrameBytes, long createdMillis, FileHeader.Mark mark)
            throws IOException {
        StreamFile last = last();
        if (last != null) {
            last.stopFillingAhead();
            last.bytes().releaseBuffer();
        }
        int lastBytes =
                last == null || startsSmall ? 0 : Math.max(last.sizeBytes(), last.usedBytes());
        startsSmall = false;
        StreamFile made = take(lastBytes, paddedFrameBytes);
        begin(made, firstOffset, createdMillis, mark);
        StreamFile[] longer = Arrays.copyOf(files, files.length + 1);
        longer[files.length] = made;
        files = longer;
        if (longer.length > INDEXED_FILES) {
            longer[longer.length - 1 - INDEXED_FILES].index(null);
        }
        if (last != null) {
            engine.preparer().execute(() -> trim(last));
        }
        return made;
    }

    /** Deletes a file whose header cannot be written; nothing of the append was written. */
    private void begin(StreamFile made, long firstOffset, long createdMillis, FileHeader.Mark mark)
            throws IOException {
        try {
            made.begin(
                    new FileHeader(
                            streamId,
                            made.seq(),
                            engine.salts().getAsInt(),
                            firstOffset,
                            createdMillis,
                            made.sizeBytes()),
                    mark);
        } catch (IOException failed) {
            WalException refusal = DiskErrors.of("start a new file", made.path(), failed);
            try {
                discard(made);
            } catch (IOException alsoRefused) {
                refusal.addSuppressed(alsoRefused);
            }
            throw refusal;
        }
    }

    private StreamFile take(int lastSizeBytes, int paddedFrameBytes) throws IOException {
        int needed = Math.addExact(FileHeader.BYTES, paddedFrameBytes);
        StreamFile ahead = takeAhead();
        if (ahead != null && ahead.sizeBytes() >= needed) {
            return ahead;
        }
        if (ahead != null) {
            discard(ahead);
        }
        int size = Math.max(sizeAfter(lastSizeBytes), needed);
        return size < FileFactory.PREPARED_AHEAD_FROM_BYTES
                ? prepare(++lastSeq, size, needed)
                : prepareAndWait(size, needed);
    }

    private StreamFile prepareAndWait(int size, int needed) throws IOException {
        try {
            return engine.maker().await(prepareOn(engine.maker(), size, needed));
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof WalException refused) {
                throw refused;
            }
            if (failed.getCause() instanceof IOException broken) {
                throw broken;
            }
            if (failed.getCause() instanceof Error error) {
                throw error;
            }
            throw failed;
        }
    }

    /** Takes the preallocated file; null if there is none or creating it failed. */
    private StreamFile takeAhead() {
        CompletableFuture<StreamFile> ready = next;
        next = null;
        try {
            return ready == null ? null : engine.preparer().await(ready);
        } catch (CompletionException refused) {
            return null;
        }
    }

    private StreamFile prepare(int seq, int size, int needed) throws IOException {
        if (!mayUseReserve()) {
            engine.reserve().requireWhole();
        }
        Path dir = dir();
        Disk disk = engine.disk();
        if (!directoryMade) {
            try {
                makeDirectory(disk, dir);
            } catch (IOException failed) {
                throw DiskErrors.of("create a directory", dir, failed);
            }
            directoryMade = true;
        }
        return engine.files()
                .prepare(dir.resolve(LogLayout.streamFile(seq)), streamId, seq, size, needed);
    }

    /** The directory may exist from an earlier attempt. It is synced before its files count. */
    private void makeDirectory(Disk disk, Path dir) throws IOException {
        if (!disk.exists(dir)) {
            nameDirty = true;
            disk.createDirectory(dir);
        }
    }

    private void discard(StreamFile unused) throws IOException {
        unused.bytes().close();
        engine.disk().delete(unused.path());
    }

    /** Releases the unused end of a full file. */
    private void trim(StreamFile left) {
        try {
            left.bytes().trim(left.usedBytes());
        } catch (NoSuchFileException deletedMeanwhile) {
            // Its stream was deleted or truncated.
        } catch (IOException failed) {
            if (!engine.health().isClosed() && Arrays.asList(files).contains(left)) {
                engine.health().fail(failed);
            }
        } catch (RuntimeException | Error unexpected) {
            engine.health().fail(unexpected);
        }
    }

    /**
     * Removes the files that end at or before an offset from the chain, and returns them. That may
     * include the last one; the next append then begins a new file.
     */
    StreamFile[] dropBefore(long offset, long nextOffset) {
        StreamFile[] now = files;
        int count = 0;
        while (count + 1 < now.length && now[count + 1].firstOffset() <= offset) {
            count++;
        }
        if (offset == nextOffset && count < now.length && now[count].isWorthReplacing()) {
            count++;
        }
        files = Arrays.copyOfRange(now, count, now.length);
        SharedFrames shared = files.length == 0 ? null : files[0].shared();
        if (shared != null) {
            shared.dropBefore(offset);
        }
        return Arrays.copyOf(now, count);
    }

    /** The stream is sealed: releases preallocated space. */
    public void finish() throws IOException {
        discardAhead();
        StreamFile last = last();
        if (last != null) {
            last.stopFillingAhead();
            last.bytes().releaseBuffer();
            last.bytes().trim(last.usedBytes());
            engine.disk().awaitingFiles(last::mark);
        }
    }

    /** Makes the files read-only, unless a full disk keeps frames in a buffer. No sync may run. */
    public void seal(SealedFiles sealed) {
        if (Arrays.stream(files).noneMatch(file -> file.bytes().hasBuffer())) {
            Arrays.stream(files).forEach(file -> file.seal(sealed));
        }
    }

    /** Deletes the directory of a stream that the catalogue does not have. */
    public static void removeDirectory(Disk disk, Path dir) throws IOException {
        if (disk.exists(dir)) {
            for (String name : disk.awaitingFiles(() -> disk.list(dir))) {
                disk.delete(dir.resolve(name));
            }
            disk.delete(dir);
        }
    }

    /**
     * Deletes the preallocated file if it is the only one, which recovery would report as a loss.
     */
    void discardAheadIfEmpty() throws IOException {
        if (files.length == 0) {
            discardAhead();
        }
    }

    /** Deletes the preallocated file. */
    void discardAhead() throws IOException {
        StreamFile ahead = takeAhead();
        if (ahead != null) {
            discard(ahead);
        }
    }

    /**
     * Records in each file how much of it is durable, so that the next opening need not sync it.
     */
    public void markDurable() throws IOException {
        for (StreamFile file : files) {
            engine.disk().awaitingFiles(file::mark);
            // The mark needs no sync, and there may be more files than handles.
            file.release();
        }
    }

    /** Closes all files, even if one fails. */
    public void close() throws IOException {
        Closeables.all(List.of(files));
    }
}
