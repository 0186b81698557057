package io.walrus.node.segment.read;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.node.storage.read.ReadResult.Stop;
import java.util.List;
import java.util.stream.LongStream;

/** The results of reads, for tests that keep their entries in memory. */
public final class ReadBatches {

    private ReadBatches() {}

    /** Entries without holes from a place on; none stands for the end of the topic. */
    public static ReadBatch consecutive(CursorPosition from, List<Buffer> entries) {
        long end = from.offset() + entries.size();
        return new ReadBatch(
                from,
                entries,
                LongStream.range(from.offset(), end).toArray(),
                new CursorPosition(from.segment(), end),
                entries.isEmpty() ? Stop.END_OF_TOPIC : Stop.LIMIT);
    }

    /** A read in a segment that an operator has given up. */
    public static ReadBatch lost(CursorPosition from) {
        return new ReadBatch(
                from, List.of(), new long[0], new CursorPosition(from.segment() + 1, 0), Stop.LOST);
    }
}
