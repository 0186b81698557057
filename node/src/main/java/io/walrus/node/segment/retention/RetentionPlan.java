package io.walrus.node.segment.retention;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentPart;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.storage.write.SegmentLimits;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * What a rule removes from a topic at one moment. Pure.
 *
 * <p>Only sealed segments are compressed and compacted. The open segment is therefore sealed at the
 * age that its {@link SegmentLimits} set, or after an hour if it is worth compressing. In a tiered
 * topic, {@link TieredSeal} sets a deadline too.
 *
 * @param before the first segment that stays
 * @param segments how many are removed
 * @param entries how many entries they hold
 * @param bytes the disk space that one replica of them takes, as far as it is known
 * @param keptEntries how many entries stay, as far as it is known
 * @param keptBytes the disk space that those take
 * @param closesOpen whether the open segment should be sealed, so that it can be removed later
 * @param freesFullDisk whether a segment is removed only because a disk is full
 */
public record RetentionPlan(
        int before,
        int segments,
        long entries,
        long bytes,
        long keptEntries,
        long keptBytes,
        boolean closesOpen,
        boolean freesFullDisk) {

    /**
     * An open segment is closed once it has this part of what is kept: so much more than asked for
     * may be there.
     */
    public static final int PARTS = 4;

    /** Where only readers decide: how long an open segment waits that they have passed. */
    private static final long PASSED_MILLIS = TimeUnit.HOURS.toMillis(1);

    /** A topic that has so many segments, because a reader is slow, gets no small ones. */
    private static final int SEGMENTS_MAX = 64;

    /** An open segment of this age and size is sealed, so that it can be compressed. */
    private static final long QUIET_MILLIS = TimeUnit.HOURS.toMillis(1);

    /** The age for a topic with many segments, so that some of {@link #SEGMENTS_MAX} stay free. */
    private static final long CROWDED_QUIET_MILLIS = TimeUnit.DAYS.toMillis(7);

    private static final long QUIET_BYTES_MIN = 1 << 20;

    /** Removing a smaller segment would not help a full disk. */
    private static final long RESCUE_BYTES_MIN = 1 << 20;

    /**
     * The inputs of the decision.
     *
     * @param sizes by segment. A segment without a size, because its nodes are down or it is lost,
     *     counts as empty, and expires only when a later one does
     * @param readers the positions of all readers of the topic
     * @param fullDisks the nodes whose disks are full
     * @param earliestMillis the time by which entries expire; 0 if it is not known
     * @param latestMillis the time with which new entries are dated
     */
    record Facts(
            ClusterMetadata view,
            TopicMetadata topic,
            RetentionRule rule,
            Map<Integer, SegmentSize> sizes,
            Collection<CursorPosition> readers,
            Set<Integer> fullDisks,
            long earliestMillis,
            long latestMillis) {

        SegmentSize size(SegmentMetadata segment) {
            return sizes.getOrDefault(segment.number(), SegmentSize.EMPTY);
        }

        long count(SegmentMetadata segment) {
            return segment.count().isPresent() ? segment.records() : size(segment).entries();
        }
    }

    /** Returns what can be removed at once. */
    static RetentionPlan of(Facts facts) {
        return of(facts, false);
    }

    /** Like {@link #of(Facts)}, but includes the open segment if it is sealed and removed next. */
    static RetentionPlan preview(Facts facts) {
        return of(facts, closesOpen(facts));
    }

    private static RetentionPlan of(Facts facts, boolean includesOpen) {
        TopicMetadata topic = facts.topic();
        int limit = firstUnsealed(facts, includesOpen);
        if (facts.rule().unread()) {
            for (CursorPosition reader : facts.readers()) {
                limit = Math.min(limit, firstNeeded(facts, reader, includesOpen));
            }
        }
        int usual = Math.min(limit, firstWithinLimits(facts));
        int before = Math.max(usual, Math.min(limit, afterOversized(facts)));
        List<SegmentMetadata> removed =
                topic.segments().stream().filter(segment -> segment.number() < before).toList();
        List<SegmentMetadata> kept =
                topic.segments().subList(removed.size(), topic.segments().size());
        return new RetentionPlan(
                Math.max(before, topic.firstSegment().number()),
                removed.size(),
                removed.stream().mapToLong(facts::count).sum(),
                removed.stream().mapToLong(segment -> facts.size(segment).bytes()).sum(),
                kept.stream().mapToLong(facts::count).sum(),
                kept.stream().mapToLong(segment -> facts.size(segment).bytes()).sum(),
                closesOpen(facts) || sealMillis(facts) <= facts.latestMillis(),
                before > usual);
    }

    /**
     * Returns the time before which a topic needs no check, unless it gets entries, its metadata
     * changes or a disk fills up. The result is 0 if it depends on readers, which report no moves,
     * or on facts that are missing.
     */
    static long nextCheckMillis(Facts facts) {
        return facts.rule().equals(RetentionRule.EVERYTHING)
                ? sealMillis(facts)
                : Math.min(sealMillis(facts), nextRemovalMillis(facts));
    }

    /** Returns whether the open segment of a topic may be sealed by age without any rule. */
    static boolean sealsByAge(ClusterMetadata view, TopicMetadata topic) {
        return view.featureLevel() >= FeatureLevel.RECOVERY
                && (SegmentLimits.of(topic).ageMillisMax() < Long.MAX_VALUE
                        || isUploaded(view, topic)
                        || TopicSettings.isCompressionEnabled(topic.settings()));
    }

    static boolean isUploaded(ClusterMetadata view, TopicMetadata topic) {
        return topic.isTiered() && view.tiering().isPresent();
    }

    /** When the open segment is due by age, or may have grown enough to be compressed. */
    private static long sealMillis(Facts facts) {
        TopicMetadata topic = facts.topic();
        SegmentSize open = facts.size(topic.lastSegment());
        if (open.entries() == 0
                || topic.openSegment().isEmpty()
                || !sealsByAge(facts.view(), topic)) {
            return Long.MAX_VALUE;
        }
        long age = Math.abs(facts.latestMillis() - open.oldestMillis());
        long left = SegmentLimits.of(topic).ageMillisMax() - age;
        if (TopicSettings.isCompressionEnabled(topic.settings())) {
            long quiet =
                    topic.segments().size() < SEGMENTS_MAX / 2
                            ? QUIET_MILLIS
                            : CROWDED_QUIET_MILLIS;
            boolean isTooSmall = age >= quiet && open.bytes() < QUIET_BYTES_MIN;
            left = Math.min(left, isTooSmall ? QUIET_MILLIS : quiet - age);
        }
        if (isUploaded(facts.view(), topic)) {
            int sealed = topic.lastSegment().number() - topic.firstSegment().number();
            long ageMax =
                    TieredSeal.ageMillis(
                            topic.settings(),
                            facts.rule(),
                            open,
                            sealed,
                            SegmentLimits.hasBacklog(topic));
            left = Math.min(left, ageMax - age);
        }
        return after(facts.latestMillis(), left);
    }

    private static long nextRemovalMillis(Facts facts) {
        TopicMetadata topic = facts.topic();
        RetentionRule rule = facts.rule();
        boolean isComplete =
                facts.earliestMillis() != 0
                        && topic.segments().stream()
                                .allMatch(
                                        segment ->
                                                segment.count().orElse(0) == 0
                                                        || facts.sizes()
                                                                .containsKey(segment.number()));
        boolean mayRemove =
                topic.segments().size() > 1
                        && (!rule.isLimited()
                                || firstWithinLimits(facts) > topic.firstSegment().number());
        if (!isComplete || mayRemove || closesOpen(facts)) {
            return 0;
        }
        SegmentSize open = facts.size(topic.lastSegment());
        if (!rule.isLimited()) {
            return open.entries() == 0 ? Long.MAX_VALUE : after(open.oldestMillis(), PASSED_MILLIS);
        }
        if (rule.ageMillis() == 0) {
            return Long.MAX_VALUE;
        }
        long closing =
                open.entries() == 0
                        ? Long.MAX_VALUE
                        : after(open.oldestMillis(), rule.ageMillis() / PARTS);
        return topic.segments().stream()
                .mapToLong(segment -> facts.size(segment).newestMillis())
                .filter(newest -> newest > 0)
                .map(newest -> after(newest, rule.ageMillis()))
                .reduce(closing, Math::min);
    }

    private static long after(long millis, long ageMillis) {
        return millis + Math.min(ageMillis, Long.MAX_VALUE / 2);
    }

    /** Whether a segment is removed. */
    public boolean removesAny() {
        return segments > 0;
    }

    private static int firstWithinLimits(Facts facts) {
        TopicMetadata topic = facts.topic();
        if (!facts.rule().isLimited()) {
            boolean isRead = removesWhatIsRead(facts);
            return isRead ? topic.lastSegment().number() + 1 : topic.firstSegment().number();
        }
        return Math.max(firstYoung(facts), firstWithinSize(facts));
    }

    private static boolean removesWhatIsRead(Facts facts) {
        return removesWhatIsRead(facts.topic(), facts.rule()) && !facts.readers().isEmpty();
    }

    /**
     * Returns whether entries are removed as soon as all readers have passed them. A compacted
     * topic keeps the latest record of each key, even once it is read.
     */
    public static boolean removesWhatIsRead(TopicMetadata topic, RetentionRule rule) {
        return rule.unread()
                && !rule.isLimited()
                && !TopicSettings.isCompactionEnabled(topic.settings());
    }

    /** A young segment protects all later ones, whose dates may come from a wrong clock. */
    private static int firstYoung(Facts facts) {
        int first = facts.topic().firstSegment().number();
        long age = facts.rule().ageMillis();
        for (SegmentMetadata segment : facts.topic().segments()) {
            long newest = facts.size(segment).newestMillis();
            if (newest > 0) {
                if (age == 0 || facts.earliestMillis() - newest <= age) {
                    break;
                }
                first = numberAfter(facts.topic(), segment);
            }
        }
        return first;
    }

    private static int firstWithinSize(Facts facts) {
        List<SegmentMetadata> segments = facts.topic().segments();
        long newerEntries = 0;
        long newerBytes = 0;
        for (int at = segments.size() - 1; at >= 0; at--) {
            SegmentMetadata segment = segments.get(at);
            if (reaches(newerEntries, facts.rule().entries())
                    || reaches(newerBytes, facts.rule().bytes())) {
                return numberAfter(facts.topic(), segment);
            }
            newerEntries += facts.count(segment);
            newerBytes += facts.size(segment).bytes();
        }
        return facts.topic().firstSegment().number();
    }

    /**
     * A segment that is larger than a limit normally waits for enough newer entries. On a full disk
     * they cannot arrive, so it is removed without them. This applies only to the first segment,
     * because removing the ones before it may free enough.
     */
    private static int afterOversized(Facts facts) {
        SegmentMetadata first = facts.topic().firstSegment();
        boolean isOversized =
                reaches(facts.count(first) - 1, facts.rule().entries())
                        || reaches(facts.size(first).bytes() - 1, facts.rule().bytes());
        boolean isOnFullDisk =
                !Collections.disjoint(facts.fullDisks(), first.holders(facts.view()));
        return isOversized && isOnFullDisk && facts.size(first).bytes() >= RESCUE_BYTES_MIN
                ? numberAfter(facts.topic(), first)
                : first.number();
    }

    private static boolean reaches(long amount, long limit) {
        return limit > 0 && amount >= limit;
    }

    /**
     * A missing segment stops retention too, because removing it would fix its count at 0. So does
     * an open transaction, whose readers are still waiting.
     */
    private static int firstUnsealed(Facts facts, boolean includesOpen) {
        int last = facts.topic().lastSegment().number();
        return facts.topic().segments().stream()
                .filter(
                        segment ->
                                segment.state() == SegmentState.SEALING
                                        || (segment.number() < last
                                                && !facts.topic().isStable(segment.number())))
                .mapToInt(SegmentMetadata::number)
                .findFirst()
                .orElse(includesOpen ? last + 1 : last);
    }

    private static int firstNeeded(Facts facts, CursorPosition reader, boolean includesOpen) {
        return includesOpen && isAtEnd(facts, reader)
                ? facts.topic().lastSegment().number() + 1
                : firstNeeded(facts.topic(), reader);
    }

    /** Returns the first stored segment that a reader at that place has not finished. */
    static int firstNeeded(TopicMetadata topic, CursorPosition place) {
        return topic.partFrom(place.segment())
                .map(SegmentPart::segment)
                .map(
                        one ->
                                topic.isBehind(place, numberAfter(topic, one))
                                        ? numberAfter(topic, one)
                                        : one.number())
                .orElse(place.segment());
    }

    /** The numbers have gaps where compaction has merged segments. */
    private static int numberAfter(TopicMetadata topic, SegmentMetadata segment) {
        return topic.segmentAfter(segment.number())
                .map(SegmentMetadata::number)
                .orElse(segment.number() + 1);
    }

    private static boolean closesOpen(Facts facts) {
        TopicMetadata topic = facts.topic();
        SegmentSize open = facts.size(topic.lastSegment());
        if (open.entries() == 0
                || topic.openSegment().isEmpty()
                || topic.segments().size() >= SEGMENTS_MAX) {
            return false;
        }
        RetentionRule rule = facts.rule();
        // A first entry from the future would otherwise keep the segment open indefinitely.
        long age = Math.abs(facts.latestMillis() - open.oldestMillis());
        if (!rule.isLimited()) {
            return removesWhatIsRead(facts)
                    && age > PASSED_MILLIS
                    && facts.readers().stream().allMatch(reader -> isAtEnd(facts, reader));
        }
        return isLargePart(age, rule.ageMillis())
                || isLargePart(open.entries(), rule.entries())
                || isLargePart(open.bytes(), rule.bytes());
    }

    private static boolean isAtEnd(Facts facts, CursorPosition reader) {
        SegmentMetadata last = facts.topic().lastSegment();
        return reader.compareTo(new CursorPosition(last.number(), facts.count(last))) >= 0;
    }

    static boolean isLargePart(long amount, long limit) {
        return limit > 0 && amount >= Math.max(1, limit / PARTS);
    }
}
