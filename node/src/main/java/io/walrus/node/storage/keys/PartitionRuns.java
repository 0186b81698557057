package io.walrus.node.storage.keys;

import io.walrus.metadata.KeyMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.StoredTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The runs of one partition, which never overlap. Thread-safe; nothing blocks. The lock guards the
 * runs and their fields. Only the cache and the queue of deletions are called under it.
 */
final class PartitionRuns {
    static final long UNKNOWN_DROPS = -1;

    /** Beyond this, only ranges that touch an existing run are added. */
    private static final int RUNS_MAX = 1_024;

    /** The last runs may still grow: one of the sealed segments, and one of the open segment. */
    private static final int GROWING_RUNS = 2;

    /**
     * A merge at least triples its largest input, which bounds how often a posting is rewritten.
     */
    private static final int MERGE_GROWTH_MIN = 3;

    private static final int MERGED_RUNS_MAX = 16;

    /** The same during a long scan, which would otherwise write its records twice as often. */
    private static final int SCAN_MERGE_GROWTH_MIN = 12;

    /**
     * The adjacent runs from some offset on.
     *
     * @param nextBase where the index resumes after them
     */
    record Chain(List<KeyRun> runs, long nextBase) {}

    final StoredTopic topic;
    private final RunStore store;
    private final RunSizes sizes;
    private final Consumer<String> garbage;
    private final NavigableMap<Long, KeyRun> runs = new TreeMap<>();

    /** The view that all runs agree with, if there is one. */
    private @Nullable TopicMetadata followed;

    /**
     * Whether the latest scan has stopped before the end of the partition. Any reader that reaches
     * the end clears it, which at worst costs some early merges. A flag for each reader would stay
     * set if that reader gave up, and would then postpone the merges forever.
     */
    private volatile boolean isScanning;

    /** How often an operator had dropped the index when these runs were made. */
    private long drops;

    /**
     * @param drops {@link #UNKNOWN_DROPS} for the runs from before a restart
     * @param garbage queues the deletion of a stream
     */
    PartitionRuns(
            StoredTopic topic,
            long drops,
            RunStore store,
            RunSizes sizes,
            Consumer<String> garbage) {
        this.drops = drops;
        this.topic = topic;
        this.store = store;
        this.sizes = sizes;
        this.garbage = garbage;
    }

    /** Notes where a scan has stopped, and returns whether that has ended a long one. */
    boolean scanned(boolean isAtEnd) {
        boolean wasScanning = isScanning;
        isScanning = !isAtEnd;
        return wasScanning && isAtEnd;
    }

    /** Returns the runs that agree with a view, which may be older than some of them. */
    synchronized Chain chainFrom(TopicMetadata view, long from) {
        int open = view.openSegment().map(SegmentMetadata::number).orElse(0);
        long openBase =
                open == 0 ? Long.MAX_VALUE : view.lastSegment().baseOffset().orElse(Long.MAX_VALUE);
        var chain = new ArrayList<KeyRun>();
        long end = from;
        for (KeyRun run = runAt(end); run != null; run = runAt(end)) {
            if (run.openSegment == 0 ? run.end > openBase : run.openSegment != open) {
                return new Chain(chain, Long.MAX_VALUE);
            }
            chain.add(run);
            end = run.end;
        }
        return new Chain(chain, baseAfter(end));
    }

    /** Adds the first part of a scan that no run covers. */
    synchronized void add(ScannedKeys scan, long scanEnd) {
        long base = scan.base;
        for (KeyRun run = runAt(base); run != null; run = runAt(base)) {
            base = run.end;
        }
        long end = Math.min(scanEnd, baseAfter(base));
        KeyRun before = runAt(base - 1);
        if (base >= end || (runs.size() >= RUNS_MAX && before == null && runAt(end) == null)) {
            return;
        }
        Postings postings = scan.between(base, end);
        var added = new KeyRun(base, end, postings, scan.openSegment);
        if (before != null && before.postings != null && mayGrowBy(before, added)) {
            added =
                    new KeyRun(
                            before.base,
                            end,
                            before.postings.mergedWith(postings, base - before.base),
                            scan.openSegment);
            added.scannedBytes = before.scannedBytes;
            drop(before);
        }
        added.scannedBytes += scan.bytes;
        added.isFull =
                added.bytes() >= sizes.growingBytesMax()
                        || added.scannedBytes >= sizes.unstoredBytesMax();
        put(added);
    }

