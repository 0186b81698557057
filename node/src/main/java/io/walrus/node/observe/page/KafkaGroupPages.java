package io.walrus.node.observe.page;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.operation.kafkagroup.CommittedOffsets;
import io.walrus.node.operation.kafkagroup.KafkaGroup;
import io.walrus.node.plane.KafkaGroupList;
import io.walrus.node.plane.KafkaGroupStatus;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.ReadableEntries;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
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

    private final ClusterMetadata view;
    private final ClusterQuery query;

    KafkaGroupPages(ClusterMetadata view, ClusterQuery query) {
        this.view = view;
        this.query = query;
    }

    /** Lists each group's lag in one topic, or in each of its topics. */
    public CompletionStage<ObjectNode> groups(@Nullable TopicMetadata only, Listing listing) {
        return groupsIn(view.partitionsOf(OffsetsTopic.NAME))
                .thenCompose(
                        all ->
                                listing.fetch(
                                        query,
                                        subscriptions(all, only),
                                        one -> one.topic() + " " + one.group().name(),
                                        this::summary));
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
    public CompletionStage<ObjectNode> group(String name, Listing listing) {
        return groupsIn(
                        CommittedOffsets.partition(view, CommittedOffsets.partitionOf(name))
                                .stream()
                                .toList())
                .thenCompose(
                        all ->
                                all.stream()
                                        .filter(group -> group.name().equals(name))
                                        .filter(this::isVisible)
                                        .findFirst()
                                        .map(group -> group(group, listing))
                                        .orElseGet(() -> unknown(name, listing)));
    }

    private boolean isVisible(Group group) {
        return query.seesAll() || group.topics().stream().anyMatch(query::isVisible);
    }

    private CompletionStage<ObjectNode> unknown(String name, Listing listing) {
        ObjectNode summary = JsonNodeFactory.instance.objectNode();
        summary.put("group", name).put("partitions", 0).put("complete", true);
        return listing.fetch(
                        query,
                        List.<String>of(),
                        none -> none,
                        (none, max) -> CompletableFuture.completedStage(summary))
                .thenApply(list -> list.set("summary", summary));
    }

    private CompletionStage<ObjectNode> group(Group group, Listing listing) {
        List<TopicMetadata> partitions =
                group.topics().stream()
                        .filter(query::isVisible)
                        .flatMap(topic -> view.partitionsOf(topic).stream())
                        .toList();
        return listing.fetch(
                        query, partitions, ClientTopics::nameOf, (one, max) -> offset(group, one))
                .thenCombine(
                        total(group, partitions, Listing.PARTITIONS_PER_PAGE_MAX),
                        (list, total) -> list.<ObjectNode>set("summary", total))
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

    private ObjectNode withMembers(ObjectNode page, Optional<KafkaGroupStatus> found) {
        if (found.isEmpty() || !found.get().group().isDescribed()) {
            return page;
        }
        ArrayNode members = page.putArray("members");
        for (KafkaGroup.Member member : found.get().members()) {
            ObjectNode assignment =
                    members.addObject()
                            .put("id", member.id())
                            .put("instanceId", member.instanceId())
                            .put("clientId", member.clientId())
                            .put("host", member.host())
                            .putObject("assignment");
            member.assignment()
                    .forEach(
                            (topic, partitions) -> {
                                if (query.isVisible(topic)) {
                                    partitions.forEach(assignment.putArray(topic)::add);
                                }
                            });
        }
        int count = found.get().memberCount();
        if (members.size() < count) {
            query.problem(
                    "Only %,d of the %,d members are listed.".formatted(members.size(), count));
        }
        return page;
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
        return list.groups().stream().map(status -> new Group(status, store)).toList();
    }

    private CompletionStage<ObjectNode> summary(Subscription one, int max) {
        List<TopicMetadata> partitions =
                one.topic().isEmpty() ? List.of() : view.partitionsOf(one.topic());
        return total(one.group(), partitions, max).thenApply(row -> row.put("topic", one.topic()));
    }

    private CompletionStage<ObjectNode> total(Group group, List<TopicMetadata> all, int max) {
        ObjectNode row = JsonNodeFactory.instance.objectNode();
        row.put("group", group.name()).put("partitions", all.size());
        row.put("coordinator", group.store().lastSegment().leaderNode());
        KafkaGroup state = group.status().group();
        if (state.isDescribed()) {
            row.put("state", state.state())
                    .put("protocol", state.protocol())
                    .put("assignor", state.assignor())
                    .put("memberCount", group.status().memberCount());
        }
        return query.each(
                        Listing.first(max, all, "Kafka group " + group.name(), query),
                        partition -> offset(group, partition))
                .thenApply(
                        rows -> {
                            long[] known =
                                    rows.stream()
                                            .filter(one -> one.has("lag"))
                                            .mapToLong(one -> one.get("lag").asLong())
                                            .toArray();
                            if (known.length > 0) {
                                row.put("lag", Arrays.stream(known).sum());
                            }
                            return row.put("complete", known.length == all.size());
                        });
    }

    private CompletionStage<ObjectNode> offset(Group group, TopicMetadata partition) {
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

    private CompletionStage<ObjectNode> row(
            Group group,
            TopicMetadata partition,
            Optional<Map<String, Long>> offsets,
            Optional<ReadableEntries> entries) {
        OptionalLong committed =
                offsets.map(byGroup -> byGroup.get(group.name()))
                        .map(OptionalLong::of)
                        .orElse(OptionalLong.empty());
        ObjectNode row = TopicPages.rowOf(partition);
        committed.ifPresent(known -> row.put("committed", known));
        return TopicPages.withLag(
                        query, row, partition, entries, offsets.map(known -> committed.orElse(0)))
                .thenApply(counted -> counted.put("complete", counted.has("lag")));
    }
}
