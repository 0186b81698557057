package io.walrus.bench.kafka;

import io.walrus.bench.Build;
import io.walrus.bench.Samples;
import io.walrus.bench.Spread;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The scores of every round, and the table that summarises them. */
final class Results {
    /** The share of a limited link from which it counts as full. */
    private static final double FULL_LINK = 0.9;

    private static final String LINK_SHARE = "link share";

    private record Line(KafkaRow row, String memory) {}

    private final List<KafkaRow> rows;
    private final List<Brokers.Kind> others;
    private final Map<Line, Samples> scores = new LinkedHashMap<>();

    Results(List<KafkaRow> rows, List<Brokers.Kind> systems) {
        this.rows = rows;
        this.others = systems.stream().filter(system -> system != Brokers.Kind.WALRUS).toList();
    }

    void add(KafkaRow row, String memory, Brokers.Kind system, double score) {
        samples(new Line(row, memory)).add(row.name(), system.label(), score);
    }

    /** Records the share of the limited link that Walrus used in a round. */
    void addLinkShare(KafkaRow row, String memory, double share) {
        samples(new Line(row, memory))
                .add(Samples.name(row.name(), LINK_SHARE), Build.CURRENT, share);
    }

    boolean reachesAllTargets() {
        return lines().stream()
                .allMatch(line -> !hasTarget(line) || reachesTarget(line) || fillsLink(line));
    }

    /** Returns a Markdown table of medians, each with its minimum and maximum. */
    String table() {
        StringBuilder table = new StringBuilder("| Row | Memory | Unit | walrus |");
        others.forEach(other -> table.append(" %1$s | walrus ÷ %1$s |".formatted(other.label())));
        table.append(" Target |\n|---|---|---|")
                .append("---:|".repeat(1 + 2 * others.size()))
                .append("---|\n");
        for (Line line : lines()) {
            KafkaRow row = line.row();
            String format = row.measure().numberFormat();
            List<String> cells =
                    new ArrayList<>(
                            List.of("`" + row.name() + "`", line.memory(), row.measure().unit));
            cells.add(samples(line).values(row.name(), Build.CURRENT).text(format));
            for (Brokers.Kind other : others) {
                cells.add(samples(line).values(row.name(), other.label()).text(format));
                cells.add(ratios(line, other).text("%.2f"));
            }
            cells.add(verdict(line));
            table.append("| ").append(String.join(" | ", cells)).append(" |\n");
        }
        return table.toString();
    }

    private List<Line> lines() {
        return scores.keySet().stream()
                .filter(line -> rows.contains(line.row()))
                .sorted(Comparator.comparingInt(line -> rows.indexOf(line.row())))
                .toList();
    }

    private String verdict(Line line) {
        if (!hasTarget(line)) {
            return "";
        }
        if (!reachesTarget(line) && fillsLink(line)) {
            return "reached the link's limit";
        }
        return (reachesTarget(line) ? "reached " : "missed ")
                + (line.row().measure().isRate() ? "≥ " : "≤ ")
                + line.row().target();
    }

    private boolean hasTarget(Line line) {
        return !Double.isNaN(line.row().target())
                && !Double.isNaN(ratios(line, Brokers.Kind.KAFKA).median());
    }

    private boolean reachesTarget(Line line) {
        double ratio = ratios(line, Brokers.Kind.KAFKA).median();
        KafkaRow row = line.row();
        return row.measure().isRate() ? ratio >= row.target() : ratio <= row.target();
    }

    /** Filling the link with many more bytes than Kafka needs does not count. */
    private boolean fillsLink(Line line) {
        String shares = Samples.name(line.row().name(), LINK_SHARE);
        return samples(line).values(shares, Build.CURRENT).median() >= FULL_LINK
                && ratios(line, Brokers.Kind.KAFKA).median() >= FULL_LINK;
    }

    private Spread ratios(Line line, Brokers.Kind other) {
        return samples(line).ratios(line.row().name(), Build.CURRENT, other.label());
    }

    private Samples samples(Line line) {
        return scores.computeIfAbsent(line, key -> new Samples());
    }
}
