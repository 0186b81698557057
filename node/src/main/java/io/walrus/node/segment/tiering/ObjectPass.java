package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.report.ScrubReport;
import java.util.Optional;

/**
 * How far a scrub of the object store has come. Like the scrub of a disk, it leaves out later
 * topics and segments. Its place is the number that a segment had before any fold, so it stays
 * valid when segments are folded or unfolded. Pure; the names of the components are part of the
 * saved form.
 *
 * @param topicIdMax the metadata's version when the pass started
 */
public record ObjectPass(long topicIdMax, Place place, Sample sample, ScrubReport.Store findings) {

    /** The segments from {@code segment} to {@code lastSegment} of this topic are still due. */
    public record Place(String topic, int segment, int lastSegment) {}

    /**
     * The objects that a pass reads in full, which are those whose keys hash into a range of a
     * ring. The next pass takes the following range, so new objects cannot keep old ones from their
     * turn.
     */
    public record Sample(long from, long length, long budgetBytes) {
        private static final long RING = 1L << 32;

        /** Each object costs this much more than its size, which limits the number of requests. */
        private static final long OBJECT_BYTES = 4 << 20;

        /** A partial sample aims at half of the budget, because its size varies. */
        static Sample of(long from, double totalBytes, long budgetBytes) {
            double share =
                    totalBytes <= (double) budgetBytes ? 1 : (double) budgetBytes / totalBytes / 2;
            return new Sample(
                    Math.floorMod(from, RING),
                    (long) Math.ceil(share * (double) RING),
                    budgetBytes);
        }

        boolean has(String key) {
            return Math.floorMod(scatter(key.hashCode()) - from, RING) < length;
        }

        private static long scatter(long number) {
            return (number * 0x9e3779b97f4a7c15L) >>> 32;
        }
    }

    /** A segment with a copy, and the place at which the pass reaches it. */
    record Target(Place place, SegmentMetadata row) {
        RemoteCopy copy() {
            return row.remote().orElseThrow();
        }

        @Override
        public String toString() {
            return "segment %d of %s".formatted(place.segment(), place.topic());
        }
    }

    /** Without a previous pass, the seed keeps a node from reading the same sample each time. */
    static ObjectPass start(
            ClusterMetadata view, Optional<ObjectPass> previous, long seed, long budgetBytes) {
        long totalBytes =
                view.topics().values().stream()
                        .flatMap(topic -> topic.segments().stream())
                        .flatMap(row -> row.remote().map(copy -> costOf(row, copy)).stream())
                        .reduce(0L, Long::sum);
        long from =
                previous.map(pass -> pass.sample.from() + pass.sample.length())
                        .orElse(Sample.scatter(seed));
        return new ObjectPass(
                view.version(),
                new Place("", 0, 0),
                Sample.of(from, (double) totalBytes, budgetBytes),
                new ScrubReport.Store(true, 0, 0, 0, 0, "", 0, Optional.empty()));
    }

    private static long costOf(SegmentMetadata row, RemoteCopy copy) {
        return copy.bytes() + Sample.OBJECT_BYTES * (copy.isManifest() ? row.parts().size() : 1);
    }

    boolean isRunning() {
        return findings.isRunning();
    }

    boolean readsInFull(RemoteCopy object) {
        return sample.has(object.key())
                && findings.bytes() + findings.readObjects() * Sample.OBJECT_BYTES
                        < sample.budgetBytes();
    }

    /** Returns nothing if the pass has reached its end. */
    Optional<Target> next(ClusterMetadata view) {
        for (TopicMetadata topic : view.topics().tailMap(place.topic()).values()) {
            Place from =
                    topic.name().equals(place.topic())
                            ? place
                            : new Place(topic.name(), 0, topic.lastSegment().number());
            Optional<Target> found =
                    topic.id() > topicIdMax ? Optional.empty() : firstIn(topic, from);
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    private static Optional<Target> firstIn(TopicMetadata topic, Place from) {
        SegmentMetadata row = topic.segmentBefore(from.segment() + 1).orElse(topic.firstSegment());
        while (row != null && row.number() <= from.lastSegment()) {
            if (row.remote().isPresent()
                    && !row.isGivenUp()
                    && row.lastNumber() >= from.segment()) {
                int number = Math.max(from.segment(), row.number());
                return Optional.of(
                        new Target(new Place(from.topic(), number, from.lastSegment()), row));
            }
            row = topic.segmentAfter(row.number()).orElse(null);
        }
        return Optional.empty();
    }

    /**
     * Counts one object.
     *
     * @param readBytes 0 unless it was read in full
     * @param damaged its description if it is missing or damaged
     */
    ObjectPass checked(long readBytes, Optional<String> damaged) {
        return with(
                new ScrubReport.Store(
                        true,
                        findings.objects() + 1,
                        findings.readObjects() + (readBytes > 0 ? 1 : 0),
                        findings.bytes() + readBytes,
                        findings.damagedObjects() + (damaged.isPresent() ? 1 : 0),
                        damaged.orElse(findings.lastDamaged()),
                        findings.skippedObjects(),
                        findings.problem()));
    }

    ObjectPass skipped(String cause) {
        return with(true, findings.skippedObjects() + 1, Optional.of(cause));
    }

    ObjectPass delayed(String cause) {
        return with(true, findings.skippedObjects(), Optional.of(cause));
    }

    ObjectPass finished() {
        return with(false, findings.skippedObjects(), findings.problem());
    }

    ObjectPass continuedAt(Target target, int segment) {
        var next = new Place(target.place().topic(), segment, target.place().lastSegment());
        return new ObjectPass(topicIdMax, next, sample, findings);
    }

    private ObjectPass with(boolean isRunning, long skipped, Optional<String> problem) {
        return with(
                new ScrubReport.Store(
                        isRunning,
                        findings.objects(),
                        findings.readObjects(),
                        findings.bytes(),
                        findings.damagedObjects(),
                        findings.lastDamaged(),
                        skipped,
                        problem));
    }

    private ObjectPass with(ScrubReport.Store changed) {
        return new ObjectPass(topicIdMax, place, sample, changed);
    }
}
