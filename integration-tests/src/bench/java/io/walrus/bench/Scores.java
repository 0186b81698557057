package io.walrus.bench;

import io.walrus.bench.child.Findings;
import java.util.LinkedHashMap;
import java.util.Map;

/** What the children of one row found, by participant and round. */
final class Scores {
    private final Row row;
    private final Samples samples = new Samples();
    private final Map<String, String> failures = new LinkedHashMap<>();
    private final Map<String, String> leftOut = new LinkedHashMap<>();

    Scores(Row row) {
        this.row = row;
    }

    void add(String label, int round, Findings findings) {
        findings.values()
                .forEach((metric, value) -> samples.add(name(metric), label, round, value));
    }

    void failed(String label, String reason) {
        failures.put(label, reason);
    }

    void leftOut(String label, String reason) {
        leftOut.put(label, reason);
    }

    /** Who could not take part here, and why. */
    Map<String, String> leftOut() {
        return leftOut;
    }

    /** Reasons by label. */
    Map<String, String> failures() {
        return failures;
    }

    boolean has(String label) {
        return samples.count(name(row.metric()), label) > 0;
    }

    Spread spread(String label, String metric) {
        return samples.values(name(metric), label);
    }

    Spread ratios(String label, String reference, String metric) {
        return samples.ratios(name(metric), label, reference);
    }

    private String name(String metric) {
        return Samples.name(row.name(), metric);
    }
}
