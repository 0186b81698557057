package io.walrus.node.observe.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A metric with a changing set of rows, such as one for each group.
 *
 * <p>Micrometer's {@code MultiGauge} updates a row by registering it again, and a Prometheus scrape
 * at that moment misses the row or fails with duplicate labels. Here a row keeps its gauge. Any
 * thread may call this class, and its lock guards the rows.
 */
final class GaugeRows {

    /** The labels and the value of one row. */
    record Row(Tags labels, double value) {}

    private record Registered(Gauge gauge, AtomicReference<Double> value) {}

    private final MeterRegistry registry;
    private final MetricName name;
    private final Map<Tags, Registered> registered = new HashMap<>();

    GaugeRows(MeterRegistry registry, MetricName name) {
        this.registry = registry;
        this.name = name;
    }

    /** Adds or updates the given rows, and removes all others. */
    synchronized void show(List<Row> rows) {
        var stale = new HashSet<>(registered.keySet());
        for (Row row : rows) {
            stale.remove(row.labels());
            registered
                    .computeIfAbsent(row.labels(), first -> register(row))
                    .value()
                    .set(row.value());
        }
        stale.stream().map(registered::remove).map(Registered::gauge).forEach(registry::remove);
    }

    private Registered register(Row row) {
        var value = new AtomicReference<>(row.value());
        Gauge gauge =
                Gauge.builder(name.id, value::get)
                        .tags(row.labels())
                        .description(name.help)
                        .baseUnit(name.unit.isEmpty() ? null : name.unit)
                        .register(registry);
        return new Registered(gauge, value);
    }
}
