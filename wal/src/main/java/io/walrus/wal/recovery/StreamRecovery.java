package io.walrus.wal.recovery;

import io.walrus.wal.RecoveryReport;
import io.walrus.wal.WalException;
import io.walrus.wal.catalog.StreamRecord;
import io.walrus.wal.disk.Closeables;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.DiskFiles;
import io.walrus.wal.file.ChannelFileIo;
import io.walrus.wal.file.FileFactory;
import io.walrus.wal.file.FrameReader;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.format.LittleEndian;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.format.PreallocationMark;
import io.walrus.wal.format.Zeros;
import io.walrus.wal.health.Finding;
import io.walrus.wal.health.UnsyncedBytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Recovers one stream from its files. Reads every file's header, and the frames of the files that
 * may not be durable; durable and sealed files are read later, on demand. Idempotent.
 */
final class StreamRecovery {

    private static final int ABANDONED_BYTES_CHECKED = 4 << 10;
    private static final int SECTOR_BYTES = Disk.SECTOR_BYTES;
    private static final Pattern FILE_NAME = Pattern.compile("[0-9a-f]{8}\\.log");

    private final Disk disk;

    private final FileFactory files;
    private final StreamRecord record;
    private final RecoveryReportBuilder findings;
    private final Path dir;
    private final UnsyncedBytes unsynced;
    private final boolean mayHaveLostPower;
    private final Set<Integer> blank = new HashSet<>();
    private String stopped;
    private long endOffset;
    private long timestampMillis;
    private RecoveredStream.Lost lost;
    private boolean dropped;
    private boolean endsInGarbage;
    private boolean areSharedLogsIntact;
    private boolean hasSharedFrames;
    private Supplier<List<StreamFile>> precedingFiles = List::of;

    StreamRecovery(
            Disk disk,
            FileFactory files,
            StreamRecord record,
            Path dir,
            RecoveryReportBuilder findings,
            UnsyncedBytes unsynced,
            boolean mayHaveLostPower) {
        this.mayHaveLostPower = mayHaveLostPower;
        this.disk = disk;

        this.files = files;
        this.record = record;
        this.findings = findings;
        this.dir = dir;
        this.unsynced = unsynced;
    }

    /** Reports that the shared logs have lost nothing that was durable. */
    void afterIntactSharedLogs(boolean hasFrames) {
        areSharedLogsIntact = true;
        hasSharedFrames = hasFrames;
    }

    /** Names the shared files, some of which hold the stream's earlier entries. */
    void follow(Supplier<List<StreamFile>> sharedFiles) {
        precedingFiles = sharedFiles;
    }

    RecoveredStream run() throws IOException {
        List<RecoveredFile> found = new ArrayList<>();
        try {
            return run(found);
        } catch (IOException | RuntimeException | Error failed) {
            // The chain does not have these files yet, so nothing else would close them.
            found.forEach(one -> Closeables.allAfter(failed, one.file().bytes()));
            throw failed;
        }
    }

    private RecoveredStream run(List<RecoveredFile> found) throws IOException {
        List<Integer> seqs = disk.exists(dir) ? seqs() : List.of();
        open(seqs, found);
        dropAbandoned(found);
        dropRefused(found);
        dropTruncated(found);
        place(found);
        int highestSeq = seqs.isEmpty() ? 0 : seqs.get(seqs.size() - 1);
        if (record.sealed()) {
            findSealed(found);
        } else {
            findEnd(found);
        }
        // File numbers start again in an empty directory, so a power cut must not restore old
        // files.
        boolean wasEmptied = seqs.isEmpty() && record.startOffset() > 0 && disk.exists(dir);
        boolean mayHaveBeenRepaired =
                unsynced.mayHideRepairs() && !record.sealed() && disk.exists(dir);
        if (dropped || wasEmptied || mayHaveBeenRepaired) {
            disk.syncDirectory(dir);
        }
        if (mayHaveBeenRepaired && !found.isEmpty()) {
            try (DiskFile last = disk.open(found.get(found.size() - 1).path())) {
                last.force();
            }
        }
        return new RecoveredStream(
                found, highestSeq, endOffset, timestampMillis, stopped, lost, endsInGarbage, null);
    }

