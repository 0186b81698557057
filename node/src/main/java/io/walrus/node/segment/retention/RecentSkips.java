package io.walrus.node.segment.retention;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.read.TopicReads;
import io.walrus.node.task.Scheduler;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers where the holes after each partition's slowest reader end, so that a stopped reader
 * does not make every check of retention decompress a block. An outdated answer only delays a
 * removal. Any thread may call; nothing blocks.
 */
public final class RecentSkips {
    private static final long MEMORY_MILLIS = 10_000;

    private record Skip(
            TopicMetadata topic, CursorPosition from, CompletionStage<CursorPosition> to) {}

    private final TopicReads reads;
    private final Scheduler scheduler;
    private final Map<Long, Skip> byTopicId = new ConcurrentHashMap<>();

    public RecentSkips(TopicReads reads, Scheduler scheduler) {
        this.reads = reads;
        this.scheduler = scheduler;
    }

    /** Like {@link TopicReads#skipHoles}. */
    public CompletionStage<CursorPosition> skipHoles(TopicMetadata topic, CursorPosition from) {
        if (!TopicReads.mayHaveHoles(topic) || from.segment() >= topic.lastSegment().number()) {
            return reads.skipHoles(topic, from);
        }
        long id = topic.id();
        Skip known = byTopicId.get(id);
        if (known != null && known.from().equals(from) && known.topic().equals(topic)) {
            return known.to();
        }
        var skip = new Skip(topic, from, reads.skipHoles(topic, from));
        if (byTopicId.put(id, skip) == null) {
            scheduler.schedule(MEMORY_MILLIS, () -> byTopicId.remove(id));
        }
        return skip.to();
    }
}
