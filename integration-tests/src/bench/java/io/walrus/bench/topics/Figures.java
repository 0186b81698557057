package io.walrus.bench.topics;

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
    record Run(String server, int topics) {}

    private record Cell(Run run, Row row) {}

    private final Map<Cell, List<Double>> values = new HashMap<>();
    private final Map<Cell, List<String>> failures = new HashMap<>();

    void add(Run run, Row row, double value) {
        values.computeIfAbsent(new Cell(run, row), cell -> new ArrayList<>()).add(value);
    }

    /** Records a round that has no value, with the text that the table shows instead. */
    void addFailure(Run run, Row row, String text) {
        failures.computeIfAbsent(new Cell(run, row), cell -> new ArrayList<>()).add(text);
    }

    /** Returns a Markdown table of medians, each with its minimum and maximum. */
    String table(String server, List<Integer> topicCounts) {
        List<Run> runs = topicCounts.stream().map(topics -> new Run(server, topics)).toList();
        StringBuilder table = new StringBuilder("### " + server + "\n\n");
        table.append(line("Topics", runs, run -> String.format(Locale.ROOT, "%,d", run.topics())));
        table.append("|---|").append("---:|".repeat(runs.size())).append('\n');
        for (Row row : Row.values()) {
            table.append(line(row.title, runs, run -> text(new Cell(run, row))));
        }
        table.append(
                line("failover ÷ that of one topic", runs, run -> ratio(run, Row.FAILOVER, 1)));
        table.append(
                line("restart ÷ that of an empty node", runs, run -> ratio(run, Row.RESTART, 0)));
        return table.toString();
    }

    private static String line(String title, List<Run> runs, Function<Run, String> text) {
        return runs.stream()
                .map(text)
                .collect(Collectors.joining(" | ", "| " + title + " | ", " |\n"));
    }

    private String text(Cell cell) {
        List<String> parts = new ArrayList<>();
        if (values.containsKey(cell)) {
            Spread spread = spread(cell);
            String format = cell.row().format;
            parts.add(
                    String.format(
                            Locale.ROOT,
                            format + " (" + format + "–" + format + ")",
                            spread.median(),
                            spread.min(),
                            spread.max()));
        }
        parts.addAll(failures.getOrDefault(cell, List.of()));
        return String.join("; ", parts);
    }

    /** The ratio is left out if a round failed, because the remaining rounds would flatter it. */
    private String ratio(Run run, Row row, int referenceTopics) {
        Cell cell = new Cell(run, row);
        Cell reference = new Cell(new Run(run.server(), referenceTopics), row);
        double ratio = spread(cell).median() / spread(reference).median();
        return Double.isNaN(ratio) || failures.containsKey(cell) || failures.containsKey(reference)
                ? ""
                : String.format(Locale.ROOT, "%.2f", ratio);
    }

    private Spread spread(Cell cell) {
        return Spread.of(
                values.getOrDefault(cell, List.of()).stream()
                        .mapToDouble(Double::doubleValue)
                        .toArray());
    }
}