    private List<Integer> seqs() throws IOException {
        List<Integer> seqs = new ArrayList<>();
        for (String name : disk.list(dir)) {
            if (FILE_NAME.matcher(name).matches()) {
                seqs.add(Integer.parseUnsignedInt(name.substring(0, 8), 16));
            }
        }
        return seqs;
    }

    private void open(List<Integer> seqs, List<RecoveredFile> found) throws IOException {
        for (int seq : seqs) {
            Path path = dir.resolve(LogLayout.streamFile(seq));
            try (DiskFile file = disk.openReadOnly(path)) {
                found.add(open(path, file, seq));
            }
        }
    }

    private RecoveredFile open(Path path, DiskFile file, int seq) throws IOException {
        int size = (int) file.size();
        ByteBuffer bytes = DiskFiles.readStart(file, FileHeader.BYTES);
        FileHeader header = FileHeader.read(bytes, 0);
        StreamFile streamFile = files.found(path, seq, size);
        if (RecoveredFile.isHeaderOf(header, record.id(), seq)) {
            FileHeader.Mark mark = FileHeader.Mark.read(bytes, 0);
            return new RecoveredFile(streamFile, header, mark, size, false, false, false);
        }
        if (PreallocationMark.isIn(bytes, record.id(), seq)) {
            return new RecoveredFile(
                    streamFile, null, FileHeader.Mark.NONE, size, true, true, true);
        }
        FileHeader rebuilt = new HeaderlessFile(file, record.id()).headerByFirstFrame(seq);
        if (rebuilt != null && RecoveredFile.hasHeader(file, record.id(), seq)) {
            // Another process is writing the file: it began it since the header was read.
            return open(path, file, seq);
        }
        if (rebuilt != null) {
            findings.damage(
                    record.name(),
                    path,
                    0,
                    rebuilt.firstOffset(),
                    "the file header was damaged and has been rebuilt from the first frame");
        }
        boolean endsInHeader = mayHaveLostPower && size < FileHeader.BYTES;
        boolean unwritten =
                rebuilt == null
                        && (endsInHeader || isZero(file, 0, SECTOR_BYTES))
                        && !new HeaderlessFile(file, record.id()).tellsOfDurable();
        return new RecoveredFile(
                streamFile, rebuilt, FileHeader.Mark.NONE, size, true, false, unwritten);
    }

    /**
     * A last file without a header was prepared and never used, or never reached the disk. One that
     * looks prepared is nobody's loss; about any other, somebody should hear.
     */
    private void dropAbandoned(List<RecoveredFile> found) throws IOException {
        while (!found.isEmpty() && !record.sealed()) {
            RecoveredFile last = found.get(found.size() - 1);
            if (last.header() != null || !isUnused(last)) {
                return;
            }
            found.remove(found.size() - 1);
            boolean prepared =
                    !found.isEmpty()
                            && last.bytes() >= FileFactory.PREPARED_AHEAD_FROM_BYTES
                            && isZero(last.path(), last.zerosFrom(), ABANDONED_BYTES_CHECKED);
            if (!prepared) {
                reportAbandoned(last);
            }
            drop(last);
        }
    }

    private void reportAbandoned(RecoveredFile file) throws IOException {
        if (endsInItsHeader(file)) {
            findings.cut(record.name(), file.path(), 0, file.bytes(), Finding.SHORTENED_FILE);
        } else if (isZero(file.path(), FileHeader.BYTES, file.bytes())) {
            findings.cut(new RecoveryReport.Cut(record.name(), file.path(), 0, file.bytes()));
        } else {
            reportCut(file.path(), 0, file.bytes(), Finding.LOST_WRITES);
        }
    }

    private boolean endsInItsHeader(RecoveredFile found) throws IOException {
        try (DiskFile file = disk.openReadOnly(found.path())) {
            return FileHeader.isCutOff(DiskFiles.readStart(file, FileHeader.BYTES));
        }
    }

    private void reportCut(Path path, int position, int bytes, Finding finding) throws IOException {
        boolean isDamage = findings.cut(record.name(), path, position, bytes, finding);
        boolean isLast = lost == null && finding != Finding.LOST_WRITES;
        lost =
                new RecoveredStream.Lost(
                        path,
                        position,
                        isDamage
                                ? Finding.DAMAGE
                                : isLast ? Finding.TORN_WRITE : Finding.LOST_WRITES);
    }

