package io.walrus.node.storage.write;

import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Records for each topic which writers this process has opened, and which it must never open.
 * Writers are opened on demand, so opening one can race with the end of its segment. Exactly one of
 * the two comes first. Thread-safe.
 */
final class WriterHistory {

    /** Segment numbers and epochs only grow within a topic, so the latest of each is enough. */
    private record Latest(int openedSegment, long retiredEpoch) {}

    private static final Latest NOTHING = new Latest(0, -1);

    private final Map<StoredTopic, Latest> byTopic = new ConcurrentHashMap<>();

    /** Runs {@code open}, or throws if the epoch is retired. */
    void open(StoredSegment segment, long epoch, Runnable open) {
        byTopic.compute(
                segment.topic(),
                (topic, known) -> {
                    Latest latest = known == null ? NOTHING : known;
                    if (epoch <= latest.retiredEpoch()) {
                        throw new SegmentStateException(segment + " is being closed; try again");
                    }
                    open.run();
                    return new Latest(
                            Math.max(latest.openedSegment(), segment.number()),
                            latest.retiredEpoch());
                });
    }

    void retire(StoredTopic topic, long epoch) {
        byTopic.merge(
                topic,
                new Latest(0, epoch),
                (known, ignored) ->
                        new Latest(known.openedSegment(), Math.max(known.retiredEpoch(), epoch)));
    }

    boolean isRetired(StoredTopic topic, long epoch) {
        return epoch <= byTopic.getOrDefault(topic, NOTHING).retiredEpoch();
    }

    /** Whether this segment or a later one has had a writer. */
    boolean wasOpened(StoredSegment segment) {
        return segment.number() <= byTopic.getOrDefault(segment.topic(), NOTHING).openedSegment();
    }

    void forget(StoredTopic topic) {
        byTopic.remove(topic);
    }
}
