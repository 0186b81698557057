package io.walrus.node.storage.read;

import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.storage.packed.DescriptionCache;
import io.walrus.node.storage.packed.DescriptionCache.Reload;
import io.walrus.node.storage.packed.PackedSegments;
import io.walrus.node.storage.remote.Manifest;
import io.walrus.node.storage.remote.Manifest.Piece;
import java.util.List;

/**
 * Finds and opens the objects of segments, and caches their manifests and tails. Thread-safe. The
 * methods throw a {@link Downloads.Miss} instead of waiting.
 */
final class RemoteObjects {

    private record Listed(List<Piece> pieces) implements DescriptionCache.Item {
        private static final int PIECE_BYTES = 256;
        private static final int TRANSACTION_BYTES = 32;

        @Override
        public long memoryBytes() {
            return pieces.stream()
                    .mapToLong(
                            piece ->
                                    PIECE_BYTES
                                            + (long) TRANSACTION_BYTES
                                                    * piece.copy().aborted().size())
                    .sum();
        }
    }

    private final Downloads downloads;
    private final PackedSegments local;
    private final DescriptionCache cache;

    RemoteObjects(Downloads downloads, PackedSegments local) {
        this.downloads = downloads;
        this.local = local;
        this.cache = local.descriptions().cache();
    }

    static long endOf(Piece piece) {
        return piece.start() + piece.size().entries();
    }

    /** The pieces that end after an offset. */
    List<Piece> piecesFrom(SegmentMetadata row, long offset) {
        Piece whole = Piece.of(row);
        if (offset >= endOf(whole)) {
            return List.of();
        }
        List<Piece> all = whole.copy().isManifest() ? listedIn(row) : List.of(whole.widened());
        int first = 0;
        while (first < all.size() && endOf(all.get(first)) <= offset) {
            first++;
        }
        return all.subList(first, all.size());
    }

    private List<Piece> listedIn(SegmentMetadata row) {
        RemoteCopy manifest = row.remote().orElseThrow();
        Listed known = cache.find(manifest.key(), Listed.class, 0);
        if (known == null) {
            ObjectRange<Manifest> range = ObjectRange.ofManifest(row);
            known =
                    cache.keep(
                            manifest.key(),
                            0,
                            new Listed(downloads.get(range).pieces()),
                            Reload.COSTLY);
            downloads.pass(range);
        }
        return known.pieces();
    }

    RemoteObject open(Piece piece) {
        String key = piece.copy().key();
        RemoteObject known = cache.find(key, RemoteObject.class, 0);
        return known != null
                ? known
                : cache.keep(key, 0, new RemoteObject(piece, downloads, local), Reload.CHEAP);
    }

    /** Whether a manifest or an object can be opened without a download. */
    boolean isOpen(RemoteCopy copy) {
        return copy.isManifest()
                ? cache.find(copy.key(), Listed.class, 0) != null
                : cache.find(copy.key(), RemoteObject.class, 0) != null;
    }
}
