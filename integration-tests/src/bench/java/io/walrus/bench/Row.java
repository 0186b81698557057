package io.walrus.bench;

import io.walrus.bench.child.Findings;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One question that the benchmark answers, and who takes part.
 *
 * @param metric the finding that the table is about
 * @param unit how the metric reads
 * @param reference the label that the others are divided by, or empty
 * @param extras further findings that the table shows, as medians
 */
record Row(
        String name,
        String title,
        String metric,
        String unit,
        String reference,
        List<String> extras,
        List<Target> targets,
        List<Participant> participants,
        Script script) {

    /** How one participant is measured once. */
    @FunctionalInterface
    interface Script {
        Findings run(RunDirectory runDirectory, Participant participant)
                throws ChildProcessException;
    }

    List<String> labels() {
        return participants.stream().map(Participant::label).toList();
    }

    /** Returns the row with only these participants, and optionally their reference. */
    Row only(List<String> wanted, boolean keepsReference) {
        boolean anyone = participants.stream().anyMatch(one -> wanted.contains(one.label()));
        List<Participant> left =
                participants.stream()
                        .filter(
                                one ->
                                        wanted.contains(one.label())
                                                || (keepsReference
                                                        && anyone
                                                        && one.label().equals(reference)))
                        .toList();
        return new Row(name, title, metric, unit, reference, extras, targets, left, script);
    }

    /** Adds other builds, which do the same work as the participant {@code walrus}. */
    Row withBaselines(List<Build> builds) {
        List<Participant> all = new ArrayList<>(participants);
        for (Participant one : participants) {
            if (one.label().equals(Build.CURRENT)) {
                for (Build build : builds) {
                    all.add(new Participant(build.name(), one.task().with("jar", build.jar())));
                }
            }
        }
        return new Row(name, title, metric, unit, reference, extras, targets, all, script);
    }

    /** Which targets our participants missed, as sentences; empty when all were reached. */
    List<String> missed(Scores scores) {
        List<String> missed = new ArrayList<>();
        for (Participant participant : participants) {
            verdict(participant, scores)
                    .filter(text -> text.contains("missed"))
                    .ifPresent(missed::add);
        }
        return missed;
    }

    /** What the targets say about one of ours; empty for others and for rows without targets. */
    Optional<String> verdict(Participant participant, Scores scores) {
        if (!participant.ours() || targets.isEmpty() || !scores.has(participant.label())) {
            return Optional.empty();
        }
        List<String> parts = new ArrayList<>();
        for (Target target : targets) {
            parts.add(verdict(target, participant.label(), scores));
        }
        return Optional.of(String.join("; ", parts));
    }

    private String verdict(Target target, String label, Scores scores) {
        if (target instanceof Target.RatioAtLeast ratio) {
            if (!scores.has(reference)) {
                return "no reference";
            }
            double median = scores.ratios(label, reference, metric).median();
            return word(median >= ratio.times()) + " ≥ " + Table.number(ratio.times()) + "×";
        }
        if (target instanceof Target.RatioAtMost ratio) {
            if (!scores.has(reference)) {
                return "no reference";
            }
            double median = scores.ratios(label, reference, metric).median();
            return word(median <= ratio.times()) + " ≤ " + Table.number(ratio.times()) + "×";
        }
        if (target instanceof Target.RatioToAtLeast ratio) {
            if (!scores.has(ratio.label())) {
                return "no " + ratio.label();
            }
            Spread ratios = scores.ratios(label, ratio.label(), metric);
            return "%s ≥ %s× %s with %s"
                    .formatted(
                            word(ratios.median() >= ratio.times()),
                            Table.number(ratio.times()),
                            ratio.label(),
                            ratios.text("%.2f"));
        }
        if (target instanceof Target.AtLeast least) {
            double median = scores.spread(label, least.metric()).median();
            return word(median >= least.value()) + " ≥ " + Table.number(least.value());
        }
        Target.AtMost most = (Target.AtMost) target;
        double median = scores.spread(label, most.metric()).median();
        return most.metric()
                + " "
                + word(median <= most.value())
                + " ≤ "
                + Table.number(most.value());
    }

    private static String word(boolean reached) {
        return reached ? "reached" : "missed";
    }
}
