package io.walrus.node.segment.tiering;

import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStore.Item;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.Tiering;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.storage.packed.ObjectTail;
import io.walrus.node.storage.remote.CatalogKey;
import io.walrus.node.storage.remote.Manifest;
import io.walrus.node.storage.remote.Manifest.Piece;
import io.walrus.node.storage.remote.ObjectKey;
import io.walrus.node.task.EscapingLogger;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Rebuilds a missing or damaged manifest from the other objects in the store, without writing any.
 * An older copy of the metadata, or an attached topic, can name a manifest that was since replaced.
 *
 * <p>The manifests and the catalog that replaced it describe the same pieces. Any other piece
 * describes itself, unless it has transactions, whose outcomes only the manifest had. A segment
 * number has several objects if it was uploaded again, or also by a copy of the cluster. Exactly
 * one choice among them must add up to the segment's row in the metadata.
 */
public final class ManifestSearch {
    private static final System.Logger LOG = EscapingLogger.named(ManifestSearch.class.getName());
    private static final int SEQUENCES_MAX = 64;

    private final ObjectStore objects;
    private final Optional<Tiering> tiering;
    private final SegmentMetadata row;
    private final RemoteCopy lost;
    private final ObjectKey range;

    /** The objects of each segment number, from the latest owner that has any. */
    private final Map<Integer, List<Item>> listed = new HashMap<>();

    /** What manifests and catalogs say about each segment number. */
    private final Map<Integer, List<Piece>> described = new HashMap<>();

    private ManifestSearch(
            ObjectStore objects, Optional<Tiering> tiering, SegmentMetadata row, ObjectKey range) {
        this.objects = objects;
        this.tiering = tiering;
        this.row = row;
        this.lost = row.remote().orElseThrow();
        this.range = range;
    }

    /** Returns a folded segment's manifest, or empty if it can be neither read nor rebuilt. */
    static CompletionStage<Optional<Manifest>> readOrRebuild(
            TieringNode node, SegmentMetadata row) {
        Optional<ObjectKey> range = ObjectKey.parse(row.remote().orElseThrow().key());
        return node.manifestOf(row)
                .thenCompose(
                        stored ->
                                stored.isPresent() || range.isEmpty()
                                        ? CompletableFuture.completedStage(stored)
                                        : rebuild(node, row, range.get()));
    }

    /** Likewise, without a cluster. This blocks. */
    public static Optional<Manifest> readOrRebuild(ObjectStore objects, SegmentMetadata row)
            throws IOException {
        RemoteCopy copy = row.remote().orElseThrow();
        Optional<ObjectKey> range = ObjectKey.parse(copy.key());
        Optional<Manifest> stored = Manifest.readFor(objects, row);
        return stored.isPresent() || range.isEmpty()
                ? stored
                : new ManifestSearch(objects, Optional.empty(), row, range.get()).run();
    }

    /**
     * Returns the object that an owner has published in place of a segment's own, if it has the
     * same entries in the same layout. This blocks.
     */
    static Optional<RemoteCopy> replacementOf(
            ObjectStore objects, SegmentMetadata row, ObjectKey key) throws IOException {
        var search = new ManifestSearch(objects, Optional.empty(), row, key);
        search.readListing(key.owner());
        search.readCatalog(key.owner());
        RemoteCopy lost = search.lost;
        List<Item> items = search.listed.getOrDefault(key.first(), List.of());
        return search.described.getOrDefault(key.first(), List.of()).stream()
                .filter(piece -> row.size().equals(Optional.of(piece.size())))
                .map(Piece::copy)
                .filter(copy -> !copy.key().equals(lost.key()))
                .filter(
                        copy ->
                                copy.bytes() == lost.bytes()
                                        && copy.tailBytes() == lost.tailBytes())
                .filter(copy -> items.contains(new Item(copy.key(), copy.bytes())))
                .findFirst();
    }

    /** The view is from before the listing, so it still has any garbage that the listing shows. */
    private static CompletionStage<Optional<Manifest>> rebuild(
            TieringNode node, SegmentMetadata row, ObjectKey range) {
        return node.call(
                        objects ->
                                new ManifestSearch(objects, node.view().tiering(), row, range)
                                        .run())
                .thenApply(
                        found -> {
                            found.ifPresent(
                                    rebuilt ->
                                            LOG.log(
                                                    System.Logger.Level.INFO,
                                                    "Rebuilt the replaced or lost manifest {0} from other objects",
                                                    range));
                            return found;
                        });
    }

    private Optional<Manifest> run() throws IOException {
        if (mayHaveExpiredTwins()) {
            return Optional.empty();
        }
        for (String owner : ownersNewestFirst()) {
            readListing(owner);
            readCatalog(owner);
        }
        List<Manifest> found =
                sequences().stream().map(Manifest::new).filter(this::addsUp).toList();
        return found.size() == 1 ? Optional.of(found.get(0)) : Optional.empty();
    }

    /** Returns every way to cover the row's parts with pieces, or none if there are too many. */
    private List<List<Piece>> sequences() throws IOException {
        List<List<Piece>> sequences = List.of(List.of());
        for (Compacted.Part part : row.parts()) {
            boolean isNeeded = sequences.stream().anyMatch(one -> endOf(one) == part.start());
            List<Piece> candidates = isNeeded ? candidatesAt(part) : List.of();
            var next = new ArrayList<List<Piece>>();
            for (List<Piece> one : sequences) {
                if (endOf(one) == part.start()) {
                    candidates.forEach(
                            piece ->
                                    next.add(
                                            Stream.concat(one.stream(), Stream.of(piece))
                                                    .toList()));
                }
                if (endOf(one) > part.start()
                        || (endOf(one) == part.start() && candidates.isEmpty())) {
                    next.add(one);
                }
            }
            if (next.size() > SEQUENCES_MAX) {
                return List.of();
            }
            sequences = next;
        }
        return sequences;
    }

