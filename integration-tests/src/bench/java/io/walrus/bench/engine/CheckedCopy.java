package io.walrus.bench.engine;

import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.DoubleConsumer;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Copies the files of a Walrus topic from their mappings in pieces of 16 KiB, and computes one
 * CRC32C for each piece. That is the least that a verified copy can cost. One thread uses it.
 */
public final class CheckedCopy {
    private final byte[] piece = new byte[16 << 10];
    private final CRC32C crc = new CRC32C();
    private final List<ByteBuffer> files = new ArrayList<>();
    private final long usedBytes;

    /** Maps the files of a closed log that has one topic. */
    public CheckedCopy(EngineSetup setup) throws IOException {
        try (Wal wal = Wal.open(WalOptions.in(setup.directory()))) {
            usedBytes = wal.usedBytes(setup.topicName(0));
        }
        long left = usedBytes;
        for (Path path : logFilesIn(setup.directory())) {
            try (FileChannel file = FileChannel.open(path)) {
                long bytes = Math.min(left, file.size());
                files.add(file.map(FileChannel.MapMode.READ_ONLY, 0, bytes));
                left -= bytes;
            }
        }
        if (left > 0) {
            throw new IOException("the files lack " + left + " of " + usedBytes + " bytes");
        }
    }

    private static List<Path> logFilesIn(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.filter(path -> path.toString().endsWith(".log")).sorted().toList();
        }
    }

    /** Copies the topic once, and reports the fraction that is done after each piece. */
    public void pass(DoubleConsumer progress) {
        long copied = 0;
        for (ByteBuffer file : files) {
            for (int at = 0; at < file.limit(); at += piece.length) {
                int length = Math.min(piece.length, file.limit() - at);
                file.get(at, piece, 0, length);
                crc.reset();
                crc.update(piece, 0, length);
                copied += length;
                progress.accept((double) copied / usedBytes);
            }
        }
    }
}
