package io.walrus.node.command.store;

import io.walrus.cli.output.EntryWriter;
import io.walrus.internal.PartitionGrowth;
import io.walrus.internal.store.ObjectStore;
import io.walrus.metadata.RemoteCopy;
import io.walrus.node.command.store.CatalogCheck.Checked;
import io.walrus.node.command.store.StoreAccess.Read;
import io.walrus.node.storage.remote.CatalogKey;
import io.walrus.node.storage.remote.CatalogKey.Found;
import io.walrus.node.storage.remote.ObjectKey;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.node.storage.remote.RemoteStore;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The clusters and topics in an object store, as far as both its catalogs and their objects exist.
 * Reading them changes nothing.
 *
 * @param location the normalized location
 */
public record StoreContents(String location, List<Cluster> clusters) {
    /**
     * One owner of keys.
     *
     * @param unreadable the key of each partition's catalog that is damaged or too new
     * @param uncataloged the prefix of each partition that has objects but no catalog
     */
    public record Cluster(
            String name, List<History> topics, List<String> unreadable, List<String> uncataloged) {
        Optional<String> warning() {
            return uncataloged.stream().findFirst().map(this::describeUncataloged);
        }

        private String describeUncataloged(String example) {
            return "The store has objects of %s without a catalog, such as those in %s. Unless they belong to deleted topics, let the original cluster write its catalogs, and copy the store again if this is a copy."
                    .formatted(EntryWriter.counted(uncataloged.size(), "partition"), example);
        }
    }

    /**
     * The catalogs of one topic.
     *
     * @param newest the one that has the latest settings
     * @param warnings sentences about entries that may be lacking, but do not prevent attaching
     */
    public record History(
            PartitionCatalog newest,
            SortedMap<Integer, PartitionCatalog> partitions,
            PartitionGrowth growth,
            List<String> warnings) {
        /** The catalogs of a deleted topic with the same name may still be there. */
        static History of(List<Checked> sameName) {
            PartitionCatalog newest =
                    Collections.max(sameName, Comparator.comparingLong(one -> one.key().version()))
                            .catalog();
            var partitions = new TreeMap<Integer, PartitionCatalog>();
            var ids = new HashMap<Integer, Long>();
            var warnings = new ArrayList<String>();
            for (Checked one : sameName) {
                if (one.catalog().topic().id() == newest.topic().id()) {
                    partitions.put(one.catalog().partition(), one.catalog());
                    ids.put(one.catalog().partition(), one.key().topicId());
                    warnings.addAll(one.warnings());
                }
            }
            return new History(
                    newest,
                    partitions,
                    PartitionGrowth.of(newest.topic().partitions(), ids),
                    warnings);
        }

        String name() {
            return newest.topic().name();
        }

        int partitionCount() {
            return newest.topic().partitions();
        }

        /** The number of offsets that have objects, including holes. */
        long offsets() {
            return partitions.values().stream().mapToLong(History::offsetsIn).sum();
        }

        private static long offsetsIn(PartitionCatalog catalog) {
            return catalog.rows().stream()
                    .filter(row -> !row.isGap())
                    .mapToLong(
                            row ->
                                    row.endOffset()
                                            - Math.max(row.baseOffset(), catalog.start().offset()))
                    .sum();
        }

        long bytes() {
            return partitions.values().stream()
                    .flatMap(PartitionCatalog::copies)
                    .mapToLong(RemoteCopy::bytes)
                    .sum();
        }

        Optional<Instant> newestAppend() {
            return partitions.values().stream()
                    .flatMap(catalog -> catalog.rows().stream())
                    .map(row -> row.size().newestMillis())
                    .filter(millis -> millis > 0)
                    .max(Long::compare)
                    .map(Instant::ofEpochMilli);
        }

        /** Describes each partition and each range of offsets that the store lacks. */
        List<String> gaps() {
            var gaps = new ArrayList<String>();
            if (partitions.size() < partitionCount()) {
                gaps.add(
                        "the catalogs of %d of the %d partitions of %s"
                                .formatted(
                                        partitionCount() - partitions.size(),
                                        partitionCount(),
                                        name()));
            }
            for (PartitionCatalog catalog : partitions.values()) {
                for (PartitionCatalog.Row row : catalog.rows()) {
                    if (row.isGap()) {
                        gaps.add(
                                "the offsets %s to %s of %s@%s"
                                        .formatted(
                                                row.baseOffset(),
                                                row.endOffset() - 1,
                                                name(),
                                                catalog.partition()));
                    }
                }
            }
            return gaps;
        }
    }

