package io.walrus.wal.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;

/** Common sequences of calls to a {@link Disk}. All returned buffers are little-endian. */
public final class DiskFiles {
    private DiskFiles() {}

    /** Returns the first bytes of a file, or all of them if it is shorter. */
    public static ByteBuffer readStart(DiskFile file, int bytesMax) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(bytesMax).order(ByteOrder.LITTLE_ENDIAN);
        file.read(0, bytes);
        return bytes.flip();
    }

    public static ByteBuffer readAll(Disk disk, Path path) throws IOException {
        try (DiskFile file = disk.openReadOnly(path)) {
            return readStart(file, Math.toIntExact(file.size()));
        }
    }

    public static void deleteIfExists(Disk disk, Path path) throws IOException {
        if (disk.exists(path)) {
            disk.delete(path);
        }
    }
}
