package io.walrus.node.segment.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.Compacted;
import io.walrus.metadata.CompactionState;
import io.walrus.metadata.CompactionState.Mark;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.compaction.CompactionPlan.Work;
import io.walrus.node.segment.compaction.MergePlan.Input;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Each sealed segment has 10 records, which were appended at its number times one second. */
final class CompactionPlanTest {

    private static final long MERGED_BYTES_MAX = 128_000;

    private final List<SegmentMetadata> sealed = new ArrayList<>();
    private final Map<Integer, SegmentSize> sizes = new HashMap<>();
    private final TreeMap<String, String> settings = new TreeMap<>();
    private CompactionState passes = CompactionState.NONE;
    private RetentionRule rule = RetentionRule.EVERYTHING;
    private int unreadable;
    private int unmergeable;
    private int restored;

    @Test
    void passIsDueOnceTheDirtyRatioIsExceeded() {
        seal(100, 100);
        cleanedUpTo(10);
        assertThat(plan(3_000).isDue()).isFalse();
        assertThat(plan(3_000).nextCheckMillis()).isEqualTo(Long.MAX_VALUE);

        settings.put("min.cleanable.dirty.ratio", "0.4");
        assertThat(plan(3_000).cleanedOffset()).isEqualTo(20);
    }

    @Test
    void maximumLagOverridesTheRatioButNotForCleanSegments() {
        seal(100, 1);
        cleanedUpTo(10);
        settings.put("max.compaction.lag.ms", "5000");
        assertThat(plan(6_999).isDue()).isFalse();
        assertThat(plan(6_999).nextCheckMillis()).isEqualTo(7_000);
        assertThat(plan(7_000).work()).isEqualTo(Work.CLEAN);

        cleanedUpTo(20);
        assertThat(plan(7_000).isDue()).isFalse();
    }

    @Test
    void minimumLagLeavesYoungSegmentsOut() {
        seal(100, 100, 100);
        settings.put("min.compaction.lag.ms", "5000");

        assertThat(plan(5_999).isDue()).isFalse();
        assertThat(plan(5_999).nextCheckMillis()).isEqualTo(6_000);
        assertThat(plan(7_500).cleanedOffset()).isEqualTo(20);
    }

    @Test
    void tombstonesExpireInAnIdleTopic() {
        seal(100);
        sealed.set(0, sealed.get(0).withCompacted(new Compacted(1, 5, 1, sealed.get(0).parts())));
        cleanedUpTo(10);
        settings.put("delete.retention.ms", "4000");

        assertThat(plan(6_999).isDue()).isFalse();
        assertThat(plan(6_999).tombstoneOffset()).isZero();
        assertThat(plan(6_999).nextCheckMillis()).isEqualTo(7_000);
        assertThat(plan(7_000).work()).isEqualTo(Work.CLEAN);
        assertThat(plan(7_000).tombstoneOffset()).isEqualTo(10);
    }

    @Test
    void passStopsAtAnUnreadableSegmentAtAReaderAndAtTheCheckpoint() {
        seal(100, 100, 100);
        CompactionPlan all = plan(9_000);
        assertThat(all.keepingUnread(List.of(new CursorPosition(2, 9))).cleanedOffset())
                .isEqualTo(10);
        assertThat(all.keepingUnread(List.of(new CursorPosition(2, 10))).cleanedOffset())
                .isEqualTo(20);
        assertThat(all.withinCheckpoint(all.facts().topic()).isDue()).isFalse();

        unreadable = 2;
        assertThat(plan(9_000).cleanedOffset()).isEqualTo(10);
    }

    @Test
    void segmentWhoseSizeIsUnknownIsCheckedAgain() {
        seal(100);
        sizes.clear();

        assertThat(plan(9_000).isDue()).isFalse();
        assertThat(plan(9_000).nextCheckMillis()).isEqualTo(9_000 + CompactionPlan.POLL_MILLIS);
    }

