package io.walrus.node.segment.scrub;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.storage.ScrubStore;
import io.walrus.node.storage.ScrubStore.Rest;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.report.ScrubReport;
import java.util.Optional;

/**
 * How far one pass has come. It visits the topics by name and their segments by number. So that it
 * ends however fast the cluster grows, it leaves out the topics that are created after it starts,
 * and the segments that begin after it reaches their topic.
 *
 * <p>The names of the components are part of the {@link ScrubProgress saved form}.
 *
 * @param topicIdMax the metadata's version when the pass started
 */
record ScrubPass(
        long topicIdMax,
        Place place,
        long segments,
        long totalSegments,
        long bytes,
        long damagedSegments,
        String lastDamaged) {

    /** The segments from {@code segment} to {@code lastSegment} of this topic are still due. */
    record Place(String topic, int segment, int lastSegment, Rest rest) {}

    static ScrubPass start(ClusterMetadata view, LeaseHolder self) {
        long total =
                view.topics().values().stream()
                        .flatMap(topic -> topic.segments().stream())
                        .filter(segment -> covers(segment, self))
                        .count();
        return new ScrubPass(view.version(), new Place("", 0, 0, Rest.ALL), 0, total, 0, 0, "");
    }

    /** Whether the cluster counts on this node for entries of the segment. */
    static boolean covers(SegmentMetadata segment, LeaseHolder self) {
        return segment.isAt(self.nodeId(), self.storeId())
                && !segment.isSealedEmpty()
                && !segment.isGivenUp();
    }

    /** Returns the next place that the view has, or nothing if the pass is finished. */
    Optional<Place> next(ClusterMetadata view, LeaseHolder self) {
        for (TopicMetadata topic : view.topics().tailMap(place.topic()).values()) {
            if (topic.id() > topicIdMax) {
                continue;
            }
            boolean isBegun = topic.name().equals(place.topic());
            int last = isBegun ? place.lastSegment() : topic.lastSegment().number();
            Optional<SegmentMetadata> next = topic.segmentAfter(isBegun ? place.segment() - 1 : 0);
            while (next.isPresent() && next.get().number() <= last) {
                int number = next.get().number();
                if (covers(next.get(), self)) {
                    return Optional.of(new Place(topic.name(), number, last, place.rest()));
                }
                next = topic.segmentAfter(number);
            }
        }
        return Optional.empty();
    }

    /** Returns the pass after a piece at that place has been verified. */
    ScrubPass after(Place at, StoredSegment segment, ScrubStore.Piece piece) {
        Optional<Rest> rest = piece.rest();
        int finished = rest.isEmpty() ? 1 : 0;
        return new ScrubPass(
                topicIdMax,
                new Place(
                        at.topic(),
                        at.segment() + finished,
                        at.lastSegment(),
                        rest.orElse(Rest.ALL)),
                segments + finished,
                totalSegments,
                bytes + piece.bytes(),
                damagedSegments + (piece.isDamaged() ? 1 : 0),
                piece.isDamaged() ? segment.toString() : lastDamaged);
    }

    /** Returns the pass with one more finding, which a comparison of replicas has made. */
    ScrubPass withFinding(String segment) {
        return new ScrubPass(
                topicIdMax, place, segments, totalSegments, bytes, damagedSegments + 1, segment);
    }

    ScrubReport.Pass report(long ageMillis, boolean isFinished) {
        long total = isFinished ? segments : Math.max(segments, totalSegments);
        return new ScrubReport.Pass(
                ageMillis, segments, total, bytes, damagedSegments, lastDamaged);
    }
}
