package io.walrus.bench.servers;

import io.walrus.bench.Build;
import io.walrus.bench.Spread;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * What the servers found in a row, as Markdown; the node's ratio to the best peer is the median of
 * those within a round.
 */
final class ServerTable {
    static final String OURS = "walrus";

    private static final int CONFLICTS_PER_MILLION_MAX = 10_000;

    private final ServerRow row;
    private final Map<String, List<double[]>> found;

    ServerTable(ServerRow row, Map<String, List<double[]>> found) {
        this.row = row;
        this.found = found;
    }

    String text(String memory) {
        StringBuilder text =
                new StringBuilder(
                        "### "
                                + row.name()
                                + ": "
                                + row.title()
                                + "; "
                                + memory
                                + "\n\n| median (min–max) |");
        row.metrics().forEach(metric -> text.append(' ').append(metric).append(" |"));
        text.append("\n|---|").append("---:|".repeat(row.metrics().size()));
        for (String name : found.keySet()) {
            text.append(line(name, metric -> Spread.of(scores(name, metric)).text("%,.0f")));
        }
        if (hasPeer()) {
            text.append(
                    line(
                            "walrus ÷ best peer",
                            metric ->
                                    ratios(best(metric), metric).text("%.2f")
                                            + " "
                                            + best(metric)));
        }
        if (found.containsKey(OURS) && found.containsKey(Build.BASELINE)) {
            text.append(
                    line(
                            "walrus ÷ baseline",
                            metric -> ratios(Build.BASELINE, metric).text("%.2f")));
        }
        return text.append('\n').toString();
    }

    private interface Cell {
        String of(int metric);
    }

    private String line(String name, Cell cell) {
        return IntStream.range(0, row.metrics().size())
                .mapToObj(cell::of)
                .collect(Collectors.joining(" | ", "\n| " + name + " | ", " |"));
    }

    private List<Double> scores(String name, int metric) {
        return found.get(name).stream().map(values -> values[metric]).toList();
    }

    private double median(String name, int metric) {
        return Spread.of(scores(name, metric)).median();
    }

    private boolean hasPeer() {
        return found.containsKey(OURS) && !best(0).isEmpty();
    }

    /** The peer with the best median. */
    private String best(int metric) {
        String best = "";
        for (String name : found.keySet()) {
            if (!name.equals(OURS)
                    && !name.equals(Build.BASELINE)
                    && (best.isEmpty() || isBetter(median(name, metric), median(best, metric)))) {
                best = name;
            }
        }
        return best;
    }

    private boolean isBetter(double one, double other) {
        return !Double.isNaN(one) && (Double.isNaN(other) || one < other == row.isTime());
    }

    private Spread ratios(String other, int metric) {
        return Spread.ofRatios(scores(OURS, metric), scores(other, metric));
    }

    /** Returns true if the node reaches the row's aim, or if there is no peer. */
    boolean reachesAim() {
        if (row.hasConditions()
                && found.containsKey(OURS)
                && median(OURS, 1) >= CONFLICTS_PER_MILLION_MAX) {
            return false;
        }
        if (!hasPeer()) {
            return true;
        }
        return row.aimed().stream()
                .mapToDouble(metric -> ratios(best(metric), metric).median())
                .allMatch(ratio -> row.isTime() ? ratio <= row.aim() : ratio >= row.aim());
    }

    static String values(double[] values) {
        return Arrays.stream(values)
                .mapToObj(value -> String.format(Locale.ROOT, "%,.0f", value))
                .collect(Collectors.joining(" / "));
    }
}
