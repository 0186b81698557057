package io.walrus.node.segment.tiering;

import io.walrus.internal.store.ObjectStore;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.Tiering;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.remote.Manifest;
import io.walrus.node.storage.remote.ObjectKey;
import io.walrus.node.task.Stages;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Finds the objects that have expired with a manifest. If that is missing or damaged, its key still
 * says which segments were removed, and their objects are listed instead.
 *
 * <p>Nothing else is ever listed. A key that the metadata merely does not know may be in use, for
 * example if this cluster was started from a copy of another one's disks.
 */
final class ExpiredPieces {

    private final TieringNode node;
    private final ObjectKey manifest;

    private ExpiredPieces(TieringNode node, ObjectKey manifest) {
        this.node = node;
        this.manifest = manifest;
    }

    /**
     * Returns the keys of the pieces, which may include deleted ones and those of former owners.
     */
    static CompletionStage<List<String>> of(TieringNode node, String key) {
        return ObjectKey.parse(key)
                .map(manifest -> new ExpiredPieces(node, manifest).find())
                .orElseGet(() -> CompletableFuture.completedStage(List.of()));
    }

    private CompletionStage<List<String>> find() {
        return node.read(manifest.toString(), 0, Integer.MAX_VALUE)
                .thenApply(this::keysIn)
                .thenCompose(
                        keys ->
                                keys.map(CompletableFuture::completedStage)
                                        .orElseGet(this::search));
    }

    /** An operator may have put back the manifest of another segment. */
    private Optional<List<String>> keysIn(byte[] bytes) {
        return Manifest.decode(bytes)
                .map(Manifest::keys)
                .filter(keys -> keys.stream().allMatch(manifest::covers));
    }

    /**
     * A key is recorded before it is written, so a view from after the listing knows all that are
     * in use.
     */
    private CompletionStage<List<String>> search() {
        return node.call(this::list)
                .thenCompose(
                        keys ->
                                Refusals.caughtUp(node.metadata())
                                        .thenCompose(current -> withoutUsed(node.view(), keys)));
    }

    private Set<String> list(ObjectStore objects) throws IOException {
        Tiering tiering = node.tiering();
        Stream<String> owners =
                Stream.concat(Stream.of(tiering.owner()), tiering.formerOwners().stream());
        var keys = new TreeSet<String>();
        for (String prefix : owners.flatMap(manifest::prefixesOf).toList()) {
            objects.list(prefix).stream()
                    .map(ObjectStore.Item::key)
                    .filter(manifest::covers)
                    .forEach(keys::add);
        }
        return keys;
    }

    /** The restore of a whole cluster brings back deleted partitions with their ids and numbers. */
    private CompletionStage<List<String>> withoutUsed(ClusterMetadata view, Set<String> keys) {
        keys.removeIf(view.tiering().orElseThrow()::has);
        keys.remove(manifest.toString());
        Iterator<SegmentMetadata> restored =
                view.topics().values().stream()
                        .filter(topic -> topic.id() == manifest.topicId())
                        .flatMap(topic -> topic.segments().stream())
                        .filter(row -> row.remote().isPresent() && overlaps(row))
                        .iterator();
        return Stages.repeat(
                        () ->
                                restored.hasNext()
                                        ? spare(restored.next(), keys).thenApply(done -> true)
                                        : CompletableFuture.completedStage(false))
                .thenApply(done -> List.copyOf(keys));
    }

    private boolean overlaps(SegmentMetadata row) {
        return row.number() <= manifest.last() && manifest.first() <= row.lastNumber();
    }

    /** Removes the keys that a segment needs, or fails if they are unknown. */
    private CompletionStage<Void> spare(SegmentMetadata row, Set<String> keys) {
        RemoteCopy copy = row.remote().orElseThrow();
        keys.remove(copy.object().key());
        if (!copy.isManifest()) {
            return CompletableFuture.completedStage(null);
        }
        return node.manifestOf(row)
                .thenApply(found -> found.orElseThrow(() -> unreadable(copy)))
                .thenAccept(found -> found.keys().forEach(keys::remove));
    }

    private static RuntimeException unreadable(RemoteCopy copy) {
        return Reason.CHANGED.refusal(
                "the manifest "
                        + copy.key()
                        + " is missing or damaged; put it back, or trim its segments");
    }
}
