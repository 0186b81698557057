package io.walrus.it.history;

import io.walrus.it.history.HistoryRecorder.ChangeCall;
import io.walrus.it.history.Operation.PlacedValue;
import io.walrus.it.history.Operation.WorkStep;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A model of one topic with a cursor, a group, deletes and retention, which produces a history from
 * a seed. Calls overlap, and during the fault they may time out and take effect later or never.
 */
final class DeletingLog {

    /** A mistake that the model makes on purpose. */
    enum Bug {
        NONE,
        DELETE_KEEPS_ENTRIES,
        DELETE_KEEPS_CURSOR,
        GROUP_DELETE_KEEPS_PROGRESS,
        NEW_INCARNATION_DROPS_APPENDS,
        NEW_INCARNATION_CHANGES_SEALS,
        RETENTION_KEEPS_TOO_FEW,
        RETENTION_IGNORES_CURSOR,
        RETENTION_IGNORES_GROUP,
        RETENTION_SPLITS_SEGMENT,
        RETENTION_LEAVES_HOLE
    }

    private static final String TOPIC = "orders";
    private static final String GROUP = "billing";

    private final HistoryRecorder recorder = new HistoryRecorder();
    private final Random random;
    private final Bug bug;
    private final boolean hasRetention;
    private final int keepEntries;
    private final boolean keepUnread;

    /** The next step of each call in flight. */
    private final List<Runnable> steps = new ArrayList<>();

    /** The effects of calls that have timed out. */
    private final List<Supplier<Runnable>> late = new ArrayList<>();

    private final List<PlacedValue> log = new ArrayList<>();
    private final Map<Long, Long> sealed = new HashMap<>();
    private final Set<String> done = new HashSet<>();
    private Optional<Place> cursor = Optional.empty();
    private Place end = new Place(1, 0);
    private boolean exists = true;
    private boolean groupExists;
    private int incarnation;
    private int groupIncarnation;
    private boolean faulty;
    private int values;

    private DeletingLog(long seed, Bug bug) {
        this.random = new Random(seed * 0x9E3779B97F4A7C15L);
        this.bug = bug;
        this.hasRetention = random.nextBoolean();
        this.keepUnread = random.nextBoolean();
        this.keepEntries = random.nextInt(3) * 4;
    }

    static History run(long seed, Bug bug) {
        return new DeletingLog(seed, bug).run();
    }

    private History run() {
        if (hasRetention) {
            recorder.retention(TOPIC, keepEntries, keepUnread);
        }
        work();
        recorder.faultBegins("cut");
        faulty = true;
        work();
        while (!late.isEmpty()) {
            happenLate(0);
        }
        faulty = false;
        recorder.mustWork("cut");
        work();
        alone(this::create);
        alone(this::put);
        alone(this::scan);
        for (int left = log.size(); left >= 0; left--) {
            alone(this::get);
            alone(this::take);
        }
        recorder.work(1, 1, TOPIC, GROUP).was(WorkStep.NOTHING_LEFT, List.of());
        alone(this::scan);
        return recorder.history();
    }

    private void work() {
        for (int i = random.nextInt(200); i > 0; i--) {
            begin();
            while (!steps.isEmpty() && random.nextInt(4) > 0) {
                steps.remove(random.nextInt(steps.size())).run();
            }
            if (!late.isEmpty() && random.nextInt(10) == 0) {
                happenLate(random.nextInt(late.size()));
            }
        }
        alone(() -> {});
    }

    /** The caller has given up, so the answer is dropped. */
    private void happenLate(int index) {
        Runnable _ = late.remove(index).get();
    }

    private void alone(Runnable call) {
        call.run();
        while (!steps.isEmpty()) {
            steps.remove(0).run();
        }
    }

    private void begin() {
        switch (random.nextInt(16)) {
            case 0, 1, 2, 3, 4 -> put();
            case 5, 6 -> get();
            case 7, 8 -> take();
            case 9 -> scan();
            case 10 -> state();
            case 11 -> read();
            case 12 -> create();
            case 13 -> rollOver();
            case 14 -> applyRetention();
            default -> {
                switch (random.nextInt(8)) {
                    case 0 -> change(recorder.delete(1, 1, TOPIC), this::delete);
                    case 1 -> change(recorder.deleteGroup(1, 1, TOPIC, GROUP), this::deleteGroup);
                    default -> {}
                }
            }
        }
    }

    /** Starts a call. Its effect returns the step that records the answer. */
    private void call(Supplier<Runnable> effect, Consumer<String> unknown) {
        if (faulty && random.nextInt(6) == 0) {
            if (random.nextBoolean()) {
                late.add(effect);
            }
            if (random.nextBoolean()) {
                steps.add(() -> unknown.accept("timeout"));
            }
        } else {
            steps.add(() -> steps.add(effect.get()));
        }
    }

    private void change(ChangeCall call, Runnable effect) {
        call(
                () -> {
                    effect.run();
                    return call::done;
                },
                call::unknown);
    }

    private void create() {
        change(recorder.create(1, 1, TOPIC), () -> exists = true);
    }

    private void delete() {
        exists = false;
        incarnation++;
        if (bug != Bug.DELETE_KEEPS_ENTRIES) {
            log.clear();
            sealed.clear();
            end = new Place(1, 0);
        }
        if (bug != Bug.DELETE_KEEPS_CURSOR) {
            cursor = Optional.empty();
        }
        deleteGroup();
    }

