package io.walrus.node.storage.engine;

import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToLongFunction;

/** Lists, measures, fills and deletes streams of the log. A listing examines all streams. */
public final class HeldStreams {

    private HeldStreams() {}

    public static Set<StoredTopic> topics(Wal wal, Collection<StoredSegment> damaged) {
        var held = new HashSet<StoredTopic>();
        damaged.forEach(segment -> held.add(segment.topic()));
        wal.topics().forEach(stream -> SegmentStreams.topicOf(stream).ifPresent(held::add));
        return held;
    }

    public static Set<StoredSegment> segments(Wal wal, Collection<StoredSegment> damaged) {
        var held = new HashSet<>(damaged);
        wal.topics().forEach(stream -> SegmentStreams.segmentOf(stream).ifPresent(held::add));
        return held;
    }

    /**
     * Appends at least one entry, each in a frame of its own. It waits only for the last, and
     * returns its offset. If an earlier one fails later, so does the whole log.
     */
    public static long appendTogether(Wal wal, String stream, List<ByteBuffer> entries) {
        for (ByteBuffer entry : entries.subList(0, entries.size() - 1)) {
            var _ = wal.appendAsync(stream, entry);
        }
        return wal.append(stream, entries.get(entries.size() - 1));
    }

    /** Blocks until the deletion is durable. A stream need not exist. */
    public static void delete(Wal wal, List<String> streams) {
        for (WalException failure :
                wal.deleteAll(streams.stream().filter(wal::exists).toList()).values()) {
            if (failure.kind() != WalException.Kind.NO_TOPIC) {
                throw failure;
            }
        }
    }

    /** False for a stream that does not exist. */
    public static boolean isSealed(Wal wal, String stream) {
        return measure(wal, stream, held -> wal.isSealed(held) ? 1 : 0) == 1;
    }

    /** False for a stream that does not exist. A cursor counts even if its position is damaged. */
    public static boolean hasCursor(Wal wal, String stream, String cursor) {
        try {
            return measure(wal, stream, held -> wal.cursor(held, cursor).isPresent() ? 1 : 0) == 1;
        } catch (WalException refused) {
            if (refused.kind() == WalException.Kind.DAMAGED) {
                return true;
            }
            throw refused;
        }
    }

    /** Returns 0 for a stream that does not exist. */
    public static long measure(Wal wal, String stream, ToLongFunction<String> ofStream) {
        try {
            return wal.exists(stream) ? ofStream.applyAsLong(stream) : 0;
        } catch (WalException refused) {
            if (refused.kind() == WalException.Kind.NO_TOPIC) {
                return 0;
            }
            throw refused;
        }
    }
}
