package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.node.segment.replica.SegmentRecovery.Answer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Which count follows from what the replicas of a segment without a leader have. */
final class SegmentRecoveryTest {

    @Test
    void longestLogCountsAndTheFurthestCursor() {
        SegmentRecovery found =
                SegmentRecovery.from(List.of(answer(1, 7, false, 5), answer(2, 9, false, 3)), 2);
        assertThat(found.count()).isEqualTo(9);
        assertThat(found.source().node()).isEqualTo(2);
        assertThat(found.cursor()).isEqualTo(new CursorPosition(1, 5));
    }

    /** An earlier recovery may have had its count committed on another node already. */
    @Test
    void countThatAnEarlierRecoveryHasSealedStays() {
        SegmentRecovery found =
                SegmentRecovery.from(
                        List.of(
                                answer(1, 9, false, 0),
                                answer(2, 7, true, 0),
                                answer(3, 7, true, 0)),
                        2);
        assertThat(found.count()).isEqualTo(7);
    }

    /** One that is sealed with fewer entries could not take the others any more. */
    @Test
    void ofCountsThatSeveralRecoveriesHaveSealedTheLeastIsOneThatAllHave() {
        SegmentRecovery found =
                SegmentRecovery.from(
                        List.of(
                                answer(1, 9, true, 0),
                                answer(2, 9, true, 0),
                                answer(3, 7, true, 0)),
                        2);
        assertThat(found.count()).isEqualTo(7);
    }

    @Test
    void damagedReplicaIsIgnoredWhenEnoughOthersAnswer() {
        SegmentRecovery found =
                SegmentRecovery.from(
                        List.of(
                                damaged(1, 12, 10),
                                answer(2, 10, false, 0),
                                answer(3, 9, false, 0)),
                        2);

        assertThat(found.count()).isEqualTo(10);
        assertThat(found.source().node()).isEqualTo(2);
    }

    @Test
    void withTooFewHealthyReplicasTheSegmentEndsWhereNoneCanRead() {
        assertThat(
                        SegmentRecovery.from(List.of(damaged(1, 12, 3), answer(2, 5, false, 0)), 2)
                                .count())
                .isEqualTo(12);
        assertThat(
                        SegmentRecovery.from(List.of(damaged(1, 12, 7), answer(2, 5, false, 0)), 2)
                                .count())
                .isEqualTo(7);
    }

    @Test
    void unsureReplicaRulesOutNoLongerLog() {
        assertThat(isSufficient(unsure(2, 0), answer(3, 0, false, 0))).isFalse();
        assertThat(isSufficient(unsure(1, 0), answer(3, 0, false, 0))).isFalse();
        assertThat(isSufficient(answer(2, 0, false, 0), answer(3, 0, false, 0))).isTrue();
        assertThat(isSufficient(unsure(1, 0), unsure(2, 0), unsure(3, 0))).isTrue();
    }

    @Test
    void sureLeaderRulesOutALongerLogOnceEnoughHaveAnswered() {
        assertThat(isSufficient(answer(1, 5, false, 0))).isFalse();
        assertThat(isSufficient(answer(1, 5, false, 0), unsure(2, 0))).isTrue();
    }

    @Test
    void damagedReplicaWithASureEndIsAWitnessIfAnotherCanFillItsGap() {
        assertThat(isSufficient(damaged(2, 12, 3), answer(3, 5, false, 0))).isTrue();
        assertThat(isSufficient(damaged(2, 12, 7), answer(3, 5, false, 0))).isFalse();
    }

    @Test
    void unsureCursorRulesOutNoLaterOne() {
        var cursor =
                new Answer(
                        new Replica(2, "s2"),
                        5,
                        false,
                        CursorPosition.START,
                        Optional.empty(),
                        true,
                        false);
        assertThat(isSufficient(cursor, answer(3, 5, false, 0))).isFalse();
        assertThat(isSufficient(cursor, answer(1, 5, false, 0))).isTrue();
    }

    @Test
    void unsureReplicaLooksDamagedToAnEarlierRelease() {
        Answer unsure = unsure(2, 4);

        assertThat(unsure.toJson().getJsonArray("damaged")).isEmpty();
        assertThat(Answer.of(unsure.replica(), unsure.toJson().encode())).isEqualTo(unsure);
    }

    @Test
    void damagedReplicaOfAnEarlierReleaseIsUnsureOfItsEnd() {
        Answer damaged = damaged(2, 12, 3);
        var json = damaged.toJson();
        assertThat(Answer.of(damaged.replica(), json.encode())).isEqualTo(damaged);

        json.remove("isEndSure");

        assertThat(Answer.of(damaged.replica(), json.encode()).isEndSure()).isFalse();
    }

    /** Node 1 has led the segment, and all three replicas are members. */
    private static boolean isSufficient(Answer... answers) {
        List<Integer> nodes = List.of(1, 2, 3);
        var segment =
                new SegmentMetadata(
                        1,
                        OptionalLong.of(0),
                        SegmentState.SEALING,
                        2,
                        1,
                        "s1",
                        1,
                        nodes,
                        OptionalLong.empty(),
                        List.of("s1", "s2", "s3"));
        return SegmentRecovery.isSufficient(segment, nodes, List.of(answers));
    }

    private static Answer unsure(int node, long count) {
        return new Answer(
                new Replica(node, "s" + node),
                count,
                false,
                CursorPosition.START,
                Optional.empty(),
                false,
                true);
    }

    private static Answer damaged(int node, long count, long offset) {
        return new Answer(
                new Replica(node, "s" + node),
                count,
                false,
                CursorPosition.START,
                Optional.of(List.of(offset)),
                true,
                true);
    }

    @Test
    void answerIsReadAsItIsWritten() {
        Answer answer =
                Answer.of(
                        new Replica(3, "s3"),
                        "{\"count\":4,\"isSealed\":true,\"cursorSegment\":2,\"cursorOffset\":6}");
        assertThat(answer)
                .isEqualTo(
                        new Answer(
                                new Replica(3, "s3"),
                                4,
                                true,
                                new CursorPosition(2, 6),
                                Optional.empty(),
                                true,
                                true));
    }

    private static Answer answer(int node, long count, boolean isSealed, long cursor) {
        return new Answer(
                new Replica(node, "s" + node),
                count,
                isSealed,
                new CursorPosition(1, cursor),
                Optional.empty(),
                true,
                true);
    }
}
