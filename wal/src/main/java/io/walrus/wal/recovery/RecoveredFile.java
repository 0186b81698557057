package io.walrus.wal.recovery;

import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.DiskFiles;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.PreallocationMark;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A stream's file as opening finds it.
 *
 * @param header null if it is damaged and could not be made anew
 * @param mark how much was durable for sure
 * @param bytes its size
 * @param damaged its header is; one that is there was rebuilt from a frame
 * @param ahead it was made ahead and never begun, as its own mark says
 * @param unwritten it has no header, and nothing in it was ever durable
 */
public record RecoveredFile(
        StreamFile file,
        FileHeader header,
        FileHeader.Mark mark,
        int bytes,
        boolean damaged,
        boolean ahead,
        boolean unwritten) {

    /** From here on there are zeros in it if it was made and never begun. */
    int zerosFrom() {
        return ahead ? PreallocationMark.BYTES : 0;
    }

    /** The same without what is behind its last frame. */
    public RecoveredFile used() {
        return new RecoveredFile(file, header, mark, file.usedBytes(), damaged, ahead, unwritten);
    }

    public Path path() {
        return file.path();
    }

    /** Returns whether the first frame is intact. The header must be known. */
    public boolean hasFirstFrame(DiskFile opened) throws IOException {
        return new HeaderlessFile(opened, header.streamId()).headerByFirstFrame(file.seq()) != null;
    }

    /**
     * Returns whether a file now has its own valid header, which a running log may just have
     * written.
     */
    static boolean hasHeader(DiskFile file, long streamId, int seq) throws IOException {
        return isHeaderOf(headerIn(file), streamId, seq);
    }

    /** Returns null if the file has no valid header. */
    static @Nullable FileHeader headerIn(DiskFile file) throws IOException {
        return FileHeader.read(DiskFiles.readStart(file, FileHeader.BYTES), 0);
    }

    static boolean isHeaderOf(@Nullable FileHeader header, long streamId, int seq) {
        return header != null && header.streamId() == streamId && header.seq() == seq;
    }
}
