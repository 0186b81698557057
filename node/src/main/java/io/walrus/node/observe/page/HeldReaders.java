package io.walrus.node.observe.page;

import io.walrus.client.OffsetRange;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.observe.status.ReaderLags;
import io.walrus.node.operation.plane.KafkaGroupList;
import io.walrus.node.operation.plane.KafkaGroupStatus;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.ReadableEntries;
import io.walrus.report.PartitionStatus;
import io.walrus.report.TransactionList;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds the readers that are at or before a transaction's first record in a partition, and
 * therefore cannot pass it. An instance serves one request, which asks about each partition once.
 * Any thread may call.
 */
final class HeldReaders {
    private record Reader(String kind, String name, long offset) {}

    private final ClusterQuery query;
    private final Map<Long, CompletionStage<Optional<PartitionStatus>>> statuses =
            new ConcurrentHashMap<>();
    private final Map<Long, CompletionStage<List<Reader>>> readers = new ConcurrentHashMap<>();
    private final Map<Long, CompletionStage<Optional<KafkaGroupList>>> kafkaGroups =
            new ConcurrentHashMap<>();

    HeldReaders(ClusterQuery query) {
        this.query = query;
    }

    CompletionStage<List<TransactionList.Reader>> behind(
            long transaction, TopicMetadata partition) {
        return statuses.computeIfAbsent(partition.id(), id -> TopicPages.statusOf(query, partition))
                .thenCombineAsync(
                        readers.computeIfAbsent(partition.id(), id -> readersOf(partition)),
                        (status, all) ->
                                status.map(known -> rows(transaction, partition, known, all))
                                        .orElse(List.of()),
                        query.worker())
                .thenCompose(rows -> query.each(rows, row -> row));
    }

    private List<CompletionStage<TransactionList.Reader>> rows(
            long transaction, TopicMetadata partition, PartitionStatus status, List<Reader> all) {
        long first =
                status.open().stream()
                        .filter(open -> open.transaction() == transaction)
                        .mapToLong(PartitionStatus.Open::offset)
                        .findFirst()
                        .orElse(-1);
        ReadableEntries entries =
                ReaderLags.readable(partition, new OffsetRange(status.start(), status.end()));
        var rows = new ArrayList<CompletionStage<TransactionList.Reader>>();
        for (Reader reader : all) {
            long offset = Math.max(status.start(), reader.offset());
            if (offset <= first) {
                String topic = ClientTopics.nameOf(partition);
                rows.add(
                        TopicPages.lagAt(query, partition, entries, offset)
                                .thenApply(
                                        lag ->
                                                new TransactionList.Reader(
                                                        reader.kind,
                                                        reader.name,
                                                        topic,
                                                        offset,
                                                        first,
                                                        lag)));
            }
        }
        return rows;
    }

    private CompletionStage<List<Reader>> readersOf(TopicMetadata partition) {
        StoredTopic stored = StoredTopic.of(partition);
        String what = "the readers of " + ClientTopics.nameOf(partition);
        var found = new ArrayList<CompletionStage<List<Reader>>>();
        partition.namedCursors().entrySet().stream()
                .filter(one -> query.isGroupVisible(one.getKey()))
                .forEach(one -> found.add(cursor(partition, one.getKey(), one.getValue())));
        found.add(
                query.fetch(partition, what, plane -> plane.sharedCursor(stored))
                        .thenApply(place -> place.filter(ReaderLags::isUsed))
                        .thenCompose(place -> at(partition, "cursor", ReaderLags.SHARED, place)));
        found.add(
                query.fetch(partition, what, plane -> plane.groups(stored))
                        .thenCompose(
                                names ->
                                        query.fromEach(
                                                names.orElse(List.of()),
                                                name -> group(partition, name))));
        query.view()
                .partitionsOf(OffsetsTopic.NAME)
                .forEach(store -> found.add(kafkaGroups(partition, store)));
        return query.fromEach(found, some -> some);
    }

    private CompletionStage<List<Reader>> cursor(
            TopicMetadata partition, String name, CursorPosition checkpoint) {
        return TopicPages.namedCursor(query, partition, name, checkpoint)
                .thenCompose(place -> at(partition, "cursor", name, place));
    }

    private CompletionStage<List<Reader>> group(TopicMetadata partition, String name) {
        if (!query.isGroupVisible(name)) {
            return CompletableFuture.completedStage(List.of());
        }
        return new GroupPages(query.view(), query)
                .state(partition, name)
                .thenCompose(state -> at(partition, "group", name, GroupPages.placeOf(state)));
    }

    private CompletionStage<List<Reader>> at(
            TopicMetadata partition, String kind, String name, Optional<CursorPosition> place) {
        return TopicPages.offsetOf(query, partition, place)
                .thenApply(
                        offset ->
                                offset.map(known -> new Reader(kind, name, known)).stream()
                                        .toList());
    }

    /** A group that the transaction has blocked from the start has no committed offset. */
    private CompletionStage<List<Reader>> kafkaGroups(
            TopicMetadata partition, TopicMetadata store) {
        String what = "some of the Kafka groups";
        return kafkaGroups
                .computeIfAbsent(
                        store.id(),
                        id ->
                                query.fetch(
                                        store,
                                        what,
                                        plane -> plane.kafkaGroups(StoredTopic.of(store))))
                .thenCombineAsync(
                        query.fetch(
                                store,
                                what,
                                plane ->
                                        plane.commits(
                                                StoredTopic.of(partition), store.partition())),
                        (groups, commits) ->
                                commits.map(known -> subscribers(partition, groups, known))
                                        .orElse(List.of()),
                        query.worker());
    }

    private List<Reader> subscribers(
            TopicMetadata partition, Optional<KafkaGroupList> groups, Map<String, Long> commits) {
        var offsets = new TreeMap<>(commits);
        for (KafkaGroupStatus one : groups.map(KafkaGroupList::groups).orElse(List.of())) {
            if (one.group().topics().contains(partition.topicName())) {
                offsets.putIfAbsent(one.group().name(), 0L);
            }
        }
        return offsets.entrySet().stream()
                .filter(one -> query.isGroupVisible(one.getKey()))
                .map(one -> new Reader("kafka_group", one.getKey(), one.getValue()))
                .toList();
    }
}
