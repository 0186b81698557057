package io.walrus.metadata;

import io.walrus.metadata.MetadataCommand.FoundCluster;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.MetadataCommand.RemoveSegments;
import io.walrus.metadata.MetadataCommand.RollOver;
import io.walrus.metadata.TieringCommand.BeginUpload;
import io.walrus.metadata.TieringCommand.PublishUpload;
import io.walrus.metadata.TieringCommand.UseObjectStore;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/** The metadata of three nodes with an object store, and the commands that tests apply to it. */
final class TieredState {
    static final SegmentSize SIZE = new SegmentSize(7, 700, 1_000, 2_000);

    ClusterMetadata view = ClusterMetadata.EMPTY;

    TieredState() {
        apply(new FoundCluster("c", 1, 1));
        apply(
                join(1, "s1"),
                join(2, "s2"),
                join(3, "s3"),
                new UseObjectStore("/store", "o"),
                create());
    }

    void apply(MetadataCommand... commands) {
        for (MetadataCommand command : commands) {
            view = GoldenCommands.applied(view, command);
        }
    }

    Tiering tiering() {
        return view.tiering().orElseThrow();
    }

    TopicMetadata topic(String name) {
        return view.topic(name).orElseThrow();
    }

    SegmentMetadata row(SegmentId id) {
        return view.segment(id).orElseThrow();
    }

    MetadataCommand join(int id, String store) {
        return new RegisterNode(
                new NodeMetadata(id, "h:" + id, "h", 8080, store, 1),
                view.node(id).map(NodeMetadata::storeId).orElse(""));
    }

    /** Creates the topic {@code a}, with partitions on nodes 1 and 3. */
    static MetadataCommand create() {
        return new PartitionCommand.CreatePartitionedTopic(
                "a",
                List.of(Placement.single(1), Placement.single(3)),
                0,
                Optional.empty(),
                new TreeMap<>(Map.of(TopicSettings.REMOTE_STORAGE, "true")));
    }

    MetadataCommand roll(String name, int next) {
        SegmentMetadata open = topic(name).lastSegment();
        return new RollOver(
                new SegmentId(name, open.number()),
                open.epoch(),
                open.leaderStore(),
                SIZE.entries(),
                CursorPosition.START,
                Placement.single(next));
    }

    MetadataCommand begin(SegmentId id, String key) {
        return new BeginUpload(
                key, new Tiering.Upload(1, 1, id, topic(id.topic()).id(), row(id).generation()));
    }

    static MetadataCommand publish(SegmentId id, String key) {
        return new PublishUpload(id, RemoteCopy.of(key, 300, 40, 7, 2_000), SIZE);
    }

    MetadataCommand set(String name, String value) {
        return new PartitionCommand.ChangeSettings(
                "a", topic("a").id(), new TreeMap<>(Map.of(name, value)), new TreeSet<>());
    }

    RemoveSegments removeBefore(SegmentId id) {
        return new RemoveSegments(
                id.topic(), topic(id.topic()).id(), id.number(), RetentionRule.EVERYTHING);
    }

    /** Begins a pass, and returns the command that rewrites one sealed segment. */
    MetadataCommand merge(SegmentId id) {
        TopicMetadata topic = topic(id.topic());
        long generation = topic.compaction().map(CompactionState::generation).orElse(0L) + 1;
        apply(new CompactionCommand.BeginCompaction(topic.name(), topic.id(), generation));
        return new CompactionCommand.PublishCompacted(
                topic.name(),
                topic.id(),
                List.of(CompactionCommand.Input.of(row(id))),
                List.of(replica(3)),
                new Compacted(generation, row(id).records(), 0, row(id).parts(), true),
                SIZE);
    }

    Replica replica(int node) {
        return new Replica(node, view.node(node).map(NodeMetadata::storeId).orElse("gone"));
    }
}
