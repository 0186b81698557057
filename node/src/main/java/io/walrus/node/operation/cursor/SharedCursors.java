package io.walrus.node.operation.cursor;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.segment.Rollover;
import io.walrus.node.segment.read.TopicReads;
import io.walrus.node.segment.replica.Replication;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.write.WriteGate;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.PendingSets;
import io.walrus.node.task.Ticker;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The shared cursors of all topics on this node. A topic that is deleted and created again has a
 * new one.
 */
public final class SharedCursors implements Rollover.Cursors, MaintainedPart {

    /** The cursor of the latest topic that had a name. */
    private record Held(StoredTopic topic, SharedCursor cursor) {}

    private final MetadataService metadata;
    private final Replication replicas;
    private final WriteGate gate;
    private final TopicReads reads;
    private final ReadRule nodeRule;
    private final Map<String, Held> cursors = new ConcurrentHashMap<>();
    private final Ticker ticker = new Ticker(this::settle);

    /** Cursors with entries given out beyond the stored position. */
    private final Set<StoredTopic> behind = ConcurrentHashMap.newKeySet();

    /** Frozen cursors. */
    private final Set<StoredTopic> frozen = ConcurrentHashMap.newKeySet();

    /** For each node, its latest run that has announced a stop. */
    private final Map<Integer, NodeMetadata> stopping = new ConcurrentHashMap<>();

    /**
     * @param nodeRule the read rule of topics that have none of their own
     */
    public SharedCursors(
            MetadataService metadata,
            Replication replicas,
            WriteGate gate,
            TopicReads reads,
            ReadRule nodeRule) {
        this.nodeRule = nodeRule;
        this.metadata = metadata;
        this.replicas = replicas;
        this.gate = gate;
        this.reads = reads;
    }

