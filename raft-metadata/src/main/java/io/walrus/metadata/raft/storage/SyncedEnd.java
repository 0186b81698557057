package io.walrus.metadata.raft.storage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Records how much of the Raft log is durable, in a file outside the log. A log that was shortened,
 * or has lost its newest file, would otherwise look complete.
 *
 * <pre>
 * walrus-log-end-1 NUMBER POSITION LENGTH CRC
 *
 * NUMBER    the newest file of the log
 * POSITION  the end of its last synced frame
 * LENGTH    its synced length, including the preallocated zeros
 * </pre>
 *
 * <p>The record is a lower bound: it grows after the log has grown, and shrinks before the log
 * shrinks. An append updates it without a second sync, so a power cut may leave an older record.
 *
 * <p>Not thread-safe; {@link FileLogStorage} locks.
 */
final class SyncedEnd {
    static final String NAME = "log.end";
    static final String FORMAT = "walrus-log-end-1";

    private final RaftDisk disk;
    private final Path path;
    private RaftDisk.@Nullable OpenFile file;

    private record Bound(long number, long position, long length) {}

    /** The record of the member with that metadata directory. */
    SyncedEnd(RaftDisk disk, Path directory) {
        this.disk = disk;
        this.path = directory.resolve(NAME);
    }

    /** Returns whether the log is known to have had a frame. */
    boolean hadFrames() throws IOException {
        return read().filter(end -> end.number() > 1 || end.position() > LogFormat.HEADER_BYTES)
                .isPresent();
    }

    /** Returns what a log with that newest file lacks, if anything. */
    Optional<String> findLoss(LogFile newest) throws IOException {
        if (!disk.exists(path)) {
            // Releases up to 0.6.0 keep no record.
            return Optional.empty();
        }
        Optional<Bound> bound = read();
        return bound.isEmpty()
                ? Optional.of(path + " is damaged, so the end of the log cannot be verified")
                : lossIn(newest, bound.get());
    }

    private static Optional<String> lossIn(LogFile newest, Bound synced) {
        if (newest.number < synced.number()) {
            Path missing = LogFile.pathOf(newest.path.resolveSibling(""), synced.number());
            return Optional.of(missing + " is missing, or has lost its header");
        }
        if (newest.number == synced.number() && newest.endPosition() < synced.position()) {
            return Optional.of(
                    "%s was synced up to byte %s, but its intact frames end at byte %s"
                            .formatted(newest.path, synced.position(), newest.endPosition()));
        }
        if (newest.number == synced.number() && newest.length() < synced.length()) {
            return Optional.of(
                    "%s was synced with a length of %s bytes, but has only %s"
                            .formatted(newest.path, synced.length(), newest.length()));
        }
        return Optional.empty();
    }

    private Optional<Bound> read() throws IOException {
        return disk.exists(path)
                ? SectorLine.decode(disk.read(path))
                        .filter(words -> words.size() == 4 && words.get(0).equals(FORMAT))
                        .map(SyncedEnd::parse)
                : Optional.empty();
    }

    private static Bound parse(List<String> words) {
        return new Bound(
                Long.parseLong(words.get(1)),
                Long.parseLong(words.get(2)),
                Long.parseLong(words.get(3)));
    }

    /**
     * Durably records the end of a synced file, with a length that may be about to shrink.
     *
     * @return false if the disk or the descriptors are short, which may leave the older record
     */
    boolean store(LogFile newest, long length) throws IOException {
        byte[] line = encode(newest, length);
        try {
            if (file == null) {
                if (!disk.exists(path)) {
                    disk.replace(path, line);
                }
                file = disk.open(path, RaftDisk.Mode.WRITE);
                // Damage may have made the file longer.
                file.truncate(line.length);
            }
            file.write(0, line);
            file.sync();
            return true;
        } catch (IOException e) {
            rethrowUnlessShortage(e);
            return false;
        }
    }

    /** Records a frame that has been synced, and leaves the record to the system's write-back. */
    void advance(LogFile newest) throws IOException {
        try {
            if (file != null) {
                file.write(0, encode(newest, newest.length()));
            }
        } catch (IOException e) {
            rethrowUnlessShortage(e);
        }
    }

    /** A member keeps working on a full disk, and an older record is still a lower bound. */
    private static void rethrowUnlessShortage(IOException e) throws IOException {
        if (!Shortage.caused(e)) {
            throw e;
        }
    }

    private static byte[] encode(LogFile newest, long length) {
        return SectorLine.encode(
                FORMAT + " " + newest.number + " " + newest.endPosition() + " " + length);
    }

    void close() throws IOException {
        RaftDisk.OpenFile open = file;
        file = null;
        if (open != null) {
            open.close();
        }
    }
}
