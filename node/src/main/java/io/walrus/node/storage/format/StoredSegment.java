package io.walrus.node.storage.format;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.task.Stalls;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * A segment of one life of a topic.
 *
 * @param topic the topic it belongs to
 * @param number its number, from 1
 * @param generation 0 for the segment as it was written, or else the pass that compacted it
 * @param aside 0, or the number under which this node has moved its copy out of the cluster's reach
 */
public record StoredSegment(StoredTopic topic, int number, long generation, int aside) {

    public StoredSegment(StoredTopic topic, int number, long generation) {
        this(topic, number, generation, 0);
    }

    /** The segment as it was written. */
    public StoredSegment(StoredTopic topic, int number) {
        this(topic, number, 0);
    }

    /** The segment's current generation; 0 if the topic does not have that segment. */
    public static StoredSegment of(TopicMetadata topic, int number) {
        return new StoredSegment(
                StoredTopic.of(topic),
                number,
                topic.segment(number).map(SegmentMetadata::generation).orElse(0L));
    }

    public StoredSegment withGeneration(long other) {
        return new StoredSegment(topic, number, other, aside);
    }

    /** Empty if the view has no such topic. */
    public static Optional<StoredSegment> find(ClusterMetadata view, SegmentId segment) {
        return view.topic(segment.topic()).map(topic -> of(topic, segment.number()));
    }

    /** Empty unless the view has this generation of the segment, in this life of the topic. */
    public Optional<SegmentMetadata> knownIn(ClusterMetadata view) {
        TopicMetadata known = view.topics().get(topic.name());
        if (known == null || known.id() != topic.id() || aside > 0) {
            return Optional.empty();
        }
        Optional<SegmentMetadata> found = known.segment(number);
        return found.isPresent() && found.get().generation() == generation
                ? found
                : Optional.empty();
    }

    /** See {@link ClusterMetadata#identityOf}. */
    public long identityIn(ClusterMetadata view) {
        return view.identityOf(id(), topic.id(), generation);
    }

    /** Whether its topic is there and keeps it no more. */
    public boolean isRemovedIn(ClusterMetadata view) {
        return topic.isIn(view)
                && view.topic(topic.name()).filter(known -> known.isRemoved(number)).isPresent();
    }

    /** Whether that store of that node takes its entries, or has them. */
    public boolean isAt(int nodeId, String storeId, ClusterMetadata view) {
        return knownIn(view).filter(known -> known.isAt(nodeId, storeId)).isPresent();
    }

    /** Reports work on this segment to the node's record of stalls; see {@link Stalls#track}. */
    public Stalls.Work track(Stalls stalls, Stalls.Kind kind, BooleanSupplier isNeeded) {
        return stalls.track(kind, topic.name(), topic.id(), number, isNeeded);
    }

    /** What the metadata calls it. */
    public SegmentId id() {
        return new SegmentId(topic.name(), number);
    }

    @Override
    public String toString() {
        return "segment "
                + number
                + " of "
                + topic
                + (generation == 0 ? "" : " (generation " + generation + ")");
    }
}
