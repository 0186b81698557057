package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.KeyedEntry;
import io.walrus.node.operation.group.GroupChange.Kind;
import io.walrus.node.storage.format.VarBytes;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** In a group that is in order by key, one entry of a key is at hand, and the next one waits. */
class KeyOrderTest {

    private static final long FIRST = PackedPlace.of(1, 0);
    private static final int A =
            EntryKey.of(TopicRecord.of(new KeyedEntry("a", Buffer.buffer()).write()));
    private static final int B =
            EntryKey.of(TopicRecord.of(new KeyedEntry("b", Buffer.buffer()).write()));
    private static final int NONE = KeyQueues.NO_KEY;

    private GroupState state = newState();

    private static GroupState newState() {
        return new GroupState(new GroupSettings(2, "dead"), FIRST, true);
    }

    @Test
    void workerGetsOneOfEachKeyAndAllWithoutOne() {
        assertThat(handOut(10, A, A, NONE, B, NONE, B)).containsExactly(0L, 2L, 3L, 4L);

        assertThat(state.next()).isEqualTo(FIRST + 6);
        assertThat(state.pending().blocked()).isEqualTo(2);
        assertThat(due(1_000)).isEmpty();
    }

    @Test
    void nextOneComesWhenTheFirstIsDoneOrDead() {
        handOut(10, A, A, A);
        change(Kind.ACKNOWLEDGE, 50, 0);
        assertThat(due(49)).isEmpty();
        assertThat(due(50)).containsExactly(1L);

        change(Kind.TAKE, 5_000, 1);
        change(Kind.BURY, 60, 1);
        assertThat(due(60)).containsExactly(2L);
    }

    @Test
    void whatIsGivenBackBlocksItsKeyUntilItIsDone() {
        handOut(10, A, A);
        change(Kind.GIVE_BACK, 500, 0);

        assertThat(due(499)).isEmpty();
        assertThat(due(500)).containsExactly(0L);
        assertThat(handOut(10, A, B)).containsExactly(3L);
    }

    @Test
    void redrivenEntryWaitsForTheOneAtHand() {
        handOut(1, A);
        change(Kind.BURY, 10, 0);
        assertThat(handOut(1, A)).containsExactly(1L);
        state.apply(new GroupChange(Kind.REVIVE, 20, new long[] {FIRST}, new int[] {A}));

        assertThat(due(1_000)).isEmpty();
        assertThat(state.mayBeDone(FIRST)).isFalse();
        change(Kind.ACKNOWLEDGE, 30, 1);
        assertThat(due(30)).containsExactly(0L);
    }

    @Test
    void limitsOfOneRequestCountOnlyWhatItGets() {
        assertThat(handOut(2, A, A, A, B, NONE)).containsExactly(0L, 3L);
        assertThat(state.next()).isEqualTo(FIRST + 4);
    }

    /** Half a million entries of a hot key wait: each take looks at one of them. */
    @Test
    void entriesOfAHotKeyCostNothingWhileTheyWait() {
        int count = 500_000;
        int[] keys = IntStream.range(0, count).map(i -> A).toArray();
        handOut(1, keys);

        for (int i = 0; i < count; i++) {
            assertThat(state.claimDue(i, 9, 1_000_000).keySet()).hasSize(i == 0 ? 0 : 1);
            change(Kind.ACKNOWLEDGE, i + 1, i);
        }
        assertThat(state.pending().size()).isZero();
    }

    /** What is on disks has to be readable for ever. */
    @Test
    void recordsKeepTheirBytes() {
        handOut(1, A, A);

        assertThat(GroupRecords.snapshot(state).stream().map(KeyOrderTest::hex))
                .containsExactly(
                        "0102046465616482808080100000000201",
                        "0202808080802080897a03b086c18e0c020000b086c18e0c");
    }

