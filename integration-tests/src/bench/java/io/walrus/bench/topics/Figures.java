package io.walrus.bench.topics;

import io.walrus.bench.Samples;
import io.walrus.bench.Spread;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The figures of every round, and the tables that summarise them. */
final class Figures {
    enum Row {
        CREATE("create all, and write to each once, s", "%.2f"),
        IDLE_CPU("idle CPU per node, cores", "%.3f"),
        IDLE_CPU_MAX("idle CPU of the busiest node, cores", "%.3f"),
        THREADS("threads per idle node", "%.0f"),
        MEMORY("resident memory per idle node, MiB", "%.0f"),
        FAILOVER("node killed, until every topic accepts a write, s", "%.2f"),
        READ("then one read from each topic, s", "%.2f"),
        RESUMED("node killed, until every topic is written and read, s", "%.2f"),
        RESTART("that node's restart, s", "%.2f"),
        REPAIR("then until all replicas are complete, s", "%.2f");

        final String title;
        final String format;

        Row(String title, String format) {
            this.title = title;
            this.format = format;
        }
    }

    /** One system with one number of topics. */
    record Run(String server, int topics) {
        String label() {
            return server + "-" + topics;
        }
    }

    private record Cell(Run run, Row row) {}

    /** The longest failover that Walrus may take, as a multiple of that with one topic. */
    private static final double FAILOVER_RATIO_MAX = 2;

    private final Samples samples = new Samples();
    private final Map<Cell, List<String>> failures = new HashMap<>();

    void add(Run run, Row row, double value) {
        samples.add(row.name(), run.label(), value);
    }

    /** Records a round that has no value, with the text that the table shows instead. */
    void addFailure(Run run, Row row, String text) {
        failures.computeIfAbsent(new Cell(run, row), cell -> new ArrayList<>()).add(text);
    }

    /** Returns a Markdown table of medians, each with its minimum and maximum. */
    String table(String server, List<Integer> topicCounts) {
        List<Run> runs = topicCounts.stream().map(topics -> new Run(server, topics)).toList();
        return render(server, runs, this::text)
                + line(
                        "failover ÷ that of one topic",
                        runs,
                        run -> failoverRatios(run).text("%.2f"))
                + line(
                        "written and read ÷ that of one topic",
                        runs,
                        run -> ratios(Row.RESUMED, run, new Run(server, 1)).text("%.2f"))
                + line(
                        "restart ÷ that of an empty node",
                        runs,
                        run -> ratios(Row.RESTART, run, new Run(server, 0)).text("%.2f"));
    }

    /** Returns a table of Walrus's figures divided by those of another system. */
    String comparison(String other, List<Integer> topicCounts) {
        return render(
                "walrus ÷ " + other,
                topicCounts.stream().map(topics -> new Run("walrus", topics)).toList(),
                cell ->
                        ratios(cell.row(), cell.run(), new Run(other, cell.run().topics()))
                                .text("%.2f"));
    }

    boolean reachesTarget(List<Integer> topicCounts) {
        return topicCounts.stream()
                .filter(topics -> topics > 1)
                .allMatch(
                        topics ->
                                failoverRatios(new Run("walrus", topics)).median()
                                        <= FAILOVER_RATIO_MAX);
    }

    private Spread failoverRatios(Run run) {
        return ratios(Row.FAILOVER, run, new Run(run.server(), 1));
    }

    private String render(String title, List<Run> runs, Function<Cell, String> text) {
        StringBuilder table = new StringBuilder("### " + title + "\n\n");
        table.append(line("Topics", runs, run -> String.format(Locale.ROOT, "%,d", run.topics())));
        table.append("|---|").append("---:|".repeat(runs.size())).append('\n');
        for (Row row : Row.values()) {
            if (runs.stream().anyMatch(run -> !text(new Cell(run, row)).isEmpty())) {
                table.append(line(row.title, runs, run -> text.apply(new Cell(run, row))));
            }
        }
        return table.toString();
    }

    private static String line(String title, List<Run> runs, Function<Run, String> text) {
        return runs.stream()
                .map(text)
                .collect(Collectors.joining(" | ", "| " + title + " | ", " |\n"));
    }

    private String text(Cell cell) {
        List<String> parts = new ArrayList<>();
        Spread values = samples.values(cell.row().name(), cell.run().label());
        if (!Double.isNaN(values.median())) {
            parts.add(values.text(cell.row().format));
        }
        parts.addAll(failures.getOrDefault(cell, List.of()));
        return String.join("; ", parts);
    }

    /** The ratio is left out if a round failed, because the remaining rounds would flatter it. */
    private Spread ratios(Row row, Run run, Run reference) {
        boolean hasFailed =
                failures.keySet().stream()
                        .anyMatch(
                                cell ->
                                        cell.row().compareTo(row) <= 0
                                                && (cell.run().equals(run)
                                                        || cell.run().equals(reference)));
        return hasFailed
                ? Spread.of(List.of())
                : samples.ratios(row.name(), run.label(), reference.label());
    }
}
