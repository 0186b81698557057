package io.walrus.node.command.store;

import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.EntryWriter;
import io.walrus.cli.output.ExitCode;
import io.walrus.internal.PartitionGrowth;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TrimPoint;
import io.walrus.node.command.store.StoreContents.Cluster;
import io.walrus.node.command.store.StoreContents.History;
import io.walrus.node.storage.read.UnfinishedTransactions;
import io.walrus.node.storage.read.UnfinishedTransactions.Result;
import io.walrus.node.storage.remote.CatalogKey.Found;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.node.storage.remote.PartitionCatalog.Row;
import io.walrus.node.storage.remote.PartitionCatalog.Topic;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The topics that {@code walrus store attach} adds to a cluster.
 *
 * @param cluster the name of the cluster that uploaded them
 * @param topics by their new names
 * @param gaps describes what the store lacks of them
 * @param warnings sentences about further entries that are left out, or could not be checked
 * @param featureLevel the level that the cluster needs
 */
public record AttachPlan(
        String location,
        String cluster,
        SortedMap<String, History> topics,
        List<String> gaps,
        List<String> warnings,
        int featureLevel) {
    /**
     * Chooses the topics, or fails the command if they are not those of exactly one cluster.
     *
     * @param names the new name of each topic by its old one, or none for all topics
     */
    public static AttachPlan read(
            StoreAccess access, Optional<String> cluster, Map<String, String> names)
            throws IOException {
        Predicate<Found> isWanted =
                found ->
                        cluster.map(found.key().owner()::equals).orElse(true)
                                && (names.isEmpty()
                                        || names.containsKey(found.catalog().topic().name()));
        Cluster source = sourceOf(StoreContents.read(access, isWanted), cluster, names.keySet());
        var topics = new TreeMap<String, History>();
        var gaps = new ArrayList<String>();
        var warnings = new ArrayList<String>();
        int level = FeatureLevel.OWNERSHIP;
        for (History stored : source.topics()) {
            if (names.isEmpty() || names.containsKey(stored.name())) {
                List<Result> results =
                        access.readEach(
                                stored.partitions().values(),
                                one -> UnfinishedTransactions.abortIn(one, access.objects()));
                level = results.stream().mapToInt(Result::featureLevel).reduce(level, Math::max);
                History topic = withWholeTransactions(stored, results);
                topics.put(names.getOrDefault(topic.name(), topic.name()), topic);
                gaps.addAll(topic.gaps());
                warnings.addAll(topic.warnings());
            }
        }
        if (names.isEmpty()) {
            source.unreadable().forEach(key -> gaps.add("a readable catalog in " + key));
            source.warning().ifPresent(warnings::add);
        }
        return new AttachPlan(access.location(), source.name(), topics, gaps, warnings, level);
    }

    private static History withWholeTransactions(History topic, List<Result> results) {
        var partitions = new TreeMap<Integer, PartitionCatalog>();
        var warnings = new ArrayList<>(topic.warnings());
        for (Result result : results) {
            int index = result.catalog().partition();
            partitions.put(index, result.catalog().withoutTrimmedRows());
            if (result.transactions() > 0) {
                warnings.add(
                        "Left out %s in %s@%s, because the store lacks the end of %s."
                                .formatted(
                                        EntryWriter.counted(result.records(), "record"),
                                        topic.name(),
                                        index,
                                        EntryWriter.counted(result.transactions(), "transaction")));
            }
            if (result.mayBeTorn()) {
                warnings.add(
                        "%s@%s may have only a part of one of its last transactions, unless the original cluster had uploaded the whole partition. A recent object does not show where its transactions end: either it is damaged, or it is a merged or compacted segment from a backup or from a release before 0.7.0."
                                .formatted(topic.name(), index));
            }
        }
        return new History(topic.newest(), partitions, topic.growth(), warnings);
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

    /**
     * Returns the ids of the {@link #partitions}, counted from 0. They show how each topic has
     * grown.
     */
    List<Integer> relativeIds() {
        var ids = new ArrayList<Integer>();
        int next = 0;
        for (History topic : topics.values()) {
            for (int index = 0; index < topic.partitionCount(); index++) {
                next += topic.growth().grewAt(index) ? 1 : 0;
                ids.add(next++);
            }
        }
        return ids;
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
                        List.of(),
                        new TreeMap<>())
                : new PartitionCatalog(
                        "",
                        List.of(),
                        topic,
                        index,
                        found.hasTransactions(),
                        found.start(),
                        found.rows().stream().map(this::attached).toList(),
                        PartitionGrowth.endsAfter(
                                found.growthEnds(),
                                found.topic().partitions(),
                                topic.partitions()));
    }

    /** History that the other cluster had attached itself stays where it was found. */
    private Row attached(Row row) {
        return row.at(
                row.copy()
                        .filter(RemoteCopy::isAttached)
                        .map(RemoteCopy::location)
                        .orElse(location));
    }
}