    /**
     * Makes the runs in memory due that have at least this size, and returns whether there are any.
     */
    synchronized boolean endGrowth(long bytesMin) {
        List<KeyRun> due =
                runs.values().stream()
                        .filter(run -> !run.isStored() && !run.isFull && run.bytes() >= bytesMin)
                        .toList();
        due.forEach(run -> run.isFull = true);
        return !due.isEmpty();
    }

    /** Returns the run with this offset if it is stored and final. One in memory is stored soon. */
    synchronized Optional<KeyRun> finalRunAt(long offset) {
        Optional<KeyRun> found =
                Optional.ofNullable(runAt(offset)).filter(run -> run.openSegment == 0);
        found.ifPresent(run -> run.isFull = !run.isStored());
        return found.filter(KeyRun::isStored);
    }

    synchronized List<KeyRun> all() {
        return List.copyOf(runs.values());
    }

    private void put(KeyRun run) {
        runs.put(run.base, run);
        store.added(run);
        followed = null;
    }

    private boolean mayGrowBy(KeyRun run, KeyRun next) {
        return !run.isMerging
                && !run.isFull
                && run.isContinuedBy(next)
                && next.end - run.base <= Postings.SPAN_MAX;
    }

    /**
     * Adds a stored run, unless it overlaps another one. A crash can leave both a merge's inputs
     * and its output.
     */
    synchronized void addStored(KeyRun run) {
        if (runAt(run.base) == null && baseAfter(run.base) >= run.end) {
            put(run);
        } else {
            deleteStreamOf(run);
        }
    }

    /**
     * Drops the runs that a view shows to be useless or wrong, and confirms others. Returns whether
     * any has changed, or has to.
     */
    synchronized boolean follow(TopicMetadata view) {
        if (isFollowed(view)) {
            return false;
        }
        followed = view;
        long start = isMostlyObsolete(view) ? view.sealedEndOffset() : view.startOffset();
        boolean hasChanged = followDrops(view.keys());
        for (KeyRun run : List.copyOf(runs.values())) {
            boolean isDecided = run.openSegment > 0 && isSealedIn(view, run.openSegment);
            if (run.end <= start || (isDecided && !isWithinItsSegment(view, run))) {
                drop(run);
            } else if (isDecided) {
                run.openSegment = 0;
            }
            hasChanged |= isDecided || run.end <= start || run.hasCopies();
        }
        return hasChanged;
    }

    @SuppressWarnings("ReferenceEquality") // Comparing all segments would cost more than it saves.
    private boolean isFollowed(TopicMetadata view) {
        return view == followed;
    }

    /** A node that was down has missed a drop, unless the index has been needed again since. */
    private boolean followDrops(KeyMetadata keys) {
        boolean isDropped =
                drops == UNKNOWN_DROPS
                        ? keys.indexDrops() > 0 && !keys.isIndexed()
                        : keys.indexDrops() > drops;
        drops = Math.max(drops, keys.indexDrops());
        if (isDropped) {
            dropAll();
        }
        return isDropped;
    }

    /**
     * Compaction leaves its records' postings behind, so the index would otherwise grow forever.
     */
    private boolean isMostlyObsolete(TopicMetadata view) {
        if (!view.wasCompacted()) {
            return false;
        }
        long sealedEnd = view.sealedEndOffset();
        long postings =
                runs.values().stream()
                        .filter(run -> run.end <= sealedEnd)
                        .mapToLong(run -> run.count)
                        .sum();
        long records = view.segments().stream().mapToLong(SegmentMetadata::records).sum();
        return postings > 2 * records + sizes.blockBytes() / Long.BYTES;
    }

    private static boolean isSealedIn(TopicMetadata view, int number) {
        return view.segment(number)
                .map(segment -> segment.state() == SegmentState.SEALED)
                .orElse(number < view.lastSegment().number());
    }

    /** A segment that was rewritten no longer shows where the original ended. */
    private static boolean isWithinItsSegment(TopicMetadata view, KeyRun run) {
        return view.segment(run.openSegment)
                .filter(segment -> segment.generation() == 0)
                .filter(segment -> segment.endOffset().orElse(0) >= run.end)
                .isPresent();
    }

