package io.walrus.node.observe.page;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.operation.group.GroupReport;
import io.walrus.node.operation.group.GroupStatus;
import io.walrus.node.operation.group.InheritedGroups;
import io.walrus.node.storage.format.StoredTopic;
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

    private final ClusterMetadata view;
    private final ClusterQuery query;

    GroupPages(ClusterMetadata view, ClusterQuery query) {
        this.view = view;
        this.query = query;
    }

    /** Lists the groups of one topic, or of all, with their counts summed over the partitions. */
    public CompletionStage<ObjectNode> groups(@Nullable TopicMetadata only, Listing listing) {
        List<Group> all =
                groupsIn(
                        only == null
                                ? ClientTopics.partitions(view)
                                : view.partitionsOf(only.name()).stream());
        return listing.fetch(
                query, all, group -> group.topic() + " " + group.name(), this::summary);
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
                .sorted(Comparator.comparing(Group::topic).thenComparing(Group::name))
                .toList();
    }

    /** Describes a group and lists its partitions; empty if the topic has no such group. */
    public Optional<CompletionStage<ObjectNode>> group(
            TopicMetadata topic, String name, Listing listing) {
        var group = new Group(topic.name(), name);
        List<TopicMetadata> partitions = partitionsOf(group);
        if (partitions.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                listing.fetch(
                                query,
                                partitions,
                                ClientTopics::nameOf,
                                (partition, max) -> partition(partition, name))
                        .thenCombine(
                                summary(group, Listing.PARTITIONS_PER_PAGE_MAX),
                                (list, summary) -> list.set("summary", summary)));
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

    private CompletionStage<ObjectNode> summary(Group group, int max) {
        List<TopicMetadata> partitions = partitionsOf(group);
        ObjectNode row = JsonNodeFactory.instance.objectNode();
        row.put("topic", group.topic()).put("group", group.name());
        row.put("partitions", partitions.size());
        return query.each(
                        Listing.first(max, partitions, "group " + group.name(), query),
                        partition -> state(partition, group.name()))
                .thenApply(replies -> replies.stream().flatMap(Optional::stream).toList())
                .thenApply(
                        states ->
                                sum(row, states)
                                        .put("complete", states.size() == partitions.size()));
    }

    private CompletionStage<ObjectNode> partition(TopicMetadata partition, String group) {
        ObjectNode row = TopicPages.rowOf(partition);
        stateTopic(partition, group)
                .ifPresent(own -> row.put("coordinator", own.lastSegment().leaderNode()));
        return state(partition, group)
                .thenApply(
                        state -> {
                            state.ifPresent(
                                    known ->
                                            row.put("segment", known.segment())
                                                    .put("offset", known.offset()));
                            return sum(row, state.stream().toList())
                                    .put("complete", state.isPresent());
                        });
    }

    private CompletionStage<Optional<GroupReport>> state(TopicMetadata partition, String group) {
        return query.fetch(
                stateTopic(partition, group).orElse(partition),
                partition,
                "group " + group + " of " + ClientTopics.nameOf(partition),
                plane ->
                        plane.group(StoredTopic.of(partition), group)
                                .thenApply(GroupStatus::report));
    }

    /** Adds nothing if no coordinator has answered, so that an unknown count is not shown as 0. */
    private ObjectNode sum(ObjectNode row, List<GroupReport> states) {
        if (states.isEmpty()) {
            return row;
        }
        GroupReport total = GroupReport.total(states.get(0).topic(), states);
        if (total.lastTakeMillis() != null) {
            row.put("lastTakeMillis", total.lastTakeMillis());
        }
        if (total.lastAckMillis() != null) {
            row.put("lastAckMillis", total.lastAckMillis());
        }
        if (query.isVisible(total.deadLetterTopic())) {
            row.put("deadLetterTopic", total.deadLetterTopic());
        }
        return row.put("waiting", total.waiting())
                .put("blocked", total.blocked())
                .put("delayed", total.delayed())
                .put("taken", total.taken())
                .put("overdue", total.overdue())
                .put("redelivered", total.redelivered())
                .put("deadLetters", total.deadLetters())
                .put("missed", total.missed())
                .put("oldestMillis", total.oldestMillis())
                .put("maxDeliveries", total.maxDeliveries())
                .put("byKey", total.byKey());
    }
}
