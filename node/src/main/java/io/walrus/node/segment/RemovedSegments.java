package io.walrus.node.segment;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.SetAsideCopies;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.Stages;
import io.walrus.node.task.Ticker;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Deletes this node's copies of deleted topics, the segments that retention has removed or that are
 * offloaded, and the generations that compaction has replaced, absorbed or abandoned. It acts when
 * the metadata shows it, and at the first look also on what changed while the node was down. A
 * crash in the middle leaves copies that the next start deletes. It spares the copies that are
 * {@linkplain SetAsideCopies set aside}. Any thread; nothing blocks.
 */
public final class RemovedSegments implements MaintainedPart {

    private final SegmentStore store;
    private final Replicas replicas;
    private final Deletions deletions;
    private final Sweeps sweeps;

    /** Obsolete copies that are set aside, which any change of their topic may end. */
    private final Set<StoredSegment> spared = ConcurrentHashMap.newKeySet();

    /** Each topic as of its last change. */
    private final Map<String, TopicMetadata> seen = new ConcurrentHashMap<>();

    private final AtomicLong seenSegments = new AtomicLong();

    private volatile ClusterMetadata last;

    public RemovedSegments(
            SegmentStore store, Replicas replicas, Deletions deletions, LongSupplier clockNanos) {
        this.store = store;
        this.replicas = replicas;
        this.deletions = deletions;
        this.sweeps = new Sweeps(this::sweep, this::streamsToSweep, clockNanos);
        deletions.whenFailed(sweeps::extend);
        deletions.unless(this::mayBeOnlyCopy);
    }

    /**
     * Whether no node needs to hold this generation of a segment any more. An outdated view may
     * miss that. It is final unless the object of an offloaded segment goes missing, and false for
     * a deleted topic.
     */
    public static boolean isObsolete(StoredSegment segment, ClusterMetadata view) {
        return segment.topic()
                .knownIn(view)
                .filter(topic -> isObsolete(segment, topic))
                .isPresent();
    }

    private static boolean isObsolete(StoredSegment segment, TopicMetadata topic) {
        return topic.isRemoved(segment.number())
                || topic.isSuperseded(segment.number(), segment.generation())
                || topic.segment(segment.number())
                        .filter(known -> known.isOffloaded() && known.isUploaded())
                        .isPresent();
    }

    /** An object can go missing while the deletion of the local copy is waiting. */
    private boolean mayBeOnlyCopy(StoredSegment segment) {
        ClusterMetadata view = last;
        return view != null
                && segment.knownIn(view).flatMap(SegmentMetadata::remote).isPresent()
                && !isObsolete(segment, view);
    }

    /** Whether copies can be obsolete although retention has removed nothing. */
    private boolean hasReplacedAny(TopicMetadata topic) {
        return topic.compaction().isPresent()
                || (last.tiering().isPresent()
                        && topic.segments().stream().anyMatch(SegmentMetadata::isOffloaded));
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
    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.MONITOR, sweeps.ticker());
    }

    @Override
    public void stop() {
        deletions.stop();
    }

    /** Looks at the topics that have changed only. */
    public synchronized void onChange(ViewChange change) {
        boolean isFirst = last == null;
        if (isFirst || change.view().version() >= last.version()) {
            last = change.view();
        }
        if (change.topics().isEmpty()) {
            seen.keySet().retainAll(last.topics().keySet());
            seenSegments.set(seen.values().stream().mapToLong(RemovedSegments::sizeOf).sum());
        }
        reconsiderSpared(change);
        store.setAside().expired(last).forEach(deletions::add);
        boolean hasUnseenRemovals = false;
        for (String name : change.topics().orElseGet(last.topics()::keySet)) {
            TopicMetadata topic = last.topic(name).orElse(null);
            TopicMetadata before = topic == null ? seen.remove(name) : seen.put(name, topic);
            seenSegments.addAndGet(sizeOf(topic) - sizeOf(before));
            hasUnseenRemovals |= before != null && !StoredTopic.of(before).isIn(last);
            if (topic != null && !isFirst) {
                deletions.created(segmentsSince(before, topic));
            }
            if (topic == null || !(topic.isRemoved(1) || hasReplacedAny(topic))) {
                continue;
            }
            if (before == null || before.id() != topic.id()) {
                hasUnseenRemovals = true;
            } else {
                deleteNewlyObsolete(before, topic);
            }
        }
        if (isFirst) {
            sweeps.once();
        } else if (hasUnseenRemovals) {
            sweeps.begin();
        }
    }

    private static int sizeOf(@Nullable TopicMetadata topic) {
        return topic == null ? 0 : topic.segments().size();
    }

    private static int segmentsSince(@Nullable TopicMetadata before, TopicMetadata topic) {
        return before == null || before.id() != topic.id()
                ? sizeOf(topic)
                : topic.lastSegment().number() - before.lastSegment().number();
    }

    /**
     * Deletes the data of deleted topics. Call it before {@link #onChange} forgets their segments.
     */
    void deleteTopics(List<StoredTopic> topics) {
        for (StoredTopic topic : topics) {
            TopicMetadata known = seen.get(topic.name());
            if (known != null && known.id() == topic.id()) {
                for (SegmentMetadata segment : known.segments()) {
                    stopAndQueue(StoredSegment.of(known, segment.number()), OptionalLong.empty());
                }
            }
        }
        stopAndQueue(topics);
        sweeps.extend();
    }

    /** Searches later for data that no view on this node has named. */
    void sweepLater() {
        sweeps.extend();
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
        if (!hasReplacedAny(topic) && !topic.isRemoved(before.firstSegment().number())) {
            return;
        }
        IntStream numbers =
                IntStream.concat(
                        before.segments().stream().mapToInt(SegmentMetadata::number),
                        IntStream.range(
                                before.lastSegment().number() + 1, topic.lastSegment().number()));
        List<StoredSegment> obsolete =
                numbers.mapToObj(number -> StoredSegment.of(before, number))
                        .filter(segment -> !isObsolete(segment, before))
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

    private CompletionStage<?> sweep() {
        return store.onWorker(
                () -> {
                    deleteLeftovers();
                    return null;
                });
    }

    private void deleteLeftovers() {
        Set<StoredSegment> segments = store.segments();
        Set<StoredTopic> topics = store.topics();
        // A view from before the listing could mistake a restore's data for a deleted topic.
        ClusterMetadata view = last;
        if (view == null) {
            return;
        }
        for (StoredSegment segment : segments) {
            if (isObsolete(segment, view)) {
                delete(segment, removedCount(segment.topic().knownIn(view).orElseThrow(), segment));
            } else if (segment.topic().isDeletedIn(view)) {
                stopAndQueue(segment, OptionalLong.empty());
            }
        }
        stopAndQueue(topics.stream().filter(topic -> topic.isDeletedIn(view)).toList());
        store.setAside().expired(view).forEach(deletions::add);
    }

    private long streamsToSweep() {
        return deletions.isUrgent() ? 0 : seenSegments.get() + deletions.backlog();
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
        stopAndQueue(segment, count);
    }

    /** The appends in flight get their outcome now, however long the files have to wait. */
    private void stopAndQueue(StoredSegment segment, OptionalLong count) {
        Stages.onComplete(
                store.writers().remove(segment, count),
                (stopped, failure) -> {
                    replicas.close(segment);
                    deletions.add(segment);
                });
    }

    private void stopAndQueue(List<StoredTopic> topics) {
        Stages.onComplete(
                store.writers().abandon(Set.copyOf(topics)::contains),
                (stopped, failure) -> topics.forEach(deletions::add));
    }
}
