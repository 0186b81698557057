package io.walrus.node.segment.compaction;

import io.walrus.metadata.Loss;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.compaction.CompactionPlan.Facts;
import io.walrus.node.segment.retention.RetentionPlan;
import io.walrus.node.storage.write.SegmentLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Chooses the runs of old segments that are merged in a topic without compaction, or folded in a
 * tiered one. Uploaded segments that stay local are both merged and folded. Pure.
 *
 * <p>Retention removes whole segments, and its rule may be set years later. A run therefore has at
 * most a quarter of the entries, bytes and time that follow it, which is the excess that any rule
 * allows. So the number of segments grows with the logarithm of the history until they reach their
 * full size, and so does the number of times that an entry is rewritten.
 *
 * @param newestKept how many of a partition's newest segments stay as they are
 * @param surplusMin how many segments a pass must save
 * @param smallAgeMillis how long a small segment waits after its last append
 * @param bytesMax the uncompressed size of a full merged segment
 */
public record OldSegments(int newestKept, int surplusMin, long smallAgeMillis, long bytesMax) {
    public static final OldSegments DEFAULTS = new OldSegments(16, 32, 60_000, 1 << 30);

    /** Limits the size of the command that publishes a run. */
    static final int PARTS_MAX = 4_096;

    /**
     * Limits the size of the command that unfolds a run, which has at most one piece for each part.
     */
    public static final int FOLDED_PARTS_MAX = 1_024;

    /** A restore turns a folded segment into one local segment, which is uploaded as one object. */
    private static final long FOLDED_BYTES_MAX = 16L << 30;

    /** Rewriting a large segment is costly, and most topics remove theirs within a week. */
    private static final long LARGE_AGE_MILLIS = TimeUnit.DAYS.toMillis(8);

    /** A segment does not wait once this many others follow it. */
    private static final int SMALL_FOLLOWERS_MAX = SegmentLimits.SEGMENTS_MAX / 2;

    private static final int LARGE_FOLLOWERS_MAX = 1_024;

    /** Under a rule, small segments may be meant to make the removal punctual. */
    private static final int PARTS_OF_LIMIT = 32;

    /** A larger segment is not rewritten just to take in much smaller ones. */
    private static final long CHEAP_BYTES_MAX = 1 << 20;

    private enum Method {
        REWRITE,
        /** No entry is copied, so a run may be larger, and its age does not matter. */
        FOLD
    }

    /** The sum of some neighbouring segments. */
    private static final class Total {
        long entries;
        long offsets;
        long bytes;
        int parts;
        boolean hasObjects;
        long oldestMillis = Long.MAX_VALUE;
        long newestMillis;

        void add(SegmentMetadata segment, SegmentSize size) {
            entries += segment.records();
            offsets += segment.count().orElse(0);
            bytes += size.bytes();
            parts += segment.parts().size();
            hasObjects |= segment.remote().isPresent();
            if (size.newestMillis() > 0) {
                oldestMillis = Math.min(oldestMillis, size.oldestMillis());
                newestMillis = Math.max(newestMillis, size.newestMillis());
            }
        }
    }

    /** A quick check that spares most partitions a plan. */
    public boolean mayBeDueIn(TopicMetadata topic) {
        return topic.segments().size() > newestKept + surplusMin;
    }

    private boolean isOld(Facts facts, SegmentMetadata segment, int followers) {
        SegmentSize size = facts.size(segment);
        boolean isSmall = size.bytes() <= SegmentLimits.SMALL_BYTES_MAX;
        return segment.generation() > 0
                || followers >= (isSmall ? SMALL_FOLLOWERS_MAX : LARGE_FOLLOWERS_MAX)
                || facts.nowMillis() - size.newestMillis()
                        >= (isSmall ? smallAgeMillis : LARGE_AGE_MILLIS);
    }

    boolean isDue(Facts facts, int count) {
        return savesEnough(allRunsOf(facts, count, Method.REWRITE));
    }

    private boolean savesEnough(List<List<SegmentMetadata>> runs) {
        return runs.stream().mapToInt(run -> run.size() - 1).sum() >= surplusMin;
    }

