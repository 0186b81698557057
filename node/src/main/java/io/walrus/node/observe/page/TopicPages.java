package io.walrus.node.observe.page;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Delegation;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.observe.TopicTiers;
import io.walrus.node.observe.page.Listing.Page;
import io.walrus.node.observe.report.TopicReports;
import io.walrus.node.observe.status.LiveReplicas;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.observe.status.ReaderLags;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.ReadableEntries;
import io.walrus.report.PartitionStatus;
import io.walrus.report.ReportJson;
import io.walrus.report.ReportJson.Inline;
import io.walrus.report.TopicState.Tiers;
import io.walrus.report.Usage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The topics, partitions and cursors of the whole cluster, one page at a time. An instance serves
 * one request. Call it on a worker thread, because a list looks at every topic's metadata.
 */
public final class TopicPages {

    /** A named cursor, or the shared cursor if it has no place in the metadata. */
    private record Cursor(TopicMetadata partition, String name, Optional<CursorPosition> place) {}

    /** A topic, as {@link TopicReports} describes it, with what its partitions add up to. */
    public record Summary(
            Record topic,
            Optional<Settings> settings,
            long groups,
            long kafkaGroups,
            String retention,
            int replicas,
            long missingReplicas,
            @ReportJson.Key("isCompacted") boolean isCompacted,
            Totals totals,
            Optional<Tiers> tiers) {}

    record Settings(
            long id,
            String reads,
            boolean hasOwnRetention,
            Map<String, String> settings,
            boolean awaitsOptIn,
            @ReportJson.Key("isCompressed") boolean isCompressed)
            implements Inline {}

    record Totals(
            long entries, boolean isComplete, Optional<Long> bytes, Optional<Long> storedBytes)
            implements Inline {}

    record PartitionName(String topic, int partition, int partitions) implements Inline {
        static PartitionName of(TopicMetadata one) {
            return new PartitionName(one.topicName(), one.partition(), one.partitions());
        }
    }

    record PartitionRow(
            PartitionName name,
            int leader,
            List<Integer> replicas,
            int segmentCount,
            long missingReplicas,
            long start,
            Optional<Long> end,
            Totals totals) {}

    record CursorRow(
            PartitionName name,
            String cursor,
            Optional<Long> offset,
            Optional<Long> end,
            Optional<Long> lag) {}

    private final NodeStatus status;
    private final ClusterMetadata view;
    private final ClusterQuery query;
    private final TopicReports reports;

    /** The cursors of a partition share one request for its end. One thread uses it at a time. */
    private final Map<String, CompletionStage<Optional<ReadableEntries>>> readable =
            new HashMap<>();

    /** The topics of a page share one list of the Kafka groups. */
    private @Nullable CompletionStage<Map<String, Long>> kafkaGroupCounts;

    TopicPages(NodeStatus status, ClusterQuery query) {
        this.status = status;
        this.view = status.view();
        this.query = query;
        this.reports = new TopicReports(status);
    }

    /** Lists the topics by name. */
    public CompletionStage<Page<Summary>> topics(Listing listing) {
        return listing.fetch(
                query,
                visibleTopics().toList(),
                TopicMetadata::name,
                (topic, max) -> summary(topic, reports.brief(topic), Optional.empty(), max));
    }

    private Stream<TopicMetadata> visibleTopics() {
        return ClientTopics.of(view).filter(topic -> query.isVisible(topic.name()));
    }

    /** Lists one topic, or all, with the newest segments. */
    public CompletionStage<Page<Summary>> segments(@Nullable TopicMetadata only, Listing listing) {
        return listing.fetch(
                query,
                only == null ? visibleTopics().toList() : List.of(only),
                TopicMetadata::name,
                (topic, max) -> summary(topic, reports.recent(topic), Optional.empty(), max));
    }

    /** Describes a topic, given its partition 0. */
    public CompletionStage<Summary> topic(TopicMetadata topic) {
        var shown = new LinkedHashMap<>(topic.settings());
        shown.remove(TopicSettings.COMPACTION_ENABLED);
        var settings =
                new Settings(
                        topic.id(),
                        topic.reads().word(),
                        !view.limitsApplyTo(topic),
                        shown,
                        TopicSettings.awaitsOptIn(topic.settings()),
                        TopicSettings.isCompressionEnabled(topic.settings()));
        return summary(
                topic,
                reports.brief(topic),
                Optional.of(settings),
                Listing.PARTITIONS_PER_PAGE_MAX);
    }

