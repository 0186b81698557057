package io.walrus.node.segment.compaction;

import io.walrus.metadata.Loss;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.node.segment.compaction.CompactionPlan.Facts;
import io.walrus.node.segment.retention.RetentionPlan;
import io.walrus.protocol.internal.TopicOption;
import java.util.ArrayList;
import java.util.List;

/**
 * Chooses the runs of neighbouring segments that a pass rewrites, each into one segment. Pure.
 *
 * <p>A run is as long as its survivors fit into one segment, so the number of segments follows the
 * live data and not the history. A segment that loses nothing is rewritten only if it is small, or
 * joins at least as much data as it has. Retention removes whole segments, so a run also stays
 * within a quarter of each retention limit.
 *
 * <p>A segment that has lost its tail is rewritten alone. It thus keeps its count and the record of
 * the loss, from which a returning node learns what to set aside.
 */
final class MergePlan {

    /** A segment below this part of the full size is always worth merging. */
    private static final int SMALL_PARTS = 128;

    /**
     * A segment, and what a pass leaves of it.
     *
     * @param isChanged whether it must be rewritten even if it stays alone
     */
    record Input(SegmentMetadata segment, long survivors, boolean isChanged) {
        static Input unchanged(SegmentMetadata segment) {
            return new Input(segment, segment.records(), false);
        }
    }

    private final Facts facts;
    private final boolean cleans;
    private final long bytesMax;
    private final List<List<Input>> runs = new ArrayList<>();

    private final List<Input> run = new ArrayList<>();
    private long runBytes;
    private long runRecords;
    private long runOldestMillis;

    private MergePlan(Facts facts, boolean cleans) {
        this.facts = facts;
        this.cleans = cleans;
        long ofTopic = facts.setting(TopicOption.SEGMENT_BYTES);
        this.bytesMax =
                Math.min(
                        Math.min(facts.mergedBytesMax(), ofTopic > 0 ? ofTopic : Long.MAX_VALUE),
                        partOf(facts.rule().bytes()));
    }

    /**
     * Returns the runs in ascending order.
     *
     * @param cleans false if dirty segments stay dirty, and must not be joined with clean ones
     */
    static List<List<Input>> runsOf(Facts facts, List<Input> inputs, boolean cleans) {
        var plan = new MergePlan(facts, cleans);
        inputs.forEach(plan::add);
        plan.endRun();
        return plan.runs;
    }

    /** Returns how many segments a pass would save by merging alone. */
    static int surplusOf(Facts facts, List<SegmentMetadata> segments) {
        return runsOf(facts, segments.stream().map(Input::unchanged).toList(), false).stream()
                .mapToInt(run -> run.size() - 1)
                .sum();
    }

    /** Estimates the size of the survivors. */
    static long bytesOf(Facts facts, Input input) {
        double kept = (double) input.survivors() / Math.max(1, input.segment().records());
        return (long) (facts.size(input.segment()).bytes() * kept);
    }

    /** Kafka consumers detect a restore by where the restored segments end. */
    static boolean crossesRestore(SegmentMetadata one, SegmentMetadata other) {
        return one.isFromBackup() != other.isFromBackup();
    }

    private void add(Input input) {
        long bytes = bytesOf(facts, input);
        boolean staysAlone =
                !facts.isMergeable().test(input.segment())
                        || (!input.isChanged() && bytes > bytesMax / 2);
        if (staysAlone || !fits(input, bytes)) {
            endRun();
        }
        if (!staysAlone) {
            run.add(input);
            runBytes += bytes;
            runRecords += input.survivors();
            if (runOldestMillis == 0) {
                runOldestMillis = facts.size(input.segment()).oldestMillis();
            }
        }
    }

    private boolean fits(Input input, long bytes) {
        RetentionRule rule = facts.rule();
        SegmentSize size = facts.size(input.segment());
        return run.isEmpty()
                || (input.segment().loss() != Loss.TAIL
                        && run.get(0).segment().loss() != Loss.TAIL
                        && !crossesRestore(run.get(0).segment(), input.segment())
                        && runBytes + bytes <= bytesMax
                        && runRecords + input.survivors() <= partOf(rule.entries())
                        && (runRecords == 0
                                || size.newestMillis() - runOldestMillis
                                        <= partOf(rule.ageMillis()))
                        && (cleans
                                || facts.isDirty(run.get(0).segment())
                                        == facts.isDirty(input.segment())));
    }

    private void endRun() {
        int first = 0;
        while (first < run.size() && outweighsRest(run.get(first))) {
            runBytes -= bytesOf(facts, run.get(first++));
        }
        List<Input> rest = List.copyOf(run.subList(first, run.size()));
        if ((rest.size() > 1 || rest.stream().anyMatch(Input::isChanged))
                && !rest.stream().allMatch(input -> input.segment().isSealedEmpty())) {
            runs.add(rest);
        }
        run.clear();
        runBytes = 0;
        runRecords = 0;
        runOldestMillis = 0;
    }

    private boolean outweighsRest(Input first) {
        long bytes = bytesOf(facts, first);
        return !first.isChanged() && bytes > Math.max(bytesMax / SMALL_PARTS, runBytes - bytes);
    }

    private static long partOf(long limit) {
        return limit > 0 ? Math.max(1, limit / RetentionPlan.PARTS) : Long.MAX_VALUE;
    }
}
