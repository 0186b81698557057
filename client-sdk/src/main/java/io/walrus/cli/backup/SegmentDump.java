package io.walrus.cli.backup;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.backup.BackupManifest.Part;
import io.walrus.internal.backup.SavedSegment;
import io.walrus.protocol.DumpedHoles;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;

/**
 * Gathers the entries and holes of one segment into blocks. A quota can shrink a node's replies to
 * single entries, which would not compress, so a block may take several. One thread at a time.
 */
final class SegmentDump {

    /** A restore treats a larger block as one large entry. */
    static final int BLOCK_BYTES_MAX = 2 << 20;

    private final BackupSource source;
    private final Part part;
    private final SavedSegment segment;

    /** The rest of the last reply, which starts at {@link #offset}. */
    private final Deque<Buffer> unread = new ArrayDeque<>();

    private long offset;

    SegmentDump(BackupSource source, Part part, SavedSegment segment) {
        this.source = source;
        this.part = part;
        this.segment = segment;
    }

    /** Returns the block that starts at an offset. It is empty if the segment no longer exists. */
    List<Buffer> blockAt(long start) {
        if (start != offset) {
            unread.clear();
            offset = start;
        }
        var block = new ArrayList<Buffer>();
        for (long bytes = 0; bytes < BackupSource.READ_BYTES / 2 && hasNext(); ) {
            bytes += bytesOf(unread);
            if (!block.isEmpty() && bytes > BackupSource.READ_BYTES) {
                break;
            }
            while (!unread.isEmpty()) {
                block.add(next());
            }
        }
        return block;
    }

    /** Extends the latest block to the end of its last batch, which compresses best as a whole. */
    List<Buffer> withRestOfBatch(List<Buffer> block) {
        var all = new ArrayList<>(block);
        long millis = block.get(block.size() - 1).getLong(0);
        for (long bytes = bytesOf(block); hasNext(); ) {
            Buffer entry = unread.element();
            bytes += Integer.BYTES + entry.length();
            if (bytes > BLOCK_BYTES_MAX
                    || (!DumpedHoles.isHole(entry) && entry.getLong(0) != millis)) {
                break;
            }
            all.add(next());
        }
        return all;
    }

    static long bytesOf(Collection<Buffer> dumped) {
        return dumped.stream().mapToLong(entry -> Integer.BYTES + entry.length()).sum();
    }

    private boolean hasNext() {
        if (unread.isEmpty() && offset < segment.count()) {
            source.readSome(part, segment, offset, segment.count() - offset)
                    .ifPresent(unread::addAll);
        }
        return !unread.isEmpty();
    }

    private Buffer next() {
        Buffer entry = unread.remove();
        offset += DumpedHoles.spanOf(entry);
        return entry;
    }
}
