package io.walrus.node.observe.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.walrus.report.GroupReport;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** The metrics of groups, one row for each group. */
final class GroupGauges {

    private static final double MILLIS_PER_SECOND = 1_000;

    private static final Map<MetricName, ToDoubleFunction<GroupReport>> VALUES =
            new EnumMap<>(
                    Map.of(
                            MetricName.GROUP_WAITING,
                            GroupReport::waiting,
                            MetricName.GROUP_DELAYED,
                            GroupReport::delayed,
                            MetricName.GROUP_TAKEN,
                            GroupReport::taken,
                            MetricName.GROUP_OVERDUE,
                            GroupReport::overdue,
                            MetricName.GROUP_REDELIVERED,
                            GroupReport::redelivered,
                            MetricName.GROUP_DEAD_LETTERS,
                            GroupReport::deadLetters,
                            MetricName.GROUP_OLDEST_AGE_SECONDS,
                            group -> group.oldestMillis() / MILLIS_PER_SECOND));

    private final Map<MetricName, GaugeRows> gauges = new EnumMap<>(MetricName.class);

    GroupGauges(MeterRegistry registry) {
        VALUES.keySet().forEach(name -> gauges.put(name, new GaugeRows(registry, name)));
    }

    void show(List<GroupReport> groups) {
        gauges.forEach(
                (name, gauge) ->
                        gauge.show(
                                groups.stream()
                                        .map(group -> row(group, VALUES.get(name)))
                                        .toList()));
    }

    private static GaugeRows.Row row(GroupReport group, ToDoubleFunction<GroupReport> value) {
        return new GaugeRows.Row(
                NodeMetrics.labelsOf(group.topic()).and("group", group.group()),
                value.applyAsDouble(group));
    }
}
