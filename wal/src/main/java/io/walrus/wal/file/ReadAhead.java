package io.walrus.wal.file;

import io.walrus.wal.format.LittleEndian;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;

/**
 * The result of the last read, kept for the next reader: whoever reads entry by entry does not read
 * the same pages again for each. Frames never change after they were written, so it is never stale.
 * The garbage collector may drop it. Any thread, no lock.
 */
final class ReadAhead {

    private static final int FIRST_BYTES = 16 << 10;
    private static final int SEQUENTIAL_BYTES = 64 << 10;

    private final Reads file;
    private volatile WeakReference<Seen> last = new WeakReference<>(null);

    /** Reads from a position, as {@link io.walrus.wal.disk.DiskFile#read} does. */
    interface Reads {
        int read(long position, ByteBuffer into) throws IOException;
    }

    /** Immutable bytes of the file from a position on. */
    private record Seen(ByteBuffer bytes, int base) {

        /** A reader continues at or near its end. */
        boolean leadsTo(int position) {
            return base < position && position <= base + bytes.limit();
        }
    }

    ReadAhead(Reads file) {
        this.file = file;
    }

    /** Drops the cached bytes: recovery has changed the file. */
    void forget() {
        last = new WeakReference<>(null);
    }

    /** A view of the file for one reader. */
    FileView window(StreamFile.Used used) {
        return new Ahead(used);
    }

    private Seen readAhead(int position, int length, int usedBytes) throws IOException {
        Seen before = last.get();
        int ahead = before != null && before.leadsTo(position) ? SEQUENTIAL_BYTES : FIRST_BYTES;
        int wanted = Math.min(Math.max(length, ahead), usedBytes - position);
        ByteBuffer bytes = LittleEndian.allocate(wanted);
        int got = file.read(position, bytes);
        var seen = new Seen(bytes.clear().limit(got), position);
        last = new WeakReference<>(seen);
        return seen;
    }

    private final class Ahead extends FileView {

        private final StreamFile.Used used;

        Ahead(StreamFile.Used used) {
            this.used = used;
            Seen before = last.get();
            look(before == null ? new Seen(LittleEndian.allocate(0), 0) : before);
        }

        @Override
        boolean read(int position, int length) throws IOException {
            // Before the read: what is below it then is in the file, what is above may be half.
            int usedBytes = used.bytes();
            if (length > usedBytes - position) {
                return false;
            }
            look(readAhead(position, length, usedBytes));
            return isLoaded(position, length);
        }

        private void look(Seen at) {
            look(at.bytes(), at.base());
        }
    }
}
