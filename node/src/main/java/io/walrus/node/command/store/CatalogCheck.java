package io.walrus.node.command.store;

import io.walrus.cli.output.EntryWriter;
import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.ObjectStore;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.RemoteCopy;
import io.walrus.node.operation.backup.AttachedPartition;
import io.walrus.node.segment.tiering.ManifestSearch;
import io.walrus.node.storage.remote.AttachedStores;
import io.walrus.node.storage.remote.CatalogKey;
import io.walrus.node.storage.remote.CatalogKey.Found;
import io.walrus.node.storage.remote.Manifest;
import io.walrus.node.storage.remote.ObjectKey;
import io.walrus.node.storage.remote.ObjectListings;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.node.storage.remote.PartitionCatalog.Row;
import io.walrus.node.storage.remote.RemoteStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentMap;

/**
 * Compares one partition's catalog with the objects that exist, because a location may be an
 * incomplete copy. It reads only listings and manifests, so a scrub may still find damage.
 */
final class CatalogCheck {
    /**
     * @param catalog has a gap for each object that is absent or has another size
     * @param warnings what else may be lacking, although it does not interrupt the catalog's rows
     */
    record Checked(CatalogKey key, PartitionCatalog catalog, List<String> warnings) {}

    private final String location;
    private final ObjectStore store;
    private final CatalogKey key;
    private final PartitionCatalog catalog;
    private final ObjectListings listings;

    /**
     * Whether this location has the marker of each owner whose attached objects are in it, by key.
     */
    private final Map<String, Boolean> markers = new TreeMap<>();

    /** Why each of the other locations that the catalog names could not be read. */
    private final Map<String, String> unreadable = new TreeMap<>();

    /**
     * The same reasons, shared by all of a command's checks so that each need not wait for a
     * timeout.
     */
    private final ConcurrentMap<String, String> failures;

    CatalogCheck(StoreAccess access, Found found, ConcurrentMap<String, String> failures) {
        this.failures = failures;
        this.location = access.location();
        this.store = access.objects();
        this.listings = new ObjectListings(store);
        this.key = found.key();
        this.catalog = found.catalog();
    }

    Checked run() throws IOException {
        var rows = new ArrayList<Row>();
        for (Row row : catalog.rows()) {
            rows.addAll(row.copy().isEmpty() ? List.of(row) : locate(row));
        }
        return new Checked(key, catalog.withRows(rows).withoutTrimmedRows(), warnings());
    }

    /** Prefers this location for attached history too, since a copy must not need its original. */
    private List<Row> locate(Row row) throws IOException {
        RemoteCopy copy = row.copy().orElseThrow();
        if (!copy.isAttached()) {
            return existingPartsOf(row);
        }
        List<Row> here =
                existingPartsOf(row.at("")).stream().map(part -> part.at(location)).toList();
        if (!here.stream().allMatch(Row::isGap) && !hasMarkerOf(copy)) {
            return existingElsewhere(row, copy.location()).orElse(List.of(row));
        }
        if (lostOffsets(here) == 0 || copy.location().equals(location)) {
            return here;
        }
        List<Row> there = existingElsewhere(row, copy.location()).orElse(null);
        if (there == null) {
            // The nodes may be able to read a location that this machine cannot.
            return here.stream().allMatch(Row::isGap) ? List.of(row) : here;
        }
        return lostOffsets(there) < lostOffsets(here) ? there : here;
    }

    /** A node refuses objects that are not beside their owner's marker. */
    private boolean hasMarkerOf(RemoteCopy copy) throws IOException {
        String marker =
                RemoteStore.markerOf(
                        RemoteCopy.withoutLocation(AttachedStores.ownerOf(copy.key())));
        Boolean exists = markers.get(marker);
        if (exists == null) {
            exists = store.find(marker, 1).isPresent();
            markers.put(marker, exists);
        }
        return exists;
    }

    private Optional<List<Row>> existingElsewhere(Row row, String other) {
        String reason = failures.get(other);
        if (reason == null) {
            try {
                return Optional.of(existingPartsOf(row));
            } catch (IOException failure) {
                reason = DirectoryStore.reasonOf(failure);
                failures.put(other, reason);
            }
        }
        unreadable.put(other, reason);
        return Optional.empty();
    }

    /** Returns the row itself if it is whole. A folded row loses only its absent pieces. */
    private List<Row> existingPartsOf(Row row) throws IOException {
        RemoteCopy copy = row.copy().orElseThrow();
        if (!copy.isManifest()) {
            return List.of(exists(copy) ? row : row.withoutCopy());
        }
        Optional<Manifest> manifest =
                ManifestSearch.readOrRebuild(store, AttachedPartition.sealed(row));
        if (manifest.isEmpty()) {
            return List.of(row.withoutCopy());
        }
        var parts = new ArrayList<Row>();
        for (Row piece : row.unfolded(manifest.get())) {
            parts.addAll(existingPartsOf(piece));
        }
        return lostOffsets(parts) == 0 && exists(copy) ? List.of(row) : parts;
    }

    private long lostOffsets(List<Row> rows) {
        return rows.stream()
                .filter(row -> row.isGap() && row.endOffset() > catalog.start().offset())
                .mapToLong(row -> row.size().entries())
                .sum();
    }

    private boolean exists(RemoteCopy copy) throws IOException {
        RemoteCopy object = copy.object();
        ObjectKey parsed = ObjectKey.parse(object.key()).orElse(null);
        long bytes = object.isManifest() ? object.tailBytes() : object.bytes();
        return parsed != null
                && sizesOf(parsed.owner(), parsed.topicId()).getOrDefault(object.key(), -1L)
                        == bytes;
    }

    private Map<String, Long> sizesOf(String owner, long topicId) throws IOException {
        return listings.sizesBelow(ObjectKey.prefixOfPartition(owner, topicId));
    }

    private List<String> warnings() throws IOException {
        String name = catalog.topic().name() + "@" + catalog.partition();
        var warnings = new ArrayList<String>();
        long later = segmentsAfterTheEnd();
        if (later > 0) {
            warnings.add(
                    "The entries of %s from offset %s are left out, because its catalog omits %s in the store. If possible, let the original cluster finish its uploads, and copy the store again if this is a copy."
                            .formatted(
                                    name,
                                    catalog.endOffset(),
                                    EntryWriter.counted(later, "later segment")));
        }
        for (Map.Entry<String, Boolean> marker : markers.entrySet()) {
            if (!marker.getValue()) {
                warnings.add(
                        "Some history of %s cannot be attached from %s, because that location lacks %s. Copy that object too, or the topic will need the history's original location."
                                .formatted(name, location, marker.getKey()));
            }
        }
        unreadable.forEach(
                (other, reason) ->
                        warnings.add(
                                "Some history of %s is in %s, which could not be checked: %s. If that location has moved, copy its objects into %s."
                                        .formatted(name, other, reason, location)));
        return warnings;
    }

    /** Such an object cannot be attached, as its cluster may yet discard it as a failed upload. */
    private long segmentsAfterTheEnd() throws IOException {
        List<Row> rows = catalog.rows();
        CursorPosition start = catalog.start().place();
        int next =
                rows.isEmpty()
                        ? start.segment() + (start.offset() > 0 ? 1 : 0)
                        : AttachedPartition.sealed(rows.get(rows.size() - 1)).lastNumber() + 1;
        return sizesOf(key.owner(), key.topicId()).keySet().stream()
                .flatMap(object -> ObjectKey.parse(object).stream())
                .map(ObjectKey::first)
                .filter(number -> number >= next)
                .distinct()
                .count();
    }
}
