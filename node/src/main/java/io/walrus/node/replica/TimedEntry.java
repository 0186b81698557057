package io.walrus.node.replica;

import io.vertx.core.buffer.Buffer;
import io.walrus.wal.Entry;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * An entry between replicas: its time (i64, big-endian, milliseconds since 1970), then its bytes as
 * the log keeps them.
 */
final class TimedEntry {
    /** Entries in a row with the same time, which are written together. */
    record Run(Instant appendedAt, List<ByteBuffer> entries) {}

    private TimedEntry() {}

    static Buffer write(Entry entry) {
        return write(entry.timestampMillis(), entry.payload());
    }

    static Buffer write(long millis, ByteBuffer stored) {
        if (stored.hasArray()) {
            return Buffer.buffer(Long.BYTES + stored.remaining())
                    .appendLong(millis)
                    .appendBytes(
                            stored.array(),
                            stored.arrayOffset() + stored.position(),
                            stored.remaining());
        }
        ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES + stored.remaining());
        bytes.putLong(millis).put(stored.duplicate());
        return Buffer.buffer(bytes.array());
    }

    static List<Run> byTime(List<Buffer> entries) {
        var runs = new ArrayList<Run>();
        Run run = null;
        for (Buffer entry : entries) {
            long millis = entry.getLong(0);
            if (run == null || run.appendedAt().toEpochMilli() != millis) {
                run = new Run(Instant.ofEpochMilli(millis), new ArrayList<>());
                runs.add(run);
            }
            run.entries().add(ByteBuffer.wrap(entry.getBytes(Long.BYTES, entry.length())));
        }
        return runs;
    }
}
