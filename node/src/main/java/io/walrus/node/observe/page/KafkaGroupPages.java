package io.walrus.node.observe.page;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.observe.page.Listing.Page;
import io.walrus.node.observe.page.TopicPages.PartitionName;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.operation.kafkagroup.KafkaGroup;
import io.walrus.node.operation.plane.KafkaGroupList;
import io.walrus.node.operation.plane.KafkaGroupStatus;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.ReadableEntries;
import io.walrus.report.ReportJson.Inline;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The Kafka consumer groups of the whole cluster, one page at a time. Only their coordinators know
 * their names, so every page asks those first. An instance serves one request.
 */
public final class KafkaGroupPages {

    /**
     * A group as its coordinator lists it.
     *
     * @param store the partition of the offsets topic whose leader coordinates the group
     */
    private record Group(KafkaGroupStatus status, TopicMetadata store) {
        String name() {
            return status.group().name();
        }

        List<String> topics() {
            return status.group().topics().stream().sorted().toList();
        }
    }

    /** A topic that a group reads; empty for a group that has members but no topic. */
    private record Subscription(Group group, String topic) {}

    /** The page of one group. */
    public record Details(
            Page<Offset> offsets, Summary summary, Optional<List<KafkaGroup.Member>> members) {}

    /** Only the rows of a list name their topic. */
    record Summary(
            String group,
            int partitions,
            Optional<Integer> coordinator,
            Optional<Description> description,
            Optional<Long> lag,
            boolean isComplete,
            Optional<String> topic) {}

    record Description(String state, String protocol, String assignor, int memberCount)
            implements Inline {}

    record Offset(
            PartitionName name,
            Optional<Long> committed,
            Optional<Long> end,
            Optional<Long> lag,
            boolean isComplete) {}

    private final ClusterMetadata view;
    private final ClusterQuery query;

    KafkaGroupPages(ClusterMetadata view, ClusterQuery query) {
        this.view = view;
        this.query = query;
    }

    /** Lists each group's lag in one topic, or in each of its topics. */
    public CompletionStage<Page<Summary>> groups(@Nullable TopicMetadata only, Listing listing) {
        return groupsIn(view.partitionsOf(OffsetsTopic.NAME))
                .thenCompose(
                        all ->
                                listing.fetch(
                                        query,
                                        subscriptions(all, only),
                                        one -> one.topic() + " " + one.group().name(),
                                        this::summary,
                                        one ->
                                                view.topic(one.topic())
                                                        .map(TopicMetadata::partitions)
                                                        .orElse(0),
                                        Summary::lag));
    }

    /** Counts the groups of each topic, without those whose coordinator does not answer. */
    CompletionStage<Map<String, Long>> countsByTopic() {
        return query.fromEach(view.partitionsOf(OffsetsTopic.NAME), this::groupsIn)
                .thenApply(KafkaGroupPages::count);
    }

    private static Map<String, Long> count(List<Group> groups) {
        return groups.stream()
                .flatMap(group -> group.topics().stream())
                .collect(Collectors.groupingBy(topic -> topic, Collectors.counting()));
    }

    private List<Subscription> subscriptions(List<Group> groups, @Nullable TopicMetadata only) {
        var all = new ArrayList<Subscription>();
        for (Group group : groups) {
            group.topics().stream()
                    .filter(query::isVisible)
                    .filter(topic -> only == null || topic.equals(only.name()))
                    .forEach(topic -> all.add(new Subscription(group, topic)));
            if (only == null
                    && group.topics().isEmpty()
                    && group.status().memberCount() > 0
                    && query.seesAll()) {
                all.add(new Subscription(group, ""));
            }
        }
        return all;
    }

    /**
     * Describes a group with its members, and lists its offset in each partition of its topics. An
     * unknown group has no rows.
     */
    public CompletionStage<Details> group(String name, Listing listing) {
        return groupsIn(
                        CoordinatorTopic.KAFKA_OFFSETS
                                .partition(view, CoordinatorTopic.indexOf(name))
                                .stream()
                                .toList())
                .thenCompose(
                        all ->
                                all.stream()
                                        .filter(group -> group.name().equals(name))
                                        .filter(this::isVisible)
                                        .findFirst()
                                        .map(group -> group(group, listing))
                                        .orElseGet(() -> unknown(name)));
    }

    private boolean isVisible(Group group) {
        return query.seesAll() || group.topics().stream().anyMatch(query::isVisible);
    }

    private static CompletionStage<Details> unknown(String name) {
        var none = new Page<Offset>(0, 0, 1, 1, Listing.ROWS_PER_PAGE, List.of());
        var summary =
                new Summary(
                        name,
                        0,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        true,
                        Optional.empty());
        return CompletableFuture.completedStage(new Details(none, summary, Optional.empty()));
    }

    private CompletionStage<Details> group(Group group, Listing listing) {
        List<TopicMetadata> partitions =
                group.topics().stream()
                        .filter(query::isVisible)
                        .flatMap(topic -> view.partitionsOf(topic).stream())
                        .toList();
        return listing.fetch(
                        query,
                        partitions,
                        ClientTopics::nameOf,
                        (one, max) -> offset(group, one),
                        one -> 1,
                        Offset::lag)
                .thenCombine(
                        total(group, partitions, Listing.PARTITIONS_PER_PAGE_MAX, Optional.empty()),
                        (list, total) -> new Details(list, total, Optional.empty()))
                .thenCombineAsync(members(group), this::withMembers, query.worker());
    }

