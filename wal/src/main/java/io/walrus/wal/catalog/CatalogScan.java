package io.walrus.wal.catalog;

import io.walrus.wal.WalException;
import io.walrus.wal.WalException.Kind;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.format.CatalogFormat;
import io.walrus.wal.format.CatalogRecord;
import io.walrus.wal.health.Finding;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads a catalogue's bytes and decides what they are: records, a torn tail, what a power cut left
 * of records that were never forced, or damage. Goes on behind damage. A pure function of the
 * bytes.
 *
 * @param end position after the last record
 * @param records how many there were
 * @param sequence of the last one
 * @param damagedCopies where one of two copies is damaged; nothing is lost by that
 * @param lost records that were durable and are not there; empty for a catalogue that is whole
 * @param cutAt first byte of what was lost unforced, or -1 if nothing was
 * @param cutBytes how many bytes of that there were
 * @param gap whether records follow what was lost: the file must be written anew, because what is
 *     appended now would make the gap look like damage
 * @param finding what explains the missing records; empty if none are known to be missing
 * @param idBound every stream that the file knows of has a lower id
 */
public record CatalogScan(
        CatalogState state,
        int end,
        long records,
        long sequence,
        List<Copy> damagedCopies,
        List<Lost> lost,
        long cutAt,
        long cutBytes,
        boolean gap,
        Optional<Finding> finding,
        long idBound) {

    /**
     * One of the two copies of a record.
     *
     * @param next where the next copy or record begins
     */
    public record Copy(long position, long next) {}

    /**
     * Records that were durable.
     *
     * @param sequence of the first of them; 0 for the file's header
     */
    public record Lost(long position, long sequence) {}

    public static CatalogScan of(ByteBuffer bytes) {
        return new Reading(bytes).run();
    }

    /** Returns the position from which records may be missing. */
    public long lostFrom() {
        return cutAt < 0 ? end : cutAt;
    }

    /** The streams by name. */
    public Map<String, StreamRecord> streams() {
        return state.streams();
    }

    /**
     * Refuses a catalogue that is not whole.
     *
     * @throws WalException DAMAGED
     */
    void requireWhole(Path file) {
        if (!lost.isEmpty()) {
            Lost first = lost.get(0);
            String problem =
                    first.sequence() == 0
                            ? "neither copy of its header is a valid format 1 header"
                            : "record %d is unreadable".formatted(first.sequence());
            throw new WalException(
                    Kind.DAMAGED,
                    "the catalog is damaged: %s. Nothing was changed. Restore the file from a backup"
                            .formatted(problem),
                    file,
                    first.position(),
                    null);
        }
    }

    /** One pass; a class because a pass has six numbers to carry along. */
    private static final class Reading {
        /** No header or record has this many zeros in a row. */
        private static final int ZEROS_IN_RECORD_MAX = 48;

        private final ByteBuffer bytes;
        private final CatalogState state;
        private int at = CatalogFormat.HEADER_BYTES;
        private long records;
        private long sequence;
        private final List<Copy> damagedCopies = new ArrayList<>();
        private final List<Lost> lost = new ArrayList<>();
        private long cutAt = -1;
        private long cutBytes;
        private boolean gap;
        private long gapSequence;

        Reading(ByteBuffer bytes) {
            this.bytes = bytes;
            Optional<CatalogFormat.Header> found = CatalogFormat.headerIn(bytes);
            if (found.isEmpty()) {
                lost.add(new Lost(0, 0));
            }
            CatalogFormat.Header header = found.orElse(new CatalogFormat.Header(1, 1, 0));
            this.sequence = header.firstSequence() - 1;
            this.state = new CatalogState(header.nextStreamId());
        }

        CatalogScan run() {
            while (takeWhole() || takeSecondCopy() || skipGap()) {
                records++;
            }
            int end = at;
            int tail = usedUpTo() - at;
            if (tail > 0) {
                cut(at, tail);
            }
            return new CatalogScan(
                    state,
                    end,
                    records,
                    sequence,
                    damagedCopies,
                    lost,
                    cutAt,
                    cutBytes,
                    gap,
                    finding(),
                    state.nextStreamId());
        }

        private Optional<Finding> finding() {
            int used = usedUpTo();
            boolean reachesEnd = bytes.limit() - used < ZEROS_IN_RECORD_MAX;
            if ((reachesEnd && bytes.limit() < CatalogFile.FIRST_BYTES)
                    || (cutAt >= 0
                            && !CatalogFormat.mayBeTornAt(
                                    bytes, (int) cutAt, used, Disk.SECTOR_BYTES))) {
                return Optional.of(Finding.DAMAGE);
            }
            return cutAt < 0
                    ? Optional.empty()
                    : Optional.of(gap ? Finding.LOST_WRITES : Finding.TORN_WRITE);
        }

        private boolean takeWhole() {
            Optional<CatalogRecord> first = next(at);
            if (first.isEmpty()) {
                return false;
            }
            int copyBytes = CatalogFormat.copyBytes(first.get());
            int end = at + 2 * copyBytes;
            if (!next(at + copyBytes).equals(first)) {
                damagedCopies.add(new Copy(at + copyBytes, end));
            }
            take(first.get(), end);
            return true;
        }

        private boolean takeSecondCopy() {
            // The first copy is as long as the second; look where a second one can stand.
            int last = Math.min(at + CatalogFormat.NAME_BYTES_MAX + 64, bytes.limit() - 8);
            for (int second = at + 8; second <= last; second += 8) {
                Optional<CatalogRecord> found = next(second);
                if (found.isPresent() && second - at == CatalogFormat.copyBytes(found.get())) {
                    int end = second + CatalogFormat.copyBytes(found.get());
                    damagedCopies.add(new Copy(at, second));
                    take(found.get(), end);
                    return true;
                }
            }
            return false;
        }

        private Optional<CatalogRecord> next(int position) {
            return CatalogFormat.recordAt(bytes, position)
                    .filter(found -> found.sequence() == sequence + 1);
        }

        /**
         * Records after a hole: damage if the hole was durable, else what a power cut may leave.
         */
        private boolean skipGap() {
            int used = usedUpTo();
            for (int place = at + 8; place < used; place += 8) {
                Optional<CatalogRecord> found =
                        CatalogFormat.recordAt(bytes, place)
                                .filter(record -> record.sequence() > sequence + 1);
                if (found.isPresent()) {
                    return resumeAt(place, found.get());
                }
            }
            return false;
        }

        private boolean resumeAt(int place, CatalogRecord record) {
            if (!gap) {
                gap = true;
                gapSequence = sequence + 1;
            }
            cut(at, place - at);
            int copyBytes = CatalogFormat.copyBytes(record);
            boolean isSecondCopy =
                    !CatalogFormat.recordAt(bytes, place + copyBytes).equals(Optional.of(record));
            take(record, place + (isSecondCopy ? copyBytes : 2 * copyBytes));
            return true;
        }

        private void take(CatalogRecord record, int end) {
            if (gap && record.durable() >= gapSequence) {
                lost.add(new Lost(cutAt, gapSequence));
                gap = false;
                cutAt = -1;
                cutBytes = 0;
            }
            state.apply(record);
            sequence = record.sequence();
            at = end;
        }

        private void cut(int position, int length) {
            cutAt = cutAt < 0 ? position : cutAt;
            cutBytes += length;
        }

        private int usedUpTo() {
            int used = bytes.limit();
            while (used - Long.BYTES >= at && bytes.getLong(used - Long.BYTES) == 0) {
                used -= Long.BYTES;
            }
            while (used > at && bytes.get(used - 1) == 0) {
                used--;
            }
            return used;
        }
    }
}
