package io.walrus.wal.file;

import io.walrus.wal.format.LittleEndian;
import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A view of a file and of its write buffer. */
final class BufferedFileView extends FileView {

    private static final int COPIED_BYTES = 4 << 10;

    private final StreamFile.Used used;
    private final Supplier<@Nullable WriteBuffer> tail;
    private final FileIo file;

    /** A view of the file alone, once something is read from there. */
    private FileView below;

    /**
     * @param tail the file's tail at the time it is asked, or null
     */
    BufferedFileView(StreamFile.Used used, Supplier<@Nullable WriteBuffer> tail, FileIo file) {
        this.used = used;
        this.tail = tail;
        this.file = file;
    }

    @Override
    boolean read(int position, int length) throws IOException {
        int usedBytes = used.bytes();
        WriteBuffer now = tail.get();
        while (isIn(now, position)) {
            if (length > usedBytes - position) {
                return false;
            }
            int inTail = Math.min(usedBytes - position, now.capacity() - (position - now.base()));
            ByteBuffer copy =
                    LittleEndian.allocate(Math.min(Math.max(length, COPIED_BYTES), inTail));
            now.copyTo(copy, position);
            VarHandle.loadLoadFence();
            if (tail.get() == now) {
                look(copy, position);
                return length <= copy.capacity();
            }
            usedBytes = used.bytes();
            now = tail.get();
        }
        if (below == null) {
            below = file.window(this::bytesInFile);
        }
        boolean isThere = below.load(position, length);
        look(below, bytesInFile(usedBytes, now));
        return isThere;
    }

    @Override
    boolean fillDirectly(ByteBuffer to, int position) throws IOException {
        return below != null && below.fillDirectly(to, position);
    }

    private int bytesInFile() {
        int usedBytes = used.bytes();
        return bytesInFile(usedBytes, tail.get());
    }

    /**
     * What is behind the base of a buffer may be in memory only.
     *
     * @param usedBytes asked before the buffer, so that a later one is not missed
     */
    private static int bytesInFile(int usedBytes, WriteBuffer now) {
        return now == null ? usedBytes : Math.min(usedBytes, now.base());
    }

    private static boolean isIn(WriteBuffer now, int position) {
        return now != null && now.base() <= position && position - now.base() < now.capacity();
    }
}
