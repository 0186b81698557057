package io.walrus.bench.sick;

import io.walrus.bench.Samples;
import io.walrus.bench.Spread;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Set;

/** The seconds until normal service, with a row for each fault and a column for each load. */
final class RecoveryTable {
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

    String text() {
        var text =
                new StringBuilder(
                        "| Fault | At the metadata | " + String.join(" | ", columns) + " |\n");
        text.append("|---|---|").append("---:|".repeat(columns.size())).append('\n');
        for (String row : options.plans().stream().map(Trial.Plan::row).distinct().toList()) {
            text.append("| ").append(row).append(" |");
            columns.forEach(column -> text.append(' ').append(cell(row, column)).append(" |"));
            text.append('\n');
        }
        return text.toString();
    }

    /** If a round has no result, the others could flatter the product. */
    private String cell(String row, String column) {
        if (samples.count(row, column) < options.rounds) {
            return "–";
        }
        Spread spread = samples.values(row, column);
        String min = format(spread.min());
        String max = format(spread.max());
        return min.equals(max) ? min : format(spread.median()) + " (" + min + "–" + max + ")";
    }

    String format(double seconds) {
        return Double.isInfinite(seconds)
                ? "over " + options.limit.toSeconds()
                : String.format(Locale.ROOT, "%.1f", seconds);
    }
}
