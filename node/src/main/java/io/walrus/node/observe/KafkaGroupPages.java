package io.walrus.node.observe;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The Kafka consumer groups of the whole cluster, one page at a time. Only their coordinators know
 * their names, so every page asks those first. An instance serves one request.
 */
public final class KafkaGroupPages {

    /**
     * A topic in which a group has committed offsets.
     *
     * @param store the partition of the offsets topic whose leader coordinates the group
     */
    private record Subscription(String group, String topic, TopicMetadata store) {}

    private record Assignment(Subscription subscription, TopicMetadata partition) {}

    private final ClusterMetadata view;
    private final ClusterQuery query;

    KafkaGroupPages(ClusterMetadata view, ClusterQuery query) {
        this.view = view;
        this.query = query;
    }

    /** Lists each group's lag in one topic, or in each of its topics. */
    public CompletionStage<ObjectNode> groups(@Nullable TopicMetadata only, Listing listing) {
        return subscriptions()
                .thenCompose(
                        all ->
                                listing.fetch(
                                        query,
                                        all.stream()
                                                .filter(
                                                        one ->
                                                                only == null
                                                                        || one.topic()
                                                                                .equals(
                                                                                        only
                                                                                                .name()))
                                                .toList(),
                                        one -> one.topic() + " " + one.group(),
                                        this::summary));
    }

    /** Lists a group's offset in each partition of its topics; an unknown group has no rows. */
    public CompletionStage<ObjectNode> group(String name, Listing listing) {
        return subscriptions()
                .thenApply(
                        all ->
                                all.stream()
                                        .filter(one -> one.group().equals(name))
                                        .flatMap(one -> assignments(one).stream())
                                        .toList())
                .thenCompose(
                        all ->
                                listing.fetch(
                                                query,
                                                all,
                                                one -> ClientTopics.nameOf(one.partition()),
                                                (one, max) -> offset(one))
                                        .thenCombine(
                                                total(name, all, Listing.PARTITIONS_PER_PAGE_MAX),
                                                (list, total) -> list.set("summary", total)));
    }

    private CompletionStage<List<Subscription>> subscriptions() {
        return query.each(view.partitionsOf(OffsetsTopic.NAME), this::subscriptionsIn)
                .whenComplete((lists, failure) -> query.extend())
                .thenApply(
                        lists ->
                                lists.stream()
                                        .flatMap(List::stream)
                                        .sorted(
                                                Comparator.comparing(Subscription::group)
                                                        .thenComparing(Subscription::topic))
                                        .toList());
    }

    private CompletionStage<List<Subscription>> subscriptionsIn(TopicMetadata store) {
        return query.json(
                        store,
                        new RecordCommand.KafkaGroups(store.name()),
                        "the list of Kafka groups")
                .thenApplyAsync(
                        reply -> reply.map(json -> parse(json, store)).orElse(List.of()),
                        query.worker());
    }

    private List<Subscription> parse(JsonObject reply, TopicMetadata store) {
        int omitted = reply.getInteger("omitted", 0);
        if (omitted > 0) {
            query.problem(
                    "Node %d coordinates %,d more Kafka groups than the console can list."
                            .formatted(store.lastSegment().leaderNode(), omitted));
        }
        var found = new ArrayList<Subscription>();
        JsonObject groups = reply.getJsonObject("groups");
        for (String group : groups.fieldNames()) {
            groups.getJsonArray(group)
                    .forEach(topic -> found.add(new Subscription(group, topic.toString(), store)));
        }
        return found;
    }

    private List<Assignment> assignments(Subscription subscription) {
        return view.partitionsOf(subscription.topic()).stream()
                .map(partition -> new Assignment(subscription, partition))
                .toList();
    }

    private CompletionStage<ObjectNode> summary(Subscription subscription, int max) {
        return total(subscription.group(), assignments(subscription), max)
                .thenApply(row -> row.put("topic", subscription.topic()));
    }

    private CompletionStage<ObjectNode> total(String group, List<Assignment> all, int max) {
        ObjectNode row = JsonNodeFactory.instance.objectNode();
        row.put("group", group).put("partitions", all.size());
        if (!all.isEmpty()) {
            row.put("coordinator", all.get(0).subscription().store().lastSegment().leaderNode());
        }
        return query.each(Listing.first(max, all, "Kafka group " + group, query), this::offset)
                .thenApply(
                        rows -> {
                            long complete =
                                    rows.stream()
                                            .filter(one -> one.get("complete").asBoolean())
                                            .count();
                            if (complete > 0) {
                                row.put(
                                        "lag",
                                        rows.stream()
                                                .mapToLong(one -> one.path("lag").asLong())
                                                .sum());
                            }
                            return row.put("complete", complete == all.size());
                        });
    }

    /** A complete row has no lag if the group has committed nothing in that partition. */
    private CompletionStage<ObjectNode> offset(Assignment assignment) {
        TopicMetadata partition = assignment.partition();
        TopicMetadata store = assignment.subscription().store();
        // The group id restricts COMMITS to one coordinator, so the others may be down.
        var commits =
                new PinnedCommand(
                        partition.id(),
                        store.partition() + 1L,
                        new RecordCommand.Commits(partition.name()));
        return query.json(store, commits, "the Kafka offsets of " + ClientTopics.nameOf(partition))
                .thenCombine(
                        TopicPages.endOf(query, partition),
                        (offsets, end) -> {
                            ObjectNode row = TopicPages.rowOf(partition);
                            end.ifPresent(known -> row.put("end", known));
                            offsets.map(json -> json.getLong(assignment.subscription().group()))
                                    .ifPresent(committed -> addLag(row, committed, end));
                            return row.put("complete", offsets.isPresent() && end.isPresent());
                        });
    }

    private static void addLag(ObjectNode row, long committed, Optional<Long> end) {
        row.put("committed", committed);
        end.ifPresent(known -> row.put("lag", Math.max(0, known - Math.max(0, committed))));
    }
}
