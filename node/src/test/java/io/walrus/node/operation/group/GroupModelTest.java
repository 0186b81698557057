package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.operation.group.GroupChange.Kind;
import io.walrus.testing.Effort;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Random changes lead to the same as in a model with one object for each entry. */
@Tag("slow")
class GroupModelTest {

    private static final int STEPS = 8_000;
    private static final GroupSettings SETTINGS = new GroupSettings(0, "dead");

    private record Row(long due, int deliveries, boolean isHeld) {}

    private final Map<Long, Row> model = new HashMap<>();
    private GroupState state = new GroupState(SETTINGS, PackedPlace.of(1, 0), false);
    private GroupReplay replay = new GroupReplay();
    private long now;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Effort.of(2, 5));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void stateDoesWhatTheModelDoes(long seed) {
        var random = new Random(seed);
        restart();
        for (int step = 0; step < STEPS; step++) {
            now += random.nextInt(3);
            // Waves of many and of few entries, so that the arrays grow and shrink.
            boolean isRising = step / 2_000 % 2 == 0;
            int dice = random.nextInt(10);
            if (dice < (isRising ? 5 : 1)) {
                takeNew(random);
            } else if (dice < 7) {
                change(Kind.ACKNOWLEDGE, random);
            } else if (dice == 7) {
                change(random.nextBoolean() ? Kind.GIVE_BACK : Kind.EXTEND, random);
            } else {
                takeDue(random);
            }
            if (step % 1_000 == 0) {
                compare();
                restart();
            }
        }
        compare();
    }

    private void takeNew(Random random) {
        if (random.nextInt(500) == 0) {
            long next = PackedPlace.of(PackedPlace.segment(state.next()) + 1, 0);
            take(next, now + random.nextInt(900));
        }
        take(state.next(), now + random.nextInt(900));
    }

    private void take(long place, long due) {
        apply(new GroupChange(Kind.TAKE, due, new long[] {place}));
        Row before = model.getOrDefault(place, new Row(0, 0, false));
        model.put(place, new Row(due, before.deliveries() + 1, true));
    }

    private void change(Kind kind, Random random) {
        long back = random.nextInt(Math.max(1, 2 * model.size()));
        long place = Math.max(PackedPlace.of(1, 0), state.next() - 1 - back);
        long due = now + random.nextInt(500);
        apply(new GroupChange(kind, due, new long[] {place}));
        Row row = model.get(place);
        if (row != null && kind == Kind.ACKNOWLEDGE) {
            model.remove(place);
        } else if (row != null) {
            boolean isHeld = kind == Kind.EXTEND && row.isHeld();
            model.put(place, new Row(due, row.deliveries(), isHeld));
        }
    }

    private void takeDue(Random random) {
        int wanted = 1 + random.nextInt(3);
        var expected =
                model.entrySet().stream()
                        .filter(row -> row.getValue().due() <= now)
                        .sorted(
                                Comparator.comparingLong(
                                                (Map.Entry<Long, Row> row) -> row.getValue().due())
                                        .thenComparing(Map.Entry::getKey))
                        .limit(wanted)
                        .mapToLong(Map.Entry::getKey)
                        .toArray();
        long until = now + 1 + random.nextInt(900);
        assertThat(state.claimDue(now, wanted, until).keySet())
                .containsExactlyElementsOf(LongStream.of(expected).boxed().toList());
        for (long place : expected) {
            take(place, until);
        }
    }

    private void apply(GroupChange change) {
        state.apply(change);
        replay.add(GroupRecords.of(change));
    }

    private void compare() {
        assertSame(state);
        assertSame(replay.state().orElseThrow());
        assertThat(replay.state().orElseThrow().next()).isEqualTo(state.next());
    }

    private void assertSame(GroupState found) {
        var rows = new HashMap<Long, Row>();
        found.pending()
                .forEach(
                        (place, due, deliveries, isHeld) ->
                                rows.put(place, new Row(due, deliveries, isHeld)));
        assertThat(rows).isEqualTo(model);
        model.forEach(
                (place, row) -> assertThat(found.pending().dueMillis(place)).isEqualTo(row.due()));
    }

    /** Goes on with the state as it is read back. */
    private void restart() {
        var again = new GroupReplay();
        GroupRecords.snapshot(state).forEach(again::add);
        state = again.state().orElseThrow();
        replay = new GroupReplay();
        GroupRecords.snapshot(state).forEach(replay::add);
    }
}
