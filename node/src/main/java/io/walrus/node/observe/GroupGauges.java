package io.walrus.node.observe;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.walrus.node.group.GroupReport;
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
                            MetricName.GROUP_OLDEST_AGE,
                            group -> group.oldestMillis() / MILLIS_PER_SECOND));

    private final Map<MetricName, MultiGauge> gauges = new EnumMap<>(MetricName.class);

    GroupGauges(MeterRegistry registry) {
        VALUES.keySet()
                .forEach(
                        name ->
                                gauges.put(
                                        name,
                                        MultiGauge.builder(name.id)
                                                .description(name.help)
                                                .baseUnit(name.unit.isEmpty() ? null : name.unit)
                                                .register(registry)));
    }

    void show(List<GroupReport> groups) {
        gauges.forEach(
                (name, gauge) ->
                        gauge.register(
                                groups.stream().map(group -> row(group, VALUES.get(name))).toList(),
                                true));
    }

    private static MultiGauge.Row<?> row(GroupReport group, ToDoubleFunction<GroupReport> value) {
        return MultiGauge.Row.of(
                NodeMetrics.labelsOf(group.topic()).and("group", group.group()),
                value.applyAsDouble(group));
    }
}
