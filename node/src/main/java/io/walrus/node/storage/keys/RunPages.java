package io.walrus.node.storage.keys;

import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;

/**
 * Where the pages of a stored run are. The log's checksums protect the entries of its stream:
 *
 * <pre>
 * | page | ... | page | fences | page | ... | page | fences | summary |
 *
 * page     the next {@link Postings}
 * fences   the first posting of each page in the preceding group, also as postings
 * summary  big-endian i64 values for the format, the base offset, the end offset, the numbers of
 *          postings, copied bytes and pages, and the pages in a full group. Then the first
 *          posting of each group, as postings
 * </pre>
 *
 * Only the summary stays in memory, and it has 8 bytes for each group. The copied bytes are 0,
 * except in the runs of version 0.6.0, whose pages may have copies of records after their postings.
 * Such a run is used, and written again without them.
 *
 * @param groups the first posting of each group
 */
record RunPages(String stream, int count, int groupPages, Postings groups, boolean hasCopies) {
    /** A run in another format is deleted, and the next read rebuilds it. */
    private static final long FORMAT = 2;

    private static final int FIELDS_BYTES = 7 * Long.BYTES;

    static ByteBuffer summaryOf(KeyRun run) {
        RunPages pages = Objects.requireNonNull(run.pages);
        ByteBuffer groups = pages.groups.encoded();
        return ByteBuffer.allocate(FIELDS_BYTES + groups.remaining())
                .putLong(FORMAT)
                .putLong(run.base)
                .putLong(run.end)
                .putLong(run.count)
                .putLong(0)
                .putLong(pages.count)
                .putLong(pages.groupPages)
                .put(groups)
                .flip();
    }

    /** Returns the run that the last entry of a stream describes, unless that is no summary. */
    static Optional<KeyRun> runIn(String stream, long offset, ByteBuffer entry) {
        ByteBuffer in = entry.slice();
        if (in.remaining() < FIELDS_BYTES + Integer.BYTES || in.getLong() != FORMAT) {
            return Optional.empty();
        }
        long base = in.getLong();
        long end = in.getLong();
        int count = (int) in.getLong();
        boolean hasCopies = in.getLong() != 0;
        var pages =
                new RunPages(
                        stream,
                        (int) in.getLong(),
                        (int) in.getLong(),
                        Postings.copyOf(in),
                        hasCopies);
        return offset == pages.count + pages.groups.size()
                ? Optional.of(new KeyRun(base, end, count, pages))
                : Optional.empty();
    }

    long offsetOfPage(int page) {
        return (long) page + page / groupPages;
    }

    long offsetOfFences(int group) {
        return offsetOfPage(Math.min(count, (group + 1) * groupPages) - 1) + 1;
    }
}