    private static long endOf(List<Piece> pieces) {
        if (pieces.isEmpty()) {
            return 0;
        }
        Piece last = pieces.get(pieces.size() - 1);
        return last.start() + last.size().entries();
    }

    /** A restored partition has the id and the numbers of a deleted one, whose pieces will go. */
    private boolean mayHaveExpiredTwins() {
        return isOwn()
                && tiering.orElseThrow().garbage().entrySet().stream()
                        .filter(one -> one.getValue() == Tiering.Garbage.EXPIRED_WITH_PIECES)
                        .flatMap(one -> ObjectKey.parse(one.getKey()).stream())
                        .anyMatch(range::overlaps);
    }

    private boolean isOwn() {
        return tiering.isPresent() && !lost.isAttached();
    }

    private List<String> ownersNewestFirst() {
        if (!isOwn()) {
            return List.of(range.owner());
        }
        var owners = new ArrayList<>(tiering.orElseThrow().formerOwners());
        owners.add(tiering.orElseThrow().owner());
        Collections.reverse(owners);
        return Collections.unmodifiableList(owners);
    }

    /**
     * Returns where the objects that overlap a range can be. A manifest is under its first segment.
     */
    static List<String> prefixesAround(ObjectKey range, String owner) {
        int earliest = Math.max(0, range.first() - OldSegments.FOLDED_PARTS_MAX);
        var wider = new ObjectKey(owner, range.topicId(), earliest, range.last(), range.random());
        return wider.prefixesOf(owner).toList();
    }

    private void readListing(String owner) throws IOException {
        var found = new HashMap<Integer, List<Item>>();
        for (String prefix : prefixesAround(range, owner)) {
            for (Item item : objects.list(prefix)) {
                ObjectKey key = ObjectKey.parse(item.key()).filter(range::overlaps).orElse(null);
                if (key != null && key.first() < key.last()) {
                    Manifest.read(objects, item.key())
                            .ifPresent(other -> other.pieces().forEach(this::add));
                } else if (key != null && !isUnpublished(item.key())) {
                    found.computeIfAbsent(key.first(), number -> new ArrayList<>()).add(item);
                }
            }
        }
        found.forEach(listed::putIfAbsent);
    }

    /** The pieces of a segment that was unfolded are rows of the catalog. */
    private void readCatalog(String owner) throws IOException {
        CatalogKey.newestIntact(objects, owner, range.topicId()).stream()
                .flatMap(found -> found.catalog().rows().stream())
                .filter(one -> one.copy().filter(copy -> !copy.isManifest()).isPresent())
                .forEach(
                        one ->
                                add(
                                        new Piece(
                                                one.number(),
                                                0,
                                                one.size(),
                                                one.copy().orElseThrow())));
    }

    private void add(Piece piece) {
        Piece located = piece.beside(lost);
        if (range.covers(located.copy().key()) && !isUnpublished(located.copy().key())) {
            described.computeIfAbsent(piece.number(), number -> new ArrayList<>()).add(located);
        }
    }

    /**
     * A piece that is described but absent is returned too, so that only it counts as missing. An
     * object that only describes itself yields to a described one with as many entries.
     */
    private List<Piece> candidatesAt(Compacted.Part part) throws IOException {
        List<Item> items = listed.getOrDefault(part.number(), List.of());
        List<String> keys = items.stream().map(Item::key).toList();
        var known = new LinkedHashMap<Long, Piece>();
        described.getOrDefault(part.number(), List.of()).stream()
                .filter(piece -> keys.isEmpty() || keys.contains(piece.copy().key()))
                .forEach(piece -> known.putIfAbsent(piece.size().entries(), piece));
        var candidates = new ArrayList<Piece>();
        known.values()
                .forEach(
                        piece ->
                                candidates.add(
                                        new Piece(
                                                part.number(),
                                                part.start(),
                                                piece.size(),
                                                piece.copy())));
        for (Item item : items) {
            if (known.values().stream().noneMatch(piece -> piece.copy().key().equals(item.key()))
                    && hasUniqueLength(item, items)) {
                tailOf(item)
                        .filter(tail -> !known.containsKey(tail.size().entries()))
                        .map(
                                tail ->
                                        new Piece(
                                                part.number(),
                                                part.start(),
                                                tail.size(),
                                                tail.copy()))
                        .ifPresent(candidates::add);
            }
        }
        return candidates;
    }

    /** The row's totals cannot distinguish two objects of one length, even if one is damaged. */
    private static boolean hasUniqueLength(Item item, List<Item> items) {
        return items.stream().filter(other -> other.bytes() == item.bytes()).count() == 1;
    }

    private Optional<ObjectTail> tailOf(Item item) throws IOException {
        return ObjectTail.read(
                item.key(),
                item.bytes(),
                (position, length) -> objects.read(item.key(), position, length));
    }

    private boolean addsUp(Manifest manifest) {
        List<RemoteCopy> copies = manifest.pieces().stream().map(Piece::copy).toList();
        return manifest.describes(row)
                && copies.stream().mapToLong(RemoteCopy::records).sum() == lost.records()
                && copies.stream().mapToLong(RemoteCopy::timestampMillisMax).max().orElseThrow()
                        == lost.timestampMillisMax();
    }

    private boolean isUnpublished(String key) {
        return tiering.filter(known -> known.has(key)).isPresent();
    }
}
