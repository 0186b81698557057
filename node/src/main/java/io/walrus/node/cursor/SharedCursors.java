package io.walrus.node.cursor;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.replica.Replication;
import io.walrus.node.segment.Rollover;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.storage.WriteGate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The shared cursors of all topics on this node. A topic that is deleted and created again has a
 * new one.
 */
public final class SharedCursors implements Rollover.Cursors {

    private final MetadataService metadata;
    private final Replication replicas;
    private final WriteGate gate;
    private final SegmentReader reads;
    private final ReadRule nodeRule;
    private final Map<StoredTopic, SharedCursor> cursors = new ConcurrentHashMap<>();

    /** Cursors with entries given out beyond the stored position. */
    private final Set<StoredTopic> behind = ConcurrentHashMap.newKeySet();

    /** Frozen cursors. */
    private final Set<StoredTopic> frozen = ConcurrentHashMap.newKeySet();

    /**
     * @param nodeRule the read rule of topics that have none of their own
     */
    public SharedCursors(
            MetadataService metadata,
            Replication replicas,
            WriteGate gate,
            SegmentReader reads,
            ReadRule nodeRule) {
        this.nodeRule = nodeRule;
        this.metadata = metadata;
        this.replicas = replicas;
        this.gate = gate;
        this.reads = reads;
    }

    public SharedCursor of(StoredTopic topic) {
        return cursors.computeIfAbsent(
                topic,
                name ->
                        new SharedCursor(
                                entries(name),
                                entries(name, true),
                                () -> isAtLeastOnce(name),
                                () -> behind.add(name)));
    }

    private boolean isAtLeastOnce(StoredTopic topic) {
        ReadRule rule = known(topic).map(TopicMetadata::reads).orElse(ReadRule.AS_NODE);
        return (rule == ReadRule.AS_NODE ? nodeRule : rule) == ReadRule.AT_LEAST_ONCE;
    }

    /** Stores positions that are behind, and refuses readers of frozen cursors whose time is up. */
    public void settle() {
        for (StoredTopic topic : List.copyOf(behind)) {
            behind.remove(topic);
            Optional.ofNullable(cursors.get(topic)).ifPresent(SharedCursor::settle);
        }
        for (StoredTopic topic : frozen) {
            Optional.ofNullable(cursors.get(topic)).ifPresent(SharedCursor::refuseExpired);
        }
    }

    public TopicEntries entries(StoredTopic topic) {
        return entries(topic, false);
    }

    /**
     * @param asRecords whether entries are read as stored records instead of plain payloads
     */
    public TopicEntries entries(StoredTopic topic, boolean asRecords) {
        return new TopicEntries(
                topic.name(),
                () -> known(topic),
                () -> ownsCursor(topic),
                reads.of(topic, asRecords),
                new TopicCursor(topic));
    }

    /** Where the shared cursor stands; fails unless this node owns it. */
    public CompletionStage<CursorPosition> position(StoredTopic topic) {
        TopicEntries entries = entries(topic);
        return entries.cursor(entries.term());
    }

    /** Removes the cursors of deleted topics and answers their readers. */
    public void forgetDeleted(ClusterMetadata view) {
        for (StoredTopic topic : cursors.keySet()) {
            if (topic.isDeletedIn(view)) {
                thaw(topic.segment(Integer.MAX_VALUE));
                cursors.remove(topic);
            }
        }
    }

    @Override
    public CompletionStage<Void> freeze(StoredSegment segment) {
        frozen.add(segment.topic());
        return of(segment.topic()).freeze(segment.number());
    }

    @Override
    public void thaw(StoredSegment segment) {
        frozen.remove(segment.topic());
        SharedCursor cursor = cursors.get(segment.topic());
        if (cursor != null && !cursor.thaw(segment.number())) {
            frozen.add(segment.topic());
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
    private final class TopicCursor implements TopicEntries.CursorStore {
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
    }
}
