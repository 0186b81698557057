package io.walrus.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.protocol.ReadableEntries.Segment;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ReadableEntriesTest {

    /** Offsets 104 to 109 are in segment 3, 110 to 119 were given up, and 120 to 124 are open. */
    private final ReadableEntries entries =
            new ReadableEntries(
                    104,
                    List.of(
                            new Segment(3, 4, 10, false),
                            new Segment(4, 0, 10, true),
                            new Segment(5, 0, 5, false)));

    @Test
    void removedAndTrimmedEntriesAreNotLag() {
        assertThat(entries.count()).isEqualTo(11);
        assertThat(entries.lagAt(0)).isEqualTo(11);
        assertThat(entries.lagAt(Long.MIN_VALUE)).isEqualTo(11);
        assertThat(entries.lagAt(1, 7)).isEqualTo(11);
        assertThat(entries.lagAt(3, 2)).isEqualTo(11);
    }

    @Test
    void holesAreNotLag() {
        var merged =
                new ReadableEntries(
                                0,
                                List.of(
                                        new Segment(1, 0, 60, false),
                                        new Segment(4, 0, 40, false),
                                        new Segment(5, 0, 5, false)))
                        .withCompacted(List.of(new ReadableEntries.Compacted(0, 100, 7)));

        assertThat(merged.count()).isEqualTo(12);
        assertThat(merged.holes()).isEqualTo(93);
        assertThat(merged.lagAt(2, 9)).as("an upper bound").isEqualTo(12);
        assertThat(merged.lagAt(4, 38)).isEqualTo(7);
        assertThat(merged.lagAt(100)).isEqualTo(5);
    }

    @Test
    void givenUpEntriesAreNotLag() {
        assertThat(entries.lagAt(109)).isEqualTo(6);
        assertThat(entries.lagAt(110)).isEqualTo(5);
        assertThat(entries.lagAt(115)).isEqualTo(5);
        assertThat(entries.lagAt(121)).isEqualTo(4);
    }

    @Test
    void placeAndTopicOffsetGiveTheSameLag() {
        for (int offset = 100; offset <= 125; offset++) {
            assertThat(entries.lagAt(offset / 10 - 7, offset % 10))
                    .as("offset %d", offset)
                    .isEqualTo(entries.lagAt(offset));
        }
    }

    @Test
    void readerBeyondTheEndHasNoLag() {
        assertThat(entries.lagAt(Long.MAX_VALUE)).isZero();
        assertThat(entries.lagAt(5, Long.MAX_VALUE)).isZero();
        assertThat(entries.lagAt(6, 0)).isZero();
    }

    @Test
    void leaderMayKnowOfLaterEntriesAndTrims() {
        assertThat(entries.withOffsets(104, 200).count()).isEqualTo(86);
        assertThat(entries.withOffsets(115, 200).lagAt(0)).isEqualTo(80);
        assertThat(entries.withOffsets(0, 112).count()).isEqualTo(6);
    }
}
