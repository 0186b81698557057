package io.walrus.metadata.raft.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Rewrites one file of a single sector with one sync, where a rename would need two. Like the logs,
 * it relies on the documented requirement that a disk writes a sector whole or not at all. Not
 * thread-safe.
 */
final class SectorWriter implements FileVoteStorage.Replacement {
    static final int SECTOR_BYTES = 512;

    /** Whether the file's name, and its length of one sector, are known to be durable. */
    private boolean isPrepared;

    @Override
    public void replace(Path file, byte[] content) throws IOException {
        boolean fits = content.length == SECTOR_BYTES;
        boolean overwrites = isPrepared && fits && Files.exists(file);
        isPrepared = false;
        if (overwrites) {
            overwrite(file, ByteBuffer.wrap(content));
        } else {
            DurableFile.replace(file, content);
        }
        isPrepared = fits;
    }

    private static void overwrite(Path file, ByteBuffer content) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            while (content.hasRemaining()) {
                channel.write(content);
            }
            channel.force(false);
        }
    }
}
