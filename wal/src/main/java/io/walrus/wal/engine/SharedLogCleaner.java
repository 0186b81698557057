package io.walrus.wal.engine;

import io.walrus.wal.WalException;
import io.walrus.wal.file.SharedFiles;
import io.walrus.wal.file.SharedFrames;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.stream.SharedLog;
import io.walrus.wal.stream.SharedLogs;
import io.walrus.wal.stream.Stream;
import io.walrus.wal.thread.EnginePool;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Frees the space of deleted and truncated frames in shared logs. Each step copies the live records
 * of a log's oldest file to its end, makes the copies durable, and deletes the file. A crash in
 * between leaves duplicates, which recovery ignores.
 *
 * <p>The monitor admits one step at a time. A step never runs on the flusher, since it waits for
 * it.
 */
final class SharedLogCleaner {
    private static final long DEAD_BYTES_MIN = 1 << 20;

    private final Engine engine;
    private final SharedLogs logs;
    private final StreamLifecycle life;
    private final EnginePool thread;
    private final long deadBytesMin;
    private final AtomicBoolean isAsked = new AtomicBoolean();

    SharedLogCleaner(Engine engine, SharedLogs logs, EnginePool thread) {
        this.engine = engine;
        this.logs = logs;
        this.life = new StreamLifecycle(engine);
        this.thread = thread;
        this.deadBytesMin = Math.min(DEAD_BYTES_MIN, engine.options().fileBytes() / 16);
    }

    /**
     * Runs when the log has been opened. A damaged shared log is replaced before any topic can be
     * created, so that later openings know which topics never used it.
     */
    void start() {
        for (SharedLog log : logs.all()) {
            if (logs.isRetired(log)) {
                replace(log);
            }
        }
        logs.sizeReserve();
        engine.reserve().fillIfPossible();
        soon();
    }

    private void replace(SharedLog log) {
        try {
            logs.writable(log.isReserved());
            engine.changeCatalog(engine.catalog()::force);
        } catch (WalException refused) {
            // A full log must still open, so that it can be emptied. The next append tries again.
            if (refused.kind() != WalException.Kind.FULL) {
                throw refused;
            }
        }
    }

    /** Starts cleaning in the background if that may be due. */
    void soon() {
        if (logs.all().stream().anyMatch(this::mayBeDue)
                && !engine.health().isClosed()
                && isAsked.compareAndSet(false, true)) {
            thread.execute(
                    () -> {
                        isAsked.set(false);
                        clean();
                    });
        }
    }

    /** Cleans on the calling thread if the disk is nearly full, so that a removal frees space. */
    void nowIfShortOfSpace() {
        if (logs.all().stream().anyMatch(log -> mayBeDue(log) && isShortOfSpace(log))) {
            clean();
        }
    }

    private boolean mayBeDue(SharedLog log) {
        return sum(log, SharedFiles.Usage::deadBytes) >= deadBytesMin || isAbandoned(log);
    }

    private boolean isAbandoned(SharedLog log) {
        return logs.isRetired(log) && sum(log, SharedFiles.Usage::liveBytes) == 0;
    }

    /** Waiting for a third of a log to be dead limits the copying to twice the bytes freed. */
    private boolean isDue(SharedLog log) {
        return mayBeDue(log)
                && (2 * sum(log, SharedFiles.Usage::deadBytes)
                                >= sum(log, SharedFiles.Usage::liveBytes)
                        || isShortOfSpace(log));
    }

    private boolean isShortOfSpace(SharedLog log) {
        try {
            return engine.disk().availableBytes(engine.options().directory())
                    < sum(log, SharedFiles.Usage::deadBytes) + engine.reserve().bytes();
        } catch (IOException unknown) {
            return false;
        }
    }

    private long sum(SharedLog log, Function<SharedFiles.Usage, AtomicLong> bytes) {
        long sum = 0;
        for (StreamFile file : log.stream().chain().files()) {
            SharedFiles.Usage usage = logs.files().find(file);
            sum += usage == null ? 0 : bytes.apply(usage).get();
        }
        return sum;
    }

    private void clean() {
        boolean hasCleaned = true;
        while (hasCleaned) {
            hasCleaned = step();
        }
    }

    private synchronized boolean step() {
        SharedLog log = logs.all().stream().filter(this::isDue).findFirst().orElse(null);
        return log != null
                && engine.inBackground(log.stream().chain().dir(), () -> cleanOldestFile(log));
    }

    private void cleanOldestFile(SharedLog log) throws IOException {
        Stream stream = log.stream();
        if (!logs.isRetired(log) && countToClean(stream, stream.chain().files()) < 0) {
            log.endFile(engine.reserve());
        }
        // Under the lock, so that every record of the earlier files is in its topic's table.
        StreamFile[] files = log.files();
        int count = countToClean(stream, files);
        if (count < 0 && !logs.isRetired(log)) {
            throw new IOException("expected entries in the shared log, found none");
        }
        List<StreamFile> oldest = List.of(files).subList(0, count < 0 ? files.length : count);
        moveLiveRecords(oldest, logs.writable(log.isReserved()));
        engine.awaitAcks();
        engine.flusher()
                .callExclusively(
                        () -> {
                            if (count < 0) {
                                life.removeSharedLog(log);
                            } else {
                                life.shorten(stream, files[count].firstOffset());
                            }
                        });
        oldest.forEach(logs.files()::remove);
        logs.sizeReserve();
    }

    /** Returns the fewest oldest files that hold an entry, or -1 if they include the last file. */
    private static int countToClean(Stream stream, StreamFile[] files) {
        for (int count = 1; count < files.length; count++) {
            if (files[count].firstOffset() > stream.startOffset()) {
                return count;
            }
        }
        return -1;
    }

    /** Also records every known loss, because the evidence for it may be in these files. */
    private void moveLiveRecords(List<StreamFile> oldest, SharedLog to) throws IOException {
        int[] ids = oldest.stream().mapToInt(file -> logs.files().of(file).id()).toArray();
        for (SharedFrames frames : logs.files().topics()) {
            List<SharedFrames.Slot> slots =
                    frames.slotsIn(id -> id == SharedFrames.NO_FILE || contains(ids, id));
            if (!slots.isEmpty()) {
                SharedFrames.View view = frames.view();
                for (SharedFrames.Slot slot : slots) {
                    to.move(frames, slot, view.stored(slot));
                }
            }
        }
    }

    private static boolean contains(int[] ids, int id) {
        for (int one : ids) {
            if (one == id) {
                return true;
            }
        }
        return false;
    }

    /** Stops cleaning and writes the last indexes. The log must have refused further appends. */
    void close() {
        thread.close();
        try {
            for (SharedLog log : logs.all()) {
                if (!logs.isRetired(log) && !engine.health().isFailed()) {
                    log.indexLastRecords();
                }
            }
        } catch (RuntimeException | Error failed) {
            engine.health().fail(failed);
        }
    }
}
