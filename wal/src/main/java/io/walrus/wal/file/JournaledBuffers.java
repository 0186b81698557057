package io.walrus.wal.file;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Write buffers in ordinary memory, for {@code each()}. The committer copies a frame from its
 * buffer to the journal, so a buffer is reused only when all of its entries are visible.
 */
final class JournaledBuffers implements BufferSource {
    static final int BUFFERS_MAX = 2;

    private final BufferMemory memory;
    private final int fileBytes;
    private final Deque<Retired> retired = new ArrayDeque<>(BUFFERS_MAX);
    private @Nullable ByteBuffer current;
    private FileIo.@Nullable Ends streamEnds;
    private int bufferBytes;

    private record Retired(ByteBuffer bytes, long endOffset, FileIo.Ends ends) {
        boolean isUnused() {
            return endOffset <= ends.visibleEnd();
        }
    }

    JournaledBuffers(BufferMemory memory, int fileBytes) {
        this.memory = memory;
        this.fileBytes = fileBytes;
    }

    @Override
    public @Nullable WriteBuffer next(int position, int frameBytes, FileIo.Ends ends) {
        streamEnds = ends;
        retire();
        current = frameBytes <= BufferSource.usualBytesFor(fileBytes) ? acquire() : null;
        return current == null ? null : new WriteBuffer(current, position);
    }

    private void retire() {
        if (current != null && streamEnds != null) {
            retired.add(new Retired(current, streamEnds.nextOffset(), streamEnds));
            current = null;
        }
    }

    private @Nullable ByteBuffer acquire() {
        if (retired.isEmpty()) {
            boolean isEnlarged =
                    fileBytes >= ENLARGED_FROM_FILE_BYTES
                            && memory.hasPlentyFor(BUFFERS_MAX * ENLARGED_BYTES);
            bufferBytes = isEnlarged ? ENLARGED_BYTES : BufferSource.usualBytesFor(fileBytes);
        } else if (retired.element().isUnused()) {
            return retired.remove().bytes();
        }
        return retired.size() == memory.buffersPerFileMax() ? null : memory.acquire(bufferBytes);
    }

    @Override
    public void release(boolean isFlushed) {
        retire();
        retired.forEach(old -> memory.release(old.bytes(), old::isUnused));
        retired.clear();
    }
}
