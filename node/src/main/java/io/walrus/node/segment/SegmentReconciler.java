package io.walrus.node.segment;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.storage.DurableQuorum;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.task.Stalls;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Brings the store of this node in line with the metadata: opens a writer for each segment that
 * this node was made leader of, and rolls over those that it led before a restart.
 *
 * <p>A restarted leader never writes to an old segment again: the segment is sealed at its
 * recovered count and the next one begins. The same happens to a segment that was taken from this
 * node while it did not answer. Where a segment has other replicas, these find its count together.
 * Data of deleted topics is removed.
 */
public final class SegmentReconciler {

    private static final System.Logger LOG = System.getLogger(SegmentReconciler.class.getName());

    private final LeaseHolder self;
    private final SegmentStore store;
    private final Rollover rollover;
    private final Replicas replicas;
    private final Consumer<String> topicChanged;
    private final Stalls stalls;
    private final Set<StoredSegment> opened = ConcurrentHashMap.newKeySet();
    private final Set<String> failed = ConcurrentHashMap.newKeySet();
    private final Set<StoredTopic> dropping = ConcurrentHashMap.newKeySet();
    private final AtomicReference<ClusterMetadata> last = new AtomicReference<>();

    public SegmentReconciler(
            LeaseHolder self,
            SegmentStore store,
            Rollover rollover,
            Replicas replicas,
            Consumer<String> topicChanged,
            Stalls stalls) {
        this.stalls = stalls;
        this.self = self;
        this.store = store;
        this.rollover = rollover;
        this.replicas = replicas;
        this.topicChanged = topicChanged;
    }

    /**
     * @return whether topics may have been deleted since the last change
     */
    public boolean onChange(ViewChange change) {
        ClusterMetadata view = change.view();
        boolean hasLostOne = hasLostOne(last.getAndSet(view), change);
        if (hasLostOne) {
            dropDeletedNow(view);
        }
        List<String> again = List.copyOf(failed);
        again.forEach(failed::remove);
        change.topics()
                .ifPresentOrElse(
                        names ->
                                Stream.concat(names.stream(), again.stream())
                                        .flatMap(name -> view.topic(name).stream())
                                        .forEach(topic -> take(view, topic)),
                        () -> view.topics().values().forEach(topic -> take(view, topic)));
        return hasLostOne;
    }

    /**
     * Whether the change may have deleted a topic. True for the first change, since topics may have
     * been deleted while this node was down.
     */
    private static boolean hasLostOne(ClusterMetadata before, ViewChange change) {
        if (before == null) {
            return true;
        }
        Stream<TopicMetadata> known =
                change.topics()
                        .map(names -> names.stream().flatMap(name -> before.topic(name).stream()))
                        .orElseGet(() -> before.topics().values().stream());
        return known.anyMatch(topic -> !StoredTopic.of(topic).isIn(change.view()));
    }

    private void take(ClusterMetadata view, TopicMetadata topic) {
        for (SegmentMetadata segment : topic.segments()) {
            if (segment.leaderNode() != self.nodeId()
                    || !segment.leaderStore().equals(self.storeId())) {
                continue;
            }
            if (segment.state() != SegmentState.SEALED) {
                take(view, topic, segment);
            } else if (segment.isReplicated()) {
                giveUp(StoredSegment.of(topic, segment.number()), segment.count().getAsLong());
            }
        }
        replicas.recover(topic);
    }

    /** What this node had not sealed itself was sealed by the other replicas. */
    private void giveUp(StoredSegment segment, long count) {
        if (store.isWritable(segment)) {
            store.sealedByOthers(segment, count);
        }
        replicas.close(segment);
    }

    /**
     * Removes the data of deleted topics. The monitor calls it again, since a request in flight may
     * have created a stream anew.
     */
    public void dropDeletedNow(ClusterMetadata view) {
        opened.removeIf(segment -> segment.topic().isDeletedIn(view) || segment.isRemovedIn(view));
        for (StoredTopic topic : store.topics()) {
            if (topic.isDeletedIn(view) && dropping.add(topic)) {
                store.deleteTopic(topic).whenComplete((done, failure) -> dropped(topic, failure));
            }
        }
    }

    /** Rolls over the open segments whose writers have stopped, in case that was missed. */
    public void rollOverStopped(ClusterMetadata view) {
        for (TopicMetadata topic : view.topics().values()) {
            topic.openSegment()
                    .filter(open -> open.leaderNode() == self.nodeId())
                    .map(open -> StoredSegment.of(topic, open.number()))
                    .filter(store::isStopped)
                    .ifPresent(rollover::start);
        }
    }

    /** A failed removal is retried with the next change. */
    private void dropped(StoredTopic topic, Throwable failure) {
        dropping.remove(topic);
        if (failure != null) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "could not remove the data of the deleted topic {0} yet: {1}",
                    topic,
                    Refusals.of(failure).message());
            last.set(null);
        }
    }

    /**
     * Opens the writer of an open segment once. A segment that is being sealed is rolled over,
     * which joins a rollover in progress.
     */
    private void take(ClusterMetadata view, TopicMetadata topic, SegmentMetadata open) {
        StoredSegment segment = StoredSegment.of(topic, open.number());
        if (open.state() == SegmentState.SEALING) {
            if (open.isReplicated()) {
                replicas.close(segment);
            } else {
                rollover.start(segment);
            }
            return;
        }
        if (!opened.add(segment)) {
            return;
        }
        if (!self.opened(open)) {
            rollover.start(segment);
            return;
        }
        var quorum = DurableQuorum.of(self.nodeId(), open.replicas(), open.ackQuorum());
        store.openSegment(segment, open.epoch(), quorum, replicas.open(segment, open, quorum))
                .whenComplete(
                        (done, failure) -> {
                            if (failure != null) {
                                retryLater(segment, failure);
                            }
                            topicChanged.accept(topic.name());
                        });
    }

    /** Opening is retried with the next change of any topic, or by the monitor. */
    private void retryLater(StoredSegment segment, Throwable failure) {
        // The next attempt has its own quorum, to which the replicas must report.
        replicas.close(segment);
        opened.remove(segment);
        failed.add(segment.topic().name());
        segment.track(stalls, Stalls.Kind.ROLLOVER, () -> isUnopened(segment))
                .failed("this node cannot open the segment: " + Refusals.of(failure).message());
    }

    private boolean isUnopened(StoredSegment segment) {
        ClusterMetadata view = last.get();
        return !store.isWritable(segment)
                && (view == null
                        || segment.knownIn(view)
                                .filter(known -> known.state() == SegmentState.OPEN)
                                .isPresent());
    }
}
