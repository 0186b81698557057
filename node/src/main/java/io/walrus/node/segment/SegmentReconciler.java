package io.walrus.node.segment;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.MaintainedPart;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * Brings the store of this node in line with the metadata. It rolls over the segments that this
 * node led before a restart, closes those that others have sealed, and removes the data of deleted
 * topics. A new segment needs nothing until {@link SegmentOpener} is asked for it.
 *
 * <p>A restarted leader never writes to an old segment again: the segment is sealed at its
 * recovered count and the next one begins. The same happens to a segment that was taken from this
 * node while it did not answer. Where a segment has other replicas, these find its count together.
 */
public final class SegmentReconciler implements MaintainedPart {
    /** With more segments and cursors than this, new ones start in shared files. */
    private static final int SHARED_FILES_ABOVE = 256;

    private final LeaseHolder self;
    private final SegmentStore store;
    private final Rollover rollover;
    private final Replicas replicas;
    private final RemovedSegments removed;
    private final Set<String> led = ConcurrentHashMap.newKeySet();

    /** The id of each topic at its last change, since changes may name any subset of the topics. */
    private final Map<String, Long> ids = new ConcurrentHashMap<>();

    private final AtomicBoolean hasSeenView = new AtomicBoolean();

    public SegmentReconciler(
            LeaseHolder self,
            SegmentStore store,
            Rollover rollover,
            Replicas replicas,
            RemovedSegments removed) {
        this.self = self;
        this.store = store;
        this.rollover = rollover;
        this.replicas = replicas;
        this.removed = removed;
    }

    @Override
    public void onChange(ViewChange change) {
        ClusterMetadata view = change.view();
        if (view.featureLevel() >= FeatureLevel.BATCHES) {
            // Earlier releases cannot open a log with shared files, nor join at this level.
            store.shareFilesAbove(SHARED_FILES_ABOVE);
        }
        boolean isFirst = !hasSeenView.getAndSet(true);
        var lost = new ArrayList<StoredTopic>();
        for (String name : change.topics().orElseGet(ids::keySet)) {
            Long id = ids.get(name);
            if (id != null && new StoredTopic(name, id).isDeletedIn(view) && ids.remove(name, id)) {
                lost.add(new StoredTopic(name, id));
            }
        }
        lost.forEach(topic -> led.remove(topic.name()));
        if (!lost.isEmpty()) {
            removed.deleteTopics(lost);
        } else if (!isFirst
                && change.topics()
                        .map(names -> names.stream().anyMatch(name -> view.topic(name).isEmpty()))
                        .orElse(true)) {
            // One change may cover the whole life of a topic.
            removed.sweepLater();
        }
        reconcile(view, topicsIn(view, change).toList());
    }

    private static Stream<TopicMetadata> topicsIn(ClusterMetadata view, ViewChange change) {
        return change.topics()
                .map(names -> names.stream().flatMap(name -> view.topic(name).stream()))
                .orElseGet(() -> view.topics().values().stream());
    }

    /**
     * Cleans up after a writer that was opened while the segment ended or its topic was deleted.
     */
    void openedLate(StoredSegment segment, ClusterMetadata view) {
        if (segment.topic().isDeletedIn(view)) {
            replicas.close(segment);
            removed.deleteTopics(List.of(segment.topic()));
        } else {
            reconcile(view, segment.topic().knownIn(view).stream().toList());
        }
    }

    int ledCount() {
        return led.size();
    }

    private void reconcile(ClusterMetadata view, List<TopicMetadata> topics) {
        topics.forEach(topic -> reconcile(view, topic));
        replicas.recover(topics);
    }

    private void reconcile(ClusterMetadata view, TopicMetadata topic) {
        ids.merge(topic.name(), topic.id(), Math::max);
        if (topic.openSegment().filter(self::opened).isPresent()) {
            led.add(topic.name());
        } else {
            led.remove(topic.name());
        }
        for (SegmentMetadata known : topic.segments()) {
            if (known.leaderNode() == self.nodeId() && known.leaderStore().equals(self.storeId())) {
                reconcile(view, StoredSegment.of(topic, known.number()), known);
            }
        }
    }

    private void reconcile(ClusterMetadata view, StoredSegment segment, SegmentMetadata known) {
        if (known.state() == SegmentState.OPEN) {
            reconcileOpen(view, segment, known);
        } else if (known.isReplicated()) {
            // What this node has not sealed itself is sealed by the other replicas.
            store.setAside().sealedByOthers(segment, known, view);
            known.count().ifPresent(count -> store.writers().sealedByOthers(segment, count));
            replicas.close(segment);
        } else if (known.state() == SegmentState.SEALING) {
            rollover.startInBackground(segment);
        }
    }

    private void reconcileOpen(ClusterMetadata view, StoredSegment segment, SegmentMetadata known) {
        if (!self.opened(known)) {
            rollover.startInBackground(segment);
        } else if (store.writers().wasOpened(segment)) {
            if (store.writers().isStopped(segment)) {
                // In case the writer's own report was missed.
                rollover.start(segment);
            }
        } else if (known.holders(view).size() < known.ackQuorum()) {
            // Too many replicas have left the cluster for the first append to succeed.
            rollover.startInBackground(segment);
        }
    }
}