    private CompletionStage<Summary> summary(
            TopicMetadata topic, Record report, Optional<Settings> settings, int max) {
        List<TopicMetadata> partitions = view.partitionsOf(topic.name());
        return totalsOf(partitions, Listing.first(max, partitions, topic.name(), query))
                .thenCombine(
                        kafkaGroupCounts(),
                        (totals, kafkaGroups) ->
                                new Summary(
                                        report,
                                        settings,
                                        GroupTopic.namesIn(view, topic.id())
                                                .filter(query::isGroupVisible)
                                                .count(),
                                        kafkaGroups.getOrDefault(topic.name(), 0L),
                                        view.retentionOf(topic).word(),
                                        view.replicasOf(topic),
                                        missingReplicas(partitions),
                                        TopicSettings.isCompactionEnabled(topic.settings()),
                                        totals,
                                        tiersOf(partitions)));
    }

    private CompletionStage<Map<String, Long>> kafkaGroupCounts() {
        if (kafkaGroupCounts == null) {
            kafkaGroupCounts = new KafkaGroupPages(view, query).countsByTopic();
        }
        return kafkaGroupCounts;
    }

    private CompletionStage<Totals> totalsOf(List<TopicMetadata> all, List<TopicMetadata> asked) {
        return query.each(asked, this::countOf)
                .thenCombine(
                        query.each(asked, this::usageOf),
                        (counts, sizes) -> sum(all, counts, sizes));
    }

    /** The request for the partition's end reports the problem if a node is down. */
    private CompletionStage<Usage> usageOf(TopicMetadata partition) {
        return query.call(partition, plane -> plane.usage(StoredTopic.of(partition)))
                .exceptionally(unknown -> new Usage(Map.of(), false));
    }

    /** A partition whose end is unknown counts with its sealed entries. */
    private static Totals sum(
            List<TopicMetadata> partitions, List<Optional<Long>> counts, List<Usage> sizes) {
        long entries = 0;
        boolean isComplete = true;
        for (int i = 0; i < partitions.size(); i++) {
            TopicMetadata partition = partitions.get(i);
            Optional<Long> count = i < counts.size() ? counts.get(i) : Optional.empty();
            isComplete &= count.isPresent();
            entries += count.orElseGet(() -> TopicReports.sealedEntries(partition));
        }
        // A partial sum would look like a better compression, so it is left out.
        if (sizes.size() < partitions.size() || !sizes.stream().allMatch(Usage::isComplete)) {
            return new Totals(entries, isComplete, Optional.empty(), Optional.empty());
        }
        Usage.Size size =
                sizes.stream().map(Usage::total).reduce(Usage.Size.NONE, Usage.Size::plus);
        return new Totals(
                entries, isComplete, Optional.of(size.bytes()), Optional.of(size.storedBytes()));
    }

    private Optional<Tiers> tiersOf(List<TopicMetadata> partitions) {
        return partitions.stream()
                .flatMap(one -> TopicTiers.of(view, one).stream())
                .reduce(Tiers::plus);
    }

    private long missingReplicas(List<TopicMetadata> partitions) {
        var live = new LiveReplicas(view, status);
        return partitions.stream()
                .flatMapToLong(
                        partition ->
                                partition.segments().stream()
                                        .mapToLong(segment -> live.missing(partition, segment)))
                .sum();
    }

    /** Lists the partitions of a topic. */
    public CompletionStage<Page<PartitionRow>> partitions(TopicMetadata topic, Listing listing) {
        return listing.fetch(
                query,
                view.partitionsOf(topic.name()),
                ClientTopics::nameOf,
                (partition, max) -> partition(partition));
    }

    private CompletionStage<PartitionRow> partition(TopicMetadata partition) {
        List<TopicMetadata> one = List.of(partition);
        return endOf(partition)
                .thenCombine(totalsOf(one, one), (end, totals) -> row(partition, end, totals));
    }

