package io.walrus.node.observe.page;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.observe.page.Listing.Page;
import io.walrus.node.observe.page.TopicPages.PartitionName;
import io.walrus.node.operation.group.InheritedGroups;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.report.GroupReport;
import io.walrus.report.ReportJson.Inline;
import io.walrus.report.ReportJson.OmitEmpty;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The groups of the whole cluster, one page at a time. Their names come from the metadata, and
 * their counts from their coordinators. An instance serves one request, on a worker thread.
 */
public final class GroupPages {

    private record Group(String topic, String name) {}

    /** The page of one group. */
    public record Details(Page<PartitionRow> partitions, Summary summary) {}

    record Summary(
            String topic,
            String group,
            int partitions,
            Optional<Backlog> backlog,
            boolean isComplete) {}

    record PartitionRow(
            PartitionName name,
            Optional<Integer> coordinator,
            Optional<Integer> segment,
            Optional<Long> offset,
            Optional<Long> topicOffset,
            Optional<Backlog> backlog,
            boolean isComplete) {}

    record Backlog(
            @OmitEmpty @Nullable Long lastTakeMillis,
            @OmitEmpty @Nullable Long lastAckMillis,
            Optional<String> deadLetterTopic,
            long waiting,
            long blocked,
            long delayed,
            long taken,
            long overdue,
            long redelivered,
            long deadLetters,
            long missed,
            long oldestMillis,
            int maxDeliveries,
            boolean byKey)
            implements Inline {}

    private final ClusterMetadata view;
    private final ClusterQuery query;

    GroupPages(ClusterMetadata view, ClusterQuery query) {
        this.view = view;
        this.query = query;
    }

    /** Lists the groups of one topic, or of all, with their counts summed over the partitions. */
    public CompletionStage<Page<Summary>> groups(@Nullable TopicMetadata only, Listing listing) {
        List<Group> all =
                groupsIn(
                        only == null
                                ? ClientTopics.partitions(view)
                                : view.partitionsOf(only.name()).stream());
        return listing.fetch(
                query,
                all,
                group -> group.topic() + " " + group.name(),
                this::summary,
                group -> view.partitionsOf(group.topic()).size(),
                row -> row.backlog().map(Backlog::waiting));
    }

    /** Makes one pass over the partitions, of which most usually have no group. */
    private List<Group> groupsIn(Stream<TopicMetadata> partitions) {
        Map<Long, List<GroupTopic>> byId =
                GroupTopic.allIn(view)
                        .flatMap(name -> GroupTopic.of(name).stream())
                        .collect(Collectors.groupingBy(GroupTopic::topicId));
        return partitions
                .filter(partition -> byId.containsKey(partition.id()))
                .filter(partition -> query.isVisible(partition.topicName()))
                .flatMap(
                        partition ->
                                byId.getOrDefault(partition.id(), List.of()).stream()
                                        .map(own -> new Group(partition.topicName(), own.group())))
                .distinct()
                .filter(group -> query.isGroupVisible(group.name()))
                .sorted(Comparator.comparing(Group::topic).thenComparing(Group::name))
                .toList();
    }

    /** Describes a group and lists its partitions; empty if the topic has no such group. */
    public Optional<CompletionStage<Details>> group(
            TopicMetadata topic, String name, Listing listing) {
        var group = new Group(topic.name(), name);
        List<TopicMetadata> partitions = partitionsOf(group);
        if (partitions.isEmpty() || !query.isGroupVisible(name)) {
            return Optional.empty();
        }
        return Optional.of(
                listing.fetch(
                                query,
                                partitions,
                                ClientTopics::nameOf,
                                (partition, max) -> partition(partition, name),
                                partition -> 1,
                                row -> row.backlog().map(Backlog::waiting))
                        .thenCombine(
                                summary(group, Listing.PARTITIONS_PER_PAGE_MAX), Details::new));
    }

    private List<TopicMetadata> partitionsOf(Group group) {
        return view.partitionsOf(group.topic()).stream()
                .filter(
                        partition ->
                                stateTopic(partition, group.name()).isPresent()
                                        || InheritedGroups.includes(view, partition, group.name()))
                .toList();
    }

    /** The leader of this topic coordinates the group. */
    private Optional<TopicMetadata> stateTopic(TopicMetadata partition, String group) {
        return view.topic(new GroupTopic(partition.id(), group).name());
    }

    private CompletionStage<Summary> summary(Group group, int max) {
        List<TopicMetadata> partitions = partitionsOf(group);
        return query.each(
                        Listing.first(max, partitions, "group " + group.name(), query),
                        partition -> state(partition, group.name()))
                .thenApply(replies -> summary(group, partitions.size(), replies));
    }

    private Summary summary(Group group, int partitions, List<Optional<GroupReport>> replies) {
        List<GroupReport> states = replies.stream().flatMap(Optional::stream).toList();
        return new Summary(
                group.topic(), group.name(), partitions, sum(states), states.size() == partitions);
    }

    private CompletionStage<PartitionRow> partition(TopicMetadata partition, String group) {
        return state(partition, group)
                .thenCompose(
                        state ->
                                TopicPages.offsetOf(query, partition, placeOf(state))
                                        .thenApply(offset -> row(partition, group, state, offset)));
    }

    static Optional<CursorPosition> placeOf(Optional<GroupReport> state) {
        return state.map(known -> new CursorPosition(known.segment(), known.offset()));
    }

    private PartitionRow row(
            TopicMetadata partition,
            String group,
            Optional<GroupReport> state,
            Optional<Long> topicOffset) {
        return new PartitionRow(
                PartitionName.of(partition),
                stateTopic(partition, group).map(own -> own.lastSegment().leaderNode()),
                state.map(GroupReport::segment),
                state.map(GroupReport::offset),
                topicOffset,
                sum(state.stream().toList()),
                state.isPresent());
    }

    CompletionStage<Optional<GroupReport>> state(TopicMetadata partition, String group) {
        return query.fetch(
                stateTopic(partition, group).orElse(partition),
                partition,
                "group " + group + " of " + ClientTopics.nameOf(partition),
                plane -> plane.group(StoredTopic.of(partition), group));
    }

    /** Empty if no coordinator has answered, so that an unknown count is not shown as 0. */
    private Optional<Backlog> sum(List<GroupReport> states) {
        if (states.isEmpty()) {
            return Optional.empty();
        }
        GroupReport total = GroupReport.total(states.get(0).topic(), states);
        return Optional.of(
                new Backlog(
                        total.lastTakeMillis(),
                        total.lastAckMillis(),
                        Optional.of(total.deadLetterTopic()).filter(query::isVisible),
                        total.waiting(),
                        total.blocked(),
                        total.delayed(),
                        total.taken(),
                        total.overdue(),
                        total.redelivered(),
                        total.deadLetters(),
                        total.missed(),
                        total.oldestMillis(),
                        total.maxDeliveries(),
                        total.byKey()));
    }
}
