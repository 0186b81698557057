package io.walrus.node.segment;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.SetAsideCopies;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.Ticker;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/**
 * Deletes this node's copies of segments that retention has removed, and the generations that
 * compaction has replaced, absorbed or abandoned. It acts when the metadata shows it, and at the
 * first look also on what changed while the node was down. A crash in the middle leaves copies that
 * the next start deletes. It spares the copies that are {@linkplain SetAsideCopies set aside}. Any
 * thread; nothing blocks.
 */
public final class RemovedSegments {

    private static final System.Logger LOG = System.getLogger(RemovedSegments.class.getName());

    private final SegmentStore store;
    private final Replicas replicas;
    private final Set<StoredSegment> deleting = ConcurrentHashMap.newKeySet();

    private final Sweeps sweeps;

    /** Obsolete copies that are set aside, which any change of their topic may end. */
    private final Set<StoredSegment> spared = ConcurrentHashMap.newKeySet();

    /** Each topic as of its last change. */
    private final Map<String, TopicMetadata> seen = new HashMap<>();

    private volatile ClusterMetadata last;

    public RemovedSegments(SegmentStore store, Replicas replicas, LongSupplier clockNanos) {
        this.store = store;
        this.replicas = replicas;
        this.sweeps = new Sweeps(this::deleteAllRemoved, clockNanos);
    }

    /**
     * Whether no later view can refer to this generation of a segment. An outdated view may miss
     * that, but never reports it wrongly. It is false for a deleted topic.
     */
    public static boolean isObsolete(StoredSegment segment, ClusterMetadata view) {
        return segment.topic()
                .knownIn(view)
                .filter(topic -> isObsolete(segment, topic))
                .isPresent();
    }

    private static boolean isObsolete(StoredSegment segment, TopicMetadata topic) {
        return topic.isRemoved(segment.number())
                || topic.isSuperseded(segment.number(), segment.generation());
    }

    /** Whether the pass that is running may still publish this generation of a segment. */
    public static boolean isPending(StoredSegment segment, ClusterMetadata view) {
        return segment.topic()
                .knownIn(view)
                .filter(topic -> topic.segment(segment.number()).isPresent())
                .flatMap(TopicMetadata::compaction)
                .filter(pass -> pass.isRunning() && pass.generation() == segment.generation())
                .isPresent();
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
            seen.keySet().retainAll(last.topics().keySet());
        }
        reconsiderSpared(change);
        boolean hasUnseenRemovals = false;
        for (String name : change.topics().orElseGet(last.topics()::keySet)) {
            TopicMetadata topic = last.topic(name).orElse(null);
            TopicMetadata before = topic == null ? seen.remove(name) : seen.put(name, topic);
            if (topic == null || !(topic.isRemoved(1) || topic.compaction().isPresent())) {
                continue;
            }
            if (before == null || before.id() != topic.id()) {
                hasUnseenRemovals = true;
            } else {
                deleteNewlyObsolete(before, topic);
            }
        }
        if (hasUnseenRemovals && isFirst) {
            sweeps.once();
        } else if (hasUnseenRemovals) {
            sweeps.begin();
        }
    }

    private void reconsiderSpared(ViewChange change) {
        for (StoredSegment segment : spared) {
            if (change.topics().map(names -> names.contains(segment.topic().name())).orElse(true)) {
                delete(segment, OptionalLong.empty());
            }
        }
    }

    /** No view names the outputs that a pass has abandoned, so those are left to the sweeps. */
    private void deleteNewlyObsolete(TopicMetadata before, TopicMetadata topic) {
        IntStream numbers =
                IntStream.concat(
                        before.segments().stream().mapToInt(SegmentMetadata::number),
                        IntStream.range(
                                before.lastSegment().number() + 1, topic.lastSegment().number()));
        List<StoredSegment> obsolete =
                numbers.mapToObj(number -> StoredSegment.of(before, number))
                        .filter(segment -> isObsolete(segment, topic))
                        .toList();
        for (StoredSegment segment : obsolete) {
            OptionalLong count =
                    before.segment(segment.number())
                            .map(SegmentMetadata::count)
                            .filter(OptionalLong::isPresent)
                            .orElseGet(() -> removedCount(topic, segment));
            delete(segment, count);
        }
        if (!obsolete.isEmpty() || !before.compaction().equals(topic.compaction())) {
            sweeps.extend();
        }
    }

    private CompletionStage<?> deleteAllRemoved() {
        return store.onWorker(store::segments)
                .thenAccept(
                        held -> {
                            ClusterMetadata view = last;
                            for (StoredSegment segment : held) {
                                if (isObsolete(segment, view)) {
                                    TopicMetadata topic =
                                            segment.topic().knownIn(view).orElseThrow();
                                    delete(segment, removedCount(topic, segment));
                                }
                            }
                        });
    }

    /**
     * The count decides the outcome of a former leader's appends in flight. After compaction, the
     * metadata has only the counts of parts, which differ from those of the seals.
     */
    private static OptionalLong removedCount(TopicMetadata topic, StoredSegment segment) {
        return topic.compaction().isPresent()
                ? OptionalLong.empty()
                : topic.removedCount(segment.number());
    }

    private void delete(StoredSegment segment, OptionalLong count) {
        if (store.setAside().keeps(segment, last)) {
            spared.add(segment);
            return;
        }
        spared.remove(segment);
        if (!deleting.add(segment)) {
            return;
        }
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