    /**
     * For good, by the end of the recovery: if the next power cut undid it, entries that nobody has
     * would follow those that come next.
     */
    private void drop(RecoveredFile file) throws IOException {
        unsynced.beforeRepair();
        disk.delete(file.path());
        dropped = true;
    }

    /**
     * Files that were refused in the making, and whose removal a power cut undid; or whose bytes it
     * took, every one.
     */
    private void dropRefused(List<RecoveredFile> found) throws IOException {
        for (var each = found.iterator(); each.hasNext(); ) {
            RecoveredFile file = each.next();
            if (file.header() == null && isZero(file.path(), file.zerosFrom(), file.bytes())) {
                each.remove();
                blank.add(file.file().seq());
                drop(file);
            }
        }
    }

    /** No header was ever written, or the process died in the middle of writing just that. */
    private boolean isUnused(RecoveredFile file) throws IOException {
        return file.unwritten()
                || isZero(file.path(), FileHeader.BYTES, file.bytes())
                || isZero(file.path(), 0, FileHeader.BYTES) && !tellsOfDurable(file.path());
    }

    private boolean tellsOfDurable(Path path) throws IOException {
        try (DiskFile file = disk.openReadOnly(path)) {
            return new HeaderlessFile(file, record.id()).tellsOfDurable();
        }
    }

    private boolean isZero(Path path, int from, int to) throws IOException {
        try (DiskFile file = disk.openReadOnly(path)) {
            return isZero(file, from, to);
        }
    }

    /** As far as the file goes. */
    private static boolean isZero(DiskFile file, int from, int to) throws IOException {
        var piece = ByteBuffer.allocate(Math.max(0, Math.min(Zeros.BYTES_MAX, to - from)));
        for (int at = from; at < to; ) {
            int read = file.read(at, piece.clear().limit(Math.min(piece.capacity(), to - at)));
            if (read <= 0) {
                return true;
            }
            if (Zeros.from(piece, 0, read) < read) {
                return false;
            }
            at += read;
        }
        return true;
    }

    /** Files before the start offset that were not deleted before the process ended. */
    private void dropTruncated(List<RecoveredFile> found) throws IOException {
        while (found.size() > 1
                && found.get(1).header() != null
                && found.get(1).header().firstOffset() <= record.startOffset()) {
            drop(found.remove(0));
        }
    }

    private void place(List<RecoveredFile> found) throws IOException {
        for (RecoveredFile one : found) {
            if (one.header() != null) {
                one.file()
                        .found(
                                one.header(),
                                one.bytes(),
                                record.sealed() ? one.bytes() : one.mark().bytes());
            }
        }
        for (int at = 0; at < found.size(); at++) {
            if (found.get(at).header() == null) {
                placeDamaged(found, at);
            }
        }
    }

    /** Its first offset is where the file before it ends, as far as that one can be read. */
    private void placeDamaged(List<RecoveredFile> found, int at) throws IOException {
        RecoveredFile damaged = found.get(at);
        long startsAt = at == 0 ? record.startOffset() : endOf(found.get(at - 1));
        damaged.file().foundDamaged(startsAt);
        if (!damaged.unwritten() || record.sealed()) {
            tellDamaged(damaged);
        }
        if (record.sealed()) {
            salvage(found, at, startsAt);
        }
    }

    /** One bad sector takes both the header and the first frame, but must not take the others. */
    private void salvage(List<RecoveredFile> found, int at, long startsAt) throws IOException {
        RecoveredFile damaged = found.get(at);
        FileHeader next = at + 1 < found.size() ? found.get(at + 1).header() : null;
        long endsAt = next == null ? record.endOffset() : next.firstOffset();
        try (DiskFile file = disk.openReadOnly(damaged.path())) {
            FileHeader header =
                    new HeaderlessFile(file, record.id())
                            .headerByLastFrame(damaged.file().seq(), startsAt, endsAt);
            if (header != null) {
                int bytes = damaged.bytes();
                damaged.file().found(header, bytes, bytes);
                found.set(
                        at,
                        new RecoveredFile(
                                damaged.file(),
                                header,
                                FileHeader.Mark.NONE,
                                bytes,
                                true,
                                false,
                                false));
            }
        }
    }

