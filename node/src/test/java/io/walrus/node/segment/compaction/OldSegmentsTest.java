package io.walrus.node.segment.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.Compacted;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Loss;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.write.SegmentLimits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class OldSegmentsTest {
    private static final RemoteCopy OBJECT = RemoteCopy.of("o/1", 1, 1, 1, 1);
    private static final long HOUR = 3_600_000;
    private static final int ENTRIES = 1_000;

    private final List<SegmentMetadata> sealed = new ArrayList<>();
    private final Map<Integer, SegmentSize> sizes = new HashMap<>();
    private RetentionRule rule = RetentionRule.EVERYTHING;
    private int hours;
    private int restored;
    private boolean folds;
    private Optional<RemoteCopy> object = Optional.empty();
    private long rewrittenEntries;

    @Test
    void tenYearsOfHourlySegmentsTakeFewRowsAndFewRewrites() {
        age(10 * 365 * 24, 100_000);

        assertThat(sealed.size()).isLessThan(120);
        assertThat(rewrittenEntries / ((long) hours * ENTRIES)).isLessThan(16);
        assertThat(sealed).allMatch(one -> one.parts().size() <= OldSegments.PARTS_MAX);
    }

    @Test
    void runIsAtMostAQuarterOfWhatFollowsIt() {
        age(3_000, 100_000);

        assertThat(sealed)
                .filteredOn(SegmentMetadata::isMergeOnly)
                .isNotEmpty()
                .allMatch(
                        one ->
                                4 * one.records()
                                        <= (long) hours * ENTRIES - one.endOffset().orElseThrow());
    }

    @Test
    void ruleKeepsRunsShort() {
        rule = new RetentionRule(640 * HOUR, 0, 0, false);

        age(640, 100_000);

        assertThat(sealed.stream().mapToInt(one -> one.parts().size()).max().orElseThrow())
                .isBetween(10, 20);
    }

    @Test
    void largeSegmentsAreLeftAloneForAWeekAndStopAtTheFullSize() {
        age(8 * 24, 100 << 20);
        assertThat(rewrittenEntries).isZero();

        age(1_000, 100 << 20);
        assertThat(sealed.stream().mapToInt(one -> one.parts().size()).max()).hasValue(10);
    }

    @Test
    void largeSegmentDoesNotHoldUpTheSmallOnesAfterIt() {
        age(1, 100 << 20);
        age(5 * 24, 100_000);

        assertThat(sealed.size()).isLessThan(64);
    }

    @Test
    void restoredSegmentsAreNotMergedWithLaterOnes() {
        restored = 10;

        age(500, 100_000);

        assertThat(sealed).map(SegmentMetadata::number).startsWith(1, 11);
    }

    @Test
    void segmentThatLostItsTailStaysAlone() {
        age(10, 100_000);
        SegmentMetadata shortened = sealed.get(5).withLoss(Loss.TAIL);
        sealed.set(5, shortened);

        age(500, 100_000);

        assertThat(sealed.get(1)).isEqualTo(shortened);
    }

    @Test
    void foldingIgnoresAgeButKeepsTheBoundaries() {
        folds = true;
        object = Optional.of(OBJECT);
        restored = 10;
        age(5 * 24, 32 << 20);
        assertThat(sealed.size()).isLessThan(70);

        age(10_000, 8 << 20);

        assertThat(sealed).hasSizeLessThan(100).map(SegmentMetadata::number).startsWith(1, 11);
        assertThat(sealed.stream().mapToInt(one -> one.parts().size()).max().orElseThrow())
                .isBetween(OldSegments.FOLDED_PARTS_MAX / 2, OldSegments.FOLDED_PARTS_MAX);
    }

    @Test
    void foldedSegmentsStopAtASizeThatCanBeRestored() {
        folds = true;
        object = Optional.of(OBJECT);

        age(1_000, 1 << 30);

        assertThat(sealed.stream().mapToInt(one -> one.parts().size()).max().orElseThrow())
                .isBetween(9, 16);
    }

    @Test
    void yearsOfUploadedSegmentsThatStayLocalNeedFewRowsAndFitTheirManifests() {
        object = Optional.of(OBJECT);

        age(3 * 365 * 24, 1_000);

        assertThat(sealed)
                .hasSizeLessThan(SegmentLimits.SEGMENTS_MAX / 2)
                .allMatch(one -> one.parts().size() <= OldSegments.FOLDED_PARTS_MAX);
    }

    @Test
    void attachedSegmentsDoNotCountAsWaitingForAMerge() {
        for (RemoteCopy copy : List.of(OBJECT.at("/other"), OBJECT)) {
            object = Optional.of(copy);
            for (int i = 0; i < SegmentLimits.SEGMENTS_MAX; i++) {
                sealed.add(segment(++hours, OptionalLong.of(ENTRIES)));
            }
            assertThat(SegmentLimits.hasBacklog(plan().facts().topic()))
                    .isEqualTo(!copy.isAttached());
        }
    }

    /** Seals a segment each hour, and carries out the plan once a day. */
    private void age(int count, long bytes) {
        for (int i = 0; i < count; i++) {
            sealed.add(segment(++hours, OptionalLong.of(ENTRIES)));
            sizes.put(hours, new SegmentSize(ENTRIES, bytes, (hours - 1) * HOUR + 1, hours * HOUR));
            if (hours % 24 == 0 && folds) {
                CompactionPlan.Facts facts = plan().facts();
                OldSegments.DEFAULTS
                        .foldsOf(facts.topic(), rule, sizes, one -> true, facts.nowMillis())
                        .forEach(run -> merge(facts, run));
            } else if (hours % 24 == 0) {
                CompactionPlan plan = plan();
                while (plan.isDue()) {
                    CompactionPlan.Facts facts = plan.facts();
                    OldSegments.DEFAULTS
                            .runsOf(facts, plan.segments().size())
                            .forEach(run -> merge(facts, run));
                    plan = plan();
                }
            }
        }
    }

    private void merge(CompactionPlan.Facts facts, List<SegmentMetadata> run) {
        SegmentMetadata first = run.get(0);
        long records = run.stream().mapToLong(SegmentMetadata::records).sum();
        long bytes = run.stream().mapToLong(one -> facts.size(one).bytes()).sum();
        sizes.put(
                first.number(),
                new SegmentSize(
                        records,
                        bytes,
                        facts.size(first).oldestMillis(),
                        facts.size(run.get(run.size() - 1)).newestMillis()));
        var merged =
                new Compacted(1, records, 0, Compacted.partsOf(run, (start, end) -> true), true);
        int at = sealed.indexOf(first);
        sealed.subList(at, at + run.size()).clear();
        sealed.add(at, segment(first.number(), OptionalLong.of(records)).withCompacted(merged));
        rewrittenEntries += records;
    }

    private CompactionPlan plan() {
        var all = new ArrayList<>(sealed);
        all.add(segment(hours + 1, OptionalLong.empty()));
        var topic =
                new TopicMetadata(
                        "t", 1, all, CursorPosition.START, new TreeMap<>(), ReadRule.AS_NODE);
        return CompactionPlan.of(
                new CompactionPlan.Facts(
                        topic,
                        rule,
                        sizes,
                        one -> true,
                        one -> true,
                        0,
                        Optional.of(OldSegments.DEFAULTS),
                        hours * HOUR));
    }

    private SegmentMetadata segment(int number, OptionalLong count) {
        return new SegmentMetadata(
                number,
                OptionalLong.of((number - 1L) * ENTRIES),
                count.isPresent() ? SegmentState.SEALED : SegmentState.OPEN,
                number,
                1,
                "s1",
                number <= restored ? 0 : 1,
                List.of(1),
                count,
                List.of(),
                Optional.empty(),
                false,
                Loss.NONE,
                Optional.empty(),
                object.filter(copy -> count.isPresent()));
    }
}
