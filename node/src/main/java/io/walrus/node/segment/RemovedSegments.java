package io.walrus.node.segment;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.task.Ticker;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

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

    private final Sweeps sweeps;

    /** The first segment of each topic that has lost segments, as of its last change. */
    private final Map<String, StoredSegment> firstKept = new HashMap<>();

    private volatile ClusterMetadata last;

    public RemovedSegments(SegmentStore store, Replicas replicas, LongSupplier clockNanos) {
        this.store = store;
        this.replicas = replicas;
        this.sweeps = new Sweeps(this::deleteAllRemoved, clockNanos);
    }

    /** Checks the whole store for a while after each removal. */
    public Ticker ticker() {
        return sweeps.ticker();
    }

    /** Looks at the topics that have changed only. */
    public synchronized void onChange(ViewChange change) {
        boolean isFirst = last == null;
        if (isFirst || change.view().version() >= last.version()) {
            last = change.view();
        }
        if (change.topics().isEmpty()) {
            firstKept.values().removeIf(first -> !first.topic().isIn(last));
        }
        for (String name : change.topics().orElseGet(last.topics()::keySet)) {
            last.topic(name)
                    .filter(topic -> topic.isRemoved(1))
                    .ifPresentOrElse(
                            topic -> deleteNewlyRemoved(topic, isFirst),
                            () -> firstKept.remove(name));
        }
        if (isFirst && !firstKept.isEmpty()) {
            sweeps.once();
        }
    }

    private void deleteNewlyRemoved(TopicMetadata topic, boolean isLeftToSweep) {
        StoredSegment first = StoredSegment.of(topic, topic.firstSegment().number());
        StoredSegment before = firstKept.put(topic.name(), first);
        int from = before != null && before.topic().equals(first.topic()) ? before.number() : 1;
        if (!isLeftToSweep && from < first.number()) {
            IntStream.range(from, first.number())
                    .forEach(number -> delete(StoredSegment.of(topic, number), topic));
            sweeps.extend();
        }
    }

    private CompletionStage<?> deleteAllRemoved() {
        return store.onWorker(store::segments)
                .thenAccept(
                        held -> {
                            ClusterMetadata view = last;
                            for (StoredSegment segment : held) {
                                if (segment.isRemovedIn(view)) {
                                    delete(
                                            segment,
                                            view.topic(segment.topic().name()).orElseThrow());
                                }
                            }
                        });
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
                            if (failure != null) {
                                tell(segment, failure);
                                sweeps.extend();
                            }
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
