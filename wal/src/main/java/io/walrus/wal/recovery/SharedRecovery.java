package io.walrus.wal.recovery;

import io.walrus.wal.RecoveryReport;
import io.walrus.wal.catalog.StreamRecord;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.file.SharedFiles;
import io.walrus.wal.file.SharedFrames;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.format.SharedIndex;
import io.walrus.wal.format.SharedRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Recovers the shared logs, and sorts their records into the frames of each topic. One thread.
 *
 * <p>A topic is damaged if one of its records is known to be lost, from an index or from a gap in
 * its offsets. If a lost record is in no index, every topic that could have ended with it counts as
 * damaged, so that no offset is ever used twice.
 *
 * <p>Damage to a shared file normally stops only the topics whose entries were lost, because
 * indexes identify them. After a crash, however, up to 320 of the latest appends are in no index.
 * If one of those is damaged, the log stops and reports every unsealed shared topic that has no
 * later entry. Their intact entries stay readable.
 */
final class SharedRecovery {
    private final Disk disk;
    private final Path dir;
    private final RecoveryReportBuilder findings;
    private final SharedFiles files;
    private final Map<Long, Found> byStream = new HashMap<>();
    private final List<Log> logs = new ArrayList<>();
    private long idBound;
    private boolean hasDamage;

    /**
     * A recovered shared log.
     *
     * @param damage the first damage in its files, or null
     */
    record Log(
            StreamRecord record,
            RecoveredStream stream,
            SharedLogScan scan,
            RecoveryReport.@Nullable Damage damage) {
        boolean isIntact() {
            return damage == null && stream.stopped() == null && scan.lastUnknownOffset() < 0;
        }
    }

    /**
     * The shared frames of a topic.
     *
     * @param stopped why the topic takes no more entries, or null
     */
    record Frames(StreamFile file, long timestampMillis, @Nullable String stopped) {}

    /** The records of one topic, packed because a log may have millions. */
    private static final class Found {
        long[] packed = {};
        int size;
        long oldestMillis = Long.MAX_VALUE;
        long newestMillis;
        boolean isReserved;

        /** The place of the last record that is not a copy. No later entry can precede it. */
        long lastLogId;

        long lastOffset;

        void add(SharedIndex.Item item, int fileId) {
            if (size == packed.length) {
                packed = Arrays.copyOf(packed, 3 * (size / 2 + 2));
            }
            SharedRecord record = item.record();
            boolean isLost = fileId == SharedFrames.NO_FILE || record.has(SharedRecord.LOST);
            packed[size++] = record.firstOffset();
            packed[size++] = (long) (isLost ? -1 : item.bodyBytes()) << 32 | record.count();
            packed[size++] = (long) fileId << 32 | item.position();
            if (!isLost) {
                oldestMillis = Math.min(oldestMillis, record.timestampMillis());
                newestMillis = Math.max(newestMillis, record.timestampMillis());
            }
        }

        /**
         * Of two copies, the intact one comes first, and then the older, which was durable first.
         */
        List<Piece> sorted() {
            List<Piece> pieces = new ArrayList<>(size / 3);
            for (int at = 0; at < size; at += 3) {
                pieces.add(
                        new Piece(
                                packed[at],
                                (int) packed[at + 1],
                                (int) (packed[at + 1] >> 32),
                                (int) (packed[at + 2] >> 32),
                                (int) packed[at + 2]));
            }
            pieces.sort(Comparator.comparingLong(Piece::firstOffset).thenComparing(Piece::isLost));
            return pieces;
        }
    }

    /**
     * @param bodyBytes -1 if the entries are lost
     */
    private record Piece(long firstOffset, int count, int bodyBytes, int fileId, int position) {
        static Piece missing(long from, long to) {
            return new Piece(
                    from,
                    (int) Math.min(Integer.MAX_VALUE / 2, to - from),
                    -1,
                    SharedFrames.NO_FILE,
                    0);
        }

        boolean isLost() {
            return bodyBytes < 0;
        }

        long endOffset() {
            return firstOffset + count;
        }

        int storedBytes() {
            return SharedRecord.storedBytes(Math.max(0, bodyBytes));
        }
    }

    SharedRecovery(Disk disk, Path dir, RecoveryReportBuilder findings, SharedFiles files) {
        this.disk = disk;
        this.dir = dir;
        this.findings = findings;
        this.files = files;
    }

    /**
     * Adds the records of the next shared log.
     *
     * @param damages what the recovery of its files has reported
     */
    void add(StreamRecord record, RecoveredStream stream, List<RecoveryReport.Damage> damages)
            throws IOException {
        Set<Path> damagedFiles = new HashSet<>();
        damages.forEach(damage -> damagedFiles.add(damage.file()));
        var scan =
                new SharedLogScan(
                        disk,
                        record.startOffset(),
                        stream,
                        damagedFiles,
                        (item, file) -> found(record, item, file));
        var log = new Log(record, stream, scan, damages.isEmpty() ? null : damages.get(0));
        logs.add(log);
        scan.run();
        hasDamage |= !log.isIntact() || stream.endsInGarbage();
    }

