package io.walrus.wal.tool;

import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.MappedRegion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;

/** A file of an {@link OverlayDisk}: what was written here, over the file below. */
final class OverlayFile implements DiskFile {

    private static final int SECTOR_BYTES = 4 << 10;

    /** Neither zeros nor a frame: it was written once and cannot be read. */
    private static final byte UNREADABLE = -1;

    /** All changes of a file, by position; its handles share them. */
    static final class Changes {

        /** The file that was changed; null if it is a new one. */
        final Path below;

        private final TreeMap<Long, byte[]> written = new TreeMap<>();
        private long sizeBytes;

        Changes(Path below) {
            this.below = below;
        }
    }

    private final Path path;
    private final Changes changes;
    private final DiskFile below;
    private final long bytesBelow;
    private final Findings findings;

    OverlayFile(Path path, Changes changes, DiskFile below, Findings findings) throws IOException {
        this.path = path;
        this.changes = changes;
        this.below = below;
        this.bytesBelow = below == null ? 0 : below.size();
        this.findings = findings;
    }

    /** Keeps only what differs, because a replay writes much that is there already. */
    @Override
    public void write(long position, ByteBuffer bytes) throws IOException {
        long end = position + bytes.remaining();
        for (long at = position; at < end; ) {
            Map.Entry<Long, byte[]> here = changes.written.floorEntry(at);
            long room = here == null ? 0 : here.getKey() + here.getValue().length - at;
            Long next = changes.written.higherKey(at);
            int length =
                    (int) (Math.min(end, room > 0 ? at + room : next == null ? end : next) - at);
            if (room > 0) {
                bytes.get(here.getValue(), (int) (at - here.getKey()), length);
            } else {
                var piece = new byte[length];
                bytes.get(piece);
                if (!Arrays.equals(piece, readBelow(at, length))) {
                    changes.written.put(at, piece);
                }
            }
            at += length;
        }
        changes.sizeBytes = Math.max(changes.sizeBytes, end);
    }

    @Override
    public int read(long position, ByteBuffer bytes) throws IOException {
        int length = (int) Math.min(bytes.remaining(), Math.max(0, size() - position));
        byte[] read = readBelow(position, length);
        Long first = changes.written.floorKey(position);
        changes.written
                .subMap(first == null ? position : first, position + length)
                .forEach(
                        (at, piece) -> {
                            int from = (int) Math.max(0, position - at);
                            int to = (int) Math.min(piece.length, position + length - at);
                            if (from < to) {
                                int into = (int) (at + from - position);
                                System.arraycopy(piece, from, read, into, to - from);
                            }
                        });
        bytes.put(read);
        return length;
    }

    /** With zeros behind the end of the file below. */
    private byte[] readBelow(long position, int length) throws IOException {
        var read = new byte[length];
        if (position < bytesBelow) {
            try {
                below.read(position, ByteBuffer.wrap(read));
            } catch (IOException failed) {
                findings.unreadable(path, position, failed);
                readSectors(position, read);
            }
        }
        return read;
    }

    /** One by one, so that a bad sector hides no other. */
    private void readSectors(long position, byte[] to) {
        for (int at = 0, end; at < to.length; at = end) {
            int room = SECTOR_BYTES - (int) ((position + at) % SECTOR_BYTES);
            end = Math.min(to.length, at + room);
            try {
                below.read(position + at, ByteBuffer.wrap(to, at, end - at));
            } catch (IOException stillBad) {
                Arrays.fill(to, at, end, UNREADABLE);
            }
        }
    }

    @Override
    public long size() {
        return Math.max(bytesBelow, changes.sizeBytes);
    }

    /** Recovery cuts by zeros; a file gets shorter only after a refused write, and none is here. */
    @Override
    public void truncate(long size) {
        if (size < size()) {
            throw new UnsupportedOperationException("the size must be at least " + size());
        }
        changes.sizeBytes = size;
    }

    /** All changes go to this region from now on; an earlier one does not see them. */
    @Override
    public MappedRegion map(long bytes) throws IOException {
        var all = new byte[Math.toIntExact(Math.max(bytes, size()))];
        read(0, ByteBuffer.wrap(all));
        changes.written.clear();
        changes.written.put(0L, all);
        return new MappedRegion(
                ByteBuffer.wrap(all, 0, (int) bytes).slice().order(ByteOrder.LITTLE_ENDIAN));
    }

    @Override
    public MappedRegion mapReadOnly(long bytes) throws IOException {
        return map(bytes);
    }

    /** Nothing here outlives the process. */
    @Override
    public void force() {}

    @Override
    public void force(MappedRegion region, int from, int to) {}

    @Override
    public void force(int from, int to) {}

    @Override
    public void close() throws IOException {
        if (below != null) {
            below.close();
        }
    }
}