    private PartitionRow row(TopicMetadata partition, Optional<Long> end, Totals totals) {
        return new PartitionRow(
                PartitionName.of(partition),
                partition.lastSegment().leaderNode(),
                partition.lastSegment().holders(view).stream().sorted().toList(),
                partition.segments().size(),
                missingReplicas(List.of(partition)),
                partition.startOffset(),
                end,
                totals);
    }

    /**
     * Lists the cursors of one topic, or of all. Named cursors come before the shared ones.
     *
     * @param omitsUnused whether to leave out the shared cursors that have never moved
     */
    public CompletionStage<Page<CursorRow>> cursors(
            @Nullable TopicMetadata only, boolean omitsUnused, Listing listing) {
        List<TopicMetadata> partitions =
                only == null
                        ? visibleTopics()
                                .flatMap(
                                        topic ->
                                                topic.partitions() == 1
                                                        ? Stream.of(topic)
                                                        : view.partitionsOf(topic.name()).stream())
                                .toList()
                        : view.partitionsOf(only.name());
        return omitsUnused
                ? withUsedSharedCursor(partitions)
                        .thenCompose(used -> cursorPage(partitions, used, listing))
                : cursorPage(partitions, partitions, listing);
    }

    /** The metadata learns that a shared cursor has moved only at the next rollover. */
    private CompletionStage<List<TopicMetadata>> withUsedSharedCursor(
            List<TopicMetadata> partitions) {
        List<TopicMetadata> unknown =
                partitions.stream().filter(one -> !ReaderLags.isUsed(one.cursor())).toList();
        int max = Listing.PARTITIONS_PER_PAGE_MAX;
        if (unknown.size() > max) {
            query.problem(
                    "Shared cursors may be missing in %,d partitions; see the page of each topic."
                            .formatted(unknown.size() - max));
        }
        return query.fromEach(unknown.stream().limit(max).toList(), this::idIfSharedCursorIsUsed)
                .whenComplete((ids, failure) -> query.extend())
                .thenApply(ids -> usedAmong(partitions, Set.copyOf(ids)));
    }

    private CompletionStage<List<Long>> idIfSharedCursorIsUsed(TopicMetadata partition) {
        return placeOf(new Cursor(partition, ReaderLags.SHARED, Optional.empty()))
                .thenApply(
                        place ->
                                place.filter(ReaderLags::isUsed).isPresent()
                                        ? List.of(partition.id())
                                        : List.of());
    }

    private static List<TopicMetadata> usedAmong(List<TopicMetadata> partitions, Set<Long> moved) {
        return partitions.stream()
                .filter(one -> ReaderLags.isUsed(one.cursor()) || moved.contains(one.id()))
                .toList();
    }

    private CompletionStage<Page<CursorRow>> cursorPage(
            List<TopicMetadata> partitions, List<TopicMetadata> shared, Listing listing) {
        var all = new ArrayList<Cursor>();
        for (TopicMetadata partition : partitions) {
            partition
                    .namedCursors()
                    .forEach(
                            (name, place) ->
                                    all.add(new Cursor(partition, name, Optional.of(place))));
        }
        all.removeIf(cursor -> !query.isGroupVisible(cursor.name()));
        shared.forEach(one -> all.add(new Cursor(one, ReaderLags.SHARED, Optional.empty())));
        return listing.fetch(
                query,
                all,
                cursor -> ClientTopics.nameOf(cursor.partition()) + " " + cursor.name(),
                (cursor, max) -> cursor(cursor),
                cursor -> 1,
                CursorRow::lag);
    }

    private CompletionStage<CursorRow> cursor(Cursor cursor) {
        TopicMetadata partition = cursor.partition();

        return placeOf(cursor)
                .thenCompose(place -> offsetOf(query, partition, place))
                .thenCombine(
                        entriesOf(partition), (offset, entries) -> row(cursor, offset, entries))
                .thenCompose(counted -> counted);
    }

    private CompletionStage<CursorRow> row(
            Cursor cursor, Optional<Long> offset, Optional<ReadableEntries> entries) {
        var name = PartitionName.of(cursor.partition());
        Optional<Long> end = entries.map(ReadableEntries::end);
        return lagIfKnown(query, cursor.partition(), entries, offset)
                .thenApply(lag -> new CursorRow(name, cursor.name(), offset, end, lag));
    }