    /**
     * Returns the runs to fold, or none if they would save too little. Each begins with entries.
     *
     * @param sizes by segment number
     */
    public List<List<SegmentMetadata>> foldsOf(
            TopicMetadata topic,
            RetentionRule rule,
            Map<Integer, SegmentSize> sizes,
            Predicate<SegmentMetadata> isFoldable,
            long nowMillis) {
        var facts =
                new Facts(
                        topic,
                        rule,
                        sizes,
                        isFoldable,
                        isFoldable,
                        0,
                        Optional.of(this),
                        nowMillis);
        List<List<SegmentMetadata>> runs =
                allRunsOf(facts, topic.segments().size() - 1, Method.FOLD);
        return savesEnough(runs) ? runs : List.of();
    }

    /**
     * Returns the runs of one pass, which is kept short so that other partitions get their turn.
     */
    List<List<SegmentMetadata>> runsOf(Facts facts, int count) {
        var runs = new ArrayList<List<SegmentMetadata>>();
        long bytes = 0;
        for (List<SegmentMetadata> run : allRunsOf(facts, count, Method.REWRITE)) {
            if (bytes < bytesMax) {
                runs.add(run);
            }
            bytes += run.stream().mapToLong(segment -> facts.size(segment).bytes()).sum();
        }
        return runs;
    }

    /**
     * Returns the runs among the first {@code count} segments. The newest comes first, because it
     * is the cheapest, and so that old damage does not stop all later merges.
     */
    private List<List<SegmentMetadata>> allRunsOf(Facts facts, int count, Method method) {
        List<SegmentMetadata> all = facts.topic().segments();
        var runs = new ArrayList<List<SegmentMetadata>>();
        var newer = new Total();
        int end = all.size();
        while (end > 0) {
            int length =
                    end > Math.min(count, all.size() - newestKept)
                            ? 1
                            : Math.max(1, lengthBefore(facts, end, newer, method));
            List<SegmentMetadata> run = all.subList(end - length, end);
            List<SegmentMetadata> inputs =
                    hasObjects(run)
                            ? run.stream().dropWhile(SegmentMetadata::isSealedEmpty).toList()
                            : run;
            if (inputs.size() > 1 && !inputs.stream().allMatch(SegmentMetadata::isSealedEmpty)) {
                runs.add(inputs);
            }
            run.forEach(segment -> newer.add(segment, facts.size(segment)));
            end -= length;
        }
        return runs;
    }

    /** Returns whether a run needs a manifest. */
    static boolean hasObjects(List<SegmentMetadata> run) {
        return run.stream().anyMatch(segment -> segment.remote().isPresent());
    }

    private int lengthBefore(Facts facts, int end, Total newer, Method method) {
        List<SegmentMetadata> all = facts.topic().segments();
        var run = new Total();
        for (int length = 0; length < end; length++) {
            SegmentMetadata segment = all.get(end - 1 - length);
            SegmentSize size = facts.size(segment);
            boolean outweighs =
                    length > 0 && size.bytes() > Math.max(CHEAP_BYTES_MAX, 2 * run.bytes);
            run.add(segment, size);
            boolean isAffordable =
                    method == Method.FOLD
                            ? run.bytes <= FOLDED_BYTES_MAX
                            : !outweighs
                                    && run.bytes <= bytesMax
                                    && isOld(facts, segment, all.size() - end + length);
            if (!isAffordable
                    || run.parts > (run.hasObjects ? FOLDED_PARTS_MAX : PARTS_MAX)
                    || MergePlan.crossesRestore(segment, all.get(end - 1))
                    || !isMergeable(facts, segment)
                    || !fits(facts, run, newer)) {
                return length;
            }
        }
        return end;
    }

    /** A returning node learns what to set aside from the count and the loss of a segment. */
    private static boolean isMergeable(Facts facts, SegmentMetadata segment) {
        return segment.loss() == Loss.NONE
                && !segment.isCleaned()
                && facts.isMergeable().test(segment);
    }

    private static boolean fits(Facts facts, Total run, Total newer) {
        RetentionRule rule = facts.rule();
        return run.offsets <= Integer.MAX_VALUE
                && isSmallPart(run.entries, newer.entries, rule.entries())
                && isSmallPart(run.bytes, newer.bytes, rule.bytes())
                && isSmallPart(
                        run.newestMillis - run.oldestMillis,
                        facts.nowMillis() - run.newestMillis,
                        rule.ageMillis());
    }

    private static boolean isSmallPart(long amount, long following, long limit) {
        // What is already beyond a limit is only kept for a slow reader.
        boolean isWithinLimit = following < limit;
        return amount <= following / RetentionPlan.PARTS
                && (!isWithinLimit || amount <= limit / PARTS_OF_LIMIT);
    }
}
