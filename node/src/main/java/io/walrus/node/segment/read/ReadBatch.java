package io.walrus.node.segment.read;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.node.storage.read.ReadResult.Stop;
import java.util.List;
import java.util.Objects;

/** The entries that one read has copied from one part, each with its place. Immutable. */
public final class ReadBatch {

    private final CursorPosition from;
    private final List<Buffer> entries;
    private final long[] offsets;
    private final CursorPosition next;
    private final Stop stop;

    ReadBatch(
            CursorPosition from,
            List<Buffer> entries,
            long[] offsets,
            CursorPosition next,
            Stop stop) {
        this.from = from;
        this.entries = entries;
        this.offsets = offsets;
        this.next = next;
        this.stop = stop;
    }

    /** Where the read began, after passing removed entries and the ends of sealed segments. */
    public CursorPosition from() {
        return from;
    }

    /** The entries, in the {@link EntryForm} that was requested. */
    public List<Buffer> entries() {
        return entries;
    }

    /** The place of the entry at an index. */
    public CursorPosition place(int index) {
        return new CursorPosition(
                next.segment(), offsets[Objects.checkIndex(index, entries.size())]);
    }

    /** The place of the first entry, or {@link #next} if there is none. */
    public CursorPosition start() {
        return entries.isEmpty() ? next : place(0);
    }

    /** Where to continue. */
    public CursorPosition next() {
        return next;
    }

    public Stop stop() {
        return stop;
    }

    /** Returns what the read would have found with a limit of that many entries. */
    public ReadBatch first(int count) {
        if (entries.size() <= count) {
            return this;
        }
        var end =
                new CursorPosition(
                        next.segment(), count == 0 ? offsets[0] : offsets[count - 1] + 1);
        return new ReadBatch(from, entries.subList(0, count), offsets, end, Stop.LIMIT);
    }
}
