package io.walrus.cli.backup;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.backup.BackupManifest.Part;
import io.walrus.internal.PartitionGrowth;
import io.walrus.internal.RenamedGroup;
import io.walrus.internal.backup.SavedPartition;
import io.walrus.internal.backup.SavedSegment;
import io.walrus.protocol.EntriesDigest;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Retention;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;

/**
 * The topics that a restore adds to a cluster that is in use.
 *
 * @param names the new name of each topic, by its name in the snapshot; empty for a restore of the
 *     whole cluster
 * @param keepsAll whether the topics keep everything, instead of following their retention rules
 */
record RestoredTopics(SortedMap<String, String> names, boolean keepsAll) {

    boolean isWholeCluster() {
        return names.isEmpty();
    }

    boolean areIn(BackupManifest snapshot) {
        return snapshot.topics().containsAll(names.keySet());
    }

    /** Identifies the restore, so that only the same snapshot and names can resume it. */
    String restoreId(BackupManifest snapshot) {
        return isWholeCluster()
                ? snapshot.id()
                : snapshot.id()
                        + "/"
                        + EntriesDigest.ofEncoded(Buffer.buffer(names.toString()).getBytes());
    }

    /** Returns the snapshot with only the partitions of these topics, and their groups. */
    BackupManifest select(BackupManifest snapshot) {
        if (isWholeCluster()) {
            return snapshot;
        }
        Set<Long> ids =
                snapshot.partitions().stream()
                        .filter(part -> !part.isInternal() && names.containsKey(part.topic()))
                        .map(Part::id)
                        .collect(Collectors.toSet());
        return snapshot.withPartitions(
                snapshot.partitions().stream()
                        .filter(
                                part ->
                                        ids.contains(
                                                part.group()
                                                        .map(BackupManifest.Group::partitionId)
                                                        .orElse(part.id())))
                        .sorted(Comparator.comparingLong(Part::id))
                        .toList());
    }

    /** Returns how many ids the selected partitions need. */
    static int idCount(List<Part> selected) {
        return selected.size() + firstAddedIn(selected).size();
    }

    /**
     * Returns the ids before which one must be skipped, so that keys find their former partitions.
     */
    private static Set<Long> firstAddedIn(List<Part> selected) {
        var idsByTopic = new HashMap<String, Map<Integer, Long>>();
        for (Part part : selected) {
            if (!part.isInternal()) {
                idsByTopic
                        .computeIfAbsent(part.topic(), first -> new HashMap<>())
                        .put(Partition.of(part.name()).index(), part.id());
            }
        }
        var added = new HashSet<Long>();
        for (Map<Integer, Long> ids : idsByTopic.values()) {
            ids.keySet().retainAll(PartitionGrowth.of(ids.size(), ids).counts());
            added.addAll(ids.values());
        }
        return added;
    }

    /**
     * Gives the selected partitions their new names and ids. The ids keep their order, because it
     * decides which groups an added partition inherits.
     */
    List<Part> renamed(List<Part> selected, long firstId) {
        var ids = new HashMap<Long, Long>();
        Set<Long> added = firstAddedIn(selected);
        long nextId = firstId;
        for (Part part : selected) {
            nextId += added.contains(part.id()) ? 1 : 0;
            ids.put(part.id(), nextId++);
        }
        Set<Long> withNewName =
                selected.stream()
                        .filter(
                                part ->
                                        !part.isInternal()
                                                && !part.topic().equals(names.get(part.topic())))
                        .map(Part::id)
                        .collect(Collectors.toSet());
        var renamed = new ArrayList<Part>();
        for (Part part : selected) {
            String name =
                    part.group()
                            .map(
                                    group ->
                                            group.topicFor(
                                                    Objects.requireNonNull(
                                                            ids.get(group.partitionId()))))
                            .orElseGet(() -> newName(part));
            SavedPartition.Settings settings = part.snapshot().settings();
            if (part.group().filter(it -> withNewName.contains(it.partitionId())).isPresent()) {
                settings =
                        settings.withConfig(
                                RenamedGroup.LAST_SEGMENT, Integer.toString(lastWritten(part)));
            }
            if (keepsAll && !part.isInternal()) {
                settings = settings.withRetention(Retention.EVERYTHING.word());
            }
            long id = Objects.requireNonNull(ids.get(part.id()));
            SavedPartition snapshot =
                    part.snapshot()
                            .withIdentity(name, id, withNewName.contains(part.id()))
                            .withTopic(part.snapshot().partitions(), settings);
            renamed.add(new Part(snapshot, part.blocks()));
        }
        return renamed;
    }

    private static int lastWritten(Part part) {
        return part.segments().stream()
                .filter(segment -> segment.count() > 0)
                .mapToInt(SavedSegment::number)
                .max()
                .orElse(0);
    }

    private String newName(Part part) {
        return new Partition(
                        Objects.requireNonNull(names.get(part.topic())),
                        Partition.of(part.name()).index())
                .storedName();
    }
}
