package io.walrus.wal.file;

import io.walrus.wal.format.LittleEndian;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * One reader's view of a file. After {@link #load} the requested bytes are in {@link #bytes}, from
 * index {@code position - base}. Not thread-safe; one for each read.
 */
public abstract class FileView {

    /** The loaded bytes, little-endian; use absolute access. */
    public ByteBuffer bytes;

    /** A second view of the same bytes, for checksums; its position and limit move. */
    public ByteBuffer view;

    /** Position in the file of the first loaded byte. */
    public int base;

    /** Position behind the last byte that need not be loaded again. */
    private int end;

    /** Loads bytes from a position on; false if the file ends before them. */
    public final boolean load(int position, int length) throws IOException {
        return isLoaded(position, length) || read(position, length);
    }

    final boolean isLoaded(int position, int length) {
        return base <= position && length <= end - position;
    }

    final int end() {
        return end;
    }

    /** Loads bytes that are not loaded. */
    abstract boolean read(int position, int length) throws IOException;

    /** The next load reads again: another process may have written meanwhile. */
    public final void forget() {
        look(LittleEndian.allocate(0), 0);
    }

    /** A read-only copy or slice of loaded bytes that stays valid after the next load. */
    abstract ByteBuffer keep(int position, int length);

    /** Sets the loaded buffer, whose first byte is at a position of the file. */
    final void look(ByteBuffer at, int position) {
        bytes = at;
        view = at.duplicate();
        base = position;
        end = position + at.limit();
    }

    /** Shares what another view has loaded, as far as that is below a position. */
    final void look(FileView other, int below) {
        bytes = other.bytes;
        view = other.view;
        base = other.base;
        end = Math.min(other.end, below);
    }

    /** Copies bytes, because their buffer is reused. */
    final ByteBuffer copy(int position, int length) {
        var copy = new byte[length];
        bytes.get(position - base, copy);
        return ByteBuffer.wrap(copy).asReadOnlyBuffer();
    }

    /** Slices a mapping, whose bytes do not change. */
    final ByteBuffer slice(int position, int length) {
        return bytes.slice(position - base, length);
    }
}
