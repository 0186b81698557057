package io.walrus.metadata;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The metadata of one partition of a topic. All partitions of a topic have the same read rule,
 * replicas, retention, number of partitions and settings.
 *
 * @param name the {@linkplain TopicName#ofPartition stored name} of the partition
 * @param id distinguishes the topic from a deleted one with the same name; never reused
 * @param segments the retained segments in order; only the last can be open, and the numbers have
 *     gaps only where compaction has merged segments
 * @param cursor the latest checkpoint of the shared cursor; the segment's leader may be ahead of it
 * @param namedCursors the position of each named cursor, by name; only a lower bound during a
 *     {@link Delegation}
 * @param reads the read rule of the shared cursor
 * @param replicas the target number of replicas per segment, or 0 for the cluster default
 * @param retention the retention rule, or empty for the cluster default
 * @param removedCounts the entry counts of up to {@value #REMOVED_MAX} recently removed segments,
 *     newest last, from which readers learn how many entries they missed
 * @param partitions the number of partitions of the whole topic
 * @param settings see {@link TopicSettings}
 * @param trim the latest trim, if any; readers use {@link #beginning()} and {@link #startOffset()}
 * @param producers the latest producer checkpoint, if any
 * @param compaction how far compaction has come; empty before its first pass
 * @param transactions the transactions that cross segments; empty before the first transaction
 * @param removedHoles how many offsets directly before the first segment are known to have been
 *     holes, so that a reader there has missed nothing
 * @param creator the user whose {@linkplain WithinShare share} the partition counts towards, or
 *     empty
 * @param cursorCreators the creator of each named cursor that counts towards a share
 * @param catalog how much the catalog in the object store lists; see {@link CatalogCheckpoint#of}
 * @param keys the ends at which the topic grew, and the state of the key index
 */
public record TopicMetadata(
        String name,
        long id,
        List<SegmentMetadata> segments,
        CursorPosition cursor,
        SortedMap<String, CursorPosition> namedCursors,
        ReadRule reads,
        int replicas,
        Optional<RetentionRule> retention,
        List<Long> removedCounts,
        int partitions,
        SortedMap<String, String> settings,
        Optional<TrimPoint> trim,
        Optional<ProducerCheckpoint> producers,
        Optional<CompactionState> compaction,
        Optional<TransactionCheckpoint> transactions,
        long removedHoles,
        String creator,
        SortedMap<String, String> cursorCreators,
        Optional<CatalogCheckpoint> catalog,
        KeyMetadata keys) {

    /** The maximum number of removed segments whose entry counts are remembered. */
    static final int REMOVED_MAX = 100;

    public TopicMetadata {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(cursor, "cursor");
        Objects.requireNonNull(reads, "reads");
        Objects.requireNonNull(retention, "retention");
        Objects.requireNonNull(trim, "trim");
        Objects.requireNonNull(producers, "producers");
        Objects.requireNonNull(compaction, "compaction");
        Objects.requireNonNull(transactions, "transactions");
        Objects.requireNonNull(creator, "creator");
        Objects.requireNonNull(catalog, "catalog");
        Objects.requireNonNull(keys, "keys");
        cursorCreators =
                cursorCreators.isEmpty()
                        ? Collections.emptySortedMap()
                        : ClusterMetadata.shared(cursorCreators);
        settings = TopicSettings.checked(settings);
        segments = List.copyOf(segments);
        removedCounts = List.copyOf(removedCounts);
        namedCursors =
                namedCursors.isEmpty()
                        ? Collections.emptySortedMap()
                        : ClusterMetadata.shared(namedCursors);
        if (segments.isEmpty()) {
            throw new IllegalArgumentException("a topic must have at least one segment: " + name);
        }
    }

    /** Creates a topic that has no recorded growth. */
    public TopicMetadata(
            String name,
            long id,
            List<SegmentMetadata> segments,
            CursorPosition cursor,
            SortedMap<String, CursorPosition> namedCursors,
            ReadRule reads,
            int replicas,
            Optional<RetentionRule> retention,
            List<Long> removedCounts,
            int partitions,
            SortedMap<String, String> settings,
            Optional<TrimPoint> trim,
            Optional<ProducerCheckpoint> producers,
            Optional<CompactionState> compaction,
            Optional<TransactionCheckpoint> transactions,
            long removedHoles,
            String creator,
            SortedMap<String, String> cursorCreators,
            Optional<CatalogCheckpoint> catalog) {
        this(
                name,
                id,
                segments,
                cursor,
                namedCursors,
                reads,
                replicas,
                retention,
                removedCounts,
                partitions,
                settings,
                trim,
                producers,
                compaction,
                transactions,
                removedHoles,
                creator,
                cursorCreators,
                catalog,
                KeyMetadata.NONE);
    }

    /** Creates a topic that has no catalog. */
    public TopicMetadata(
            String name,
            long id,
            List<SegmentMetadata> segments,
            CursorPosition cursor,
            SortedMap<String, CursorPosition> namedCursors,
            ReadRule reads,
            int replicas,
            Optional<RetentionRule> retention,
            List<Long> removedCounts,
            int partitions,
            SortedMap<String, String> settings,
            Optional<TrimPoint> trim,
            Optional<ProducerCheckpoint> producers,
            Optional<CompactionState> compaction,
            Optional<TransactionCheckpoint> transactions,
            long removedHoles,
            String creator,
            SortedMap<String, String> cursorCreators) {
        this(
                name,
                id,
                segments,
                cursor,
                namedCursors,
                reads,
                replicas,
                retention,
                removedCounts,
                partitions,
                settings,
                trim,
                producers,
                compaction,
                transactions,
                removedHoles,
                creator,
                cursorCreators,
                Optional.empty());
    }

    /** Creates a topic that counts towards no user's share. */
    public TopicMetadata(
            String name,
            long id,
            List<SegmentMetadata> segments,
            CursorPosition cursor,
            SortedMap<String, CursorPosition> namedCursors,
            ReadRule reads,
            int replicas,
            Optional<RetentionRule> retention,
            List<Long> removedCounts,
            int partitions,
            SortedMap<String, String> settings,
            Optional<TrimPoint> trim,
            Optional<ProducerCheckpoint> producers,
            Optional<CompactionState> compaction,
            Optional<TransactionCheckpoint> transactions,
            long removedHoles) {
        this(
                name,
                id,
                segments,
                cursor,
                namedCursors,
                reads,
                replicas,
                retention,
                removedCounts,
                partitions,
                settings,
                trim,
                producers,
                compaction,
                transactions,
                removedHoles,
                "",
                Collections.emptySortedMap());
    }

    /** Creates a topic that remembers no removed holes. */
    public TopicMetadata(
            String name,
            long id,
            List<SegmentMetadata> segments,
            CursorPosition cursor,
            SortedMap<String, CursorPosition> namedCursors,
            ReadRule reads,
            int replicas,
            Optional<RetentionRule> retention,
            List<Long> removedCounts,
            int partitions,
            SortedMap<String, String> settings,
            Optional<TrimPoint> trim,
            Optional<ProducerCheckpoint> producers,
            Optional<CompactionState> compaction,
            Optional<TransactionCheckpoint> transactions) {
        this(
                name,
                id,
                segments,
                cursor,
                namedCursors,
                reads,
                replicas,
                retention,
                removedCounts,
                partitions,
                settings,
                trim,
                producers,
                compaction,
                transactions,
                0);
    }

    /** Creates a topic that was never compacted, and has had no transactions. */
    public TopicMetadata(
            String name,
            long id,
            List<SegmentMetadata> segments,
            CursorPosition cursor,
            SortedMap<String, CursorPosition> namedCursors,
            ReadRule reads,
            int replicas,
            Optional<RetentionRule> retention,
            List<Long> removedCounts,
            int partitions,
            SortedMap<String, String> settings,
            Optional<TrimPoint> trim,
            Optional<ProducerCheckpoint> producers) {
        this(
                name,
                id,
                segments,
                cursor,
                namedCursors,
                reads,
                replicas,
                retention,
                removedCounts,
                partitions,
                settings,
                trim,
                producers,
                Optional.empty(),
                Optional.empty());
    }

    /** Creates a topic with one partition and no settings. */
    public TopicMetadata(
            String name,
            long id,
            List<SegmentMetadata> segments,
            CursorPosition cursor,
            SortedMap<String, CursorPosition> namedCursors,
            ReadRule reads,
            int replicas,
            Optional<RetentionRule> retention,
            List<Long> removedCounts) {
        this(
                name,
                id,
                segments,
                cursor,
                namedCursors,
                reads,
                replicas,
                retention,
                removedCounts,
                1,
                Collections.emptySortedMap(),
                Optional.empty(),
                Optional.empty());
    }

    /** Creates a topic that uses the cluster's default number of replicas. */
    public TopicMetadata(
            String name,
            long id,
            List<SegmentMetadata> segments,
            CursorPosition cursor,
            SortedMap<String, CursorPosition> namedCursors,
            ReadRule reads) {
        this(name, id, segments, cursor, namedCursors, reads, 0, Optional.empty(), List.of());
    }

    /** A topic that begins: nobody has read anything. */
    static TopicMetadata begun(String name, long id, SegmentMetadata first) {
        return new TopicMetadata(
                name,
                id,
                List.of(first),
                CursorPosition.START,
                Collections.emptySortedMap(),
                ReadRule.AS_NODE);
    }

    TopicMetadata withSegments(List<SegmentMetadata> next) {
        return edited(draft -> draft.segments = next);
    }

    TopicMetadata withCursor(CursorPosition next) {
        return edited(draft -> draft.cursor = next);
    }

    TopicMetadata withNamedCursor(String cursorName, CursorPosition next) {
        return withNamedCursors(ClusterMetadata.with(namedCursors, cursorName, next));
    }

    TopicMetadata withNamedCursors(SortedMap<String, CursorPosition> cursors) {
        return edited(draft -> draft.namedCursors = cursors);
    }

    TopicMetadata withoutNamedCursor(String cursorName) {
        return withNamedCursors(ClusterMetadata.without(namedCursors, cursorName))
                .withCursorCreators(ClusterMetadata.without(cursorCreators, cursorName));
    }

    TopicMetadata withCreator(String user) {
        return edited(draft -> draft.creator = user);
    }

    TopicMetadata withCursorCreator(String cursorName, String user) {
        return withCursorCreators(ClusterMetadata.with(cursorCreators, cursorName, user));
    }

    TopicMetadata withCursorCreators(SortedMap<String, String> users) {
        return edited(draft -> draft.cursorCreators = users);
    }

    TopicMetadata withReads(ReadRule next) {
        return edited(draft -> draft.reads = next);
    }

    TopicMetadata withReplicas(int next) {
        return edited(draft -> draft.replicas = next);
    }

    TopicMetadata withRetention(Optional<RetentionRule> next) {
        return edited(draft -> draft.retention = next);
    }

    TopicMetadata withPartitions(int next) {
        return edited(draft -> draft.partitions = next);
    }

    TopicMetadata withSettings(SortedMap<String, String> next) {
        return edited(draft -> draft.settings = next);
    }

    /** Returns this topic with another state for reads by key. */
    public TopicMetadata withKeys(KeyMetadata next) {
        return edited(draft -> draft.keys = next);
    }

    TopicMetadata withTrim(TrimPoint next) {
        return edited(draft -> draft.trim = Optional.of(next));
    }

    TopicMetadata withCatalog(CatalogCheckpoint next) {
        return edited(draft -> draft.catalog = Optional.of(next));
    }

    /** Records that the catalog in the store does not name a segment's current copy. */
    TopicMetadata withCatalogBefore(SegmentMetadata segment) {
        return catalog.map(checkpoint -> withCatalog(checkpoint.before(segment))).orElse(this);
    }

    TopicMetadata withProducers(ProducerCheckpoint next) {
        return edited(draft -> draft.producers = Optional.of(next));
    }

    /** Returns this topic with another state of compaction. */
    public TopicMetadata withCompaction(CompactionState next) {
        return edited(draft -> draft.compaction = Optional.of(next));
    }

    /** Returns this topic with another checkpoint of its transactions. */
    public TopicMetadata withTransactions(TransactionCheckpoint next) {
        return edited(draft -> draft.transactions = Optional.of(next));
    }

    /** Replaces the segments with ones that have other parts, and keeps the start offset. */
    TopicMetadata withCompactedSegments(List<SegmentMetadata> next) {
        TopicMetadata changed = withSegments(next);
        return isTrimRetained()
                ? changed.withTrim(changed.placed(new TrimPoint(startOffset(), beginning())))
                : changed;
    }

    /** Gives a point in a compacted segment the place that its topic offset has now. */
    TrimPoint placed(TrimPoint point) {
        int at = indexUpTo(point.place().segment());
        if (at < 0 || segments.get(at).compacted().isEmpty()) {
            return point;
        }
        SegmentMetadata segment = segments.get(at);
        long base = segment.baseOffset().orElseThrow();
        long offset = Math.max(0, Math.min(point.offset() - base, segment.count().orElseThrow()));
        return new TrimPoint(base + offset, segment.placeOf(offset));
    }

    /**
     * Without the segments before that one, which are sealed.
     *
     * @param holesFrom the topic offset from which they have only holes
     */
    TopicMetadata beginningAt(int number, long holesFrom) {
        int removed = indexUpTo(number);
        long base = segments.get(removed).baseOffset().orElse(0);
        long from = Math.min(holesFrom, base);
        long holes = base - (from > firstBase() ? from : firstBase() - removedHoles);
        List<Long> counts = new ArrayList<>(removedCounts);
        for (int one = Math.max(firstSegment().number(), number - REMOVED_MAX);
                one < number;
                one++) {
            SegmentPart part = partFrom(one).orElseThrow();
            counts.add(part.number() == one ? part.count().getAsLong() : 0);
        }
        return edited(
                draft -> {
                    draft.segments = segments.subList(removed, segments.size());
                    draft.removedHoles = holes;
                    draft.removedCounts =
                            counts.subList(Math.max(0, counts.size() - REMOVED_MAX), counts.size());
                });
    }

    /** Returns the name of the topic that this partition belongs to. */
    public String topicName() {
        return TopicName.topicOf(name);
    }

    /** Returns the number of this partition, starting at 0. */
    public int partition() {
        return TopicName.partitionOf(name);
    }

    /** Returns what this topic stores. */
    public TopicKind kind() {
        return TopicKind.of(name);
    }

    /** Returns whether a coordinator keeps its state here; see {@link TopicKind#isInternal}. */
    public boolean isInternal() {
        return kind().isInternal();
    }

    /** Returns whether compaction is enabled, or has run before. */
    public boolean mayBeCompacted() {
        return TopicSettings.isCompactionEnabled(settings) || wasCompacted();
    }

    /** Returns whether compaction has run, and not only merged old segments. */
    public boolean wasCompacted() {
        if (compaction.isEmpty()) {
            return false;
        }
        // Every read asks this, so it allocates nothing.
        for (int at = 0; at < segments.size(); at++) {
            if (segments.get(at).isCleaned()) {
                return true;
            }
        }
        return compaction.get().cleanedOffset() > 0;
    }

    /**
     * Returns this topic as clients know it, with the original segments in place of the selected
     * {@linkplain SegmentMetadata#isMergeOnly merged} ones. The result is only for reports, because
     * no node stores those segments.
     */
    public TopicMetadata unmerged(Predicate<SegmentMetadata> isSelected) {
        List<SegmentMetadata> originals =
                segments.stream()
                        .flatMap(
                                one ->
                                        one.isMergeOnly() && isSelected.test(one)
                                                ? one.split()
                                                : Stream.of(one))
                        .toList();
        return edited(
                draft -> {
                    draft.segments = originals;
                    draft.compaction = compaction.filter(passes -> mayBeCompacted());
                });
    }

    /** Returns whether a segment and all before it certainly have no open transaction. */
    public boolean isStable(int number) {
        return transactions.isEmpty() || number < transactions.get().firstUnstableSegment();
    }

    /** Returns how many offsets of a segment, from one of them on, are before the topic's start. */
    public long trimmedOffsets(SegmentMetadata segment, long from) {
        return Math.max(0, startOffset() - segment.baseOffset().orElseThrow() - from);
    }

    /** Returns whether some segments are objects in the store of another cluster. */
    public boolean hasAttachedSegments() {
        return segments.stream()
                .flatMap(segment -> segment.remote().stream())
                .anyMatch(RemoteCopy::isAttached);
    }

    /** Returns whether sealed segments are uploaded, if the cluster has an object store. */
    public boolean isTiered() {
        return TopicSettings.asksForUploads(settings)
                && !isInternal()
                && !TopicSettings.isCompacted(settings);
    }

    /** Returns the oldest retained segment. */
    public SegmentMetadata firstSegment() {
        return segments.get(0);
    }

    /** Returns the position of the oldest entry that is neither removed nor trimmed. */
    public CursorPosition beginning() {
        if (!isTrimRetained()) {
            return new CursorPosition(firstSegment().number(), 0);
        }
        // Unless every append is synced, a power failure can shorten the segment after the trim.
        CursorPosition place = trim.orElseThrow().place();
        OptionalLong count = partFrom(place.segment()).orElseThrow().count();
        return place.within(place.segment(), count.orElse(Long.MAX_VALUE));
    }

    /** Returns the topic offset of the entry at {@link #beginning()}. */
    public long startOffset() {
        if (!isTrimRetained()) {
            return firstBase();
        }
        TrimPoint point = trim.orElseThrow();
        return point.offset() - point.place().offset() + beginning().offset();
    }

    /** Moves a reader's topic offset past the {@link #removedHoles}, if it is among them. */
    public long afterRemovedHoles(long topicOffset) {
        return topicOffset < firstBase() - removedHoles
                ? topicOffset
                : Math.max(topicOffset, firstBase());
    }

    private long firstBase() {
        return firstSegment().baseOffset().orElse(0);
    }

    private boolean isTrimRetained() {
        return trim.isPresent() && !isRemoved(trim.get().place().segment());
    }

    /** Returns whether retention has removed the given segment. */
    public boolean isRemoved(int number) {
        return number < firstSegment().number();
    }

    /**
     * Returns the number of removed or trimmed entries that a reader at the given position has
     * missed. The result is a lower bound if the position is more than {@value #REMOVED_MAX}
     * segments before the first retained one. Holes count as entries, except for the {@link
     * #removedHoles}.
     */
    public long missedFrom(CursorPosition place) {
        int first = firstSegment().number() - removedCounts.size();
        long missed = 0;
        for (int at = Math.max(0, place.segment() - first); at < removedCounts.size(); at++) {
            long read = first + at == place.segment() ? place.offset() : 0;
            missed += Math.max(0, removedCounts.get(at) - read);
        }
        missed = Math.max(0, missed - removedHoles);
        CursorPosition start = beginning();
        for (SegmentPart part : partsBetween(place.segment(), start.segment() + 1)) {
            long end = part.number() == start.segment() ? start.offset() : part.count().orElse(0);
            missed += Math.max(0, end - part.offsetOf(place));
        }
        return missed;
    }

    /** Returns the number of removed, trimmed or given-up entries between two positions. */
    public long missedBetween(CursorPosition from, CursorPosition to) {
        return missedFrom(from) - missedFrom(to) + givenUpBetween(from, to);
    }

    private long givenUpBetween(CursorPosition from, CursorPosition to) {
        if (from.segment() >= to.segment()
                || segments.stream().noneMatch(SegmentMetadata::isGivenUp)) {
            return 0;
        }
        CursorPosition start = from.compareTo(beginning()) < 0 ? beginning() : from;
        long entries = 0;
        for (SegmentPart part : partsBetween(start.segment(), to.segment())) {
            if (part.segment().isGivenUp()) {
                entries += Math.max(0, part.count().orElseThrow() - part.offsetOf(start));
            }
        }
        return entries;
    }

    /** Returns the entry count of a removed segment, or empty if it is no longer remembered. */
    public OptionalLong removedCount(int number) {
        int at = number - firstSegment().number() + removedCounts.size();
        return 0 <= at && at < removedCounts.size()
                ? OptionalLong.of(removedCounts.get(at))
                : OptionalLong.empty();
    }

    /**
     * Returns whether a reader at the given position has passed all segments before the given one.
     */
    public boolean isBehind(CursorPosition place, int number) {
        return place.segment() >= number
                || partFrom(place.segment())
                        .filter(
                                part ->
                                        part.number() >= number
                                                || part.endsBy(place)
                                                        && numberAfter(part) >= number)
                        .isPresent();
    }

    private int numberAfter(SegmentPart part) {
        return partFrom(part.number() + 1).map(SegmentPart::number).orElse(part.number() + 1);
    }

    /**
     * Returns the segment that currently accepts appends, or empty if a failover has not opened the
     * next one yet.
     */
    public Optional<SegmentMetadata> openSegment() {
        return Optional.of(lastSegment()).filter(last -> last.state() == SegmentState.OPEN);
    }

    /** Returns the newest segment, regardless of its state. */
    public SegmentMetadata lastSegment() {
        return segments.get(segments.size() - 1);
    }

    /**
     * Returns the stored segment with that number, or empty if it does not exist yet, or has been
     * removed or {@linkplain #isMerged merged}. Use {@link #partFrom} for the number in a place.
     */
    public Optional<SegmentMetadata> segment(int number) {
        int at = indexUpTo(number);
        return at >= 0 && segments.get(at).number() == number
                ? Optional.of(segments.get(at))
                : Optional.empty();
    }

    /** Returns the first stored segment with a higher number. */
    public Optional<SegmentMetadata> segmentAfter(int number) {
        int at = indexUpTo(number) + 1;
        return at < segments.size() ? Optional.of(segments.get(at)) : Optional.empty();
    }

    /**
     * Returns the segment that follows those which came from a backup, or empty if the partition
     * has none of those. No boot of any store has led a restored segment.
     */
    public Optional<SegmentMetadata> segmentAfterRestore() {
        return firstSegment().isFromBackup()
                ? segments.stream().filter(segment -> !segment.isFromBackup()).findFirst()
                : Optional.empty();
    }

    /** Returns the last stored segment with a lower number. */
    public Optional<SegmentMetadata> segmentBefore(int number) {
        int at = indexUpTo(number - 1);
        return at >= 0 ? Optional.of(segments.get(at)) : Optional.empty();
    }

    /** Returns whether compaction has merged the given segment into an earlier one. */
    public boolean isMerged(int number) {
        return !isRemoved(number) && number < lastSegment().number() && segment(number).isEmpty();
    }

    /**
     * Returns the part that the segment number of a place refers to. That is the next part if
     * compaction has dropped the one with this number. The result is empty if the segment does not
     * exist yet or has been removed.
     */
    public Optional<SegmentPart> partFrom(int number) {
        int at = indexUpTo(number);
        if (at < 0) {
            return Optional.empty();
        }
        Optional<SegmentPart> part = segments.get(at).partFrom(number);
        return part.isPresent() || at + 1 == segments.size()
                ? part
                : segments.get(at + 1).partFrom(number);
    }

    /** Returns the retained parts whose numbers are in {@code [first, end)}. */
    public List<SegmentPart> partsBetween(int first, int end) {
        var parts = new ArrayList<SegmentPart>();
        int number = Math.max(first, firstSegment().number());
        while (number < end) {
            SegmentPart part = partFrom(number).orElse(null);
            if (part == null || part.number() >= end) {
                break;
            }
            parts.add(part);
            number = part.number() + 1;
        }
        return parts;
    }

    /**
     * Returns whether compaction has replaced or abandoned that generation of a segment, so that a
     * node may delete its copy. A view that lags behind returns false.
     */
    public boolean isSuperseded(int number, long generation) {
        Optional<SegmentMetadata> segment = segment(number);
        if (segment.isPresent() && segment.get().generation() == generation) {
            return false;
        }
        if (generation == 0) {
            return segment.isPresent() || isMerged(number);
        }
        CompactionState passes = compaction.orElse(CompactionState.NONE);
        return generation < passes.generation()
                || generation == passes.generation() && !passes.isRunning();
    }

    /** Returns the index of the last segment with that number or a lower one, or -1. */
    int indexUpTo(int number) {
        int last = segments.size() - 1;
        if (number >= lastSegment().number()) {
            return last;
        }
        // The newest segments are numbered consecutively, as are all unless they were merged.
        long at = (long) last - lastSegment().number() + number;
        return at >= 0 && segments.get((int) at).number() == number
                ? (int) at
                : SegmentMetadata.lastMatch(segments, segment -> segment.number() <= number);
    }

    /** Returns the latest epoch of the topic. */
    public long epoch() {
        return lastSegment().epoch();
    }

    /** Returns the entry count of each sealed segment, by segment number. */
    public SortedMap<Integer, Long> sealedCounts() {
        SortedMap<Integer, Long> counts = new TreeMap<>();
        for (SegmentMetadata segment : segments) {
            segment.count().ifPresent(count -> counts.put(segment.number(), count));
        }
        return counts;
    }

    /** Returns the leader of each segment, by segment number. */
    public SortedMap<Integer, Integer> segmentLeaders() {
        SortedMap<Integer, Integer> leaders = new TreeMap<>();
        segments.forEach(segment -> leaders.put(segment.number(), segment.leaderNode()));
        return leaders;
    }

    /**
     * Returns the end offset of the consecutive sealed segments at the start of the topic, or 0 if
     * there are none.
     */
    public long sealedEndOffset() {
        long end = firstSegment().baseOffset().orElse(0);
        for (SegmentMetadata segment : segments) {
            OptionalLong segmentEnd = segment.endOffset();
            if (segmentEnd.isEmpty()) {
                break;
            }
            end = segmentEnd.getAsLong();
        }
        return end;
    }

    private TopicMetadata edited(Consumer<Draft> change) {
        var draft = new Draft();
        change.accept(draft);
        return draft.build();
    }

    /** A mutable copy, so that each change names only the fields that it sets. */
    private final class Draft {
        String name = TopicMetadata.this.name;
        long id = TopicMetadata.this.id;
        List<SegmentMetadata> segments = TopicMetadata.this.segments;
        CursorPosition cursor = TopicMetadata.this.cursor;
        SortedMap<String, CursorPosition> namedCursors = TopicMetadata.this.namedCursors;
        ReadRule reads = TopicMetadata.this.reads;
        int replicas = TopicMetadata.this.replicas;
        Optional<RetentionRule> retention = TopicMetadata.this.retention;
        List<Long> removedCounts = TopicMetadata.this.removedCounts;
        int partitions = TopicMetadata.this.partitions;
        SortedMap<String, String> settings = TopicMetadata.this.settings;
        Optional<TrimPoint> trim = TopicMetadata.this.trim;
        Optional<ProducerCheckpoint> producers = TopicMetadata.this.producers;
        Optional<CompactionState> compaction = TopicMetadata.this.compaction;
        Optional<TransactionCheckpoint> transactions = TopicMetadata.this.transactions;
        long removedHoles = TopicMetadata.this.removedHoles;
        String creator = TopicMetadata.this.creator;
        SortedMap<String, String> cursorCreators = TopicMetadata.this.cursorCreators;
        Optional<CatalogCheckpoint> catalog = TopicMetadata.this.catalog;
        KeyMetadata keys = TopicMetadata.this.keys;

        TopicMetadata build() {
            return new TopicMetadata(
                    name,
                    id,
                    segments,
                    cursor,
                    namedCursors,
                    reads,
                    replicas,
                    retention,
                    removedCounts,
                    partitions,
                    settings,
                    trim,
                    producers,
                    compaction,
                    transactions,
                    removedHoles,
                    creator,
                    cursorCreators,
                    catalog,
                    keys);
        }
    }
}
