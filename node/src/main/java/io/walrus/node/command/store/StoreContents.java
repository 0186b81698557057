package io.walrus.node.command.store;

import io.walrus.cli.CliStreams;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStores;
import io.walrus.internal.store.OutageRetries;
import io.walrus.metadata.RemoteCopy;
import io.walrus.node.storage.remote.CatalogKey;
import io.walrus.node.storage.remote.CatalogKey.Found;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.node.storage.remote.RemoteStore;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;

/**
 * The clusters and topics in an object store, according to its catalogs. Reading them changes
 * nothing.
 *
 * @param location the normalized location
 */
public record StoreContents(String location, List<Cluster> clusters) {
    static final String LOCATION =
            "The directory or s3://BUCKET/PREFIX that a cluster had as its --object-store.";

    private static final int THREADS = 16;

    /** A running cluster may replace a catalog between the listing and the read. */
    private static final int ATTEMPTS_MAX = 3;

    /**
     * One owner of keys.
     *
     * @param unreadable the key of each partition's catalog that is damaged or too new
     */
    public record Cluster(String name, List<History> topics, List<String> unreadable) {}

    /**
     * The catalogs of one topic.
     *
     * @param newest the one that has the latest settings
     */
    public record History(
            PartitionCatalog newest, SortedMap<Integer, PartitionCatalog> partitions) {
        /** The catalogs of a deleted topic with the same name may still be there. */
        static History of(List<Found> sameName) {
            PartitionCatalog newest =
                    Collections.max(sameName, Comparator.comparingLong(one -> one.key().version()))
                            .catalog();
            var partitions = new TreeMap<Integer, PartitionCatalog>();
            sameName.stream()
                    .map(Found::catalog)
                    .filter(one -> one.topic().id() == newest.topic().id())
                    .forEach(one -> partitions.put(one.partition(), one));
            return new History(newest, partitions);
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

    /** Reads a location as the user has typed it, or fails the command. */
    static StoreContents at(String typed, CliStreams streams) {
        String location;
        try {
            location = ObjectStores.normalize(typed);
        } catch (IllegalArgumentException invalid) {
            throw new CliFailure(ExitCode.USAGE, String.valueOf(invalid.getMessage()));
        }
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        var retries = new OutageRetries(streams.err()::println);
        try (ObjectStore store = ObjectStores.open(location, streams.environment(), retries)) {
            return read(location, store, threads);
        } catch (IOException failure) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "cannot read %s: %s".formatted(location, DirectoryStore.reasonOf(failure)));
        } finally {
            threads.shutdownNow();
        }
    }

    /** Reads all catalogs on the given threads, and fails if no cluster has used the store. */
    public static StoreContents read(String location, ObjectStore store, Executor threads)
            throws IOException {
        var clusters = new ArrayList<Cluster>();
        for (ObjectStore.Item child : store.listChildren("")) {
            if (child.key().endsWith("/")) {
                String owner = child.key().substring(0, child.key().length() - 1);
                SortedMap<Long, List<CatalogKey>> keys = CatalogKey.list(store, owner);
                if (!keys.isEmpty() || hasMarker(store, owner)) {
                    clusters.add(clusterOf(store, owner, keys.values(), threads));
                }
            }
        }
        if (clusters.isEmpty()) {
            throw new IOException(
                    "expected the objects of a cluster, found none; name the location that its nodes had as --object-store");
        }
        return new StoreContents(location, clusters);
    }

    private static boolean hasMarker(ObjectStore store, String owner) throws IOException {
        return store.listChildren(owner + "/").stream()
                .anyMatch(item -> item.key().equals(RemoteStore.markerOf(owner)));
    }

    private static Cluster clusterOf(
            ObjectStore store,
            String owner,
            Collection<List<CatalogKey>> partitions,
            Executor threads)
            throws IOException {
        var unreadable = new ConcurrentSkipListSet<String>();
        List<CompletableFuture<Optional<Found>>> reads =
                partitions.stream()
                        .map(
                                keys ->
                                        CompletableFuture.supplyAsync(
                                                () -> newestOf(store, keys, unreadable), threads))
                        .toList();
        try {
            Map<String, List<Found>> byName =
                    reads.stream()
                            .flatMap(read -> read.join().stream())
                            .collect(Collectors.groupingBy(one -> one.catalog().topic().name()));
            return new Cluster(
                    owner,
                    new TreeMap<>(byName).values().stream().map(History::of).toList(),
                    List.copyOf(unreadable));
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof IOException failure) {
                throw failure;
            }
            throw failed;
        }
    }

    private static Optional<Found> newestOf(
            ObjectStore store, List<CatalogKey> listed, Set<String> unreadable) {
        List<CatalogKey> keys = listed;
        try {
            for (int attempts = 0; attempts < ATTEMPTS_MAX && !keys.isEmpty(); attempts++) {
                Optional<Found> found = CatalogKey.firstIntact(store, keys);
                if (found.isPresent()) {
                    return found;
                }
                keys = CatalogKey.list(store, keys.get(0).owner(), keys.get(0).topicId());
            }
        } catch (IOException failure) {
            throw new CompletionException(failure);
        }
        keys.stream().limit(1).forEach(key -> unreadable.add(key.toString()));
        return Optional.empty();
    }
}