    /** Held against one queue for each key. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void randomStepsDoWhatQueuesDo(long seed) {
        var random = new Random(seed);
        Map<Integer, Deque<Long>> queues = new HashMap<>();
        Map<Long, Integer> keyOf = new HashMap<>();
        Set<Long> held = new HashSet<>();
        var replay = replayOf(state);
        for (int step = 0; step < 20_000; step++) {
            boolean isRising = step / 4_000 % 2 == 0;
            int dice = random.nextInt(10);
            if (dice < (isRising ? 6 : 2)) {
                int key = 1 + random.nextInt(20);
                long place = state.next();
                keyOf.put(place, key);
                queues.computeIfAbsent(key, unseen -> new ArrayDeque<>()).add(place);
                apply(replay, Kind.TAKE, Long.MAX_VALUE / 4, place, key);
                if (queues.get(key).size() == 1) {
                    held.add(place);
                }
            } else if (dice < 9 && !held.isEmpty()) {
                long place = held.stream().skip(random.nextInt(held.size())).findFirst().get();
                held.remove(place);
                apply(replay, Kind.ACKNOWLEDGE, step, place, NONE);
                queues.get(keyOf.get(place)).remove();
            } else {
                Set<Long> expected = new HashSet<>();
                queues.values().stream()
                        .filter(q -> !q.isEmpty())
                        .forEach(q -> expected.add(q.peek()));
                expected.removeAll(held);
                long[] due =
                        state
                                .claimDue(step, Integer.MAX_VALUE, Long.MAX_VALUE / 2)
                                .keySet()
                                .stream()
                                .mapToLong(place -> place)
                                .toArray();
                assertThat(LongStream.of(due).boxed()).hasSameElementsAs(expected);
                for (long place : due) {
                    apply(replay, Kind.TAKE, Long.MAX_VALUE / 4, place, NONE);
                    held.add(place);
                }
            }
            if (step % 2_000 == 0) {
                assertThat(rows(replay.state().orElseThrow())).isEqualTo(rows(state));
                state = replayOf(state).state().orElseThrow();
                replay = replayOf(state);
            }
        }
    }

    private void apply(GroupReplay replay, Kind kind, long due, long place, int key) {
        var change =
                new GroupChange(
                        kind, due, new long[] {place}, key == NONE ? new int[0] : new int[] {key});
        state.apply(change);
        replay.add(GroupRecords.of(change));
    }

    private static GroupReplay replayOf(GroupState state) {
        var replay = new GroupReplay();
        GroupRecords.snapshot(state).forEach(replay::add);
        return replay;
    }

    private static Set<List<Object>> rows(GroupState state) {
        var rows = new HashSet<List<Object>>();
        state.pending()
                .forEach(
                        (place, due, times, isHeld) ->
                                rows.add(List.of(place, due, times, isHeld)));
        return rows;
    }

    /** Offers the next new entries, which have these keys; the offsets that the worker gets. */
    private List<Long> handOut(int entriesMax, int... keys) {
        var take = new GroupCommand.Take("t", "g", entriesMax, 1_000, 1_000_000, 0);
        var handout =
                new Handout(
                        state,
                        new TakeOptions(
                                take.maxEntries(), take.maxBytes(), take.holdMillis(), false),
                        0);
        Buffer stored = new StoredRecord(0, 0, TopicRecord.of(Buffer.buffer("x"))).encode();
        long place = state.next();
        for (int key : keys) {
            if (!handout.offerNew(new PlacedEntry(place++, stored, key))) {
                break;
            }
        }
        GroupChange change = handout.change();
        state.apply(GroupRecords.change(reader(GroupRecords.of(change))));
        var offsets = new ArrayList<Long>();
        handout.reply().forEach(entry -> offsets.add(Receipt.of(entry).offset()));
        assertThat(change.places().length)
                .isEqualTo(
                        PackedPlace.offset(state.next()) - PackedPlace.offset(change.places()[0]));
        return offsets;
    }

    private static VarBytes.Reader reader(Buffer record) {
        var in = new VarBytes.Reader(record);
        assertThat(in.next()).isEqualTo(GroupRecords.CHANGE);
        return in;
    }

    private void change(Kind kind, long due, long offset) {
        state.apply(new GroupChange(kind, due, new long[] {FIRST + offset}));
    }

    private List<Long> due(long nowMillis) {
        return state.claimDue(nowMillis, 9, Long.MAX_VALUE / 2).keySet().stream()
                .mapToLong(place -> place)
                .mapToObj(PackedPlace::offset)
                .toList();
    }

    private static String hex(Buffer record) {
        return java.util.HexFormat.of().formatHex(record.getBytes());
    }
}