    /** Reads and checks all catalogs, and fails if no cluster has used the store. */
    public static StoreContents read(StoreAccess access) throws IOException {
        return read(access, any -> true);
    }

    /**
     * Likewise, but checks only some catalogs, because a check lists all objects of a partition.
     */
    static StoreContents read(StoreAccess access, Predicate<Found> needsCheck) throws IOException {
        var failures = new ConcurrentHashMap<String, String>();
        Read<Found, Checked> check =
                found ->
                        needsCheck.test(found)
                                ? new CatalogCheck(access, found, failures).run()
                                : new Checked(found.key(), found.catalog(), List.of());
        ObjectStore store = access.objects();
        var clusters = new ArrayList<Cluster>();
        for (ObjectStore.Item child : store.listChildren("")) {
            if (child.key().endsWith("/")) {
                String owner = child.key().substring(0, child.key().length() - 1);
                clusterOf(access, owner, check).ifPresent(clusters::add);
            }
        }
        if (clusters.isEmpty()) {
            throw new IOException(
                    "expected the objects of a cluster, found none; name the location that its nodes had as --object-store");
        }
        return new StoreContents(access.location(), clusters);
    }

    private static Optional<Cluster> clusterOf(
            StoreAccess access, String owner, Read<Found, Checked> check) throws IOException {
        SortedMap<Long, List<CatalogKey>> keys = CatalogKey.list(access.objects(), owner);
        List<String> children =
                access.objects().listChildren(owner + "/").stream()
                        .map(ObjectStore.Item::key)
                        .toList();
        if (keys.isEmpty() && !children.contains(RemoteStore.markerOf(owner))) {
            return Optional.empty();
        }
        var unreadable = new ConcurrentSkipListSet<String>();
        Map<String, List<Checked>> byName =
                access
                        .readEach(
                                keys.values(),
                                listed -> newestOf(access, listed, check, unreadable))
                        .stream()
                        .flatMap(Optional::stream)
                        .collect(Collectors.groupingBy(one -> one.catalog().topic().name()));
        var uncataloged = new TreeSet<>(children);
        uncataloged.removeIf(child -> !child.matches(".*/\\d+/"));
        keys.keySet().forEach(id -> uncataloged.remove(ObjectKey.prefixOfPartition(owner, id)));
        return Optional.of(
                new Cluster(
                        owner,
                        new TreeMap<>(byName).values().stream().map(History::of).toList(),
                        List.copyOf(unreadable),
                        withObjects(access, List.copyOf(uncataloged))));
    }

    /** Unlike a bucket, a file system also lists empty directories. */
    private static List<String> withObjects(StoreAccess access, List<String> partitions)
            throws IOException {
        Read<String, Optional<String>> unlessEmpty =
                prefix ->
                        hasObjects(access.objects(), prefix)
                                ? Optional.of(prefix)
                                : Optional.empty();
        return access.readEach(partitions, unlessEmpty).stream().flatMap(Optional::stream).toList();
    }

    private static boolean hasObjects(ObjectStore store, String partition) throws IOException {
        for (ObjectStore.Item group : store.listChildren(partition)) {
            if (group.key().endsWith("/") && !store.list(group.key()).isEmpty()) {
                return true;
            }
        }
        return false;
    }

    private static Optional<Checked> newestOf(
            StoreAccess access,
            List<CatalogKey> listed,
            Read<Found, Checked> check,
            Set<String> unreadable)
            throws IOException {
        ObjectStore store = access.objects();
        CatalogKey first = listed.get(0);
        Optional<Found> found = CatalogKey.firstIntact(store, listed);
        if (found.isEmpty()) {
            found = CatalogKey.newestIntact(store, first.owner(), first.topicId());
        }
        if (found.isPresent()) {
            return Optional.of(check.from(found.get()));
        }
        // A partition that was deleted meanwhile has no catalog left to report.
        CatalogKey.list(store, first.owner(), first.topicId()).stream()
                .limit(1)
                .forEach(key -> unreadable.add(key.toString()));
        return Optional.empty();
    }
}