    @Test
    void manySmallSegmentsAreMergedWithoutCleaning() {
        seal(100_000);
        cleanedUpTo(10);
        for (int i = 0; i < CompactionPlan.SURPLUS_SEGMENTS_MIN; i++) {
            seal(1);
        }
        assertThat(plan(99_000).isDue()).isFalse();

        seal(1);
        assertThat(plan(99_000).work()).isEqualTo(Work.MERGE);
        assertThat(plan(99_000).cleanedOffset()).isZero();
    }

    @Test
    void largeSegmentsAreRewrittenOnlyIfTheyChange() {
        seal(100_000, 30_000, 10, 10, 100_000, 10);

        assertThat(runs(Set.of())).containsExactly(List.of(3, 4));
        assertThat(runs(Set.of(1))).containsExactly(List.of(1, 2, 3, 4));
        assertThat(runs(Set.of(6))).containsExactly(List.of(3, 4), List.of(6));
    }

    @Test
    void runEndsAtTheFullSizeAtABarrierAndWithinRetention() {
        seal(100_000, 100_000, 100_000, 10, 10);
        Set<Integer> all = Set.of(1, 2, 3, 4, 5);
        assertThat(runs(all)).containsExactly(List.of(1, 2), List.of(3, 4, 5));

        unmergeable = 4;
        assertThat(runs(all)).containsExactly(List.of(1, 2), List.of(3), List.of(5));

        unmergeable = 0;
        rule = new RetentionRule(4_000, 0, 0, false);
        assertThat(runs(all)).containsExactly(List.of(1, 2), List.of(3, 4), List.of(5));
    }

    @Test
    void runEndsWhereTheRestoredSegmentsEnd() {
        restored = 2;
        seal(10, 10, 10, 10);

        assertThat(runs(Set.of(1, 2, 3, 4))).containsExactly(List.of(1, 2), List.of(3, 4));
    }

    /** The changed segments lose half of their records. */
    private List<List<Integer>> runs(Set<Integer> changed) {
        List<Input> inputs =
                sealed.stream()
                        .map(
                                one ->
                                        changed.contains(one.number())
                                                ? new Input(one, 5, true)
                                                : Input.unchanged(one))
                        .toList();
        return MergePlan.runsOf(plan(0).facts(), inputs, true).stream()
                .map(run -> run.stream().map(input -> input.segment().number()).toList())
                .toList();
    }

    private void seal(long... bytes) {
        for (long each : bytes) {
            int number = sealed.size() + 1;
            sealed.add(next(SegmentState.SEALED, OptionalLong.of(10)));
            sizes.put(number, new SegmentSize(10, each, number * 1_000L, number * 1_000L));
        }
    }

    private SegmentMetadata next(SegmentState state, OptionalLong count) {
        var base = OptionalLong.of(10L * sealed.size());
        return new SegmentMetadata(
                sealed.size() + 1,
                base,
                state,
                1,
                1,
                "s",
                sealed.size() < restored ? 0 : 1,
                List.of(1),
                count);
    }

    private void cleanedUpTo(long offset) {
        passes = new CompactionState(1, false, offset, List.of(new Mark(offset, 3_000)));
    }

    private CompactionPlan plan(long nowMillis) {
        var segments = new ArrayList<>(sealed);
        segments.add(next(SegmentState.OPEN, OptionalLong.empty()));
        var topic =
                new TopicMetadata(
                        "t",
                        1,
                        segments,
                        CursorPosition.START,
                        new TreeMap<>(),
                        ReadRule.AS_NODE,
                        0,
                        Optional.empty(),
                        List.of(),
                        1,
                        settings,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(passes),
                        Optional.empty());
        return CompactionPlan.of(
                new CompactionPlan.Facts(
                        topic,
                        rule,
                        sizes,
                        segment -> segment.number() != unreadable,
                        segment -> segment.number() != unmergeable,
                        MERGED_BYTES_MAX,
                        Optional.empty(),
                        nowMillis));
    }
}
