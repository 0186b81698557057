package io.walrus.node.command.store;

import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TrimPoint;
import io.walrus.node.command.store.StoreContents.Cluster;
import io.walrus.node.command.store.StoreContents.History;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.node.storage.remote.PartitionCatalog.Row;
import io.walrus.node.storage.remote.PartitionCatalog.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The topics that {@code walrus store attach} adds to a cluster. Pure.
 *
 * @param cluster the name of the cluster that uploaded them
 * @param topics by their new names
 * @param gaps describes what the store lacks of them
 */
public record AttachPlan(
        String location, String cluster, SortedMap<String, History> topics, List<String> gaps) {
    /**
     * Chooses the topics, or fails the command if they are not those of exactly one cluster.
     *
     * @param names the new name of each topic by its old one, or none for all topics
     */
    public static AttachPlan of(
            StoreContents contents, Optional<String> cluster, Map<String, String> names) {
        Cluster source = sourceOf(contents, cluster, names.keySet());
        var topics = new TreeMap<String, History>();
        var gaps = new ArrayList<String>();
        for (History topic : source.topics()) {
            if (names.isEmpty() || names.containsKey(topic.name())) {
                topics.put(names.getOrDefault(topic.name(), topic.name()), topic);
                gaps.addAll(topic.gaps());
            }
        }
        if (names.isEmpty()) {
            source.unreadable().forEach(key -> gaps.add("a readable catalog in " + key));
        }
        return new AttachPlan(contents.location(), source.name(), topics, gaps);
    }

    private static Cluster sourceOf(
            StoreContents contents, Optional<String> name, Set<String> topics) {
        List<Cluster> found =
                contents.clusters().stream()
                        .filter(
                                one ->
                                        name.map(one.name()::equals).orElse(true)
                                                && !one.topics().isEmpty())
                        .filter(
                                one ->
                                        one.topics().stream()
                                                .map(History::name)
                                                .collect(Collectors.toSet())
                                                .containsAll(topics))
                        .toList();
        if (found.size() == 1) {
            return found.get(0);
        }
        String wanted =
                topics.isEmpty() ? "any topic" : String.join(" and ", new TreeSet<>(topics));
        String problem =
                found.isEmpty()
                        ? "no cluster%s in the store has %s"
                                .formatted(name.map(" named "::concat).orElse(""), wanted)
                        : "expected one cluster with %s, found %s; choose one with --cluster"
                                .formatted(
                                        wanted,
                                        found.stream()
                                                .map(Cluster::name)
                                                .collect(Collectors.joining(" and ")));
        throw new CliFailure(
                ExitCode.REFUSED,
                "%s. 'walrus store list %s' shows what is there"
                        .formatted(problem, contents.location()));
    }

    /** Returns the catalog of each partition as the cluster is to have it. */
    List<PartitionCatalog> partitions() {
        var all = new ArrayList<PartitionCatalog>();
        topics.forEach(
                (name, history) -> {
                    Topic old = history.newest().topic();
                    // The old rule, or the cluster's default, could remove the history at once.
                    var topic =
                            new Topic(
                                    name,
                                    old.id(),
                                    old.partitions(),
                                    old.settings(),
                                    old.reads(),
                                    old.replicas(),
                                    RetentionRule.EVERYTHING);
                    for (int index = 0; index < topic.partitions(); index++) {
                        all.add(partitionOf(topic, index, history.partitions().get(index)));
                    }
                });
        return all;
    }

    private PartitionCatalog partitionOf(Topic topic, int index, @Nullable PartitionCatalog found) {
        return found == null
                ? new PartitionCatalog(
                        "",
                        List.of(),
                        topic,
                        index,
                        false,
                        new TrimPoint(0, CursorPosition.START),
                        List.of())
                : new PartitionCatalog(
                        "",
                        List.of(),
                        topic,
                        index,
                        found.hasTransactions(),
                        found.start(),
                        found.rows().stream().map(this::attached).toList());
    }

    /** History that the other cluster had attached itself stays where it is. */
    private Row attached(Row row) {
        return new Row(
                row.number(),
                row.baseOffset(),
                row.epoch(),
                row.size(),
                row.compacted(),
                row.copy().map(copy -> copy.at(copy.isAttached() ? copy.location() : location)));
    }
}
