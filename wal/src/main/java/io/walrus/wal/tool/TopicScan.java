package io.walrus.wal.tool;

import static java.util.stream.Collectors.toSet;

import io.walrus.wal.WalException;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.file.ChannelFileIo;
import io.walrus.wal.file.SharedFrames;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.health.Finding;
import io.walrus.wal.recovery.FrameScan;
import io.walrus.wal.recovery.FrameScan.FrameVisitor;
import io.walrus.wal.recovery.RecoveredFile;
import io.walrus.wal.recovery.RecoveredStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** Reads every frame of a topic that recovery keeps, and says what is missing between them. */
final class TopicScan {

    /**
     * What a scan added up to. Entries and payload bytes are of whole frames, from the start offset
     * on.
     */
    record Totals(long files, long fileBytes, long entries, long payloadBytes, long endOffset) {

        /** Of several topics; they have no end in common. */
        Totals plus(Totals other) {
            return new Totals(
                    files + other.files,
                    fileBytes + other.fileBytes,
                    entries + other.entries,
                    payloadBytes + other.payloadBytes,
                    0);
        }
    }

    private record Place(Path file, long position) {}

    private record Damage(Place place, String what) {}

    private final RecoveredLog log;
    private final Topic topic;
    private final Findings findings;
    private final List<Damage> damages = new ArrayList<>();
    private long entries;
    private long payloadBytes;

    /** Where the file before ended; -1 if nobody knows. */
    private long nextOffset = -1;

    private boolean stopped;

    TopicScan(RecoveredLog log, Topic topic, Findings findings) {
        this.log = log;
        this.topic = topic;
        this.findings = findings;
    }

    /** Reads from the file that holds an offset. */
    Totals run(long fromOffset, FrameVisitor visitor) throws IOException {
        Totals totals = scan(fromOffset, visitor);
        if (!damages.isEmpty()) {
            tellLastingDamage(fromOffset);
        }
        return totals;
    }

    /** What a running log is writing can look damaged, but only for a moment. */
    private void tellLastingDamage(long fromOffset) throws IOException {
        var second = new TopicScan(log.secondLook(), topic, log.silentFindings());
        second.scan(
                fromOffset,
                (bytes, at) -> {
                    if (stopped && FrameFormat.firstOffset(bytes, at) >= nextOffset) {
                        second.stop();
                    }
                });
        Set<Place> lasting = second.damages.stream().map(Damage::place).collect(toSet());
        for (Damage damage : damages) {
            Place place = damage.place();
            if (lasting.contains(place)) {
                findings.damaged(place.file(), place.position(), damage.what());
            } else {
                findings.note(
                        place.file(),
                        place.position(),
                        "the running log changed this place during the scan");
            }
        }
    }

    private Totals scan(long fromOffset, FrameVisitor visitor) throws IOException {
        RecoveredLog.Files onDisk = log.filesOf(topic.stream());
        RecoveredStream found = log.recover(topic.stream());
        List<RecoveredFile> files = found.files();
        StreamFile shared = found.shared();
        if (shared != null) {
            readShared(shared, fromOffset, visitor);
        }
        if (shared != null
                && !files.isEmpty()
                && files.get(0).header() != null
                && log.isNewerThanSharedFiles(files.get(0).header())) {
            nextOffset = files.get(0).header().firstOffset();
        }
        int at = 0;
        for (; at < files.size() && !stopped; at++) {
            RecoveredFile next = at + 1 < files.size() ? files.get(at + 1) : null;
            boolean endsBefore =
                    next != null
                            && next.header() != null
                            && next.header().firstOffset() <= fromOffset;
            if (endsBefore) {
                nextOffset = next.header().firstOffset();
            } else {
                read(files.get(at), next == null, visitor);
            }
        }
        if (at == files.size() && found.lost() != null) {
            tellLost(found.lost());
        }
        if (!stopped) {
            checkEnd();
        }
        return new Totals(
                onDisk.count(),
                onDisk.bytes(),
                entries,
                payloadBytes,
                Math.max(nextOffset, topic.stream().startOffset()));
    }

    private void readShared(StreamFile file, long fromOffset, FrameVisitor visitor)
            throws IOException {
        SharedFrames frames = Objects.requireNonNull(file.shared());
        SharedFrames.View view = frames.view();
        for (SharedFrames.Slot slot : frames.slotsIn(id -> true)) {
            long end = slot.firstOffset() + slot.count();
            if (stopped || (slot.count() > 0 && end <= fromOffset)) {
                continue;
            }
            try {
                ByteBuffer frame = view.frame(slot);
                count(frame, 0);
                visitor.frame(frame, 0);
            } catch (NoSuchFileException gone) {
                findings.note(
                        file.path(), 0, "the running log deleted a shared file during the scan");
            } catch (WalException lost) {
                if (lost.kind() != WalException.Kind.DAMAGED) {
                    throw lost;
                }
                if (log.startOffsetNow(topic.stream()) <= slot.firstOffset()
                        || slot.firstOffset() < topic.stream().startOffset()) {
                    damaged(
                            lost.file(),
                            lost.position(),
                            slot.count() == 0
                                    ? "a shared file is damaged, and may have held the entries from %d on"
                                            .formatted(end)
                                    : "entries %d to %d are lost in a shared file"
                                            .formatted(slot.firstOffset(), end - 1));
                }
            }
        }
        nextOffset = file.endOffset();
    }

