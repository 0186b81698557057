package io.walrus.node.segment.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.MetadataCommand.RollOver;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * What a rule removes. Segments 1 to 4 have 10 entries of 10 bytes each, one appended each second;
 * segment 5 is open and has 2.
 */
final class RetentionPlanTest {

    private static final RetentionRule UNREAD = new RetentionRule(0, 0, 0, true);
    private static final int NOW = 42_000;

    private final ClusterMetadata view = view();
    private final TopicMetadata topic = view.topic("logs").orElseThrow();
    private final Set<Integer> fullDisks = new HashSet<>();
    private final Map<Integer, SegmentSize> sizes = sizes();

    private static ClusterMetadata view() {
        ClusterMetadata state = ClusterMetadata.EMPTY;
        state = apply(state, new MetadataCommand.FoundCluster("c", 1, 1));
        var node = new NodeMetadata(1, "h:1", "h", 8080, "s1", 1);
        state = apply(state, new RegisterNode(node, ""));
        state = apply(state, new CreateTopic("logs", Placement.single(1)));
        for (int number = 1; number <= 4; number++) {
            var segment = new SegmentId("logs", number);
            state =
                    apply(
                            state,
                            new RollOver(
                                    segment,
                                    number,
                                    "s1",
                                    10,
                                    CursorPosition.START,
                                    Placement.single(1)));
        }
        return state;
    }

    private static ClusterMetadata apply(ClusterMetadata state, MetadataCommand command) {
        ClusterMetadata.Transition done = state.apply(command);
        assertThat(done.outcome().isApplied()).as("%s", done.outcome()).isTrue();
        return done.next();
    }

    private static Map<Integer, SegmentSize> sizes() {
        var sizes = new HashMap<Integer, SegmentSize>();
        for (int number = 1; number <= 4; number++) {
            sizes.put(number, new SegmentSize(10, 100, number * 10_000 - 9_000, number * 10_000));
        }
        sizes.put(5, new SegmentSize(2, 20, 41_000, NOW));
        return sizes;
    }

    private RetentionPlan plan(RetentionRule rule, CursorPosition... readers) {
        return RetentionPlan.of(facts(rule, NOW, readers));
    }

    private RetentionPlan.Facts facts(RetentionRule rule, long now, CursorPosition... readers) {
        return new RetentionPlan.Facts(
                view, topic, rule, sizes, List.of(readers), fullDisks, now, now);
    }

    private static CursorPosition at(int segment, long offset) {
        return new CursorPosition(segment, offset);
    }

    @Test
    void everythingStaysByDefault() {
        assertThat(plan(RetentionRule.EVERYTHING, at(5, 2)))
                .isEqualTo(new RetentionPlan(1, 0, 0, 0, 42, 420, false, false));
    }

    @Test
    void segmentGoesOnceItsNewestEntryIsTooOld() {
        assertThat(plan(new RetentionRule(22_000, 0, 0, false)).before()).isEqualTo(2);
        assertThat(plan(new RetentionRule(21_999, 0, 0, false)))
                .isEqualTo(new RetentionPlan(3, 2, 20, 200, 22, 220, false, false));
        assertThat(plan(new RetentionRule(1, 0, 0, false)).before()).isEqualTo(5);
    }

    @Test
    void soManyBytesOrEntriesAreLeftAtLeast() {
        assertThat(plan(new RetentionRule(0, 120, 0, false)).before()).isEqualTo(4);
        assertThat(plan(new RetentionRule(0, 121, 0, false)).before()).isEqualTo(3);
        assertThat(plan(new RetentionRule(0, 0, 12, false)).before()).isEqualTo(4);
        assertThat(plan(new RetentionRule(0, 0, 13, false)).before()).isEqualTo(3);
        assertThat(plan(new RetentionRule(0, 0, 100, false)).removesAny()).isFalse();
    }

    @Test
    void strictestLimitCounts() {
        assertThat(plan(new RetentionRule(22_000, 0, 12, false)).before()).isEqualTo(4);
    }

    @Test
    void whatAllReadersHavePassedGoesAndNothingAsLongAsThereIsNoReader() {
        assertThat(plan(UNREAD).removesAny()).isFalse();
        assertThat(plan(UNREAD, at(3, 1), at(5, 2)).before()).isEqualTo(3);
        assertThat(plan(UNREAD, at(3, 10), at(5, 2)).before()).isEqualTo(4);
    }

    @Test
    void unreadEntriesStayWhateverTheLimitsSay() {
        var rule = new RetentionRule(1, 0, 0, true);
        assertThat(plan(rule, at(2, 0)).before()).isEqualTo(2);
        assertThat(plan(rule).before()).isEqualTo(5);
    }