    private void found(StreamRecord log, SharedIndex.Item item, @Nullable StreamFile file) {
        SharedRecord record = item.record();
        idBound = Math.max(idBound, record.streamId() + 1);
        Found found = byStream.computeIfAbsent(record.streamId(), id -> new Found());
        found.isReserved = LogLayout.isReservedSharedLog(log.name());
        if (!record.has(SharedRecord.MOVED)) {
            found.lastOffset =
                    found.lastLogId == log.id()
                            ? Math.max(found.lastOffset, item.offset())
                            : item.offset();
            found.lastLogId = log.id();
        }
        if (file == null) {
            found.add(item, SharedFrames.NO_FILE);
        } else {
            SharedFiles.Usage usage = files.of(file);
            found.add(item, usage.id());
            // The record counts as dead until a topic claims it.
            usage.deadBytes().addAndGet(SharedRecord.storedBytes(item.bodyBytes()));
        }
    }

    List<Log> logs() {
        return logs;
    }

    /** Returns one more than the highest stream id in any record. */
    long idBound() {
        return idBound;
    }

    /** Whether a shared log has lost anything in a way that a power cut does not explain. */
    boolean hasDamage() {
        return hasDamage;
    }

    /**
     * Returns the shared frames of a topic, or null if it has none. Call this once for each topic.
     *
     * @param hasOwnFiles whether the topic continues in files of its own
     */
    @Nullable Frames framesOf(StreamRecord topic, boolean hasOwnFiles) {
        Found found = Objects.requireNonNullElseGet(byStream.remove(topic.id()), Found::new);
        List<Piece> pieces = consecutive(found, topic.startOffset());
        long end =
                pieces.isEmpty() ? topic.startOffset() : pieces.get(pieces.size() - 1).endOffset();
        if (!hasOwnFiles && topic.sealed() && !pieces.isEmpty() && end < topic.endOffset()) {
            pieces.add(Piece.missing(end, topic.endOffset()));
        } else if (!hasOwnFiles
                && !topic.sealed()
                && pieces.stream().noneMatch(piece -> piece.count() == 0)
                && mayHaveLostItsEnd(topic, found)) {
            pieces.add(Piece.missing(end, end));
        }
        return pieces.isEmpty() ? null : frames(topic, found, pieces);
    }

    /** Omits duplicates and truncated frames, and fills the gaps with lost ones. */
    private static List<Piece> consecutive(Found found, long startOffset) {
        List<Piece> pieces = new ArrayList<>();
        long end = startOffset;
        boolean isEnded = false;
        for (Piece piece : found.sorted()) {
            boolean holdsStart = pieces.isEmpty() && piece.endOffset() > end;
            if (!isEnded && (holdsStart || piece.firstOffset() >= end)) {
                if (piece.firstOffset() > end) {
                    pieces.add(Piece.missing(end, piece.firstOffset()));
                }
                pieces.add(piece);
                end = piece.endOffset();
                isEnded = piece.count() == 0;
            }
        }
        return pieces;
    }

    private boolean mayHaveLostItsEnd(StreamRecord topic, Found found) {
        if (!hasDamage) {
            return false;
        }
        for (Log log : logs) {
            long id = log.record().id();
            long unknown = log.scan().lastUnknownOffset();
            boolean isReserved = LogLayout.isReservedSharedLog(log.record().name());
            boolean mayHaveUsedIt =
                    topic.id() < successorId(id, isReserved)
                            && (found.size == 0 || found.isReserved == isReserved);
            boolean continuesLater =
                    found.lastLogId > id || (found.lastLogId == id && found.lastOffset > unknown);
            if (unknown >= 0 && mayHaveUsedIt && !continuesLater) {
                return true;
            }
        }
        return false;
    }

    /** A topic with a higher id was created after the log had been replaced. */
    private long successorId(long id, boolean isReserved) {
        return logs.stream()
                .map(Log::record)
                .filter(
                        log ->
                                log.id() > id
                                        && LogLayout.isReservedSharedLog(log.name()) == isReserved)
                .mapToLong(StreamRecord::id)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    private Frames frames(StreamRecord topic, Found found, List<Piece> pieces) {
        StreamFile file =
                files.begin(
                        dir,
                        topic.id(),
                        pieces.get(0).firstOffset(),
                        Math.min(found.oldestMillis, found.newestMillis));
        SharedFrames frames = Objects.requireNonNull(file.shared());
        String stopped = null;
        for (Piece piece : pieces) {
            SharedFiles.Usage usage = files.find(piece.fileId());
            int end =
                    frames.add(
                            piece.count(), Math.max(0, piece.bodyBytes()), usage, piece.position());
            file.sharedUpTo(piece.endOffset(), end);
            if (usage != null) {
                usage.deadBytes().addAndGet(-piece.storedBytes());
            }
            if (piece.isLost()) {
                stopped = reportLost(topic, piece, usage);
            }
        }
        return new Frames(file, found.newestMillis, stopped);
    }

    /** Returns why the topic takes no more entries. */
    private String reportLost(StreamRecord topic, Piece piece, SharedFiles.@Nullable Usage marker) {
        RecoveryReport.Damage cause =
                logs.stream().map(Log::damage).filter(Objects::nonNull).findFirst().orElse(null);
        Path file = marker != null ? marker.file().path() : cause != null ? cause.file() : dir;
        long position = marker == null && cause != null ? cause.position() : piece.position();
        long offset = Math.max(topic.startOffset(), piece.firstOffset());
        findings.damage(
                topic.name(),
                file,
                position,
                offset,
                (piece.count() == 0
                                ? "a shared file is damaged, and may have held the entries from %d on"
                                : "entry %d was lost in a damaged shared file")
                        .formatted(offset));
        return "topic %s no longer accepts appends, because %s is damaged at byte %d; its intact entries can still be read"
                .formatted(topic.name(), file, position);
    }
}