    /** No further file is read. */
    void stop() {
        stopped = true;
    }

    private void read(RecoveredFile file, boolean last, FrameVisitor visitor) throws IOException {
        if (file.header() == null) {
            damaged(
                    file.path(),
                    0,
                    "the file header is damaged, so the file's entries cannot be read");
            nextOffset = -1;
            return;
        }
        checkStart(file);
        try (DiskFile opened = log.disk().openReadOnly(file.path())) {
            if (file.damaged()) {
                damaged(
                        file.path(),
                        0,
                        file.hasFirstFrame(opened)
                                ? "the file header is damaged, but can be rebuilt from the first frame; nothing is lost"
                                : "the file header and the first frame are damaged, but later frames can be read");
            }
            var scan = new FrameScan(ChannelFileIo.wideWindow(opened), file.used());
            scan.run(
                    (bytes, at) -> {
                        count(bytes, at);
                        visitor.frame(bytes, at);
                    });
            tellHoles(file, last, scan);
        } catch (NoSuchFileException gone) {
            findings.note(file.path(), 0, "the running log deleted this file during the scan");
            nextOffset = -1;
        }
    }

    private void count(ByteBuffer bytes, int at) {
        int count = FrameFormat.count(bytes, at);
        long first = FrameFormat.firstOffset(bytes, at);
        long kept = Math.min(count, first + count - topic.stream().startOffset());
        if (kept > 0) {
            entries += kept;
            int lengths = FrameFormat.isBatch(bytes, at) ? count * FrameFormat.LENGTH_BYTES : 0;
            payloadBytes += FrameFormat.frameBytes(bytes, at) - FrameFormat.HEADER_BYTES - lengths;
        }
    }

    /** A file starts where the one before ends. */
    private void checkStart(RecoveredFile file) throws IOException {
        long found = file.header().firstOffset();
        long expected = nextOffset < 0 ? topic.stream().startOffset() : nextOffset;
        if (nextOffset < 0 && found > expected) {
            expected = log.startOffsetNow(topic.stream());
        }
        if (found > expected || nextOffset >= 0 && found < expected) {
            damaged(
                    file.path(),
                    0,
                    ("expected a file that starts at entry %d, found %d;"
                                    + " the entries in between are missing")
                            .formatted(expected, found));
        }
    }

    private void tellHoles(RecoveredFile file, boolean last, FrameScan scan) {
        if (last) {
            scan.decide(true);
        }
        for (FrameScan.Hole hole : scan.holes()) {
            damaged(
                    file.path(),
                    hole.position(),
                    "entries %d to %d are lost; the damage extends to byte %d"
                            .formatted(hole.offset(), hole.endOffset() - 1, hole.end()));
        }
        if (last && topic.stream().sealed() && scan.garbageBytes() > 0) {
            damaged(
                    file.path(),
                    scan.end(),
                    "the entries from %d to the end of the file are lost"
                            .formatted(scan.nextOffset()));
        }
        nextOffset = scan.nextOffset();
    }

    private void tellLost(RecoveredStream.Lost lost) {
        long next = Math.max(nextOffset, topic.stream().startOffset());
        if (lost.finding() == Finding.DAMAGE) {
            damaged(
                    lost.file(),
                    lost.position(),
                    "the entries starting at %d are damaged or missing, and may have been acknowledged"
                            .formatted(next));
            return;
        }
        findings.note(
                lost.file(),
                lost.position(),
                (lost.finding() == Finding.TORN_WRITE
                                ? "topic %s: entry %d is torn or still being written"
                                : "topic %s: the entries starting at %d are missing, as after a"
                                        + " power cut before their sync")
                        .formatted(topic.name(), next));
    }

    private void checkEnd() {
        long end = Math.max(nextOffset, topic.stream().startOffset());
        if (topic.stream().sealed() && end != topic.stream().endOffset()) {
            damaged(
                    log.directoryOf(topic.stream()),
                    0,
                    "sealed at offset %d, but its entries end at offset %d"
                            .formatted(topic.stream().endOffset(), end));
        }
    }

    private void damaged(Path file, long position, String what) {
        String text = "topic %s: %s".formatted(topic.name(), what);
        damages.add(new Damage(new Place(file, position), text));
    }
}
