package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ChangedSegmentsTest {
    private final ChangedSegments changed = new ChangedSegments();

    @Test
    void onlyARolloverSkipsTheOldSegments() {
        assertThat(changed.in(topic(1, 20))).as("the first view").hasSize(20);
        assertThat(changed.in(topic(1, 21)))
                .map(SegmentMetadata::number)
                .contains(20, 21)
                .doesNotContain(1);
        assertThat(changed.in(topic(1, 21))).as("a sweep").hasSize(21);
        assertThat(changed.in(topic(1, 40))).as("many changes at once").hasSize(40);
        assertThat(changed.in(topic(1_025, 41))).as("another topic in the same slot").hasSize(41);
    }

    @Test
    void partitionThatOnlyRollsOverIsStillExaminedInFull() {
        assertThat(
                        IntStream.range(20, 150)
                                .filter(last -> changed.in(topic(1, last)).size() == last))
                .containsExactly(20, 64, 128);
    }

    private static TopicMetadata topic(long id, int segments) {
        return new TopicMetadata(
                "t",
                id,
                IntStream.rangeClosed(1, segments).mapToObj(ChangedSegmentsTest::segment).toList(),
                CursorPosition.START,
                new TreeMap<>(),
                ReadRule.AS_NODE);
    }

    private static SegmentMetadata segment(int number) {
        return new SegmentMetadata(
                number,
                OptionalLong.of(number),
                SegmentState.SEALED,
                number,
                1,
                "s1",
                1,
                List.of(1),
                OptionalLong.of(1));
    }
}