    private void deleteGroup() {
        groupExists = false;
        groupIncarnation++;
        if (bug != Bug.GROUP_DELETE_KEEPS_PROGRESS) {
            done.clear();
        }
    }

    private void put() {
        String value = "v" + values++;
        var call = recorder.put(values, 1, TOPIC, value);
        call(
                () -> {
                    if (!exists) {
                        return () -> call.refused("no such topic");
                    }
                    if (strikes(Bug.NEW_INCARNATION_DROPS_APPENDS)) {
                        return call::acked;
                    }
                    Place place = end;
                    log.add(new PlacedValue(place, value));
                    end = new Place(place.segment(), place.offset() + 1);
                    return random.nextBoolean() ? call::acked : () -> call.ackedAt(place);
                },
                call::unknown);
    }

    private boolean strikes(Bug inNewIncarnation) {
        return bug == inNewIncarnation && incarnation > 0 && random.nextInt(4) == 0;
    }

    private void get() {
        var call = recorder.get(1, 1, TOPIC);
        call(
                () -> {
                    if (!exists) {
                        return () -> call.refused("no such topic");
                    }
                    Optional<PlacedValue> next = log.stream().filter(this::isUnread).findFirst();
                    if (next.isEmpty()) {
                        return call::empty;
                    }
                    cursor = Optional.of(next.get().place());
                    return () -> call.delivered(next.get().value());
                },
                call::unknown);
    }

    private boolean isUnread(PlacedValue entry) {
        return cursor.map(last -> last.compareTo(entry.place()) < 0).orElse(true);
    }

    private void take() {
        var call = recorder.work(1, 1, TOPIC, GROUP);
        call(
                () -> {
                    if (!exists) {
                        return () -> {};
                    }
                    groupExists = true;
                    int receipt = groupIncarnation;
                    List<String> taken =
                            log.stream()
                                    .map(PlacedValue::value)
                                    .filter(value -> !done.contains(value))
                                    .limit(2)
                                    .toList();
                    return () -> {
                        call.was(WorkStep.TAKEN, taken);
                        acknowledge(taken, receipt);
                    };
                },
                why -> {});
    }

    /** A receipt from a deleted group changes nothing, but is still answered. */
    private void acknowledge(List<String> taken, int receipt) {
        var call = recorder.work(1, 1, TOPIC, GROUP);
        boolean answered = !faulty || random.nextInt(4) > 0;
        steps.add(
                () -> {
                    if (receipt == groupIncarnation) {
                        done.addAll(taken);
                    }
                    var step = answered ? WorkStep.ACKNOWLEDGED : WorkStep.PERHAPS_ACKNOWLEDGED;
                    steps.add(() -> call.was(step, taken));
                });
    }

    private void scan() {
        var call = recorder.scan(1, 1, TOPIC);
        call(
                () -> {
                    List<PlacedValue> seen = List.copyOf(log);
                    return () -> call.saw(seen);
                },
                why -> {});
    }

    private void state() {
        var call = recorder.state(1, 1, TOPIC);
        call(
                () -> {
                    Map<Long, Long> seen = new HashMap<>(sealed);
                    if (strikes(Bug.NEW_INCARNATION_CHANGES_SEALS)) {
                        seen.replaceAll((segment, count) -> count + 1);
                    }
                    return () -> call.sealed(seen);
                },
                why -> {});
    }

    private void read() {
        var place = new Place(1 + random.nextInt((int) end.segment()), random.nextInt(3));
        var call = recorder.read(1, 1, TOPIC, place);
        call(
                () ->
                        log.stream()
                                .filter(entry -> entry.place().equals(place))
                                .findFirst()
                                .<Runnable>map(entry -> () -> call.found(entry.value()))
                                .orElse(call::nothing),
                call::failed);
    }

    private void rollOver() {
        if (exists) {
            sealed.put(end.segment(), end.offset());
            end = new Place(end.segment() + 1, 0);
        }
    }

    private void applyRetention() {
        if (!hasRetention || log.isEmpty()) {
            return;
        }
        long segment = log.get(0).place().segment() + (bug == Bug.RETENTION_LEAVES_HOLE ? 1 : 0);
        List<PlacedValue> oldest =
                log.stream()
                        .filter(entry -> entry.place().segment() == segment)
                        .limit(bug == Bug.RETENTION_SPLITS_SEGMENT ? 1 : Long.MAX_VALUE)
                        .toList();
        boolean leavesEnough =
                log.size() - oldest.size() >= keepEntries || bug == Bug.RETENTION_KEEPS_TOO_FEW;
        if (segment < end.segment() && leavesEnough && oldest.stream().noneMatch(this::isHeld)) {
            log.removeAll(oldest);
        }
    }

    private boolean isHeld(PlacedValue entry) {
        boolean byCursor = cursor.isPresent() && isUnread(entry);
        boolean byGroup = groupExists && !done.contains(entry.value());
        return keepUnread
                && ((byCursor && bug != Bug.RETENTION_IGNORES_CURSOR)
                        || (byGroup && bug != Bug.RETENTION_IGNORES_GROUP));
    }
}
