package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.it.simulation.CommandLineBridge.Result;
import io.walrus.it.simulation.Operator.Situation;
import io.walrus.it.simulation.PartitionModel.Rules;
import io.walrus.it.simulation.PartitionModel.Slot;
import io.walrus.node.task.ClusterClock;
import io.walrus.protocol.Retention;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The commands that change settings. A change must not remove more than its preview announced. */
final class OperatorSettings {

    private static final int EFFECT_MILLIS = 2_000;

    /** The number of entries in the sentence about a topic, or in the cluster's table. */
    private static final Pattern ANNOUNCED =
            Pattern.compile("(?m)(?:segments? with (?:at most )?|^" + TOPIC + " +\\d+ +)(\\d+)");

    /** The options of a retention rule, and what they make of the current rule. */
    private record Keep(String options, UnaryOperator<Retention> rule) {}

    private static final Keep UNREAD =
            new Keep("--keep-unread", old -> new Retention(0, 0, 0, true));

    private static final List<Keep> KEEPS =
            List.of(
                    new Keep("--keep-everything", old -> Retention.EVERYTHING),
                    new Keep("--keep-age 30s", old -> new Retention(30_000, 0, 0, old.unread())),
                    new Keep("--keep-entries 20", old -> new Retention(0, 0, 20, old.unread())),
                    new Keep("--keep-bytes 1000", old -> new Retention(0, 1_000, 0, old.unread())),
                    new Keep("--keep-entries 8 --keep-unread", old -> new Retention(0, 0, 8, true)),
                    UNREAD,
                    UNREAD,
                    new Keep(
                            "--no-keep-unread",
                            old ->
                                    new Retention(
                                            old.ageMillis(), old.bytes(), old.entries(), false)));

    private final Operator operator;
    private final SettingsModel model;

    OperatorSettings(Operator operator) {
        this.operator = operator;
        this.model = operator.settings;
    }

    void changeAny() {
        operator.<Runnable>oneOf(
                        List.of(
                                this::changeRetention,
                                this::changeRetention,
                                () -> keepInCluster(operator.oneOf(KEEPS)),
                                this::toggleCompaction,
                                this::tune))
                .run();
    }

    /**
     * Takes a compacted topic through each rule that would remove entries from any other topic, and
     * then ends compaction. Random changes rarely do that while entries are left.
     */
    void leaveCompaction() {
        if (!model.rules().compacts()) {
            toggleCompaction();
        }
        keepInCluster(new Keep("--keep-entries 1", old -> new Retention(0, 0, 1, old.unread())));
        followCluster();
        keep(UNREAD);
        toggleCompaction();
    }

    private void changeRetention() {
        if (operator.chance(0.3)) {
            followCluster();
        } else {
            keep(operator.oneOf(KEEPS));
        }
    }

    private void followCluster() {
        operator.reachIf(
                model.rules().compacts()
                        && SettingsModel.hasLimit(model.clusterRule)
                        && !entries().isEmpty(),
                Situation.COMPACTED_UNDER_CLUSTER_LIMIT);
        change("topic retention " + TOPIC + " --as-cluster", model::followCluster);
    }

    private void keep(Keep keep) {
        Retention rule = keep.rule().apply(model.rules().retention());
        change(
                "topic retention " + TOPIC + " " + keep.options(),
                () -> model.ownRule = Optional.of(rule));
    }

    private void keepInCluster(Keep keep) {
        change(
                "cluster retention " + keep.options(),
                () -> model.clusterRule = keep.rule().apply(model.clusterRule));
    }

    void toggleCompaction() {
        if (model.rules().compacts()) {
            operator.reachIf(
                    model.rules().retention().unread() && !entries().isEmpty(),
                    Situation.COMPACTION_ENDED_WITH_KEEP_UNREAD);
            configure("--no-compact", model::stopCompacting);
        } else {
            configure("--compact --min-dirty-ratio 0", model::startCompacting);
        }
    }

