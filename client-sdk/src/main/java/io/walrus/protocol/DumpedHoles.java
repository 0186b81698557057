package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.util.List;

/**
 * The holes of a compacted segment, as backups transfer and store them.
 *
 * <p>A run of offsets without entries takes the place of one entry, and consists of their number as
 * a big-endian i64. A real entry is always longer, since it has a time and a header. A range
 * without holes therefore has the same bytes before and after a compaction, wherever its segment
 * starts.
 */
public final class DumpedHoles {

    private DumpedHoles() {}

    /** Returns the hole that covers this many offsets. */
    public static Buffer of(long offsets) {
        return Buffer.buffer(Long.BYTES).appendLong(offsets);
    }

    public static boolean isHole(Buffer entry) {
        return entry.length() == Long.BYTES && entry.getLong(0) > 0;
    }

    /** Returns the number of offsets that an entry or a hole covers. */
    public static long spanOf(Buffer entry) {
        return isHole(entry) ? entry.getLong(0) : 1;
    }

    /**
     * Returns the number of offsets that entries and holes cover together.
     *
     * @throws ArithmeticException if that exceeds a {@code long}
     */
    public static long spanOf(List<Buffer> entries) {
        return entries.stream().mapToLong(DumpedHoles::spanOf).reduce(0, Math::addExact);
    }
}
