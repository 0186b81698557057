package io.walrus.wal.recovery;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.file.ChannelFileIo;
import io.walrus.wal.format.FileHeader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Decides which files of an unsealed stream are kept. Reads every frame of the files that are not
 * known to be durable, which are few if the log is ever synced.
 *
 * <p>A file is synced only after the one before it. So if a range is lost and nothing after it was
 * ever durable, the stream ends there: a power cut took entries whose durability was never
 * promised. The range may be a file's first sector or a whole file. If something after it was
 * durable, the range is damaged: the stream keeps all whole frames and takes no more entries.
 */
final class ChainScan {

    private final Disk disk;

    private final List<RecoveredFile> files;
    private final Set<Integer> blank;
    private final boolean mayHaveLostPower;
    private final List<FrameScan> scans = new ArrayList<>();
    private final boolean[] durableFrom;
    private final List<Gap> gaps = new ArrayList<>();
    private long bytesScanned;
    private boolean mayFollowLostFrames;

    /**
     * A place where entries are lost for good, between whole ones.
     *
     * @param stops whether the stream may take no more entries
     */
    record Gap(RecoveredFile file, long position, long offset, String what, boolean stops) {}

    /**
     * @param files with their headers; some may be damaged
     * @param blank numbers of files that were there and held nothing at all
     * @param mayHaveLostPower whether a file may be missing because its name was never synced
     */
    ChainScan(Disk disk, List<RecoveredFile> files, Set<Integer> blank, boolean mayHaveLostPower) {
        this.mayHaveLostPower = mayHaveLostPower;
        this.disk = disk;

        this.files = files;
        this.blank = blank;
        this.durableFrom = new boolean[files.size() + 1];
    }

    /** The first file may follow shared frames, or a file, that a power cut has taken. */
    void mayFollowLostFrames() {
        mayFollowLostFrames = true;
    }

    /**
     * Scans and decides.
     *
     * @param startOffset where the stream starts
     * @return how many of the files are kept
     */
    int run(long startOffset) throws IOException {
        for (int at = 0; at < files.size(); at++) {
            scans.add(scan(files.get(at), at + 1 == files.size()));
        }
        for (int at = files.size() - 1; at >= 0; at--) {
            FrameScan scan = scans.get(at);
            if (scan != null) {
                scan.decide(durableFrom[at + 1]);
            }
            durableFrom[at] = durableFrom[at + 1] || isDurable(files.get(at), scan);
        }
        return keep(startOffset);
    }

    /** Null for a file that is known to be durable as a whole, or whose header is damaged. */
    private FrameScan scan(RecoveredFile found, boolean last) throws IOException {
        if (found.header() == null || !last && found.mark().bytes() >= found.bytes()) {
            return null;
        }
        try (DiskFile file = disk.openReadOnly(found.path())) {
            var scan = new FrameScan(ChannelFileIo.wideWindow(file), found);
            scan.run();
            bytesScanned += scan.end();
            return scan;
        }
    }

    /**
     * A mark counts even if it covers no frame, because it is written only when everything before
     * its file is durable. It may be the only record that an earlier opening has reported a gap
     * before an empty file: the damage that explained the gap can be gone by now.
     */
    private static boolean isDurable(RecoveredFile file, FrameScan scan) {
        return file.header() == null && !file.unwritten()
                || file.mark().bytes() >= FileHeader.BYTES
                || scan != null && scan.durableBytes() > FileHeader.BYTES;
    }

    private int keep(long startOffset) {
        long end = startOffset;
        for (int at = 0; at < files.size(); at++) {
            RecoveredFile file = files.get(at);
            if (file.unwritten() && !durableFrom[at]) {
                return at;
            }
            long first = file.file().firstOffset();
            if (end >= 0 && first > end) {
                boolean isExplained =
                        (mayHaveLostPower && at > 0) || isBlankBefore(at) || !isFileMissing(at);
                boolean lost =
                        at == 0 && mayFollowLostFrames
                                || isLostWithin(at - 1)
                                || isExplained && isTailLost(at - 1);
                if (!durableFrom[at] && lost) {
                    return at;
                }
                RecoveredFile before = at == 0 ? file : files.get(at - 1);
                long position = at == 0 || scans.get(at - 1) == null ? 0 : scans.get(at - 1).end();
                gaps.add(
                        new Gap(
                                before,
                                position,
                                end,
                                "expected entry %d, but the next entry is %d".formatted(end, first),
                                !isFileMissing(at)));
            }
            FrameScan scan = scans.get(at);
            if (scan != null) {
                addHoles(file, scan);
            }
            end = scan != null ? scan.nextOffset() : markedEnd(at);
        }
        return files.size();
    }

    /**
     * Returns the end of a file that was not scanned, or -1 if it needs no check. A power cut may
     * have shortened the file to its mark, unless something in a later file was durable.
     */
    private long markedEnd(int at) {
        RecoveredFile file = files.get(at);
        return file.header() == null || durableFrom[at + 1]
                ? -1
                : file.header().firstOffset() + file.mark().entries();
    }

    /** Entries of this file itself were lost, whatever came behind it. */
    private boolean isLostWithin(int at) {
        return at >= 0 && scans.get(at) != null && scans.get(at).isLostWithin();
    }

    /**
     * Somebody removed the file before this one, or a power cut took its name. Or its number was
     * skipped, because the file was refused; then no entry is missing.
     */
    private boolean isFileMissing(int at) {
        return at == 0 || files.get(at).file().seq() != files.get(at - 1).file().seq() + 1;
    }

    /**
     * The file before it was there, and none of its bytes arrived. Or it was refused, and a power
     * cut undid its removal: then no entry was in it.
     */
    private boolean isBlankBefore(int at) {
        int seq = files.get(at).file().seq();
        return blank.contains(seq - 1) && (at == 0 || files.get(at - 1).file().seq() < seq - 1);
    }

    /** What is missing behind this file was never written; else it is damage at its end. */
    private boolean isTailLost(int at) {
        return at < 0 || scans.get(at) == null || scans.get(at).isTailLost();
    }

    private void addHoles(RecoveredFile file, FrameScan scan) {
        for (FrameScan.Hole hole : scan.holes()) {
            gaps.add(
                    new Gap(
                            file,
                            hole.position(),
                            hole.offset(),
                            "entry %d is damaged, and the damage extends to byte %d"
                                    .formatted(hole.offset(), hole.end()),
                            true));
        }
    }

    List<Gap> gaps() {
        return gaps;
    }

    /** The scan of a file; null if it was not read. */
    FrameScan scan(int at) {
        return scans.get(at);
    }

    long bytesScanned() {
        return bytesScanned;
    }
}
