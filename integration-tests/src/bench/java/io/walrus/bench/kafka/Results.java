package io.walrus.bench.kafka;

import io.walrus.bench.Spread;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;

/** The scores of every round, and the table that summarises them. */
final class Results {
    private record Series(KafkaRow row, Brokers.Kind system) {}

    private final List<KafkaRow> rows;
    private final Brokers.Kind reference;
    private final Map<Series, List<Double>> scores = new HashMap<>();

    Results(List<KafkaRow> rows, Brokers.Kind reference) {
        this.reference = reference;
        this.rows = rows;
    }

    void add(KafkaRow row, Brokers.Kind system, double score) {
        scores.computeIfAbsent(new Series(row, system), series -> new ArrayList<>()).add(score);
    }

    boolean reachesAllTargets() {
        return rows.stream().allMatch(row -> !hasTarget(row) || reachesTarget(row));
    }

    /** Returns a Markdown table of medians, each with its minimum and maximum. */
    String table() {
        StringBuilder table =
                new StringBuilder(
                        "| Row | Unit | Walrus | %1$s | Walrus ÷ %1$s | Target |\n|---|---|---:|---:|---:|---|\n"
                                .formatted(reference == Brokers.Kind.KAFKA ? "Kafka" : "Baseline"));
        for (KafkaRow row : rows) {
            String format = row.measure() == KafkaRow.Measure.DISK ? "%.1f" : "%,.0f";
            table.append(
                    String.format(
                            Locale.ROOT,
                            "| `%s` | %s | %s | %s | %s | %s |%n",
                            row.name(),
                            row.measure().unit,
                            cell(format, scores(row, Brokers.Kind.WALRUS)),
                            cell(format, scores(row, reference)),
                            cell("%.2f", ratios(row)),
                            verdict(row)));
        }
        return table.toString();
    }

    private String verdict(KafkaRow row) {
        if (!hasTarget(row) || ratios(row).length == 0) {
            return "";
        }
        return (reachesTarget(row) ? "reached " : "missed ")
                + (row.measure().isRate() ? "≥ " : "≤ ")
                + row.measure().target;
    }

    private boolean hasTarget(KafkaRow row) {
        return reference == Brokers.Kind.KAFKA && !Double.isNaN(row.measure().target);
    }

    private boolean reachesTarget(KafkaRow row) {
        double ratio = Spread.of(ratios(row)).median();
        return row.measure().isRate()
                ? ratio >= row.measure().target
                : ratio <= row.measure().target;
    }

    /** Each ratio compares two runs of the same round. */
    private double[] ratios(KafkaRow row) {
        double[] walrus = scores(row, Brokers.Kind.WALRUS);
        double[] other = scores(row, reference);
        return IntStream.range(0, Math.min(walrus.length, other.length))
                .mapToDouble(round -> walrus[round] / other[round])
                .toArray();
    }

    private double[] scores(KafkaRow row, Brokers.Kind system) {
        return scores.getOrDefault(new Series(row, system), List.of()).stream()
                .mapToDouble(Double::doubleValue)
                .toArray();
    }

    private static String cell(String format, double[] values) {
        Spread spread = Spread.of(values);
        return values.length == 0
                ? ""
                : String.format(
                        Locale.ROOT,
                        format + " (" + format + "–" + format + ")",
                        spread.median(),
                        spread.min(),
                        spread.max());
    }
}
