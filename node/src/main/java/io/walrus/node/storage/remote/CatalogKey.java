package io.walrus.node.storage.remote;

import io.walrus.internal.store.ObjectStore;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The key of a {@link PartitionCatalog}, in the form {@code OWNER/catalog/TOPICID/VERSION-RANDOM}.
 * No key is written twice, and the highest intact one counts, so a delayed write replaces nothing.
 *
 * @param version the version of the metadata that the catalog describes
 */
public record CatalogKey(String owner, long topicId, long version, String random) {
    private static final Pattern FORM =
            Pattern.compile("(.+)/catalog/([1-9]\\d{0,17})/([1-9]\\d{0,17})-([0-9a-f]{16})");
    private static final Comparator<CatalogKey> BY_AGE =
            Comparator.comparingLong(CatalogKey::version).thenComparing(CatalogKey::random);

    private static final int ATTEMPTS_MAX = 2;

    /** An intact catalog with its key. */
    public record Found(CatalogKey key, PartitionCatalog catalog) {}

    /** Returns empty for any other kind of key. */
    public static Optional<CatalogKey> parse(String text) {
        Matcher parts = FORM.matcher(text);
        return parts.matches()
                ? Optional.of(
                        new CatalogKey(
                                parts.group(1),
                                Long.parseLong(parts.group(2)),
                                Long.parseLong(parts.group(3)),
                                parts.group(4)))
                : Optional.empty();
    }

    /** Lists the catalogs of a cluster by the id of their partition, each newest first. */
    public static SortedMap<Long, List<CatalogKey>> list(ObjectStore store, String owner)
            throws IOException {
        return below(store, prefixOf(owner)).stream()
                .collect(
                        Collectors.groupingBy(
                                CatalogKey::topicId, TreeMap::new, Collectors.toList()));
    }

    /** Lists the catalogs of one partition, newest first. */
    public static List<CatalogKey> list(ObjectStore store, String owner, long topicId)
            throws IOException {
        return below(store, prefixOf(owner) + topicId + "/");
    }

    /**
     * Reads a partition's newest intact catalog. It retries, because the owner may replace the
     * catalog during the listing or before the read.
     */
    public static Optional<Found> newestIntact(ObjectStore store, String owner, long topicId)
            throws IOException {
        Optional<Found> found = Optional.empty();
        for (int attempts = 0; attempts < ATTEMPTS_MAX && found.isEmpty(); attempts++) {
            found = firstIntact(store, list(store, owner, topicId));
        }
        return found;
    }

    /** Reads the first of these catalogs that still exists and is intact. */
    public static Optional<Found> firstIntact(ObjectStore store, List<CatalogKey> keys)
            throws IOException {
        for (CatalogKey key : keys) {
            Optional<PartitionCatalog> catalog =
                    PartitionCatalog.FORMAT.read(store, key.toString());
            if (catalog.isPresent()) {
                return Optional.of(new Found(key, catalog.get()));
            }
        }
        return Optional.empty();
    }

    public boolean isOlderThan(CatalogKey other) {
        return BY_AGE.compare(this, other) < 0;
    }

    @Override
    public String toString() {
        return prefixOf(owner) + topicId + "/" + version + "-" + random;
    }

    private static List<CatalogKey> below(ObjectStore store, String prefix) throws IOException {
        return store.list(prefix).stream()
                .flatMap(item -> parse(item.key()).stream())
                .sorted(BY_AGE.reversed())
                .toList();
    }

    private static String prefixOf(String owner) {
        return owner + "/catalog/";
    }
}
