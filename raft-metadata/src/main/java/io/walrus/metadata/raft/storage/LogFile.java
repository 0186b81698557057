package io.walrus.metadata.raft.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * One file of the replicated log: frames one behind the other.
 *
 * <p>Not thread-safe; {@link FileLogStorage} locks.
 */
public final class LogFile {
    /** Room that is made ahead: what a member still can write when its disk is full. */
    static final int AHEAD_BYTES = 256 << 10;

    final long number;
    final Path path;
    private final RaftDisk.OpenFile file;
    private long endPosition;

    /** From the last frame up to here the file is zeros, once a bad tail has been erased. */
    private long allocatedEnd;

    /** The bytes after the last frame, up to the last one that is not zero. */
    private int badBytes;

    private boolean isTailDamaged;

    /**
     * Index of the newest entry that ever was in this file; what decides when it may be deleted.
     */
    long lastIndexEver;

    private LogFile(long number, Path path, RaftDisk.OpenFile file, long endPosition) {
        this.number = number;
        this.path = path;
        this.file = file;
        this.endPosition = endPosition;
        this.allocatedEnd = endPosition;
    }

    public static Path pathOf(Path directory, long number) {
        return directory.resolve(String.format(Locale.ROOT, "%012d.log", number));
    }

    /** A new file whose header and name are durable. */
    static LogFile create(RaftDisk disk, Path directory, long number, long nextIndex)
            throws IOException {
        Path path = pathOf(directory, number);
        RaftDisk.OpenFile file = disk.open(path, RaftDisk.Mode.DURABLE_WRITES);
        try {
            file.truncate(0);
            file.write(0, LogFormat.header(number, nextIndex).array());
            file.sync();
            disk.sync(directory);
        } catch (IOException e) {
            file.close();
            throw e;
        }
        LogFile created = new LogFile(number, path, file, LogFormat.HEADER_BYTES);
        created.lastIndexEver = nextIndex - 1;
        return created;
    }

    /** A file that was opened: the index its first entry must have, and its frames in order. */
    record Opened(LogFile file, long nextIndex, List<LogFormat.Frame> frames) {}

    /** Opens a file and reads its frames, without changing it. Null if it has no header. */
    static Opened open(RaftDisk disk, Path path, long number, boolean newest, RaftDisk.Mode mode)
            throws IOException {
        byte[] content = disk.read(path);
        ByteBuffer header =
                ByteBuffer.wrap(content, 0, Math.min(content.length, LogFormat.HEADER_BYTES));
        if (LogFormat.isOtherVersion(header)) {
            throw new IOException(
                    "a newer release wrote " + path + ". Nothing was changed. Start that release");
        }
        long nextIndex = LogFormat.nextIndexOf(header, number);
        if (nextIndex < 0) {
            boolean neverUsed = newest && content.length <= LogFormat.HEADER_BYTES;
            if (neverUsed) {
                return null;
            }
            throw new LogDamagedException(path, 0, "the file header is damaged");
        }
        RaftDisk.OpenFile file = disk.open(path, mode);
        LogFile opened = new LogFile(number, path, file, LogFormat.HEADER_BYTES);
        opened.lastIndexEver = nextIndex - 1;
        try {
            return new Opened(opened, nextIndex, opened.frames(content, newest));
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    private List<LogFormat.Frame> frames(byte[] content, boolean newest) throws IOException {
        List<LogFormat.Frame> frames = new ArrayList<>();
        LogFormat.Frame frame;
        while ((frame = LogFormat.frameAt(content, (int) endPosition, number)) != null) {
            frames.add(frame);
            lastIndexEver = Math.max(lastIndexEver, frame.index() + frame.entries().size() - 1);
            endPosition = frame.endPosition();
        }
        allocatedEnd = content.length;
        int used = content.length;
        while (used > endPosition && content[used - 1] == 0) {
            used--;
        }
        badBytes = used - (int) endPosition;
        if (badBytes > 0) {
            requireNothingFollows(content, newest);
            isTailDamaged = !new BadTail(content, (int) endPosition, number).isTorn();
        }
        return frames;
    }

    private void requireNothingFollows(byte[] content, boolean newest) throws IOException {
        for (int at = (int) endPosition + 1; at < endPosition + badBytes; at++) {
            if (LogFormat.frameAt(content, at, number) != null) {
                throw new LogDamagedException(
                        path,
                        endPosition,
                        "a frame is damaged, and intact frames follow at byte " + at);
            }
        }
        if (!newest) {
            throw new LogDamagedException(
                    path, endPosition, "a frame is damaged, and newer files follow");
        }
    }

    /** Describes the bytes after the last intact frame, unless they are zeros or a torn write. */
    Optional<String> damagedTail() {
        return isTailDamaged
                ? Optional.of("%s is damaged from byte %s on".formatted(path, endPosition))
                : Optional.empty();
    }

    /**
     * Overwrites a torn or damaged tail with zeros, and returns its length. If that is interrupted,
     * a torn tail is still torn, whereas a shorter file would look damaged.
     */
    int eraseBadTail() throws IOException {
        int erased = badBytes;
        if (erased > 0) {
            file.write(endPosition, new byte[erased]);
            badBytes = 0;
            isTailDamaged = false;
        }
        return erased;
    }

    /**
     * Makes room for a frame, and ahead of it, by writing zeros that the file system cannot take
     * back. With a full disk it fails only when the room that was made before is used up; nothing
     * has changed then.
     *
     * @return whether the file has grown
     */
    boolean preallocate(int frameBytes) throws IOException {
        if (allocatedEnd - endPosition - frameBytes >= AHEAD_BYTES / 2) {
            return false;
        }
        long wanted = endPosition + frameBytes + AHEAD_BYTES;
        try {
            file.write(allocatedEnd, new byte[(int) (wanted - allocatedEnd)]);
            allocatedEnd = wanted;
            return true;
        } catch (IOException e) {
            if (!FullDisk.isToldBy(e) || endPosition + frameBytes > allocatedEnd) {
                throw e;
            }
            return false;
        }
    }

    /** Gives back the room that was made ahead. */
    void trim() throws IOException {
        if (allocatedEnd > endPosition) {
            file.truncate(endPosition);
            allocatedEnd = endPosition;
        }
    }

    /** Appends a frame and forces it. After an exception this file must not be written again. */
    LogFormat.Frame append(ByteBuffer frame) throws IOException {
        int start = (int) endPosition;
        LogFormat.sign(frame, number, start);
        file.write(start, frame.array());
        endPosition += frame.limit();
        allocatedEnd = Math.max(allocatedEnd, endPosition);
        lastIndexEver = Math.max(lastIndexEver, frame.getLong(9) + frame.getInt(17) - 1);
        return LogFormat.parse(frame.array(), 0, start);
    }

    byte[] read(LogFormat.Entry entry) throws IOException {
        byte[] bytes = file.read(entry.position(), entry.length());
        if (LogFormat.crc(bytes, 0, bytes.length) != entry.crc()) {
            throw new LogDamagedException(
                    path, entry.position(), "the checksum of an entry does not match");
        }
        return bytes;
    }

    long endPosition() {
        return endPosition;
    }

    /** Includes the preallocated zeros. */
    long length() {
        return allocatedEnd;
    }

    void close() throws IOException {
        file.close();
    }
}
