package io.walrus.node.storage;

import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Lists and deletes the streams of the log by topic. Each method examines all streams once. */
final class HeldStreams {

    private HeldStreams() {}

    static Set<StoredTopic> topics(Wal wal, ReplicaStore replicas) {
        var held = new HashSet<StoredTopic>();
        replicas.damaged().forEach(segment -> held.add(segment.topic()));
        wal.topics().forEach(stream -> SegmentStreams.topicOf(stream).ifPresent(held::add));
        return held;
    }

    static Set<StoredSegment> segments(Wal wal, ReplicaStore replicas) {
        var held = new HashSet<>(replicas.damaged());
        wal.topics().forEach(stream -> SegmentStreams.segmentOf(stream).ifPresent(held::add));
        return held;
    }

    /** Blocks until the deletion is durable. */
    static void delete(Wal wal, Set<StoredTopic> topics) {
        List<String> streams =
                wal.topics().stream()
                        .filter(
                                stream ->
                                        SegmentStreams.topicOf(stream)
                                                .filter(topics::contains)
                                                .isPresent())
                        .toList();
        for (WalException failure : wal.deleteAll(streams).values()) {
            if (failure.kind() != WalException.Kind.NO_TOPIC) {
                throw failure;
            }
        }
    }
}
