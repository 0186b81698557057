package io.walrus.node.observe.page;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Delegation;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.observe.report.TopicReports;
import io.walrus.node.observe.status.LiveReplicas;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.observe.status.ReaderLags;
import io.walrus.node.operation.read.TopicOffsets;
import io.walrus.node.operation.transaction.participant.PartitionStatus;
import io.walrus.node.storage.Usage;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.ReadableEntries;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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

    private final NodeStatus status;
    private final ClusterMetadata view;
    private final ClusterQuery query;
    private final TopicReports reports;

    /**
     * The cursors of a partition share one request for its end. Only the calling thread uses it.
     */
    private final Map<String, CompletionStage<Optional<ReadableEntries>>> readable =
            new HashMap<>();

    TopicPages(NodeStatus status, ClusterQuery query) {
        this.status = status;
        this.view = status.view();
        this.query = query;
        this.reports = new TopicReports(status);
    }

    /** Lists the topics by name. */
    public CompletionStage<ObjectNode> topics(Listing listing) {
        return listing.fetch(
                query,
                visibleTopics().toList(),
                TopicMetadata::name,
                (topic, max) -> summary(topic, reports.brief(topic), max));
    }

    private Stream<TopicMetadata> visibleTopics() {
        return ClientTopics.of(view).filter(topic -> query.isVisible(topic.name()));
    }

    /** Lists one topic, or all, with the newest segments. */
    public CompletionStage<ObjectNode> segments(@Nullable TopicMetadata only, Listing listing) {
        return listing.fetch(
                query,
                only == null ? visibleTopics().toList() : List.of(only),
                TopicMetadata::name,
                (topic, max) -> summary(topic, reports.recent(topic), max));
    }

    /** Describes a topic, given its partition 0. */
    public CompletionStage<ObjectNode> topic(TopicMetadata topic) {
        ObjectNode row = reports.brief(topic);
        row.put("id", topic.id()).put("reads", topic.reads().word());
        row.put("hasOwnRetention", !view.limitsApplyTo(topic));
        ObjectNode settings = row.putObject("settings");
        topic.settings().forEach(settings::put);
        settings.remove(TopicSettings.COMPACTION_ENABLED);
        row.put("awaitsOptIn", TopicSettings.awaitsOptIn(topic.settings()));
        row.put("isCompressed", TopicSettings.isCompressionEnabled(topic.settings()));
        return summary(topic, row, Listing.PARTITIONS_PER_PAGE_MAX);
    }

    private CompletionStage<ObjectNode> summary(TopicMetadata topic, ObjectNode row, int max) {
        List<TopicMetadata> partitions = view.partitionsOf(topic.name());
        row.put("groups", GroupTopic.namesIn(view, topic.id()).count());
        row.put("retention", view.retentionOf(topic).word());
        row.put("replicas", view.replicasOf(topic));
        row.put("missingReplicas", missingReplicas(partitions));
        row.put("isCompacted", TopicSettings.isCompactionEnabled(topic.settings()));
        List<TopicMetadata> asked = Listing.first(max, partitions, topic.name(), query);
        return query.each(asked, this::countOf)
                .thenCombine(
                        query.each(asked, this::usageOf),
                        (counts, sizes) ->
                                withSizes(
                                        withEntries(row, partitions, counts),
                                        partitions.size(),
                                        sizes));
    }

    /** The request for the partition's end reports the problem if a node is down. */
    private CompletionStage<Usage> usageOf(TopicMetadata partition) {
        return query.call(partition, plane -> plane.usage(StoredTopic.of(partition)))
                .exceptionally(unknown -> new Usage(Map.of(), false));
    }

    /** A partial sum would look like a better compression, so it is left out. */
    private static ObjectNode withSizes(ObjectNode row, int partitions, List<Usage> sizes) {
        if (sizes.size() < partitions || !sizes.stream().allMatch(Usage::isComplete)) {
            return row;
        }
        Usage.Size total =
                sizes.stream().map(Usage::total).reduce(Usage.Size.NONE, Usage.Size::plus);
        return row.put("bytes", total.bytes()).put("storedBytes", total.storedBytes());
    }

    /** A partition whose end is unknown counts with its sealed entries. */
    private static ObjectNode withEntries(
            ObjectNode row, List<TopicMetadata> partitions, List<Optional<Long>> counts) {
        long entries = 0;
        boolean isComplete = true;
        for (int i = 0; i < partitions.size(); i++) {
            TopicMetadata partition = partitions.get(i);
            Optional<Long> count = i < counts.size() ? counts.get(i) : Optional.empty();
            isComplete &= count.isPresent();
            entries += count.orElseGet(() -> TopicReports.sealedEntries(partition));
        }
        return row.put("entries", entries).put("complete", isComplete);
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
    public CompletionStage<ObjectNode> partitions(TopicMetadata topic, Listing listing) {
        return listing.fetch(
                query,
                view.partitionsOf(topic.name()),
                ClientTopics::nameOf,
                (partition, max) -> partition(partition));
    }

    private CompletionStage<ObjectNode> partition(TopicMetadata partition) {
        return endOf(partition)
                .thenApply(end -> partition(partition, end))
                .thenCombine(
                        countOf(partition),
                        (row, count) -> withEntries(row, List.of(partition), List.of(count)))
                .thenCombine(usageOf(partition), (row, usage) -> withSizes(row, 1, List.of(usage)));
    }

    private ObjectNode partition(TopicMetadata partition, Optional<Long> end) {
        ObjectNode row = rowOf(partition);
        row.put("leader", partition.lastSegment().leaderNode());
        partition.lastSegment().holders(view).stream()
                .sorted()
                .forEach(row.putArray("replicas")::add);
        row.put("segmentCount", partition.segments().size());
        row.put("missingReplicas", missingReplicas(List.of(partition)));
        row.put("start", partition.startOffset());
        end.ifPresent(known -> row.put("end", known));
        return row;
    }

    /** Lists the cursors of one topic, or of all. Named cursors come before the shared ones. */
    public CompletionStage<ObjectNode> cursors(@Nullable TopicMetadata only, Listing listing) {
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
        var all = new ArrayList<Cursor>();
        for (TopicMetadata partition : partitions) {
            partition
                    .namedCursors()
                    .forEach(
                            (name, place) ->
                                    all.add(new Cursor(partition, name, Optional.of(place))));
        }
        partitions.forEach(one -> all.add(new Cursor(one, ReaderLags.SHARED, Optional.empty())));
        return listing.fetch(
                query,
                all,
                cursor -> ClientTopics.nameOf(cursor.partition()) + " " + cursor.name(),
                (cursor, max) -> cursor(cursor));
    }

    private CompletionStage<ObjectNode> cursor(Cursor cursor) {
        TopicMetadata partition = cursor.partition();
        ObjectNode row = rowOf(partition).put("cursor", cursor.name());
        return placeOf(cursor)
                .thenCompose(
                        place ->
                                place.map(known -> offsetOf(query, partition, known))
                                        .orElse(CompletableFuture.completedStage(Optional.empty())))
                .thenCombine(
                        entriesOf(partition),
                        (offset, entries) -> {
                            offset.ifPresent(known -> row.put("offset", known));
                            return withLag(query, row, partition, entries, offset);
                        })
                .thenCompose(counted -> counted);
    }

    /** Adds the partition's end and a reader's lag to a row, as far as they are known. */
    static CompletionStage<ObjectNode> withLag(
            ClusterQuery query,
            ObjectNode row,
            TopicMetadata partition,
            Optional<ReadableEntries> entries,
            Optional<Long> offset) {
        entries.ifPresent(known -> row.put("end", known.end()));
        return entries.isEmpty() || offset.isEmpty()
                ? CompletableFuture.completedStage(row)
                : lagAt(query, partition, entries.get(), offset.get())
                        .thenApply(lag -> row.put("lag", lag));
    }

    /** Counts the entries from a topic offset on. Never fails. */
    static CompletionStage<Long> lagAt(
            ClusterQuery query, TopicMetadata partition, ReadableEntries entries, long offset) {
        return query.call(partition, plane -> plane.lag(partition, entries, offset))
                .exceptionally(late -> entries.lagAt(offset));
    }

    private CompletionStage<Optional<Long>> countOf(TopicMetadata partition) {
        return entriesOf(partition)
                .thenCompose(
                        entries ->
                                entries.isEmpty()
                                        ? CompletableFuture.completedStage(Optional.empty())
                                        : lagAt(query, partition, entries.get(), 0)
                                                .thenApply(Optional::of));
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

    /** A cursor before the oldest entry continues there. */
    static CompletionStage<Optional<Long>> offsetOf(
            ClusterQuery query, TopicMetadata partition, CursorPosition place) {
        if (place.compareTo(partition.beginning()) <= 0) {
            return CompletableFuture.completedStage(Optional.of(partition.startOffset()));
        }
        return query.fetch(
                partition,
                "the offsets of " + ClientTopics.nameOf(partition),
                plane -> plane.offsetOf(StoredTopic.of(partition), place));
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

    /** Starts a row about one partition. */
    static ObjectNode rowOf(TopicMetadata partition) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("topic", partition.topicName())
                .put("partition", partition.partition())
                .put("partitions", partition.partitions());
    }
}
