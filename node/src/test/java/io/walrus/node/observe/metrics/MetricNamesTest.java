package io.walrus.node.observe.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.observe.event.EventLog;
import io.walrus.node.observe.health.FakeNodeStatus;
import io.walrus.node.observe.status.ReaderLags;
import io.walrus.protocol.KafkaLag;
import io.walrus.report.GroupReport;
import io.walrus.testing.ManualPage;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The declared metrics are the served ones and the documented ones. */
class MetricNamesTest {

    @Test
    void thePageOfMetricsShowsEveryMetricAsDeclared() throws IOException {
        ManualPage.at("node/docs/reference/metrics.md")
                .checkTable(
                        "metrics",
                        List.of("Metric", "Type", "Meaning"),
                        Stream.of(MetricName.values()).map(MetricNamesTest::row));
    }

    @Test
    void whatIsServedIsWhatIsDeclared() {
        var metrics = new NodeMetrics(new FakeNodeStatus(), new EventLog(() -> 0));
        Map<String, String> served = new HashMap<>();
        Pattern.compile("# TYPE (walrus_\\S+) (\\S+)")
                .matcher(
                        metrics.page(
                                List.of(new ReaderLags.Cursor("t", ReaderLags.SHARED, 1, 0, 7)),
                                List.of(
                                        new GroupReport(
                                                "t", "g", 1, 0, 0, 2, 3, 4, 5, 0, 6, 1, 0, 9,
                                                "dead", false, 1, 2, null, null, null, null, null,
                                                0)),
                                List.of(
                                        new KafkaLag(
                                                "g",
                                                "t",
                                                List.of(
                                                        new KafkaLag.Position(
                                                                0,
                                                                OptionalLong.of(1),
                                                                OptionalLong.of(3),
                                                                OptionalLong.of(2)))))))
                .results()
                .forEach(type -> served.put(type.group(1), type.group(2)));
        Map<String, String> declared = new HashMap<>();
        for (MetricName metric : MetricName.values()) {
            declared.put(metric.exposed(), metric.type.name().toLowerCase(Locale.ROOT));
        }
        // Micrometer tells the greatest time of the last minutes beside each histogram.
        served.keySet().removeIf(name -> name.endsWith("_seconds_max"));
        assertThat(served).isEqualTo(declared);
    }

    private static List<String> row(MetricName metric) {
        String type = metric.type.name().toLowerCase(Locale.ROOT);
        return List.of("`" + metric.exposed() + "`", type, metric.help);
    }
}
