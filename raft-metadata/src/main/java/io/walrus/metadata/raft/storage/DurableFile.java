package io.walrus.metadata.raft.storage;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Small files that are either the old or the new one after a crash, never something between.
 * Blocking. All that differs between operating systems in syncing a file is in this class.
 */
public final class DurableFile {
    static final boolean IS_LINUX = System.getProperty("os.name", "").startsWith("Linux");

    /** A channel copies each read or write through a direct buffer, which its thread then keeps. */
    static final int IO_BYTES_MAX = 256 << 10;

    private DurableFile() {}

    /**
     * Writes beside the file, forces, renames over it, forces the directory; durable when it
     * returns.
     */
    public static void replace(Path file, byte[] content) throws IOException {
        new LocalDisk().replace(file, content);
    }

    /** Writes and forces the content; whoever needs the name to be durable forces the directory. */
    static void write(Path file, byte[]... parts) throws IOException {
        try (FileChannel channel =
                FileChannel.open(
                        file,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE)) {
            for (byte[] part : parts) {
                for (int at = 0; at < part.length; ) {
                    at +=
                            channel.write(
                                    ByteBuffer.wrap(
                                            part, at, Math.min(IO_BYTES_MAX, part.length - at)));
                }
            }
            channel.force(true);
        }
    }

    /**
     * Makes creations, renames and deletions in that directory durable. Does nothing on Windows,
     * where Java cannot open a directory and NTFS records names in its own journal.
     */
    public static void forceDirectory(Path directory) throws IOException {
        if (!isOnWindows(directory)) {
            force(directory, StandardOpenOption.READ);
        }
    }

    /** Syncs a file or a directory. Windows only syncs a file that is open for writing. */
    static void force(Path path) throws IOException {
        if (Files.isDirectory(path)) {
            forceDirectory(path);
        } else {
            force(path, isOnWindows(path) ? StandardOpenOption.WRITE : StandardOpenOption.READ);
        }
    }

    private static void force(Path path, StandardOpenOption access) throws IOException {
        try (FileChannel channel = FileChannel.open(path, access)) {
            channel.force(true);
        }
    }

    /**
     * Syncs an open file, whether or not the thread is interrupted. On macOS only a channel flushes
     * the drive's cache, and only an asynchronous one survives an interrupt.
     */
    static void force(RandomAccessFile file, Path path) throws IOException {
        file.getFD().sync();
        if (!IS_LINUX && !isOnWindows(path)) {
            try (var channel = AsynchronousFileChannel.open(path, StandardOpenOption.WRITE)) {
                channel.force(true);
            }
        }
    }

    /**
     * Opens a file for {@link #writeDurably}. On Linux each write syncs its own data, which skips
     * the journal commit that a full sync spends on the modification time.
     */
    static RandomAccessFile openForDurableWrites(Path path) throws IOException {
        return new RandomAccessFile(path.toFile(), IS_LINUX ? "rwd" : "rw");
    }

    /** Writes at the file's position; the bytes are durable when this method returns. */
    static void writeDurably(RandomAccessFile file, Path path, byte[] bytes) throws IOException {
        file.write(bytes);
        if (!IS_LINUX) {
            force(file, path);
        }
    }

    private static boolean isOnWindows(Path path) {
        return path.getFileSystem().getSeparator().equals("\\");
    }
}
