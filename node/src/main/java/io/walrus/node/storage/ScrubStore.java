package io.walrus.node.storage;

import static io.walrus.node.storage.format.SegmentStreams.SCRUB;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.walrus.node.storage.copy.ReplicaStore;
import io.walrus.node.storage.engine.DamageRecord;
import io.walrus.node.storage.engine.HeldStreams;
import io.walrus.node.storage.engine.StorageFailures;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackedSegments;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.util.List;
import java.util.Optional;

/**
 * What a scrub needs from the log: it verifies segments piece by piece, and keeps the scrub's
 * progress across restarts. The methods block, and one storage worker calls them at a time.
 */
public final class ScrubStore {

    /** The offsets {@code [offset, end)} of a stream, which are still to be verified. */
    public record Rest(String stream, long offset, long end) {

        /** Starts at the beginning of any segment. */
        public static final Rest ALL = new Rest("", 0, 0);
    }

    /**
     * The result of one step.
     *
     * @param bytes estimated from the stream's average entry
     * @param rest empty if the segment is finished, or has turned out to be damaged
     */
    public record Piece(long bytes, Optional<Rest> rest, boolean isDamaged) {

        public static final Piece DAMAGED = new Piece(0, Optional.empty(), true);
        private static final Piece NONE = new Piece(0, Optional.empty(), false);
    }

    private static final System.Logger LOG = System.getLogger(ScrubStore.class.getName());

    private static final int SAVES_MAX = 128;

    /** A file that never opens must not stop all scrubs. A lack of descriptors does not count. */
    private static final int FAILED_OPENS_MAX = 30;

    private final Wal wal;
    private final PackedSegments packed;
    private final ReplicaStore replicas;
    private final Optional<String> savedAtStart;

    /** Whether the saved progress is damaged, so that its stream has to be replaced. */
    private boolean isDamaged;

    private int failedOpens;

    ScrubStore(Wal wal, PackedSegments packed, ReplicaStore replicas) {
        this.wal = wal;
        this.packed = packed;
        this.replicas = replicas;
        this.isDamaged =
                wal.recovery().damages().stream().anyMatch(found -> found.topic().equals(SCRUB));
        this.savedAtStart = load();
    }

    /**
     * Verifies the next piece of a segment, and reports damage as a read does. It starts again if
     * the segment has changed its form, and ignores entries that arrive after the first piece.
     */
    public Piece verify(StoredSegment segment, Rest before, int bytesMax) {
        String stream = packed.currentStreamOf(segment);
        Rest rest = stream.equals(before.stream()) ? before : new Rest(stream, 0, Long.MAX_VALUE);
        long stored = HeldStreams.measure(wal, stream, wal::endOffset);
        long end = Math.min(rest.end(), stored);
        if (rest.offset() >= end) {
            return Piece.NONE;
        }
        try {
            long next = wal.verify(stream, rest.offset(), bytesMax);
            failedOpens = 0;
            double share = (double) (next - rest.offset()) / Math.max(stored, next);
            boolean hasMore = rest.offset() < next && next < end;
            return new Piece(
                    Math.round(share * wal.usedBytes(stream)),
                    hasMore ? Optional.of(new Rest(stream, next, end)) : Optional.empty(),
                    false);
        } catch (WalException refused) {
            if (refused.kind() == WalException.Kind.NO_TOPIC
                    || !wal.exists(stream)
                    || !stream.equals(packed.currentStreamOf(segment))) {
                // If anything has replaced the stream, it has only just been written and verified.
                return Piece.NONE;
            }
            boolean staysUnreadable =
                    refused.kind() == WalException.Kind.IO && ++failedOpens >= FAILED_OPENS_MAX;
            if (!StorageFailures.isDamage(refused) && !staysUnreadable) {
                throw refused;
            }
            failedOpens = 0;
            LOG.log(
                    System.Logger.Level.WARNING,
                    "the scrub found damage in {0}: {1}",
                    segment,
                    refused.getMessage());
            replicas.foundDamage(segment, DamageRecord.UNKNOWN_OFFSET);
            return Piece.DAMAGED;
        }
    }

    /** Returns the progress that was last saved before the log opened. This does not block. */
    public Optional<String> savedAtStart() {
        return savedAtStart;
    }

    /** A crash may lose the progress, which only makes the next pass start early. */
    public void save(String progress) {
        if (isDamaged || HeldStreams.measure(wal, SCRUB, wal::endOffset) >= SAVES_MAX) {
            deleteSaved();
        }
        wal.append(SCRUB, progress.getBytes(UTF_8));
    }

    public void deleteSaved() {
        HeldStreams.delete(wal, List.of(SCRUB));
        isDamaged = false;
    }

    private Optional<String> load() {
        try {
            long end = HeldStreams.measure(wal, SCRUB, wal::endOffset);
            return end == 0
                    ? Optional.empty()
                    : wal.readAt(SCRUB, end - 1, 1).stream()
                            .findFirst()
                            .map(entry -> UTF_8.decode(entry.payload()).toString());
        } catch (WalException unreadable) {
            isDamaged = true;
            return Optional.empty();
        }
    }
}
