package io.walrus.node.observe.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.vertx.core.json.JsonObject;
import io.walrus.node.options.NodeOption;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The deployment files in the archive name only metrics and variables that exist. */
class DeploymentFilesTest {

    private static final Path ARCHIVE =
            Path.of(System.getProperty("walrus.root", ".."), "node", "src", "main", "archive");
    private static final Path PROMETHEUS = ARCHIVE.resolve("deploy/prometheus");

    @Test
    void everyMetricExists() throws IOException {
        List<String> served =
                Arrays.stream(MetricName.values()).flatMap(DeploymentFilesTest::series).toList();

        assertThat(matches(ARCHIVE, "\\b(walrus_[a-z_]+)"))
                .hasSizeGreaterThan(20)
                .isSubsetOf(served);
    }

    @Test
    void everyVariableExists() throws IOException {
        List<String> known =
                Arrays.stream(NodeOption.values())
                        .flatMap(option -> option.variables().stream())
                        .toList();

        assertThat(matches(ARCHIVE, "\\b(WALRUS_[A-Z_]+)"))
                .hasSizeGreaterThan(10)
                .isSubsetOf(known);
    }

    @Test
    void everyAlertIsTestedFiringAndQuiet() throws IOException {
        Set<String> alerts = matches(PROMETHEUS, "- alert: (\\w+)");
        String test = "alertname: (\\w+),?\\s+eval_time: \\w+,?\\s+exp_alerts:\\s+";

        assertThat(alerts).isNotEmpty();
        assertThat(matches(PROMETHEUS, test + "- exp_labels")).as("firing").isEqualTo(alerts);
        assertThat(matches(PROMETHEUS, test + "\\[]")).as("quiet").isEqualTo(alerts);
    }

    @Test
    @Tag("slow")
    void promtoolPassesTheTestsOfTheAlerts() throws Exception {
        assumeTrue(
                Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                        .anyMatch(directory -> Files.isExecutable(Path.of(directory, "promtool"))),
                "promtool is not on the PATH");

        Process promtool =
                new ProcessBuilder("promtool", "test", "rules", "walrus-alerts-test.yml")
                        .directory(PROMETHEUS.toFile())
                        .redirectErrorStream(true)
                        .start();
        String output =
                new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(promtool.waitFor()).as(output).isZero();
    }

    @Test
    void dashboardIsJsonWithUniquePanelIds() throws IOException {
        var dashboard =
                new JsonObject(Files.readString(ARCHIVE.resolve("deploy/grafana/walrus.json")));

        assertThat(
                        dashboard.getJsonArray("panels").stream()
                                .map(panel -> ((JsonObject) panel).getInteger("id")))
                .isNotEmpty()
                .doesNotHaveDuplicates();
    }

    private static Stream<String> series(MetricName metric) {
        return metric.type == MetricName.Type.HISTOGRAM
                ? Stream.of("_bucket", "_sum", "_count", "_max").map(metric.exposed()::concat)
                : Stream.of(metric.exposed());
    }

    private static Set<String> matches(Path directory, String regex) throws IOException {
        Pattern pattern = Pattern.compile(regex);
        var found = new TreeSet<String>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                pattern.matcher(Files.readString(file))
                        .results()
                        .forEach(match -> found.add(match.group(1)));
            }
        }
        return found;
    }
}
