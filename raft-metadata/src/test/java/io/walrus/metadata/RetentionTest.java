package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand.CommitCursor;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.FoundCluster;
import io.walrus.metadata.MetadataCommand.MoveCursor;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.MetadataCommand.RemoveSegments;
import io.walrus.metadata.MetadataCommand.RollOver;
import io.walrus.metadata.MetadataCommand.SetRetention;
import io.walrus.metadata.codec.MetadataCodec;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How much of a topic is kept, in the state that the cluster agrees on. */
final class RetentionTest {

    private static final RetentionRule A_DAY = new RetentionRule(86_400_000, 0, 0, false);
    private static final RetentionRule UNREAD = new RetentionRule(0, 0, 0, true);

    private ClusterMetadata state = ClusterMetadata.EMPTY;

    /** Segments 1 to 4 have 10 entries each, segment 5 is open. */
    @BeforeEach
    void fiveSegments() {
        apply(new FoundCluster("c", 1, 1));
        apply(new RegisterNode(new NodeMetadata(1, "h:1", "h", 8080, "s1", 1), ""));
        apply(new CreateTopic("logs", Placement.single(1)));
        for (int number = 1; number <= 4; number++) {
            rollOver(number);
        }
    }

    private void rollOver(int number) {
        var segment = new SegmentId("logs", number);
        long epoch = topic().epoch();
        apply(new RollOver(segment, epoch, "s1", 10, CursorPosition.START, Placement.single(1)));
    }

    private Outcome apply(MetadataCommand command) {
        ClusterMetadata.Transition done = state.apply(command);
        state = done.next();
        return done.outcome();
    }

    private TopicMetadata topic() {
        return state.topic("logs").orElseThrow();
    }

    private Outcome set(RetentionRule rule) {
        return apply(new SetRetention("logs", topic().id(), Optional.ofNullable(rule)));
    }

    private Outcome remove(int before, RetentionRule rule) {
        return apply(new RemoveSegments("logs", topic().id(), before, rule));
    }

    private static void assertRefused(Outcome outcome, RefusalCode code) {
        assertThat(outcome)
                .isInstanceOfSatisfying(
                        Outcome.Refused.class,
                        refused -> assertThat(refused.code()).isEqualTo(code));
    }

    @Test
    void topicKeepsWhatTheClusterSaysUntilItHasARuleOfItsOwn() {
        assertThat(state.retentionOf(topic())).isEqualTo(RetentionRule.EVERYTHING);
        apply(new SetRetention("", 0, Optional.of(A_DAY)));
        assertThat(state.retentionOf(topic())).isEqualTo(A_DAY);
        set(RetentionRule.EVERYTHING);
        assertThat(state.retentionOf(topic())).isEqualTo(RetentionRule.EVERYTHING);
        set(null);
        assertThat(state.retentionOf(topic())).isEqualTo(A_DAY);
    }

    @Test
    void firstSegmentLeftIsTheBeginningAndTheOthersKeepTheirNumbers() {
        set(A_DAY);
        assertThat(remove(3, A_DAY)).isEqualTo(new Outcome.Applied(state.version(), true));
        assertThat(remove(3, A_DAY)).isEqualTo(new Outcome.Applied(state.version(), false));

        assertThat(topic().beginning()).isEqualTo(new CursorPosition(3, 0));
        assertThat(topic().segment(2)).isEmpty();
        assertThat(topic().segment(3)).map(SegmentMetadata::number).contains(3);
        assertThat(topic().sealedEndOffset()).isEqualTo(40);

        rollOver(5);
        assertThat(topic().lastSegment().number()).isEqualTo(6);
        assertThat(topic().sealedEndOffset()).isEqualTo(50);
    }

    @Test
    void openSegmentAndThoseBehindItStay() {
        set(A_DAY);
        assertRefused(remove(6, A_DAY), RefusalCode.UNKNOWN_SEGMENT);
        assertThat(remove(5, A_DAY).isApplied()).isTrue();
        assertThat(topic().segments()).hasSize(1);
        apply(
                new MetadataCommand.BeginSeal(
                        new SegmentId("logs", 5),
                        topic().epoch(),
                        Optional.of(Placement.single(1))));
        assertRefused(remove(6, A_DAY), RefusalCode.WRONG_STATE);
    }