    static CompletionStage<Optional<Long>> lagIfKnown(
            ClusterQuery query,
            TopicMetadata partition,
            Optional<ReadableEntries> entries,
            Optional<Long> offset) {
        return entries.isEmpty() || offset.isEmpty()
                ? CompletableFuture.completedStage(Optional.empty())
                : lagAt(query, partition, entries.get(), offset.get()).thenApply(Optional::of);
    }

    /** Counts the entries from a topic offset on. Never fails. */
    static CompletionStage<Long> lagAt(
            ClusterQuery query, TopicMetadata partition, ReadableEntries entries, long offset) {
        return query.call(partition, plane -> plane.lag(partition, entries, offset))
                .exceptionally(late -> entries.lagAt(offset));
    }

    private CompletionStage<Optional<Long>> countOf(TopicMetadata partition) {
        return entriesOf(partition)
                .thenCompose(entries -> lagIfKnown(query, partition, entries, Optional.of(0L)));
    }

    private CompletionStage<Optional<CursorPosition>> placeOf(Cursor cursor) {
        if (cursor.place().isPresent()) {
            return namedCursor(query, cursor.partition(), cursor.name(), cursor.place().get());
        }
        TopicMetadata partition = cursor.partition();
        return query.fetch(
                partition,
                "the shared cursor of " + ClientTopics.nameOf(partition),
                plane -> plane.sharedCursor(StoredTopic.of(partition)));
    }

    /** The metadata has only a checkpoint of a delegated cursor. */
    static CompletionStage<Optional<CursorPosition>> namedCursor(
            ClusterQuery query, TopicMetadata partition, String name, CursorPosition checkpoint) {
        Optional<TopicMetadata> coordinator =
                Delegation.of(query.view(), Delegation.Cursor.of(partition, name))
                        .flatMap(held -> query.view().topic(held.coordinator()));
        if (coordinator.isEmpty()) {
            return CompletableFuture.completedStage(Optional.of(checkpoint));
        }
        return query.fetch(
                coordinator.get(),
                partition,
                "cursor %s of %s".formatted(name, ClientTopics.nameOf(partition)),
                plane -> plane.namedCursor(StoredTopic.of(partition), name));
    }

    /** A cursor before the oldest entry continues there. An unknown place has no offset. */
    static CompletionStage<Optional<Long>> offsetOf(
            ClusterQuery query, TopicMetadata partition, Optional<CursorPosition> place) {
        if (place.isEmpty() || place.get().compareTo(partition.beginning()) <= 0) {
            return CompletableFuture.completedStage(place.map(known -> partition.startOffset()));
        }
        return query.fetch(
                partition,
                "the offsets of " + ClientTopics.nameOf(partition),
                plane -> plane.offsetOf(StoredTopic.of(partition), place.get()));
    }

    private CompletionStage<Optional<Long>> endOf(TopicMetadata partition) {
        return entriesOf(partition).thenApply(entries -> entries.map(ReadableEntries::end));
    }

    private CompletionStage<Optional<ReadableEntries>> entriesOf(TopicMetadata partition) {
        return readable.computeIfAbsent(partition.name(), name -> entriesOf(query, partition));
    }

    /** Asks a partition's leader for its offsets and its open transactions. */
    public static CompletionStage<Optional<PartitionStatus>> statusOf(
            ClusterQuery query, TopicMetadata partition) {
        return query.fetchTransactions(
                partition.name(),
                "the end of " + ClientTopics.nameOf(partition),
                it -> it.status(partition));
    }

    /** Returns the offset at which readers stop. Without a status, only sealed segments count. */
    public static long stableEndOf(TopicMetadata partition, Optional<PartitionStatus> status) {
        if (status.isPresent()) {
            return status.get().stable();
        }
        return partition.transactions().stream()
                .flatMap(checkpoint -> checkpoint.open().stream())
                .flatMapToLong(open -> TopicOffsets.offsetOf(partition, open.first()).stream())
                .reduce(partition.sealedEndOffset(), Math::min);
    }

    static CompletionStage<Optional<ReadableEntries>> entriesOf(
            ClusterQuery query, TopicMetadata partition) {
        return query.fetch(
                partition,
                "the end of " + ClientTopics.nameOf(partition),
                plane ->
                        plane.offsets(StoredTopic.of(partition))
                                .thenApply(offsets -> ReaderLags.readable(partition, offsets)));
    }
}