    /** As on the Kafka port, the members are shown only to a token that covers all their topics. */
    private CompletionStage<Optional<KafkaGroupStatus>> members(Group group) {
        if (!group.status().group().isDescribed()
                || !group.topics().stream().allMatch(query::isVisible)) {
            return CompletableFuture.completedStage(Optional.empty());
        }
        return query.fetch(
                        group.store(),
                        "the members of this group",
                        plane -> plane.kafkaGroup(StoredTopic.of(group.store()), group.name()))
                .thenApply(reply -> reply.flatMap(known -> known));
    }

    private Details withMembers(Details page, Optional<KafkaGroupStatus> found) {
        if (found.isEmpty() || !found.get().group().isDescribed()) {
            return page;
        }
        List<KafkaGroup.Member> members =
                found.get().members().stream().map(this::visible).toList();
        int count = found.get().memberCount();
        if (members.size() < count) {
            query.problem(
                    "Only %,d of the %,d members are listed.".formatted(members.size(), count));
        }
        return new Details(page.offsets(), page.summary(), Optional.of(members));
    }

    private KafkaGroup.Member visible(KafkaGroup.Member member) {
        var assignment = new LinkedHashMap<>(member.assignment());
        assignment.keySet().removeIf(topic -> !query.isVisible(topic));
        return new KafkaGroup.Member(
                member.id(), member.instanceId(), member.clientId(), member.host(), assignment);
    }

    private CompletionStage<List<Group>> groupsIn(List<TopicMetadata> stores) {
        return query.each(stores, this::groupsIn)
                .whenComplete((lists, failure) -> query.extend())
                .thenApply(
                        lists ->
                                lists.stream()
                                        .flatMap(List::stream)
                                        .sorted(Comparator.comparing(Group::name))
                                        .toList());
    }

    private CompletionStage<List<Group>> groupsIn(TopicMetadata store) {
        return query.fetch(
                        store,
                        "some of the Kafka groups",
                        plane -> plane.kafkaGroups(StoredTopic.of(store)))
                .thenApplyAsync(
                        reply -> reply.map(list -> listed(list, store)).orElse(List.of()),
                        query.worker());
    }

    private List<Group> listed(KafkaGroupList list, TopicMetadata store) {
        int omitted = list.omitted();
        if (omitted > 0) {
            query.problem(
                    "Node %d coordinates %smore Kafka groups than the console can list."
                            .formatted(
                                    store.lastSegment().leaderNode(),
                                    query.seesAll() ? "%,d ".formatted(omitted) : ""));
        }
        return list.groups().stream()
                .map(status -> new Group(status, store))
                .filter(group -> query.isGroupVisible(group.name()))
                .toList();
    }

    private CompletionStage<Summary> summary(Subscription one, int max) {
        List<TopicMetadata> partitions =
                one.topic().isEmpty() ? List.of() : view.partitionsOf(one.topic());
        return total(one.group(), partitions, max, Optional.of(one.topic()));
    }

    private CompletionStage<Summary> total(
            Group group, List<TopicMetadata> all, int max, Optional<String> topic) {
        return query.each(
                        Listing.first(max, all, "Kafka group " + group.name(), query),
                        partition -> offset(group, partition))
                .thenApply(rows -> sum(group, all.size(), rows, topic));
    }

    private static Summary sum(
            Group group, int partitions, List<Offset> rows, Optional<String> topic) {
        KafkaGroup state = group.status().group();
        int members = group.status().memberCount();
        var description =
                new Description(state.state(), state.protocol(), state.assignor(), members);
        List<Long> lags = rows.stream().flatMap(row -> row.lag().stream()).toList();
        return new Summary(
                group.name(),
                partitions,
                Optional.of(group.store().lastSegment().leaderNode()),
                state.isDescribed() ? Optional.of(description) : Optional.empty(),
                lags.stream().reduce(Long::sum),
                lags.size() == partitions,
                topic);
    }

    private CompletionStage<Offset> offset(Group group, TopicMetadata partition) {
        // Only one coordinator is asked, so the others may be down.
        return query.fetch(
                        group.store(),
                        "the Kafka offsets of " + ClientTopics.nameOf(partition),
                        plane ->
                                plane.commits(StoredTopic.of(partition), group.store().partition()))
                .thenCombine(
                        TopicPages.entriesOf(query, partition),
                        (offsets, entries) -> row(group, partition, offsets, entries))
                .thenCompose(counted -> counted);
    }

    private CompletionStage<Offset> row(
            Group group,
            TopicMetadata partition,
            Optional<Map<String, Long>> offsets,
            Optional<ReadableEntries> entries) {
        Optional<Long> committed = offsets.map(byGroup -> byGroup.get(group.name()));
        Optional<Long> end = entries.map(ReadableEntries::end);
        var name = PartitionName.of(partition);
        return TopicPages.lagIfKnown(
                        query, partition, entries, offsets.map(known -> committed.orElse(0L)))
                .thenApply(lag -> new Offset(name, committed, end, lag, lag.isPresent()));
    }
}