    @Test
    void conclusionFromAnotherRuleIsVoid() {
        assertRefused(remove(3, A_DAY), RefusalCode.WRONG_STATE);
        assertThat(topic().segments()).hasSize(5);
    }

    @Test
    void cursorKeepsWhatItHasNotReadIfTheRuleSaysSo() {
        set(UNREAD);
        commit("slow", 2, 10);
        commit("fast", 5, 0);
        assertRefused(remove(4, UNREAD), RefusalCode.CURSOR_BEHIND);
        assertThat(remove(3, UNREAD).isApplied()).isTrue();
        assertThat(topic().beginning()).isEqualTo(new CursorPosition(3, 0));
    }

    private Outcome commit(String cursor, int segment, long offset) {
        return apply(
                new CommitCursor(
                        "logs", topic().id(), cursor, new CursorPosition(segment, offset)));
    }

    @Test
    void readerAtRemovedEntriesMayStillCommitAndGoOn() {
        set(A_DAY);
        commit("me", 1, 4);
        remove(4, A_DAY);
        assertThat(topic().missedFrom(new CursorPosition(1, 4))).isEqualTo(26);
        assertThat(commit("me", 2, 3).isApplied()).isTrue();
        assertThat(topic().missedFrom(topic().namedCursors().get("me"))).isEqualTo(17);
        assertThat(topic().missedFrom(topic().beginning())).isZero();
        var on =
                new MoveCursor(
                        "logs",
                        topic().id(),
                        "me",
                        new CursorPosition(2, 3),
                        new CursorPosition(4, 1));
        assertThat(apply(on).isApplied()).isTrue();
    }

    @Test
    void cursorThatWasNeverStoredIsMovedFromAFormerBeginning() {
        set(A_DAY);
        remove(4, A_DAY);
        var first =
                new MoveCursor(
                        "logs",
                        topic().id(),
                        "new",
                        new CursorPosition(2, 0),
                        new CursorPosition(4, 1));
        assertThat(apply(first).isApplied()).isTrue();
        assertThat(topic().namedCursors()).containsEntry("new", new CursorPosition(4, 1));
    }

    @Test
    void countsOfManyRemovedSegmentsAreForgotten() {
        set(A_DAY);
        for (int number = 5; number < 5 + TopicMetadata.REMOVED_MAX; number++) {
            rollOver(number);
        }
        remove(topic().lastSegment().number(), A_DAY);
        assertThat(topic().removedCounts()).hasSize(TopicMetadata.REMOVED_MAX);
        assertThat(topic().removedCount(4)).isEmpty();
        assertThat(topic().missedFrom(CursorPosition.START))
                .isEqualTo(10L * TopicMetadata.REMOVED_MAX);
    }

    @Test
    void stateIsWrittenAsBeforeUntilSomethingIsToBeRemoved() {
        var codec = new MetadataCodec();
        assertThat(new String(codec.encodeState(state), StandardCharsets.UTF_8))
                .doesNotContain("retention", "removedCounts");
        assertThat(state.featureLevel()).isEqualTo(FeatureLevel.FIRST);

        set(A_DAY);
        apply(new SetRetention("", 0, Optional.of(UNREAD)));
        remove(3, A_DAY);
        assertThat(state.featureLevel()).isEqualTo(FeatureLevel.RETENTION);
        assertThat(codec.decodeState(codec.encodeState(state))).isEqualTo(state);
    }

    @Test
    void lostSegmentIsRemovedOnlyOnceEveryMemberWouldAgree() {
        apply(
                new MetadataCommand.BeginSeal(
                        new SegmentId("logs", 5),
                        topic().epoch(),
                        Optional.of(Placement.single(1))));
        set(A_DAY);
        ClusterMetadata sealing = state;
        apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.SIZES));
        assertRefused(remove(6, A_DAY), RefusalCode.WRONG_STATE);

        state = sealing;
        apply(new RegisterNode(new NodeMetadata(1, "h:1", "h", 8080, "new", 1), "s1"));
        assertRefused(remove(6, A_DAY), RefusalCode.WRONG_STATE);

        apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.SIZES));
        assertThat(remove(6, A_DAY).isApplied()).isTrue();
        assertThat(topic().firstSegment().baseOffset()).hasValue(40);
    }
}
