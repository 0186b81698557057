package io.walrus.node.storage.engine;

import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.wal.RecoveryReport;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * Which segments on this node are known to be damaged, and at which offsets. Damage is found when
 * the log opens, when an entry is read, and by a scrub.
 *
 * <p>A damaged copy is replaced by deleting it and copying it again. In between it looks like a
 * healthy replica that never received the entries, so a recovery could seal the segment without
 * them. An empty marker stream in the log prevents that, also after a crash.
 *
 * <p>Thread-safe. Methods that change a marker block, and run on storage workers.
 */
public final class DamageRecord {

    /** Further damage in the same segment is found again after the first has been dealt with. */
    private static final int OFFSETS_MAX = 4_096;

    /** Damage of which no entry is known. A recovery must not give up entries that it can read. */
    public static final long UNKNOWN_OFFSET = -1;

    private final Wal wal;
    private final Map<StoredSegment, SortedSet<Long>> offsets = new ConcurrentHashMap<>();

    /** The last damaged offset that recovery found in a segment, which may have hidden its end. */
    private final Map<StoredSegment, Long> lastAtOpening = new ConcurrentHashMap<>();

    public DamageRecord(Wal wal) {
        this.wal = wal;
        for (RecoveryReport.Damage damage : wal.recovery().damages()) {
            SegmentStreams.writtenIn(damage.topic())
                    .ifPresent(segment -> addAtOpening(segment, damage.offset()));
        }
        for (String stream : wal.topics()) {
            SegmentStreams.replacedBy(stream)
                    .ifPresent(
                            segment ->
                                    offsets.computeIfAbsent(
                                            segment, first -> new ConcurrentSkipListSet<>()));
        }
    }

    private void addAtOpening(StoredSegment segment, long offset) {
        add(segment, offset);
        lastAtOpening.merge(segment, offset < 0 ? Long.MAX_VALUE : offset, Math::max);
    }

    public void add(StoredSegment segment, long offset) {
        SortedSet<Long> known =
                offsets.computeIfAbsent(segment, first -> new ConcurrentSkipListSet<>());
        if (known.size() < OFFSETS_MAX) {
            known.add(offset);
        }
    }

    /** Whether the copy has unreadable entries, or may lack entries that it once confirmed. */
    public boolean isDamaged(StoredSegment segment) {
        return offsets.containsKey(segment);
    }

    /**
     * Whether the copy may once have had more entries than it has now, readable or not. Damage that
     * a readable last entry follows does not mean that. May block.
     */
    public boolean hidesEnd(StoredSegment segment) {
        Long last = lastAtOpening.get(segment);
        return isMarked(segment) || (last != null && !hasReadableEndAfter(segment, last));
    }

    private boolean hasReadableEndAfter(StoredSegment segment, long offset) {
        String stream = SegmentStreams.streamOf(segment);
        long end = HeldStreams.measure(wal, stream, wal::endOffset);
        try {
            return offset < end - 1 && !wal.readAt(stream, end - 1, 1).isEmpty();
        } catch (WalException unreadable) {
            return false;
        }
    }

    /** The unreadable offsets that are known, in order. */
    public List<Long> offsets(StoredSegment segment) {
        return List.copyOf(offsets.getOrDefault(segment, Collections.emptySortedSet()).tailSet(0L));
    }

    public List<StoredSegment> segments() {
        return List.copyOf(offsets.keySet());
    }

    /**
     * Durably marks a copy as incomplete; call it before its stream is deleted. A compacted segment
     * needs no mark, because no recovery counts its entries.
     */
    public void beginReplacing(StoredSegment segment) {
        if (segment.generation() == 0) {
            wal.create(SegmentStreams.markerOf(segment));
            wal.sync();
        }
    }

    /** The damaged stream is gone, so all that is copied from now on can be read. */
    public void emptied(StoredSegment segment) {
        offsets.put(segment, new ConcurrentSkipListSet<>());
    }

    /** Whether the damaged stream is gone, and the new copy is not complete yet. */
    public boolean isBeingReplaced(StoredSegment segment) {
        SortedSet<Long> known = offsets.get(segment);
        return known != null && known.isEmpty();
    }

    /** The copy is whole again, or is no longer needed. */
    public void forget(StoredSegment segment) {
        if (isMarked(segment)) {
            wal.delete(SegmentStreams.markerOf(segment));
        }
        offsets.remove(segment);
        lastAtOpening.remove(segment);
    }

    /** A packed stream has taken the place of the one in which damage may have been found. */
    public void replaced(StoredSegment segment) {
        if (!isMarked(segment)) {
            offsets.remove(segment);
            lastAtOpening.remove(segment);
        }
    }

    private boolean isMarked(StoredSegment segment) {
        return segment.generation() == 0 && wal.exists(SegmentStreams.markerOf(segment));
    }

    public void forget(StoredTopic topic) {
        segments().stream().filter(segment -> segment.topic().equals(topic)).forEach(this::forget);
    }
}
