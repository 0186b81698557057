package io.walrus.bench.servers;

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

    private final ServerRow row;
    private final Map<String, List<double[]>> found;

    ServerTable(ServerRow row, Map<String, List<double[]>> found) {
        this.row = row;
        this.found = found;
    }

    String text() {
        StringBuilder text =
                new StringBuilder(
                        "### " + row.name() + ": " + row.title() + "\n\n| median (min–max) |");
        row.metrics().forEach(metric -> text.append(' ').append(metric).append(" |"));
        text.append("\n|---|").append("---:|".repeat(row.metrics().size()));
        found.forEach(
                (name, rounds) ->
                        text.append(
                                line(
                                        name,
                                        metric ->
                                                spread(
                                                        rounds.stream()
                                                                .mapToDouble(
                                                                        values -> values[metric])
                                                                .toArray(),
                                                        "%,.0f"))));
        if (found.size() > 1 && found.containsKey(OURS)) {
            text.append(
                    line(
                            "walrus ÷ best peer",
                            metric -> spread(ratios(metric), "%.2f") + " " + best(metric)));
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

    private static String spread(double[] numbers, String format) {
        double[] sorted = numbers.clone();
        Arrays.sort(sorted);
        if (Double.isNaN(sorted[sorted.length - 1])) {
            return "failed";
        }
        return String.format(
                Locale.ROOT,
                format + " (" + format + "–" + format + ")",
                median(numbers),
                sorted[0],
                sorted[sorted.length - 1]);
    }

    private static double median(double[] numbers) {
        double[] sorted = numbers.clone();
        Arrays.sort(sorted);
        int middle = sorted.length / 2;
        return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
    }

    private double median(String name, int metric) {
        return median(found.get(name).stream().mapToDouble(values -> values[metric]).toArray());
    }

    /** The peer with the best median. */
    private String best(int metric) {
        String best = "";
        for (String name : found.keySet()) {
            if (!name.equals(OURS)
                    && (best.isEmpty() || isBetter(median(name, metric), median(best, metric)))) {
                best = name;
            }
        }
        return best;
    }

    private boolean isBetter(double one, double other) {
        return !Double.isNaN(one) && (Double.isNaN(other) || one < other == row.isTime());
    }

    private double[] ratios(int metric) {
        List<double[]> ours = found.get(OURS);
        List<double[]> theirs = found.get(best(metric));
        return IntStream.range(0, Math.min(ours.size(), theirs.size()))
                .mapToDouble(round -> ours.get(round)[metric] / theirs.get(round)[metric])
                .toArray();
    }

    /** Returns true if the node reaches the row's aim, or if there is no peer. */
    boolean reachesAim() {
        if (found.size() < 2 || !found.containsKey(OURS)) {
            return true;
        }
        return row.aimed().stream()
                .mapToDouble(metric -> median(ratios(metric)))
                .allMatch(ratio -> row.isTime() ? ratio <= row.aim() : ratio >= row.aim());
    }

    static String values(double[] values) {
        return Arrays.stream(values)
                .mapToObj(value -> String.format(Locale.ROOT, "%,.0f", value))
                .collect(Collectors.joining(" / "));
    }
}
