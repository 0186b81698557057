package io.walrus.bench.servers;

import io.walrus.bench.Build;
import io.walrus.bench.Samples;
import io.walrus.bench.Spread;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * What the servers found in a row, as Markdown; the node's ratio to the best peer is the median of
 * those within a round.
 */
final class ServerTable {
    private static final String OURS = Build.CURRENT;
    private static final List<String> PEERS = List.of("redis", "nats");

    private static final int CONFLICTS_PER_MILLION_MAX = 10_000;

    private final ServerRow row;
    private final Samples samples = new Samples();

    ServerTable(ServerRow row) {
        this.row = row;
    }

    void add(String server, int round, double[] values) {
        for (int metric = 0; metric < values.length; metric++) {
            samples.add(key(metric), server, round, values[metric]);
        }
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
        for (String name : samples.systems(key(0))) {
            text.append(line(name, metric -> samples.values(key(metric), name).text("%,.0f")));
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
        for (String name : samples.systems(key(0))) {
            if (Build.isBaseline(name)) {
                text.append(line("walrus ÷ " + name, metric -> ratios(name, metric).text("%.2f")));
            }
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

    private String key(int metric) {
        return Samples.name(row.name(), row.metrics().get(metric));
    }

    private boolean hasPeer() {
        return samples.count(key(0), OURS) > 0 && !best(0).isEmpty();
    }

    private String best(int metric) {
        return samples.best(key(metric), PEERS, row.isTime()).orElse("");
    }

    private Spread ratios(String other, int metric) {
        return samples.ratios(key(metric), OURS, other);
    }

    /** Returns true if the node reaches the row's aim, or if there is no peer. */
    boolean reachesAim() {
        if (row.hasConditions()
                && samples.values(key(1), OURS).median() >= CONFLICTS_PER_MILLION_MAX) {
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