    /** Runs while a cursor is frozen, or ahead of its stored position. */
    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers.accept(Period.FAST, ticker);
    }

    public SharedCursor of(StoredTopic topic) {
        SharedCursor cursor = find(topic);
        return cursor == null ? create(topic) : cursor;
    }

    private @Nullable SharedCursor find(StoredTopic topic) {
        Held held = cursors.get(topic.name());
        return held != null && held.topic().id() == topic.id() ? held.cursor() : null;
    }

    /** The cursor of a deleted topic is not kept, and refuses all of its readers. */
    private SharedCursor create(StoredTopic topic) {
        var made =
                new Held(
                        topic,
                        new SharedCursor(
                                sourceOf(topic),
                                () -> isAtLeastOnce(topic),
                                () -> watch(behind, topic)));
        Held other;
        while ((other = cursors.putIfAbsent(topic.name(), made)) != null) {
            if (other.topic().id() >= topic.id()) {
                return (other.topic().equals(topic) ? other : made).cursor();
            }
            forget(other);
        }
        // The deletion may have been reported before the cursor existed.
        forgetIfDeleted(made, metadata.view());
        return made.cursor();
    }

    private void watch(Set<StoredTopic> pending, StoredTopic topic) {
        pending.add(topic);
        ticker.request();
    }

    private boolean isAtLeastOnce(StoredTopic topic) {
        ReadRule rule = known(topic).map(TopicMetadata::reads).orElse(ReadRule.AS_NODE);
        return (rule == ReadRule.AS_NODE ? nodeRule : rule) == ReadRule.AT_LEAST_ONCE;
    }

    /**
     * Notes that a run of a node, which may be this one, is about to stop. From now on, the cursors
     * that need it give out no entries. Completes when they have ended their current steps and have
     * tried to store their positions.
     */
    public CompletionStage<Void> quiesce(int node, long boot) {
        metadata.view()
                .node(node)
                .filter(run -> run.boot() == boot)
                .ifPresent(run -> stopping.put(node, run));
        return CompletableFuture.allOf(
                cursors.values().stream()
                        .filter(held -> needsStoppingNode(held.topic()))
                        .map(held -> awaitStored(held.cursor()))
                        .toArray(CompletableFuture<?>[]::new));
    }

    /** A cursor stores its position before any move, even one that changes nothing. */
    private static CompletableFuture<?> awaitStored(SharedCursor cursor) {
        cursor.refuseExpired();
        return cursor.move(() -> CompletableFuture.completedStage(true))
                .exceptionally(frozen -> false)
                .toCompletableFuture();
    }

    /** Whether a node has announced its stop, and has not started since. */
    public boolean isStopping(int node) {
        NodeMetadata run = stopping.get(node);
        return run != null && metadata.view().node(node).filter(run::equals).isPresent();
    }

    private boolean needsStoppingNode(StoredTopic topic) {
        return !stopping.isEmpty()
                && known(topic)
                        .map(TopicMetadata::lastSegment)
                        .filter(this::needsStoppingNode)
                        .isPresent();
    }

    private boolean needsStoppingNode(SegmentMetadata open) {
        long staying =
                open.replicas().stream()
                        .filter(node -> !isStopping(node) && !replicas.isDown(node))
                        .count();
        return isStopping(open.leaderNode())
                || (staying < open.ackQuorum()
                        && open.replicas().stream().anyMatch(this::isStopping));
    }

    /** Stores positions that are behind, and refuses readers of frozen cursors whose time is up. */
    private boolean settle() {
        for (StoredTopic topic : PendingSets.takeAll(behind)) {
            Optional.ofNullable(find(topic)).ifPresent(SharedCursor::settle);
        }
        for (StoredTopic topic : frozen) {
            Optional.ofNullable(find(topic))
                    .ifPresentOrElse(SharedCursor::refuseExpired, () -> frozen.remove(topic));
        }
        return !frozen.isEmpty();
    }

    /**
     * Moves the topic's recovery to the front of the queue, if its readers have to wait for one.
     */
    public void hurryRecovery(TopicMetadata topic) {
        if (CursorSource.firstUncounted(topic).isPresent()) {
            replicas.hurry(topic.name());
        }
    }

    private CursorSource sourceOf(StoredTopic topic) {
        return new CursorSource(
                topic,
                metadata::view,
                () -> ownsCursor(topic),
                reads::collect,
                new TopicCursor(topic));
    }

    /** Where the shared cursor stands; fails unless this node owns it. */
    public CompletionStage<CursorPosition> position(StoredTopic topic) {
        CursorSource source = sourceOf(topic);
        return source.cursor(source.term());
    }

    /** Removes the cursors of deleted topics and answers their readers. */
    @Override
    public void onChange(ViewChange change) {
        for (String name : change.topics().orElseGet(cursors::keySet)) {
            Held held = cursors.get(name);
            if (held != null) {
                forgetIfDeleted(held, change.view());
            }
        }
    }

    private void forgetIfDeleted(Held held, ClusterMetadata view) {
        if (held.topic().isDeletedIn(view)) {
            forget(held);
        }
    }

    private void forget(Held held) {
        cursors.remove(held.topic().name(), held);
        held.cursor().thaw(Integer.MAX_VALUE);
    }

    @Override
    public CompletionStage<Void> freeze(StoredSegment segment) {
        SharedCursor cursor = of(segment.topic());
        watch(frozen, segment.topic());
        return cursor.freeze(segment.number());
    }

    @Override
    public void thaw(StoredSegment segment) {
        frozen.remove(segment.topic());
        SharedCursor cursor = find(segment.topic());
        if (cursor != null && !cursor.thaw(segment.number())) {
            watch(frozen, segment.topic());
        }
    }

    private Optional<TopicMetadata> known(StoredTopic topic) {
        return topic.knownIn(metadata.view());
    }

    private boolean ownsCursor(StoredTopic topic) {
        return known(topic)
                .map(TopicMetadata::lastSegment)
                .filter(last -> last.state() == SegmentState.OPEN)
                .map(
                        last ->
                                gate.mayWrite(
                                        new SegmentId(topic.name(), last.number()), last.epoch()))
                .orElse(false);
    }

    /** The stored position of a topic's shared cursor. */
    private final class TopicCursor implements CursorSource.CursorStore {
        private final StoredTopic topic;

        TopicCursor(StoredTopic topic) {
            this.topic = topic;
        }

        @Override
        public CompletionStage<CursorPosition> place(int term) {
            return replicas.cursor(topic, term);
        }

        @Override
        public CompletionStage<Void> move(int term, CursorPosition place) {
            return replicas.moveCursor(topic, term, place);
        }

        @Override
        public boolean isStopping() {
            return needsStoppingNode(topic);
        }
    }
}
