package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Replica;
import io.walrus.node.segment.replica.SegmentRecovery.Answer;
import java.util.List;
import java.util.Optional;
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

    private static Answer damaged(int node, long count, long offset) {
        return new Answer(
                new Replica(node, "s" + node),
                count,
                false,
                CursorPosition.START,
                Optional.of(List.of(offset)),
                false);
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
                                false));
    }

    private static Answer answer(int node, long count, boolean isSealed, long cursor) {
        return new Answer(
                new Replica(node, "s" + node),
                count,
                isSealed,
                new CursorPosition(1, cursor),
                Optional.empty(),
                false);
    }
}
