package io.walrus.node.storage.read;

import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.remote.Manifest.Piece;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Downloads the next ranges for readers that continue where a read has ended, also across objects
 * and segments. The distance grows with what a reader has consumed, so a lookup prefetches nothing.
 *
 * <p>Thread-safe; nothing blocks. The lock guards the streaks.
 */
final class Prefetcher {

    private static final int STREAKS_MAX = 1_024;

    /** How many bytes are prefetched for each one that was read. */
    private static final int GROWTH = 4;

    private record Place(long topicId, long topicOffset) {
        Place(TopicMetadata topic, SegmentMetadata row, long offset) {
            this(topic.id(), row.baseOffset().orElseThrow() + offset);
        }
    }

    private final Downloads downloads;
    private final RemoteObjects objects;

    /** The estimated stored bytes that consecutive reads have covered, by where they ended. */
    private final Map<Place, Double> streaks = new LinkedHashMap<>(16, 0.75f, true);

    Prefetcher(Downloads downloads, RemoteObjects objects) {
        this.downloads = downloads;
        this.objects = objects;
    }

    /** Call it after a read of {@code [from, next)}. */
    void afterRead(TopicMetadata topic, SegmentMetadata row, long from, long next) {
        double bytes =
                (double) row.remote().orElseThrow().bytes()
                        * (next - from)
                        / Math.max(1, row.count().orElseThrow());
        long earlierBytes = extend(new Place(topic, row, from), new Place(topic, row, next), bytes);
        if (earlierBytes == 0) {
            return;
        }
        var walk = new Walk(Math.min(GROWTH * earlierBytes, downloads.prefetchBytesMax()));
        try {
            walk.from(topic, row, next);
        } catch (Downloads.Miss evicted) {
            // The next read tries again.
        }
    }

    private synchronized long extend(Place from, Place next, double bytes) {
        double earlier = streaks.getOrDefault(from, 0.0);
        streaks.put(next, earlier + bytes);
        if (streaks.size() > STREAKS_MAX) {
            streaks.remove(streaks.keySet().iterator().next());
        }
        return (long) earlier;
    }

    /** Visits the ranges from the reader's current one on, which does not count as prefetched. */
    private final class Walk {
        private long bytesLeft;
        private int ranges;

        Walk(long bytesMax) {
            this.bytesLeft = bytesMax;
        }

        void from(TopicMetadata topic, SegmentMetadata first, long offset) {
            inRow(first, offset);
            Optional<SegmentMetadata> next = topic.segmentAfter(first.number());
            while (hasRoom() && next.isPresent()) {
                SegmentMetadata row = next.get();
                if (row.isOffloaded() && row.isUploaded()) {
                    inRow(row, 0);
                } else if (!row.isSealedEmpty()) {
                    return;
                }
                next = topic.segmentAfter(row.number());
            }
        }

        private void inRow(SegmentMetadata row, long offset) {
            RemoteCopy copy = row.remote().orElseThrow();
            if (copy.isManifest()
                    && !objects.isOpen(copy)
                    && !downloads.prefetch(ObjectRange.ofManifest(row))) {
                skip(copy);
                return;
            }
            List<Piece> pieces = objects.piecesFrom(row, offset);
            for (int i = 0; i < pieces.size() && hasRoom(); i++) {
                inPiece(pieces.get(i), Math.max(0, offset - pieces.get(i).start()));
            }
        }

        private void inPiece(Piece piece, long offset) {
            ObjectRange<?> opening = RemoteObject.opening(piece, downloads);
            if (RemoteObject.isSmall(piece, downloads)) {
                add(opening);
            } else if (objects.isOpen(piece.copy()) || downloads.prefetch(opening)) {
                var rest = objects.open(piece).rangesFrom(offset).iterator();
                while (hasRoom() && rest.hasNext()) {
                    add(rest.next());
                }
            } else {
                skip(piece.copy());
            }
        }

        private void add(ObjectRange<?> range) {
            bytesLeft -= ranges++ == 0 ? 0 : range.id().length();
            if (bytesLeft >= 0) {
                downloads.prefetch(range);
            }
        }

        /** Leaves room for a copy whose ranges are not known yet. */
        private void skip(RemoteCopy copy) {
            ranges++;
            bytesLeft -= copy.bytes();
        }

        private boolean hasRoom() {
            return bytesLeft > 0 && ranges < Downloads.RUNNING_MAX;
        }
    }
}
