package io.walrus.wal.recovery;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.file.ChannelFileIo;
import io.walrus.wal.file.FileView;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.format.SharedIndex;
import io.walrus.wal.format.SharedRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Finds the records of one shared log, whose files have been recovered like those of any stream. A
 * file is read only if it is damaged or the next one does not start with its complete index.
 */
final class SharedLogScan {
    private final Disk disk;
    private final long startOffset;
    private final RecoveredStream log;
    private final Set<Path> damagedFiles;
    private final Records records;
    private final CRC32C crc = new CRC32C();

    /** The records that have been reported, by their offset from the start. */
    private final BitSet reported = new BitSet();

    /** The entries that were read, or that an index covers. */
    private final BitSet known = new BitSet();

    private final List<SharedIndex.Item> lastItems = new ArrayList<>();
    private long indexedTo;

    /** Receives each record once. */
    interface Records {
        /** Reports a record. Its file is null if only an index remembers it. */
        void found(SharedIndex.Item item, @Nullable StreamFile file);
    }

    private interface Entries {
        /** Returns false to stop. The entry starts with the frame at an index of the buffer. */
        boolean visit(ByteBuffer bytes, int at, int position);
    }

    SharedLogScan(
            Disk disk,
            long startOffset,
            RecoveredStream log,
            Set<Path> damagedFiles,
            Records records) {
        this.disk = disk;
        this.startOffset = startOffset;
        this.log = log;
        this.damagedFiles = damagedFiles;
        this.records = records;
    }

    void run() throws IOException {
        List<RecoveredFile> files = log.files();
        List<SharedIndex> head = List.of();
        for (int at = 0; at < files.size(); at++) {
            StreamFile file = files.get(at).file();
            StreamFile next = at + 1 < files.size() ? files.get(at + 1).file() : null;
            head.forEach(index -> take(index, null));
            head = next == null ? List.of() : indexesAtStartOf(next);
            List<SharedIndex> own =
                    head.stream().filter(index -> index.seq() == file.seq()).toList();
            if (next != null
                    && isIntact(file)
                    && covers(own, file.firstOffset(), next.firstOffset())) {
                own.forEach(index -> take(index, file));
            } else {
                scan(file, next == null);
            }
        }
    }

    private boolean isIntact(StreamFile file) {
        return file.header() != null && !damagedFiles.contains(file.path());
    }

    private static boolean covers(List<SharedIndex> indexes, long from, long to) {
        long covered = from;
        for (SharedIndex index : indexes) {
            if (index.from() <= covered) {
                covered = Math.max(covered, index.to());
            }
        }
        return covered >= to;
    }

    /** The indexes follow the entry that began the file. */
    private List<SharedIndex> indexesAtStartOf(StreamFile file) throws IOException {
        List<SharedIndex> indexes = new ArrayList<>();
        read(
                file,
                (bytes, at, position) -> {
                    boolean isIndex = SharedIndex.isAt(bytes, at + FrameFormat.HEADER_BYTES);
                    if (isIndex) {
                        indexes.add(SharedIndex.read(bytes, at + FrameFormat.HEADER_BYTES));
                    }
                    return isIndex || position == FileHeader.BYTES;
                });
        // An index of the file itself would describe records that have not been looked for yet.
        indexes.removeIf(index -> index.seq() == file.seq());
        return indexes;
    }

    private void scan(StreamFile file, boolean isLast) throws IOException {
        read(
                file,
                (bytes, at, position) -> {
                    long offset = FrameFormat.firstOffset(bytes, at);
                    int entryAt = at + FrameFormat.HEADER_BYTES;
                    cover(offset, offset + 1);
                    if (SharedIndex.isAt(bytes, entryAt)) {
                        SharedIndex index = SharedIndex.read(bytes, entryAt);
                        take(index, null);
                        indexedTo = index.seq() == file.seq() ? index.to() : indexedTo;
                    } else {
                        int bodyBytes =
                                FrameFormat.frameBytes(bytes, at)
                                        - FrameFormat.HEADER_BYTES
                                        - SharedRecord.BYTES;
                        var item =
                                new SharedIndex.Item(
                                        SharedRecord.read(bytes, entryAt),
                                        position,
                                        bodyBytes,
                                        offset);
                        report(item, file);
                        if (isLast) {
                            lastItems.add(item);
                        }
                    }
                    return true;
                });
    }

    /** Visits the intact entries of a file. The file's salt keeps payloads from passing as such. */
    private void read(StreamFile file, Entries entries) throws IOException {
        if (file.header() == null) {
            return;
        }
        try (DiskFile opened = disk.openReadOnly(file.path())) {
            FileView window = ChannelFileIo.wideWindow(opened);
            int position = FileHeader.BYTES;
            while (position < file.usedBytes()) {
                int frameBytes = window.wholeFrameBytes(file, position, crc);
                if (frameBytes > 0
                        && !entries.visit(window.bytes, position - window.base, position)) {
                    return;
                }
                position += frameBytes > 0 ? FrameFormat.padded(frameBytes) : FrameFormat.ALIGNMENT;
            }
        }
    }

    private void take(SharedIndex index, @Nullable StreamFile file) {
        cover(index.from(), index.to());
        index.items().forEach(item -> report(item, file));
    }

    private void cover(long from, long to) {
        if (to > startOffset) {
            known.set(bitOf(Math.max(from, startOffset)), bitOf(to));
        }
    }

    private void report(SharedIndex.Item item, @Nullable StreamFile file) {
        if (item.offset() >= startOffset && !reported.get(bitOf(item.offset()))) {
            reported.set(bitOf(item.offset()));
            records.found(item, file);
        }
    }

    private int bitOf(long offset) {
        return Math.toIntExact(offset - startOffset);
    }

    /** Returns the offset of the last entry that is lost and that no index describes, or -1. */
    long lastUnknownOffset() {
        int bit = known.previousClearBit(bitOf(log.endOffset()) - 1);
        return bit < 0 ? -1 : startOffset + bit;
    }

    /** Returns the records of the last file. */
    List<SharedIndex.Item> lastItems() {
        return lastItems;
    }

    /** Returns the offset up to which the last scanned file has indexed its own records. */
    long indexedTo() {
        return indexedTo;
    }
}
