package io.walrus.wal.file;

import io.walrus.wal.format.FileHeader;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The files of a log's shared logs, and the topics that have frames in them. Thread-safe. */
public final class SharedFiles {
    private final Map<Integer, Usage> byId = new ConcurrentHashMap<>();
    private final Map<StreamFile, Usage> byFile = new ConcurrentHashMap<>();
    private final Map<Long, SharedFrames> topics = new ConcurrentHashMap<>();
    private final AtomicInteger lastId = new AtomicInteger();
    private final AtomicLong tableBytes = new AtomicLong();

    /**
     * A file, and the bytes of its records that are still needed or not.
     *
     * @param id identifies the file until the log is closed
     */
    public record Usage(int id, StreamFile file, AtomicLong liveBytes, AtomicLong deadBytes) {}

    /** Returns the usage of a file of a shared log, and registers the file if it is new. */
    public Usage of(StreamFile file) {
        return byFile.computeIfAbsent(file, this::register);
    }

    private Usage register(StreamFile file) {
        var usage = new Usage(lastId.incrementAndGet(), file, new AtomicLong(), new AtomicLong());
        byId.put(usage.id(), usage);
        return usage;
    }

    /** Returns null if the file has been deleted. */
    public @Nullable Usage find(int id) {
        return byId.get(id);
    }

    /** Returns null if the file has no records or has been deleted. */
    public @Nullable Usage find(StreamFile file) {
        return byFile.get(file);
    }

    /** Forgets a file that has been deleted. */
    public void remove(StreamFile file) {
        Usage usage = byFile.remove(file);
        if (usage != null) {
            byId.remove(usage.id());
        }
    }

    /**
     * Creates the first file of a topic, which exists only as records of a shared log.
     *
     * @param dir the directory of the shared log, for error messages
     */
    public StreamFile begin(Path dir, long streamId, long firstOffset, long createdMillis) {
        var frames = new SharedFrames(this, dir, streamId, firstOffset);
        topics.put(streamId, frames);
        return StreamFile.shared(
                dir, new FileHeader(streamId, 0, 0, firstOffset, createdMillis, 0), frames);
    }

    void closed(SharedFrames frames) {
        topics.remove(frames.streamId(), frames);
    }

    /** Returns a live view of the topics that have shared frames. */
    public Collection<SharedFrames> topics() {
        return topics.values();
    }

    /** Returns the heap that the tables of all topics take. */
    public long tableBytes() {
        return tableBytes.get();
    }

    void tableGrew(long bytes) {
        tableBytes.addAndGet(bytes);
    }
}
