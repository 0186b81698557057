package io.walrus.node.storage.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.wal.Entry;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import io.walrus.wal.health.LossMark;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * The segments of which this node may have lost entries or cursor positions that it had confirmed.
 * What it has of such a segment is only a lower bound.
 *
 * <p>The log's {@link LossMark} does not say which streams are affected, and one may be missing
 * altogether. While the mark is set, the node is therefore unsure of every segment. It then {@link
 * #limitTo limits} the doubt to the unsealed segments that the metadata assigns to it, stores that
 * list, and only then clears the mark. A crash at any step leaves at least as much doubt.
 *
 * <p>Each list is a stream of its own, because a damaged stream takes no more entries, and must
 * stay until its successor is durable. Thread-safe, but only one thread at a time may {@link
 * #save}.
 */
public final class UnsureSegments {

    private static final int NAMES_PER_ENTRY_MAX = 1_000;
    private static final int READ_BYTES = 1 << 20;

    private final Wal wal;
    private final LossMark mark;
    private final Optional<LossMark.Loss> loss;
    private final Set<StoredSegment> segments = ConcurrentHashMap.newKeySet();

    /** The numbers of the lists that may exist in the log. */
    private final List<Long> lists = new ArrayList<>();

    private volatile boolean isUnlimited;

    /** Whether a restart would be unsure of every segment again. */
    private volatile boolean isUnsaved;

    /** Reads the stored lists; blocks. */
    public UnsureSegments(Wal wal, LossMark mark) {
        this.wal = wal;
        this.mark = mark;
        this.loss = mark.loss();
        wal.topics().forEach(stream -> SegmentStreams.unsureListIn(stream).ifPresent(lists::add));
        isUnlimited = loss.isPresent() || !lists.stream().allMatch(this::load);
        isUnsaved = isUnlimited;
    }

    /** Returns false if the list is damaged. */
    private boolean load(long list) {
        String stream = SegmentStreams.unsureListOf(list);
        if (wal.recovery().damages().stream().anyMatch(damage -> damage.topic().equals(stream))) {
            return false;
        }
        try {
            long offset = 0;
            while (offset < wal.endOffset(stream)) {
                for (Entry entry : wal.readAt(stream, offset, READ_BYTES)) {
                    UTF_8.decode(entry.payload())
                            .toString()
                            .lines()
                            .forEach(
                                    name ->
                                            SegmentStreams.writtenIn(name)
                                                    .ifPresent(segments::add));
                    offset++;
                }
            }
            return true;
        } catch (WalException refused) {
            if (StorageFailures.isDamage(refused)) {
                return false;
            }
            throw refused;
        }
    }

    public boolean contains(StoredSegment segment) {
        return isUnlimited || segments.contains(segment);
    }

    /** Whether the doubt still covers every segment. */
    public boolean isUnlimited() {
        return isUnlimited;
    }

    /** Why writes may have been lost before this start, as a clause for a message. */
    public String cause() {
        return loss.map(one -> one.cause().description())
                .orElse("its record of an earlier loss is damaged");
    }

    /**
     * Limits the doubt to these segments.
     *
     * @param unsealed all that earlier runs of this node may have written, and that are not sealed
     */
    public void limitTo(Collection<StoredSegment> unsealed) {
        segments.addAll(unsealed);
        isUnlimited = false;
    }

    /** The segments to which the doubt is limited. */
    public List<StoredSegment> list() {
        return List.copyOf(segments);
    }

    /** Ends the doubt about a segment that the metadata shows as sealed or removed. */
    public void remove(StoredSegment segment) {
        segments.remove(segment);
    }

    /** Whether {@link #save} has work to do. A list may outlast the doubt about some segments. */
    public boolean needsSave() {
        return !isUnlimited && (isUnsaved || (segments.isEmpty() && hasLists()));
    }

    /** Replaces the stored lists and the log's mark with the current list; blocks. */
    public void save() {
        if (!needsSave()) {
            return;
        }
        List<Long> older = lists();
        List<StoredSegment> current = list();
        if (!current.isEmpty()) {
            long number = older.stream().mapToLong(Long::longValue).max().orElse(0) + 1;
            synchronized (lists) {
                lists.add(number);
            }
            HeldStreams.appendTogether(wal, SegmentStreams.unsureListOf(number), encode(current));
            wal.sync();
        }
        HeldStreams.delete(wal, older.stream().map(SegmentStreams::unsureListOf).toList());
        synchronized (lists) {
            lists.removeAll(older);
        }
        loss.ifPresent(mark::clear);
        isUnsaved = false;
    }

    private boolean hasLists() {
        return !lists().isEmpty();
    }

    private List<Long> lists() {
        synchronized (lists) {
            return List.copyOf(lists);
        }
    }

    private static List<ByteBuffer> encode(List<StoredSegment> segments) {
        var entries = new ArrayList<ByteBuffer>();
        for (int from = 0; from < segments.size(); from += NAMES_PER_ENTRY_MAX) {
            entries.add(
                    UTF_8.encode(
                            segments.stream()
                                    .skip(from)
                                    .limit(NAMES_PER_ENTRY_MAX)
                                    .map(SegmentStreams::streamOf)
                                    .collect(Collectors.joining("\n"))));
        }
        return entries;
    }
}