    /** Begins to store the runs in memory that are full, or are unlikely to grow. */
    synchronized Optional<RunMerge> beginFlush() {
        List<KeyRun> all = List.copyOf(runs.values());
        List<KeyRun> growing = all.subList(Math.max(0, all.size() - GROWING_RUNS), all.size());
        return begin(
                all.stream()
                        .filter(run -> !run.isStored() && (run.isFull || !growing.contains(run)))
                        .toList(),
                1);
    }

    /** Begins to merge stored runs, so that their number stays logarithmic, or to drop copies. */
    synchronized Optional<RunMerge> beginMerge() {
        List<KeyRun> withCopies = runs.values().stream().filter(KeyRun::hasCopies).toList();
        if (!withCopies.isEmpty()) {
            return begin(withCopies, 1);
        }
        return begin(
                runs.values().stream().filter(KeyRun::isStored).toList(),
                isScanning ? SCAN_MERGE_GROWTH_MIN : MERGE_GROWTH_MIN);
    }

    private Optional<RunMerge> begin(List<KeyRun> eligible, int growthMin) {
        for (int first = 0; first < eligible.size(); first++) {
            List<KeyRun> inputs = longestMerge(eligible.subList(first, eligible.size()), growthMin);
            if (!inputs.isEmpty()) {
                inputs.forEach(run -> run.isMerging = true);
                return Optional.of(new RunMerge(store, sizes, inputs, store.newStream(topic)));
            }
        }
        return Optional.empty();
    }

    private List<KeyRun> longestMerge(List<KeyRun> from, int growthMin) {
        long total = 0;
        long largest = 0;
        int count = 0;
        for (int at = 0; at < Math.min(from.size(), MERGED_RUNS_MAX); at++) {
            KeyRun run = from.get(at);
            long weight = Math.max(run.bytes(), sizes.growingBytesMax());
            total += weight;
            largest = Math.max(largest, weight);
            boolean fits =
                    total <= sizes.storedBytesMax()
                            && run.end - from.get(0).base <= Postings.SPAN_MAX;
            if (at > 0 && !(fits && from.get(at - 1).isContinuedBy(run))) {
                break;
            }
            count = total >= growthMin * largest ? at + 1 : count;
        }
        return from.subList(0, count);
    }

    /**
     * Replaces the inputs with the output, unless that is incomplete or one of them was dropped
     * meanwhile.
     */
    synchronized void end(RunMerge merge) {
        merge.inputs.forEach(run -> run.isMerging = false);
        KeyRun output = merge.output().orElse(null);
        if (output != null && merge.inputs.stream().allMatch(runs::containsValue)) {
            output.openSegment = merge.inputs.get(0).openSegment;
            merge.inputs.forEach(this::drop);
            put(output);
        } else {
            garbage.accept(merge.stream);
        }
    }

    /**
     * Returns the final runs whose streams the caller must now seal. During a long scan, the small
     * ones are about to be merged.
     */
    synchronized List<KeyRun> takeUnsealed() {
        long bytesMin = isScanning ? 2 * sizes.unstoredBytesMax() : 0;
        List<KeyRun> due =
                runs.values().stream()
                        .filter(run -> run.isStored() && run.openSegment == 0 && !run.isSealed)
                        .filter(run -> run.bytes() >= bytesMin)
                        .toList();
        due.forEach(run -> run.isSealed = true);
        return due;
    }

    /** Returns false if the run was already gone. */
    synchronized boolean drop(KeyRun run) {
        boolean wasHere = runs.remove(run.base, run);
        if (wasHere) {
            store.removed(run);
            deleteStreamOf(run);
        }
        return wasHere;
    }

    synchronized void dropAll() {
        List.copyOf(runs.values()).forEach(this::drop);
    }

    private void deleteStreamOf(KeyRun run) {
        if (run.pages != null) {
            garbage.accept(run.pages.stream());
        }
    }

    private @Nullable KeyRun runAt(long offset) {
        Map.Entry<Long, KeyRun> floor = runs.floorEntry(offset);
        return floor != null && offset < floor.getValue().end ? floor.getValue() : null;
    }

    synchronized long baseAfter(long offset) {
        return Objects.requireNonNullElse(runs.higherKey(offset), Long.MAX_VALUE);
    }
}