    private void tellDamaged(RecoveredFile damaged) {
        findings.damage(
                record.name(),
                damaged.path(),
                0,
                damaged.file().firstOffset(),
                "the file header is damaged");
        stop(damaged.path(), 0);
    }

    /**
     * Where a file ends: as its mark says, or behind its last whole frame. What cannot be read now
     * is no damage: guessing a place for entries then would be one.
     */
    private long endOf(RecoveredFile found) throws IOException {
        long end = found.file().firstOffset();
        if (found.header() == null) {
            return end;
        }
        try (DiskFile file = disk.openReadOnly(found.path())) {
            var frames = new FrameReader(found.file(), ChannelFileIo.wideWindow(file));
            frames.seekFirst();
            end = frames.endOffset();
            while (frames.nextWhole()) {
                end = frames.endOffset();
            }
        } catch (WalException noMoreThatIsWhole) {
            // Damage there is reported when it is read.
        }
        return Math.max(end, found.header().firstOffset() + found.mark().entries());
    }

    private void findSealed(List<RecoveredFile> found) throws IOException {
        for (RecoveredFile one : found) {
            leaveOutUnused(one);
        }
        endOffset = record.endOffset();
        reportMissing(found);
    }

    private void findEnd(List<RecoveredFile> found) throws IOException {
        var scan = new ChainScan(disk, found, blank, mayHaveLostPower);
        // A topic's first file starts after its start offset only if shared frames preceded it,
        // or a file whose name was never synced.
        if (areSharedLogsIntact
                && !found.isEmpty()
                && (hasSharedFrames || mayHaveLostPower || found.get(0).file().seq() == 1)) {
            scan.mayFollowLostFrames();
        }
        int kept = scan.run(record.startOffset());
        FrameScan last = kept == 0 ? null : scan.scan(kept - 1);
        endsInGarbage = last != null && !last.isTailLost();
        for (int at = found.size() - 1; at >= kept; at--) {
            RecoveredFile dropped = found.remove(at);
            reportCut(dropped.path(), 0, dropped.bytes(), Finding.LOST_WRITES);
            drop(dropped);
        }
        found.stream().filter(RecoveredFile::unwritten).forEach(this::tellDamaged);
        for (int at = 0; at < kept; at++) {
            settle(found.get(at), scan.scan(at), at + 1 == kept);
        }
        if (!scan.gaps().isEmpty()) {
            disk.syncDirectory(dir.getParent());
            for (StreamFile shared : precedingFiles.get()) {
                if (shared.isBehind()) {
                    makeDurable(shared);
                }
            }
            for (int at = 0; at < kept; at++) {
                if (scan.scan(at) != null) {
                    keepForGood(found.get(at));
                }
            }
        }
        for (ChainScan.Gap gap : scan.gaps()) {
            findings.damage(
                    record.name(), gap.file().path(), gap.position(), gap.offset(), gap.what());
            if (gap.stops()) {
                stop(gap.file().path(), gap.position());
            }
        }
        findings.scanned(scan.bytesScanned());
        long end = last == null ? endOf(found) : last.nextOffset();
        endOffset = Math.max(record.startOffset(), end);
        timestampMillis = last == null ? 0 : last.timestampMillis();
        dropBehindStart(found, end);
    }

    /**
     * A process that was killed between a seal and the trimming of its file left a hole there,
     * which no reader may meet in a mapping.
     */
    private void leaveOutUnused(RecoveredFile found) throws IOException {
        if (found.header() != null && mayBeUntrimmed(found)) {
            try (DiskFile file = disk.openReadOnly(found.path())) {
                var scan = new FrameScan(ChannelFileIo.wideWindow(file), found);
                scan.run();
                int end = Math.min(found.bytes(), scan.end() + scan.garbageBytes());
                found.file().foundIndexed(found.header(), end, end, scan.nextOffset());
            }
        }
    }

