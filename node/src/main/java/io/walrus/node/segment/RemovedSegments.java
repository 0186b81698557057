package io.walrus.node.segment;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Deletes this node's copies of segments that their topics keep no more: when the metadata shows
 * it, and at the first look also what was removed while the node was away. A crash in the middle
 * leaves copies that the next start deletes. Any thread; nothing blocks.
 */
public final class RemovedSegments {

    private static final System.Logger LOG = System.getLogger(RemovedSegments.class.getName());

    private final SegmentStore store;
    private final Replicas replicas;
    private final Set<StoredSegment> deleting = ConcurrentHashMap.newKeySet();

    /** What was looked at last; used by one caller at a time. */
    private ClusterMetadata last;

    public RemovedSegments(SegmentStore store, Replicas replicas) {
        this.store = store;
        this.replicas = replicas;
    }

    /** Looks at the topics that have changed only. */
    public synchronized void onChange(ViewChange change) {
        ClusterMetadata before = last;
        last = change.view();
        if (before == null) {
            deleteNow(last);
            return;
        }
        Stream<TopicMetadata> changed =
                change.topics()
                        .map(names -> names.stream().flatMap(name -> last.topic(name).stream()))
                        .orElseGet(() -> last.topics().values().stream());
        changed.forEach(
                topic -> before.topic(topic.name()).ifPresent(old -> deleteBetween(old, topic)));
    }

    private void deleteBetween(TopicMetadata old, TopicMetadata now) {
        if (old.id() == now.id()) {
            IntStream.range(old.firstSegment().number(), now.firstSegment().number())
                    .forEach(number -> delete(StoredSegment.of(now, number), now));
        }
    }

    /**
     * Looks at all that is stored. The monitor calls it again, since a copy that was under way may
     * have brought a segment back.
     */
    public void deleteNow(ClusterMetadata view) {
        if (view.topics().values().stream().noneMatch(topic -> topic.isRemoved(1))) {
            return;
        }
        for (StoredSegment segment : store.segments()) {
            if (segment.isRemovedIn(view)) {
                delete(segment, view.topic(segment.topic().name()).orElseThrow());
            }
        }
    }

    private void delete(StoredSegment segment, TopicMetadata topic) {
        if (!deleting.add(segment)) {
            return;
        }
        OptionalLong count = topic.removedCount(segment.number());
        store.deleteSegment(segment, count)
                .whenComplete(
                        (done, failure) -> {
                            replicas.close(segment);
                            deleting.remove(segment);
                            Optional.ofNullable(failure).ifPresent(why -> tell(segment, why));
                        });
    }

    private static void tell(StoredSegment segment, Throwable failure) {
        LOG.log(
                System.Logger.Level.WARNING,
                "{0} was removed from its topic, but deleting it on this node failed and will be retried: {1}",
                segment,
                Refusals.of(failure).message());
    }
}
