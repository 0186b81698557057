package io.walrus.bench.sick;

import io.walrus.bench.Samples;
import io.walrus.bench.Spread;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.DoubleFunction;

/** The seconds until normal service for each fault and load, and the drains for each overload. */
final class RecoveryTable {
    private static final String SATURATION = "Saturation, %";
    private static final String DRAINED = "Nodes drained";

    private final SickOptions options;
    private final Samples samples = new Samples();
    private final Set<String> columns = new LinkedHashSet<>();

    RecoveryTable(SickOptions options) {
        this.options = options;
    }

    void add(Trial.Plan plan, String load, double seconds) {
        columns.add(load);
        samples.add(plan.row(), load, plan.round(), seconds);
    }

    void addOverload(Trial trial) {
        samples.add(
                trial.plan.row(),
                SATURATION,
                trial.plan.round(),
                (double) trial.saturationPercent());
        samples.add(trial.plan.row(), DRAINED, trial.plan.round(), trial.drainedNodes().size());
    }

    String text() {
        String faults =
                table(Fault.class, List.of("Fault", "At the metadata"), columns, this::format);
        String overloads =
                table(
                        Overload.class,
                        List.of("Healthy but busy"),
                        List.of(SATURATION, DRAINED),
                        value -> Long.toString(Math.round(value)));
        return (faults + "\n" + overloads).strip() + "\n";
    }

    private String table(
            Class<? extends Condition> kind,
            List<String> headings,
            Collection<String> values,
            DoubleFunction<String> format) {
        List<String> rows =
                options.plans().stream()
                        .filter(plan -> kind.isInstance(plan.condition()))
                        .map(Trial.Plan::row)
                        .distinct()
                        .toList();
        var text =
                new StringBuilder(
                        "| "
                                + String.join(" | ", headings)
                                + " | "
                                + String.join(" | ", values)
                                + " |\n|");
        text.append("---|".repeat(headings.size()))
                .append("---:|".repeat(values.size()))
                .append('\n');
        for (String row : rows) {
            text.append("| ").append(row).append(" |");
            values.forEach(
                    column -> text.append(' ').append(cell(row, column, format)).append(" |"));
            text.append('\n');
        }
        return rows.isEmpty() ? "" : text.toString();
    }

    /** If a round has no result, the others could flatter the product. */
    private String cell(String row, String column, DoubleFunction<String> format) {
        if (samples.count(row, column) < options.rounds) {
            return "–";
        }
        Spread spread = samples.values(row, column);
        String min = format.apply(spread.min());
        String max = format.apply(spread.max());
        return min.equals(max) ? min : format.apply(spread.median()) + " (" + min + "–" + max + ")";
    }

    String format(double seconds) {
        return Double.isInfinite(seconds)
                ? "over " + options.limit.toSeconds()
                : String.format(Locale.ROOT, "%.1f", seconds);
    }
}
