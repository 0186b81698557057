package io.walrus.node.segment.tiering;

import io.walrus.internal.store.ObjectStore;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TieringCommand;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.tiering.ObjectPass.Target;
import io.walrus.node.storage.remote.Manifest;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.Pace;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Checks one object at a time for an {@link ObjectScrub}, and marks a bad one as a reader would.
 * Neighbouring objects share one listing and one read of their manifest.
 *
 * <p>A listing can be outdated or incomplete, so only reads decide that an object is bad.
 */
final class ObjectAudit {

    /** What a request costs, however little it transfers. */
    private static final long REQUEST_BYTES = 256 << 10;

    private final TieringNode node;
    private final Transfers transfers;
    private final Pace pace;
    private Optional<String> listedPrefix = Optional.empty();
    private Set<ObjectStore.Item> listed = Set.of();
    private String manifestKey = "";
    private List<Manifest.Piece> pieces = List.of();

    ObjectAudit(TieringNode node, Transfers transfers, long bytesPerSecond) {
        this.node = node;
        this.transfers = transfers;
        this.pace = new Pace(Pace.Kind.SCRUB, bytesPerSecond, node.load());
    }

    /** Takes one step at the target, and returns the pass after it. Fails during an outage. */
    CompletionStage<ObjectPass> step(ObjectPass pass, Target target) {
        RemoteCopy copy = target.copy();
        if (copy.awaitsUnfolding() && target.row().isOffloaded()) {
            throw Reason.CHANGED.refusal("it has a bad object, and is waiting to be unfolded");
        }
        if (copy.isMissing()) {
            return CompletableFuture.completedStage(afterDamage(pass, target, 0));
        }
        if (!copy.isManifest()) {
            return check(pass, target, Manifest.Piece.of(target.row()));
        }
        if (!copy.key().equals(manifestKey)) {
            return paced(copy.tailBytes(), node.manifestOf(target.row()))
                    .thenCompose(found -> afterManifest(pass, target, found));
        }
        Manifest.Piece piece =
                pieces.stream()
                        .filter(one -> one.number() <= target.place().segment())
                        .reduce(pieces.get(0), (earlier, later) -> later);
        return check(pass, target, piece);
    }

    /** Moves past the target's object, or past all pieces of a manifest that could not be read. */
    ObjectPass after(ObjectPass pass, Target target) {
        List<Manifest.Piece> known =
                target.row().isUploaded() && target.copy().key().equals(manifestKey)
                        ? pieces
                        : List.of();
        return pass.continuedAt(
                target,
                known.stream()
                        .map(Manifest.Piece::number)
                        .filter(number -> number > target.place().segment())
                        .findFirst()
                        .orElse(target.row().lastNumber() + 1));
    }

    /** Keeps the next pass from relying on what this one has seen. */
    void forget() {
        listedPrefix = Optional.empty();
        listed = Set.of();
        manifestKey = "";
        pieces = List.of();
    }

    private CompletionStage<ObjectPass> afterManifest(
            ObjectPass pass, Target target, Optional<Manifest> found) {
        if (found.isEmpty()) {
            // Another cluster may just have replaced its manifest, which unfolding will show.
            return mark(target)
                    .thenApply(
                            marked ->
                                    target.copy().isAttached()
                                            ? pass
                                            : afterDamage(pass, target, 0));
        }
        manifestKey = target.copy().key();
        pieces = found.get().pieces();
        return CompletableFuture.completedStage(pass.checked(0, Optional.empty()));
    }

    private CompletionStage<ObjectPass> check(
            ObjectPass pass, Target target, Manifest.Piece piece) {
        RemoteCopy object = piece.copy();
        boolean readsAll = pass.readsInFull(object);
        long readBytes = readsAll ? object.bytes() : 0;
        return (readsAll ? CompletableFuture.completedStage(false) : isListed(object.object()))
                .thenCompose(isListed -> readUnless(isListed, target, piece, readsAll))
                // A single mismatch may be a fault of the network.
                .thenCompose(isIntact -> readUnless(isIntact, target, piece, readsAll))
                .thenCompose(isIntact -> record(pass, target, isIntact, readBytes));
    }

    /** A bad piece has its segment unfolded. The pass waits there, and then finds it again. */
    private CompletionStage<ObjectPass> record(
            ObjectPass pass, Target target, boolean isIntact, long readBytes) {
        if (isIntact) {
            return CompletableFuture.completedStage(
                    after(pass.checked(readBytes, Optional.empty()), target));
        }
        boolean isPiece = target.copy().isManifest() && target.row().isOffloaded();
        if (!isPiece) {
            // This skips the other pieces, since a local segment is uploaded again as a whole.
            manifestKey = "";
        }
        return mark(target)
                .thenApply(marked -> isPiece ? pass : afterDamage(pass, target, readBytes));
    }

    private CompletionStage<Boolean> readUnless(
            boolean isIntact, Target target, Manifest.Piece piece, boolean readsAll) {
        if (isIntact) {
            return CompletableFuture.completedStage(true);
        }
        RemoteCopy object = piece.copy();
        long trimmed = node.trimmedOffsets(target.place().topic(), target.row(), piece.start());
        return paced(
                        readsAll ? object.bytes() : object.tailBytes(),
                        transfers.damagedEnd(
                                target.row(), object, piece.size().entries(), readsAll))
                .thenApply(damagedEnd -> damagedEnd <= trimmed);
    }

    private CompletionStage<Boolean> isListed(RemoteCopy object) {
        var expected = new ObjectStore.Item(object.key(), object.bytes());
        String prefix = object.key().substring(0, object.key().lastIndexOf('/') + 1);
        if (listedPrefix.equals(Optional.of(prefix))) {
            return CompletableFuture.completedStage(listed.contains(expected));
        }
        return paced(0, node.call(objects -> Set.copyOf(objects.list(prefix))))
                .thenApply(
                        items -> {
                            listedPrefix = Optional.of(prefix);
                            listed = items;
                            return items.contains(expected);
                        });
    }

    /** This is refused if the object has merely expired, so that never counts as a loss. */
    private CompletionStage<Void> mark(Target target) {
        RemoteStore remote = node.store().remote();
        if (target.row().isOffloaded() && remote.isForeign(target.copy().key())) {
            remote.suspect(target.place().topic(), target.copy().key());
            throw Reason.CHANGED.refusal("its object is unreadable, but may only have expired");
        }
        SegmentMetadata row = target.row();
        var id = new SegmentId(target.place().topic(), row.number());
        return node.apply(new TieringCommand.MarkCopy(id, target.copy().key(), true));
    }

    private ObjectPass afterDamage(ObjectPass pass, Target target, long readBytes) {
        String object = "%s (%s)".formatted(target.copy().object().key(), target);
        return after(pass.checked(readBytes, Optional.of(object)), target);
    }

    private <T> CompletionStage<T> paced(long bytes, CompletionStage<T> request) {
        long cost = Math.max(REQUEST_BYTES, bytes);
        return request.thenCompose(
                result -> node.progress().during(pace.after(cost)).thenApply(over -> result));
    }
}
