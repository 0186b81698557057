package io.walrus.metadata.raft.storage;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Records that this member's Raft log may lack entries that the member has acknowledged. The log
 * sets the mark before it removes any damaged bytes, so a second crash cannot erase the fact. Only
 * the voting code clears it.
 *
 * <p>The mark is a file. Its existence counts, and its text is the reason, for people to read.
 * Thread-safe.
 */
public final class UnsureMark {
    static final String NAME = "unsure";

    private final RaftDisk disk;
    private final Path file;
    private volatile @Nullable String reason;

    /** The mark of the member with that metadata directory. */
    UnsureMark(RaftDisk disk, Path directory) {
        this.disk = disk;
        this.file = directory.resolve(NAME);
    }

    /** Valid once the log has been checked or opened. Does not block. */
    public boolean isSet() {
        return reason != null;
    }

    /** Returns what was found, as a clause that names the file. Does not block. */
    public Optional<String> reason() {
        return Optional.ofNullable(reason);
    }

    /** Blocking; durable when it returns. */
    public synchronized void clear() throws IOException {
        if (reason != null) {
            disk.delete(file);
            disk.sync(file.resolveSibling(""));
            reason = null;
        }
    }

    /** Blocking; durable when it returns. */
    public synchronized void set(String found) throws IOException {
        disk.replace(file, found.getBytes(StandardCharsets.UTF_8));
        reason = found;
    }

    synchronized void load() throws IOException {
        reason = disk.exists(file) ? new String(disk.read(file), StandardCharsets.UTF_8) : null;
    }
}
