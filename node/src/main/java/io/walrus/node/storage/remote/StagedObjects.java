package io.walrus.node.storage.remote;

import io.walrus.internal.store.ObjectStore;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.Tiering.Garbage;
import io.walrus.metadata.TopicMetadata;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Checks that a cluster had not begun to delete its own objects before an attach staged them.
 *
 * <p>A node records a deletion and then looks for {@link AttachedKeys}, whereas an attach stages
 * its keys and then looks for deletions. So at least one of them sees the other. Below {@link
 * FeatureLevel#RESILIENCE}, deletions are not recorded, and only their results can be seen.
 */
public final class StagedObjects {
    private final ClusterMetadata view;
    private final Tiering tiering;
    private final ObjectStore objects;
    private final AttachedKeys attached;
    private final List<ObjectKey> deletedWithPieces;
    private final ObjectListings listings;

    private StagedObjects(ClusterMetadata view, ObjectStore objects) {
        this.view = view;
        this.tiering = view.tiering().orElseThrow();
        this.objects = objects;
        this.listings = new ObjectListings(objects);
        this.attached = AttachedKeys.withoutStaged(view);
        this.deletedWithPieces =
                tiering.deleting().stream()
                        .filter(key -> tiering.garbage().get(key) == Garbage.EXPIRED_WITH_PIECES)
                        .flatMap(key -> ObjectKey.parse(key).stream())
                        .toList();
    }

    /**
     * Returns the key of an object that the partition needs, but that is gone or being deleted.
     *
     * @param view a view from after the partition was staged
     */
    public static CompletionStage<Optional<String>> findDeleted(
            RemoteStore remote, ClusterMetadata view, TopicMetadata staged) {
        Tiering tiering = view.tiering().orElse(null);
        List<RemoteCopy> own =
                staged.segments().stream()
                        .flatMap(segment -> segment.remote().stream())
                        .map(RemoteCopy::object)
                        .filter(
                                copy ->
                                        tiering != null
                                                && remote.owns(
                                                        tiering,
                                                        RemoteCopy.withoutLocation(copy.key())))
                        .toList();
        return own.isEmpty()
                ? CompletableFuture.completedStage(Optional.empty())
                : remote.call(
                        RemoteStore.Lane.READS,
                        objects -> new StagedObjects(view, objects).findAmong(own));
    }

    private Optional<String> findAmong(List<RemoteCopy> copies) throws IOException {
        Set<String> live =
                Tiering.copiesOf(view.topics().values())
                        .map(RemoteCopy::key)
                        .collect(Collectors.toSet());
        for (RemoteCopy copy : copies) {
            String key = RemoteCopy.withoutLocation(copy.key());
            if (!live.contains(key) && !awaitsDeletion(key, copy.isManifest())) {
                Optional<String> deleted = findIn(copy);
                if (deleted.isPresent()) {
                    return deleted;
                }
            }
        }
        return Optional.empty();
    }

    /** A manifest that was merely replaced says nothing about the fate of its pieces. */
    private boolean awaitsDeletion(String key, boolean isManifest) {
        return view.featureLevel() >= FeatureLevel.RESILIENCE
                && tiering.garbage().get(key)
                        == (isManifest ? Garbage.EXPIRED_WITH_PIECES : Garbage.EXPIRED)
                && !tiering.deleting().contains(key);
    }

    private Optional<String> findIn(RemoteCopy copy) throws IOException {
        var needed = new ArrayList<>(List.of(copy));
        if (copy.isManifest()) {
            Manifest.read(objects, copy.key()).stream()
                    .flatMap(manifest -> manifest.pieces().stream())
                    .forEach(piece -> needed.add(piece.beside(copy).copy()));
        }
        var manifests = new AttachedKeys.Manifests();
        for (RemoteCopy object : needed) {
            String key = RemoteCopy.withoutLocation(object.key());
            if (!listings.contains(object.key())
                    || (isBeingDeleted(key)
                            && attached.holderOf(key, objects, manifests).isEmpty())) {
                return Optional.of(key);
            }
        }
        return Optional.empty();
    }

    private boolean isBeingDeleted(String key) {
        return tiering.deleting().contains(key)
                || deletedWithPieces.stream().anyMatch(manifest -> manifest.covers(key));
    }
}