    private void tune() {
        operator.<Runnable>oneOf(
                        List.of(
                                () ->
                                        configure(
                                                "--tombstone-retention 0",
                                                () -> model.tombstoneMillis = 0),
                                () ->
                                        configure(
                                                "--tombstone-retention unlimited",
                                                () -> model.tombstoneMillis = Long.MAX_VALUE),
                                () ->
                                        configure(
                                                "--min-compaction-lag 8s --max-compaction-lag unlimited",
                                                () -> model.lagMillisMin = 8_000),
                                () ->
                                        configure(
                                                "--min-compaction-lag 0 --max-compaction-lag 2s",
                                                () -> model.lagMillisMin = 0),
                                () ->
                                        configure(
                                                operator.oneOf(
                                                        List.of(
                                                                "--segment-age 2s",
                                                                "--segment-age unlimited",
                                                                "--compress",
                                                                "--no-compress")),
                                                () -> {}),
                                () ->
                                        operator.run(
                                                "topic reads",
                                                TOPIC,
                                                operator.oneOf(
                                                        List.of("at-most-once", "at-least-once")))))
                .run();
    }

    /** Once every reader has caught up, no marker or hole may hold retention back. */
    void expireEverything() {
        change(
                "topic retention " + TOPIC + " --keep-age 1s --keep-unread",
                () -> model.ownRule = Optional.of(new Retention(1_000, 0, 0, true)));
        for (int round = 0; round < 10 && !entries().isEmpty(); round++) {
            operator.time.runFor(EFFECT_MILLIS);
            operator.compare();
        }
        assertThat(entries()).as("the expired entries that every reader has passed").isEmpty();
    }

    private void configure(String options, Runnable expected) {
        change("topic config " + TOPIC + " " + options, expected);
    }

    private void change(String command, Runnable expected) {
        Result preview = operator.run(command, "--dry-run");

        preview.out().lines().forEach(line -> operator.note("    " + line));
        long previewMillis = operator.time.wallMillis();
        long endMillis = previewMillis + EFFECT_MILLIS + 1_000;
        List<Slot> safe = safeUntil(endMillis);
        operator.run(command, "--yes");
        operator.awaitChange();
        expected.run();
        Rules rules = model.rules();
        List<Slot> compactable =
                entries((partition, slot) -> partition.mayBeCompacted(slot, rules, endMillis));
        operator.compare();
        operator.time.runFor(EFFECT_MILLIS);
        operator.compare();

        List<Slot> removed = new ArrayList<>(safe);
        removed.removeAll(entries());

        if (!removed.isEmpty()) {
            assertThat(preview.err())
                    .as("the preview of a change that removed %s", removed)
                    .contains("warning:");
        }
        if (preview.out().contains("would compact")) {
            removed.removeAll(compactable);
        }
        if (!reachesAgeLimit(previewMillis, endMillis)) {
            assertThat(removed)
                    .as("the removed entries, after the preview '%s'", preview.out())
                    .hasSizeLessThanOrEqualTo(announcedIn(preview));
            operator.reachIf(!removed.isEmpty(), Situation.PREVIEWED_REMOVAL);
        }
    }

    /** The entries that the current settings keep until then. */
    private List<Slot> safeUntil(long millis) {
        Rules rules = model.rules();
        return entries(
                (partition, slot) ->
                        !partition.mayExpire(slot, rules, millis)
                                && !partition.mayBeCompacted(slot, rules, millis));
    }

    /** A preview covers only what is removed at once. */
    private boolean reachesAgeLimit(long fromMillis, long endMillis) {
        long age = model.rules().retention().ageMillis();
        long earliest = fromMillis - ClusterClock.TOLERANCE_MILLIS;
        return age > 0
                && operator.partitions.stream()
                        .flatMap(one -> one.slots.stream())
                        .anyMatch(
                                slot ->
                                        slot.millis + age >= earliest
                                                && slot.millis + age <= endMillis);
    }

    private static int announcedIn(Result preview) {
        Matcher count = ANNOUNCED.matcher(preview.out());
        return count.find() ? Integer.parseInt(count.group(1)) : 0;
    }

    private List<Slot> entries(BiPredicate<PartitionModel, Slot> filter) {
        return operator.partitions.stream()
                .flatMap(one -> one.readable(0).stream().filter(slot -> filter.test(one, slot)))
                .toList();
    }

    private List<Slot> entries() {
        return entries((partition, slot) -> true);
    }
}