    /**
     * A trim is not synced, so a power cut may leave any length up to the original one. An outdated
     * mark alone does not justify a scan, because earlier releases did not mark a file at its seal.
     */
    private boolean mayBeUntrimmed(RecoveredFile found) throws IOException {
        int bytes = found.bytes();
        return found.mark().bytes() < bytes
                && (bytes == found.header().fileBytes()
                        || bytes % FrameFormat.ALIGNMENT != 0
                        || isZero(found.path(), Math.max(0, bytes - SECTOR_BYTES), bytes));
    }

    /** Where the last file ends that recovery had no need to look at; 0 if there is none. */
    private long endOf(List<RecoveredFile> found) throws IOException {
        return found.isEmpty() ? 0 : endOf(found.get(found.size() - 1));
    }

    /**
     * Drops a last file whose entries are all before the start. If it ends before the start, it has
     * no place for the next entries. If it ends there, the process died before it could delete the
     * file.
     */
    private void dropBehindStart(List<RecoveredFile> found, long end) throws IOException {
        RecoveredFile last = found.isEmpty() ? null : found.get(found.size() - 1);
        if (last == null || last.header() == null) {
            return;
        }
        if (end < record.startOffset()
                || end == record.startOffset() && last.file().isWorthReplacing()) {
            found.remove(last);
            drop(last);
        }
    }

    private void settle(RecoveredFile found, FrameScan scan, boolean last) throws IOException {
        if (scan == null) {
            return;
        }
        if (last && scan.garbageBytes() > 0) {
            cut(found.path(), scan.end(), scan.garbageBytes(), scan.tail());
        }
        if (scan.end() > found.bytes()) {
            pad(found.path(), found.bytes(), scan.end());
        }
        found.file()
                .foundIndexed(found.header(), scan.end(), found.mark().bytes(), scan.nextOffset());
        int durable = Math.min(scan.end(), Math.max(found.mark().bytes(), scan.durableBytes()));
        // A new file counts its header as durable before its first sync.
        found.file().syncedUpTo(durable > FileHeader.BYTES ? durable : 0);
    }

    /**
     * The file ends with the last byte of a frame that is whole, short of the frame's padding. Not
     * forced: what is lost of it again is padded again.
     */
    private void pad(Path path, int from, int to) throws IOException {
        try (DiskFile file = disk.open(path)) {
            FileFactory.fill(file, from, to);
        }
    }

    private void reportMissing(List<RecoveredFile> found) {
        if (found.isEmpty() && record.endOffset() > record.startOffset()) {
            findings.damage(
                    record.name(),
                    dir,
                    0,
                    record.startOffset(),
                    "all files of the topic are missing");
        }
    }

    /**
     * What was told to be damaged, and what is whole behind it, is told so again by every later
     * opening: all of it is made durable, and the file says so, durably too.
     */
    private void keepForGood(RecoveredFile found) throws IOException {
        int used = found.file().usedBytes();
        long end = found.file().endOffset();
        makeDurable(found.file());
        try (DiskFile file = disk.open(found.path())) {
            ByteBuffer bytes = LittleEndian.allocate(FileHeader.BYTES);
            found.header().write(bytes, 0);
            new FileHeader.Mark(used, (int) (end - found.header().firstOffset()))
                    .write(bytes, FileHeader.MARK_AT);
            file.write(0, bytes);
            file.force();
        }
        found.file().foundIndexed(found.header(), used, used, end);
    }

    private void makeDurable(StreamFile file) throws IOException {
        disk.syncDirectory(file.path().getParent());
        unsynced.rewrite(file.path(), 0, file.usedBytes());
        try (DiskFile opened = disk.open(file.path())) {
            opened.force();
        }
    }

    /** Forced, because what comes after it must never see the old bytes again. */
    private void cut(Path path, int position, int bytes, Finding finding) throws IOException {
        reportCut(path, position, bytes, finding);
        unsynced.beforeRepair();
        try (DiskFile file = disk.open(path)) {
            FileFactory.fill(file, position, position + bytes);
            file.force();
        }
    }

    private void stop(Path path, long position) {
        stopped =
                ("topic %s no longer accepts appends, because %s is damaged at "
                                + "byte %d; its intact entries can still be read")
                        .formatted(record.name(), path, position);
    }
}