    @Test
    void segmentOfUnknownSizeGoesWithALaterOneOnly() {
        sizes.remove(1);
        sizes.remove(2);
        assertThat(plan(new RetentionRule(22_000, 0, 0, false)).removesAny()).isFalse();
        assertThat(plan(new RetentionRule(11_000, 0, 0, false)).before()).isEqualTo(4);
    }

    @Test
    void openSegmentIsClosedOnceItHasAQuarterOfWhatIsKept() {
        assertThat(plan(new RetentionRule(4_000, 0, 0, false)).closesOpen()).isTrue();
        assertThat(plan(new RetentionRule(4_004, 0, 0, false)).closesOpen()).isFalse();
        assertThat(plan(new RetentionRule(0, 0, 8, false)).closesOpen()).isTrue();
        assertThat(plan(new RetentionRule(0, 84, 0, false)).closesOpen()).isFalse();
        sizes.put(5, new SegmentSize(0, 0, 0, 0));
        assertThat(plan(new RetentionRule(4_000, 0, 0, false)).closesOpen()).isFalse();
    }

    @Test
    void openSegmentThatAllHavePassedIsClosedAfterAnHour() {
        assertThat(plan(UNREAD, at(5, 2)).closesOpen()).isFalse();
        long later = 41_001 + 3_600_000;
        assertThat(RetentionPlan.of(facts(UNREAD, later, at(5, 2))).closesOpen()).isTrue();
        assertThat(RetentionPlan.of(facts(UNREAD, later, at(5, 1))).closesOpen()).isFalse();
    }

    @Test
    void segmentWithAnOldDateDoesNotTakeYoungerOnesBeforeItAlong() {
        sizes.put(4, new SegmentSize(10, 100, 1, 1));
        assertThat(plan(new RetentionRule(22_000, 0, 0, false)).before()).isEqualTo(2);
    }

    @Test
    void previewIncludesAnOpenSegmentThatIsAboutToBeRemoved() {
        var rule = new RetentionRule(1_000, 0, 0, true);
        assertThat(RetentionPlan.of(facts(rule, NOW + 2_000)).entries()).isEqualTo(40);
        assertThat(RetentionPlan.preview(facts(rule, NOW + 2_000)).entries()).isEqualTo(42);
        assertThat(RetentionPlan.preview(facts(rule, NOW + 2_000, at(5, 2))).entries())
                .isEqualTo(42);
        assertThat(RetentionPlan.preview(facts(rule, NOW + 2_000, at(5, 1))).entries())
                .isEqualTo(40);
    }

    @Test
    void oversizedSegmentIsRemovedEarlyOnlyFromAFullDiskAndOnlyIfItWasRead() {
        sizes.put(1, new SegmentSize(10, 100 << 20, 1_000, 10_000));
        var half = new RetentionRule(0, 50 << 20, 0, true);
        assertThat(plan(half).removesAny()).isFalse();

        fullDisks.add(2);
        assertThat(plan(half).removesAny()).isFalse();

        fullDisks.add(1);
        assertThat(plan(half).before()).isEqualTo(2);
        assertThat(plan(half).freesFullDisk()).isTrue();
        assertThat(plan(half, at(1, 9)).removesAny()).isFalse();
        assertThat(plan(new RetentionRule(0, 100 << 20, 0, false)).removesAny()).isFalse();
        assertThat(plan(new RetentionRule(NOW, 0, 0, false)).removesAny()).isFalse();
    }

    @Test
    void topicNeedsNoCheckBeforeItsNextDeadline() {
        assertThat(nextCheck(new RetentionRule(400_000, 0, 0, false))).isEqualTo(141_000);
        assertThat(nextCheck(new RetentionRule(0, 0, 1_000, true))).isEqualTo(Long.MAX_VALUE);
        sizes.put(5, SegmentSize.EMPTY);
        assertThat(nextCheck(new RetentionRule(400_000, 0, 0, false))).isEqualTo(410_000);
    }

    @Test
    void topicIsCheckedAgainWhileItDependsOnReadersOrOnAnUnknownSize() {
        assertThat(nextCheck(UNREAD)).isZero();
        assertThat(nextCheck(new RetentionRule(22_000, 0, 0, true))).isZero();
        sizes.remove(1);
        assertThat(nextCheck(new RetentionRule(400_000, 0, 0, false))).isZero();
    }

    private long nextCheck(RetentionRule rule) {
        return RetentionPlan.nextCheckMillis(facts(rule, NOW, at(1, 0)));
    }
}
