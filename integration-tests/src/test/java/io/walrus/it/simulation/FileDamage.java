package io.walrus.it.simulation;

import io.walrus.it.history.Exemption;
import io.walrus.wal.format.FileHeader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Damages the files of one machine's log. */
final class FileDamage {

    /** A few frames or journal records. */
    private static final int NEWEST_BYTES = 200;

    private final Machine machine;
    private final Timeline time;
    private final Set<Path> flipped = new HashSet<>();

    FileDamage(Machine machine, Timeline time) {
        this.machine = machine;
        this.time = time;
    }

    static boolean isStream(Path file) {
        return file.startsWith(Machine.LOG.resolve("streams"));
    }

    /** A closed log knows the lengths of its files, so it notices any number of changes. */
    void damageClosedStreams() {
        for (int left = time.between(1, 4); left > 0; left--) {
            Set<Path> before = Set.copyOf(flipped);
            flipped.clear();
            damage(FileDamage::isStream, time.chance(0.2));
            flipped.addAll(before);
        }
    }

    /** Changes or truncates one file, often near its end. */
    void damage(Predicate<Path> which, boolean truncates) {
        SortedMap<Path, byte[]> files = machine.disk().files(which);
        files.values().removeIf(bytes -> endOfChange(new byte[0], bytes) == 0);
        if (files.isEmpty()) {
            return;
        }
        // The newest files hold the open segments.
        List<Path> paths = List.copyOf(files.keySet());
        Path file =
                time.oneOf(
                        time.chance(0.5)
                                ? paths
                                : paths.subList(Math.max(0, paths.size() - 6), paths.size()));
        int used = endOfChange(new byte[0], Objects.requireNonNull(files.get(file)));
        int from = time.chance(0.5) ? 0 : Math.max(0, used - NEWEST_BYTES);
        int position = time.between(from, used - 1);
        if (truncates) {
            machine.note("FAULT: %s is truncated at byte %d".formatted(file, position));
            machine.disk().truncate(file, position);
        } else {
            flipBit(file, position);
        }
    }

    /**
     * Flips a bit in the newest bytes of files that have changed since an earlier state: in one
     * file, in all of one kind, or in every file that has entries. A write may be in several files,
     * such as the journal and a topic's, and is lost only if all of them are damaged.
     */
    void damageChangesSince(SortedMap<Path, byte[]> earlier) {
        SortedMap<Path, Integer> ends = new TreeMap<>();
        Map<String, List<Path>> byKind = new TreeMap<>();
        machine.disk()
                .files()
                .forEach(
                        (file, bytes) -> {
                            int end = endOfChange(earlier.getOrDefault(file, new byte[0]), bytes);
                            if (end > 0) {
                                ends.put(file, end);
                                byKind.computeIfAbsent(kindOf(file), kind -> new ArrayList<>())
                                        .add(file);
                            }
                        });
        if (ends.isEmpty()) {
            return;
        }
        List<Path> ofKind = time.oneOf(List.copyOf(byKind.values()));
        List<Path> withEntries =
                ends.entrySet().stream()
                        .filter(end -> end.getValue() > FileHeader.BYTES)
                        .map(Map.Entry::getKey)
                        .filter(file -> !Machine.LOG.equals(file.getParent()))
                        .toList();
        int bytes = time.oneOf(List.of(1, 16, 16, NEWEST_BYTES));
        for (Path file :
                time.oneOf(
                        List.of(List.of(time.oneOf(ofKind)), ofKind, withEntries, withEntries))) {
            int end = Objects.requireNonNull(ends.get(file));
            flipBit(file, time.between(Math.max(0, end - bytes), end - 1));
        }
    }

    /** Such as {@code journal}, {@code streams} or {@code catalog.log}. */
    private static String kindOf(Path file) {
        return Machine.LOG.relativize(file).getName(0).toString();
    }

    /**
     * A second change, or a byte that becomes zero, could look like a sector that was not written.
     */
    private void flipBit(Path file, int position) {
        int bit = time.between(0, 7);
        byte before =
                Objects.requireNonNull(machine.disk().files(file::equals).get(file))[position];
        if (!Exemption.ERASED_TAIL.appliesIf(before == (byte) (1 << bit) || !flipped.add(file))) {
            machine.note("FAULT: %s is changed at byte %d".formatted(file, position));
            machine.disk().flipBit(file, 8L * position + bit);
        }
    }

    /** Returns the position after the last byte that differs, and is not zero. */
    private static int endOfChange(byte[] earlier, byte[] now) {
        int end = now.length;
        while (end > 0
                && (now[end - 1] == 0
                        || (end <= earlier.length && now[end - 1] == earlier[end - 1]))) {
            end--;
        }
        return end;
    }
}
