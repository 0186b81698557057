package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.operation.group.GroupChange.Kind;
import io.walrus.node.storage.format.StoredTopic;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** What a group knows: nothing is given out twice in its time, and nothing that is done returns. */
class GroupStateTest {

    private static final long FIRST = PackedPlace.of(1, 0);

    private final GroupState state = new GroupState(new GroupSettings(3, "dead"), FIRST, false);

    @Test
    void entryIsDueAgainWhenItsTimeIsUp() {
        take(100, 0, 1, 2);

        assertThat(state.claimDue(99, 9, 500).keySet()).isEmpty();
        assertThat(state.claimDue(100, 2, 500).keySet()).containsExactly(FIRST, FIRST + 1);
        assertThat(state.claimDue(100, 9, 500).keySet()).containsExactly(FIRST + 2);
        assertThat(state.claimDue(100, 9, 500).keySet()).isEmpty();
    }

    @Test
    void whatIsAcknowledgedNeverReturns() {
        take(100, 0, 1, 2);
        change(Kind.ACKNOWLEDGE, 0, 1);

        assertThat(state.claimDue(1_000, 9, 2_000).keySet()).containsExactly(FIRST, FIRST + 2);
        assertThat(state.next()).isEqualTo(FIRST + 3);
        change(Kind.EXTEND, 3_000, 1);
        change(Kind.GIVE_BACK, 3_000, 1);
        assertThat(state.pending().size()).isEqualTo(2);
    }

    @Test
    void deliveriesAreCountedAndEndTheLastOne() {
        take(100, 0);
        change(Kind.GIVE_BACK, 50, 0);
        assertThat(state.isHeld(FIRST, 1)).isFalse();
        take(200, 0);
        assertThat(state.isHeld(FIRST, 1)).isFalse();
        assertThat(state.isHeld(FIRST, 2)).isTrue();
        assertThat(state.isExhausted(FIRST)).isFalse();
        take(300, 0);
        assertThat(state.isExhausted(FIRST)).isTrue();
        change(Kind.BURY, 0, 0);
        assertThat(state.counts(0).deadLetters()).isOne();
        change(Kind.REVIVE, 10, 0);
        assertThat(state.counts(0).deadLetters()).isZero();
        assertThat(state.claimDue(10, 1, 20).keySet()).containsExactly(FIRST);
        assertThat(state.isExhausted(FIRST)).isFalse();
    }

    @Test
    void countsTellWhoHasWhat() {
        take(100, 0, 1, 2, 3);
        take(300, 1);
        change(Kind.GIVE_BACK, 50, 2);
        change(Kind.ACKNOWLEDGE, 0, 0);

        assertThat(state.counts(200))
                .isEqualTo(
                        new GroupCounts(
                                1, 1, 1, 0, 1, 0, 0, PackedPlace.of(1, 1), PackedPlace.of(1, 1)));
    }

    @Test
    void millionEntriesOutOfOrderComeBackFromASnapshotOfFewBytes() {
        int count = 1_000_000;
        for (int from = 0; from < count; from += 1_000) {
            change(Kind.TAKE, 5_000_000 + from, LongStream.range(from, from + 1_000).toArray());
        }
        change(Kind.ACKNOWLEDGE, 0, LongStream.range(0, count).filter(i -> i % 3 == 0).toArray());

        var replay = new GroupReplay();
        long bytes = 0;
        for (Buffer record : GroupRecords.snapshot(state)) {
            assertThat(replay.state()).isEmpty();
            replay.add(record);
            bytes += record.length();
        }

        assertThat(replay.state().orElseThrow().counts(0)).isEqualTo(state.counts(0));
        assertThat(replay.state().orElseThrow().pending().size()).isEqualTo(666_666);
        assertThat(bytes).isLessThan(5_000_000);
    }

    /** What is on disks has to be readable for ever. */
    @Test
    void recordsKeepTheirBytes() {
        take(1_000, 0, 1);
        change(Kind.GIVE_BACK, 1_500, 1);

        assertThat(GroupRecords.snapshot(state).stream().map(GroupStateTest::hex))
                .containsExactly(
                        "01030464656164828080801000000002", "02028080808020d00f0302e80702");
        assertThat(hex(GroupRecords.of(new GroupChange(Kind.TAKE, 300, new long[] {5, 4}))))
                .isEqualTo("0300ac02020a01");
        assertThat(hex(GroupRecords.of(new GroupSettings(3, "dead")))).isEqualTo("04030464656164");
        var letters = new RedrivenLetters.Batch(new StoredTopic("dead", 7), 3, Map.of(1L, 2L));
        assertThat(hex(GroupRecords.of(letters))).isEqualTo("05046465616407030102");
    }

    @Test
    void snapshotIsCompleteOnlyWithMissedEntriesExemptDeliveriesAndLetters() {
        var dead = new StoredTopic("dead", 7);
        take(100, 0, 0, 0);
        change(Kind.EXEMPT, 1, 0);
        change(Kind.SKIP, 5, 6);
        var letters = new HashMap<Long, Long>();
        LongStream.range(0, 9_000).forEach(at -> letters.put(FIRST + at, at));
        state.letters().add(new RedrivenLetters.Batch(dead, 9_000, letters));

        var replay = new GroupReplay();
        for (Buffer record : GroupRecords.snapshot(state)) {
            assertThat(replay.state()).isEmpty();
            replay.add(record);
        }

        GroupState loaded = replay.state().orElseThrow();
        assertThat(loaded.missed()).isEqualTo(5);
        assertThat(loaded.isExhausted(FIRST)).isFalse();
        assertThat(loaded.letters().next(dead)).isEqualTo(9_000);
        assertThat(loaded.letters().letterOf(FIRST + 3))
                .contains(new RedrivenLetters.Location(dead, 3));
        loaded.apply(new GroupChange(Kind.ACKNOWLEDGE, 0, new long[] {FIRST}));
        assertThat(loaded.letters().size()).isEqualTo(8_999);
        assertThat(loaded.exempt()).isEmpty();
    }

    @Test
    void stateWithARedrivePlaceAndNoTopicIdLoads() {
        var replay = new GroupReplay();
        for (String record : List.of("01030464656164828080801001020500", "030600010c")) {
            replay.add(Buffer.buffer(HexFormat.of().parseHex(record)));
        }

        assertThat(replay.state().orElseThrow().redriven()).isEqualTo(6);
        assertThat(replay.state().orElseThrow().counts(0).deadLetters()).isZero();
    }

    private static String hex(Buffer record) {
        return HexFormat.of().formatHex(record.getBytes());
    }

    private void take(long due, long... offsets) {
        change(Kind.TAKE, due, offsets);
    }

    private void change(Kind kind, long due, long... offsets) {
        state.apply(
                new GroupChange(kind, due, LongStream.of(offsets).map(at -> FIRST + at).toArray()));
    }
}
