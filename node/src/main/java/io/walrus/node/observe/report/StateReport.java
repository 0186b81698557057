package io.walrus.node.observe.report;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentPart;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.observe.TopicTiers;
import io.walrus.node.observe.status.LiveReplicas;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.protocol.TopicName;
import io.walrus.report.TopicState;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/** Builds the reply to STATE from the metadata of one partition. */
record StateReport(ClusterMetadata view, TopicMetadata topic) {

    /** Of a folded run that is further back than this many segments, only the total is listed. */
    static final int COUNTED_SEGMENTS_MAX = 100_000;

    /** The name is the one that the client asked for, which may stand for the whole topic. */
    TopicState build(String name, NodeStatus status) {
        TopicMetadata listed = topic.unmerged(one -> isRun(one) && !isFolded(one));
        return new StateReport(view, listed).build(name, status, this);
    }

    private TopicState build(String name, NodeStatus status, StateReport stored) {
        var live = new LiveReplicas(view, status);
        String compaction = TopicSettings.awaitsOptIn(topic.settings()) ? "awaits_opt_in" : "on";
        return new TopicState(
                name,
                topic.id(),
                topic.lastSegment().number(),
                topic.lastSegment().leaderNode(),
                topic.sealedEndOffset(),
                topic.openSegment()
                        .map(open -> status.readableCount(topic, open))
                        .orElse(OptionalLong.empty()),
                sealedCounts(),
                bySegment(
                        one -> one.compacted().isPresent() && !isRun(one), StateReport::compacted),
                stored.bySegment(this::isRun, SegmentMetadata::lastNumber),
                topic.transactions().isPresent(),
                topic.segmentLeaders(),
                bySegment(one -> true, one -> one.state().name().toLowerCase(Locale.ROOT)),
                bySegment(
                        one -> one.state() == SegmentState.SEALING && !one.isLost(view),
                        SegmentMetadata::leaderNode),
                numbers(one -> one.isLost(view)),
                numbers(SegmentMetadata::isGivenUp),
                topic.epoch(),
                topic.reads().word(),
                view.replicasOf(topic),
                bySegment(one -> true, one -> one.holders(view).stream().sorted().toList()),
                missingReplicas(live),
                view.retentionOf(topic).word(),
                view.limitsApplyTo(topic) ? "cluster" : "topic",
                topic.firstSegment().number(),
                topic.removedHoles(),
                removedCounts(),
                topic.partitions(),
                topic.partition(),
                topic.startOffset(),
                new TopicState.Start(topic.beginning().segment(), topic.beginning().offset()),
                topic.settings(),
                TopicSettings.isCompressionEnabled(topic.settings()) ? "on" : "off",
                TopicSettings.isCompacted(topic.settings()) ? compaction : "",
                TopicTiers.of(view, stored.topic),
                stored.numbers(one -> one.isUploaded() && !one.isOffloaded()),
                stored.numbers(SegmentMetadata::isOffloaded),
                topic.partitions() > 1 && !TopicName.hasPartition(name)
                        ? summaries(name)
                        : List.of());
    }

    private List<TopicState.Summary> summaries(String name) {
        return view.partitionsOf(name).stream()
                .map(partition -> new StateReport(view, partition).summary())
                .toList();
    }

    private TopicState.Summary summary() {
        return new TopicState.Summary(
                topic.partition(),
                topic.id(),
                topic.lastSegment().leaderNode(),
                topic.lastSegment().number(),
                topic.startOffset(),
                topic.sealedEndOffset(),
                numbers(one -> one.isLost(view)),
                numbers(SegmentMetadata::isGivenUp));
    }

    /** Clients compute with places, which still refer to the segments before any merge. */
    private Map<Integer, Long> sealedCounts() {
        var counts = new LinkedHashMap<Integer, Long>();
        NavigableSet<Integer> inUse = segmentsInUse();
        for (SegmentMetadata row : topic.segments()) {
            if (isAbridged(row, inUse)) {
                counts.put(row.number(), row.count().orElseThrow());
                continue;
            }
            for (SegmentPart part : topic.partsBetween(row.number(), row.lastNumber() + 1)) {
                part.count().ifPresent(count -> counts.put(part.number(), count));
            }
        }
        return counts;
    }

    /** Clients need the exact counts around these segments to compute sizes and lags. */
    private NavigableSet<Integer> segmentsInUse() {
        var numbers = new TreeSet<>(List.of(topic.beginning().segment(), topic.cursor().segment()));
        topic.namedCursors().values().forEach(place -> numbers.add(place.segment()));
        return numbers;
    }

    private boolean isAbridged(SegmentMetadata row, NavigableSet<Integer> inUse) {
        return isFolded(row)
                && isRun(row)
                && row.lastNumber() < topic.lastSegment().number() - COUNTED_SEGMENTS_MAX
                && inUse.subSet(row.number(), row.lastNumber() + 1).isEmpty();
    }

    /** An operator gives a lost segment up as a whole, so it is listed as it is stored. */
    private boolean isRun(SegmentMetadata row) {
        return row.isMergeOnly() && !row.isLost(view);
    }

    private static boolean isFolded(SegmentMetadata row) {
        return row.remote().filter(RemoteCopy::isManifest).isPresent();
    }

    private Map<Integer, Long> removedCounts() {
        var counts = new LinkedHashMap<Integer, Long>();
        int first = topic.firstSegment().number();
        for (int number = first - topic.removedCounts().size(); number < first; number++) {
            counts.put(number, topic.removedCount(number).orElseThrow());
        }
        return counts;
    }

    private Map<Integer, Integer> missingReplicas(LiveReplicas live) {
        Map<Integer, Integer> missing = bySegment(one -> true, one -> live.missing(topic, one));
        missing.values().removeIf(count -> count <= 0);
        return missing;
    }

    private static TopicState.Compacted compacted(SegmentMetadata segment) {
        return new TopicState.Compacted(
                segment.baseOffset().orElseThrow(),
                segment.endOffset().orElseThrow(),
                segment.records(),
                segment.compacted().orElseThrow().tombstones());
    }

    private List<Integer> numbers(Predicate<SegmentMetadata> filter) {
        return topic.segments().stream().filter(filter).map(SegmentMetadata::number).toList();
    }

    private <V> Map<Integer, V> bySegment(
            Predicate<SegmentMetadata> filter, Function<SegmentMetadata, V> value) {
        var values = new LinkedHashMap<Integer, V>();
        topic.segments().stream()
                .filter(filter)
                .forEach(one -> values.put(one.number(), value.apply(one)));
        return values;
    }
}
