package io.walrus.metadata.raft.storage;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * One file of the replicated log: frames one behind the other.
 *
 * <p>Not thread-safe; {@link FileLogStorage} locks. A RandomAccessFile and not a channel, because
 * an interrupt of any reading thread would close a channel for everybody.
 */
public final class LogFile {
    /** Room that is made ahead: what a member still can write when its disk is full. */
    static final int AHEAD_BYTES = 256 << 10;

    final long number;
    final Path path;
    private final RandomAccessFile file;
    private long endPosition;

    /** From the last frame up to here the file is zeros. */
    private long allocatedEnd;

    /**
     * Index of the newest entry that ever was in this file; what decides when it may be deleted.
     */
    long lastIndexEver;

    private LogFile(long number, Path path, RandomAccessFile file, long endPosition) {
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
    static LogFile create(Path directory, long number, long nextIndex) throws IOException {
        Path path = pathOf(directory, number);
        RandomAccessFile file = DurableFile.openForDurableWrites(path);
        try {
            file.setLength(0);
            file.write(LogFormat.header(number, nextIndex).array());
            DurableFile.force(file, path);
            DurableFile.forceDirectory(directory);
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

    /**
     * Opens a file and reads its frames; cuts a torn last frame if this is the newest file. Null if
     * it never got its header. A file that is opened read-only keeps its torn frame.
     */
    static Opened open(Path path, long number, boolean newest, boolean isReadOnly)
            throws IOException {
        byte[] content = Files.readAllBytes(path);
        ByteBuffer header =
                ByteBuffer.wrap(content, 0, Math.min(content.length, LogFormat.HEADER_BYTES));
        if (LogFormat.isOtherVersion(header)) {
            throw new LogDamagedException(
                    path, 0, "a newer release wrote this file; start that release instead");
        }
        long nextIndex = LogFormat.nextIndexOf(header, number);
        if (nextIndex < 0) {
            boolean neverUsed = newest && content.length <= LogFormat.HEADER_BYTES;
            if (neverUsed) {
                return null;
            }
            throw new LogDamagedException(path, 0, "the file header is damaged");
        }
        RandomAccessFile file =
                isReadOnly
                        ? new RandomAccessFile(path.toFile(), "r")
                        : DurableFile.openForDurableWrites(path);
        LogFile opened = new LogFile(number, path, file, LogFormat.HEADER_BYTES);
        opened.lastIndexEver = nextIndex - 1;
        try {
            return new Opened(opened, nextIndex, opened.frames(content, newest, isReadOnly));
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    private List<LogFormat.Frame> frames(byte[] content, boolean newest, boolean isReadOnly)
            throws IOException {
        List<LogFormat.Frame> frames = new ArrayList<>();
        while (endPosition < content.length) {
            LogFormat.Frame frame = LogFormat.frameAt(content, (int) endPosition, number);
            if (frame == null) {
                if (isZeros(content, (int) endPosition)) {
                    allocatedEnd = content.length;
                } else {
                    checkTornTail(content, newest);
                    if (!isReadOnly) {
                        cutTornTail(content);
                    }
                    allocatedEnd = endPosition;
                }
                return frames;
            }
            frames.add(frame);
            lastIndexEver = Math.max(lastIndexEver, frame.index() + frame.entries().size() - 1);
            endPosition = frame.endPosition();
            allocatedEnd = endPosition;
        }
        return frames;
    }

    private static boolean isZeros(byte[] content, int from) {
        for (int at = from; at < content.length; at++) {
            if (content[at] != 0) {
                return false;
            }
        }
        return true;
    }

    private void checkTornTail(byte[] content, boolean newest) throws IOException {
        for (int at = (int) endPosition + 1; at < content.length; at++) {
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

    private void cutTornTail(byte[] content) throws IOException {
        System.getLogger(LogFile.class.getName())
                .log(
                        System.Logger.Level.WARNING,
                        "Removed a torn write of {0} bytes at byte {1} of {2}; it was never acknowledged",
                        content.length - endPosition,
                        endPosition,
                        path);
        file.setLength(endPosition);
        DurableFile.force(file, path);
    }

    /**
     * Makes room for a frame, and ahead of it. With a full disk it fails only when the room that
     * was made before is used up; nothing has changed then.
     */
    void preallocate(int frameBytes, FileAllocator allocator) throws IOException {
        if (allocatedEnd - endPosition - frameBytes >= AHEAD_BYTES / 2) {
            return;
        }
        long wanted = endPosition + frameBytes + AHEAD_BYTES;
        try {
            allocator.allocate(file, allocatedEnd, wanted);
            allocatedEnd = wanted;
        } catch (IOException e) {
            if (!FullDisk.isToldBy(e) || endPosition + frameBytes > allocatedEnd) {
                throw e;
            }
        }
    }

    /** Gives back the room that was made ahead. */
    void trim() throws IOException {
        if (allocatedEnd > endPosition) {
            file.setLength(endPosition);
            allocatedEnd = endPosition;
        }
    }

    /** Appends a frame and forces it. After an exception this file must not be written again. */
    LogFormat.Frame append(ByteBuffer frame) throws IOException {
        int start = (int) endPosition;
        LogFormat.sign(frame, number, start);
        file.seek(start);
        DurableFile.writeDurably(file, path, frame.array(), frame.limit());
        endPosition += frame.limit();
        allocatedEnd = Math.max(allocatedEnd, endPosition);
        lastIndexEver = Math.max(lastIndexEver, frame.getLong(9) + frame.getInt(17) - 1);
        return LogFormat.parse(frame.array(), 0, start);
    }

    byte[] read(LogFormat.Entry entry) throws IOException {
        byte[] bytes = new byte[entry.length()];
        file.seek(entry.position());
        file.readFully(bytes);
        if (LogFormat.crc(bytes, 0, bytes.length) != entry.crc()) {
            throw new LogDamagedException(
                    path, entry.position(), "the checksum of an entry does not match");
        }
        return bytes;
    }

    long endPosition() {
        return endPosition;
    }

    void close() throws IOException {
        file.close();
    }

    void delete() throws IOException {
        file.close();
        Files.deleteIfExists(path);
    }
}
