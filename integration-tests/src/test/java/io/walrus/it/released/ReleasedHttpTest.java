package io.walrus.it.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.it.kafka.KafkaClients;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Dashboards, alerts and health checks made for a released version go on working. */
@ParameterizedClass
@EnumSource(Release.class)
@Tag("slow")
class ReleasedHttpTest {

    private static final Pattern SAMPLE = Pattern.compile("(?m)^(\\w+)\\{(.*)} \\S+$");
    private static final Pattern TYPE = Pattern.compile("(?m)^# TYPE (\\w+) (\\w+)$");
    private static final Pattern LABEL = Pattern.compile("(\\w+)=\"(?:[^\"\\\\]|\\\\.)*\"");

    private static final String TOKEN = "token-of-operator";

    @TempDir private static Path dir;
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static JarNode node;

    @Parameter private Release release;

    @BeforeParameterizedClassInvocation
    static void startNodeThatHasDoneSomeWork(Release release) throws Exception {
        List<String> lines = release.lines("http.txt");
        boolean usesKafka = lines.stream().anyMatch(line -> line.startsWith("kafka "));
        var flags = new ArrayList<String>(usesKafka ? List.of("--kafka-port", "0") : List.of());
        var environment = new HashMap<String, String>();
        if (needsToken(release)) {
            environment.put("WALRUS_CLUSTER_SECRET", "secret");
            environment.put("WALRUS_MONITOR_CHECK_MS", "100");
            flags.add("--tokens=" + Release.V0_3_0.file("tokens.json"));
            flags.add("--object-store=" + dir.resolve(release.label() + "-store"));
        }
        node = JarNode.start(dir.resolve(release.label()), environment, flags);
        try (var connection = new WireConnection(node.clientPort())) {
            if (needsToken(release)) {
                assertThat(connection.ask("AUTH " + TOKEN)).isEqualTo("OK");
            }
            for (String line : lines) {
                if (line.startsWith("> ")) {
                    assertThat(connection.ask(line.substring(2))).startsWith("OK");
                } else if (line.startsWith("kafka ")) {
                    String[] words = line.split(" ");
                    commitFirstOffset(words[1], words[2]);
                }
            }
        }
    }

    /** Actions are refused without a login. */
    private static boolean needsToken(Release release) {
        return release.isAtLeast(Release.V0_4_0);
    }

    private static void commitFirstOffset(String group, String topic) throws Exception {
        try (Admin admin = new KafkaClients("127.0.0.1:" + node.process().kafkaPort()).admin()) {
            admin.alterConsumerGroupOffsets(
                            group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0)))
                    .all()
                    .get();
        }
    }

    @AfterParameterizedClassInvocation
    static void stopNode() {
        node.close();
    }

    @Test
    void everyReleasedPathAnswersInItsReleasedForm() throws IOException {
        // Events, cursors and groups are sampled once a second.
        await().untilAsserted(() -> assertThat(faultsOfPaths()).isEmpty());
        for (String line : release.lines("http.txt")) {
            if (line.startsWith("action ")) {
                String[] parts = line.split(" ", 3);
                previewAndConfirm("/api/v1/actions/" + parts[1], parts[2]);
            }
        }
    }

    @Test
    void everyReleasedMetricIsThereWithItsTypeAndLabels() {
        await().untilAsserted(() -> assertThat(faultsOfMetrics()).isEmpty());
    }

    private void previewAndConfirm(String path, String body) throws IOException {
        // A redrive is refused until the dead letter has been written in the background.
        await().untilAsserted(() -> post(path + "/preview", body));
        JsonObject preview = post(path + "/preview", body);
        assertThat(preview.getJsonArray("consequences")).as(body).isNotEmpty();
        JsonObject result = post(path, preview.getJsonObject("request").encode());
        assertThat(result.getString("message")).as(body).isNotEmpty();
    }

    private List<String> faultsOfPaths() throws IOException {
        var faults = new ArrayList<String>();
        String paths = String.join("\n", release.lines("http.txt")).replaceAll("\n +", " ");
        for (String line : paths.lines().filter(line -> line.startsWith("/")).toList()) {
            String[] parts = line.split(" +", 4);
            HttpResponse<String> answer = get(parts[0]);
            String type = answer.headers().firstValue("Content-Type").orElse("").split(";")[0];
            String fault =
                    ReplyPattern.fault(parts[1] + " " + parts[2], answer.statusCode() + " " + type);
            if (fault.isEmpty() && parts.length > 3) {
                fault = ReplyPattern.fault(parts[3], answer.body());
            }
            if (!fault.isEmpty()) {
                faults.add(parts[0] + ": " + fault);
            }
        }
        return faults;
    }

    private List<String> faultsOfMetrics() throws IOException {
        String page = get("/metrics").body();
        Map<String, String> types = new HashMap<>();
        Matcher type = TYPE.matcher(page);
        while (type.find()) {
            types.put(type.group(1), type.group(2));
        }
        Map<String, Set<String>> labels = labels(page);
        var faults = new ArrayList<String>();
        for (String line : release.lines("metrics.txt")) {
            String[] metric = line.split(" +");
            boolean isHistogram = metric[1].equals("histogram");
            for (String part : isHistogram ? List.of("_bucket", "_sum", "_count") : List.of("")) {
                Set<String> found = labels.getOrDefault(metric[0] + part, Set.of());
                if (!metric[1].equals(types.get(metric[0]))
                        || !found.containsAll(List.of(metric[2].split(",")))) {
                    faults.add(
                            "%s: expected a %s with labels %s, got %s with %s"
                                    .formatted(
                                            metric[0] + part,
                                            metric[1],
                                            metric[2],
                                            types.get(metric[0]),
                                            found));
                }
            }
        }
        return faults;
    }

    private static ConditionFactory await() {
        return Awaitility.await().atMost(Duration.ofSeconds(30)).pollDelay(Duration.ZERO);
    }

    private static Map<String, Set<String>> labels(String page) {
        var labels = new HashMap<String, Set<String>>();
        Matcher sample = SAMPLE.matcher(page);
        while (sample.find()) {
            Set<String> names = labels.computeIfAbsent(sample.group(1), name -> new HashSet<>());
            LABEL.matcher(sample.group(2)).results().forEach(label -> names.add(label.group(1)));
        }
        return labels;
    }

    private JsonObject post(String path, String body) throws IOException {
        HttpResponse<String> response =
                send(
                        path,
                        HttpRequest.newBuilder()
                                .header("Content-Type", "application/json")
                                .POST(HttpRequest.BodyPublishers.ofString(body)));
        assertThat(response.statusCode())
                .as("%s %s: %s", path, body, response.body())
                .isEqualTo(200);
        return new JsonObject(response.body());
    }

    private HttpResponse<String> get(String path) throws IOException {
        return send(path, HttpRequest.newBuilder());
    }

    private HttpResponse<String> send(String path, HttpRequest.Builder request) throws IOException {
        if (needsToken(release)) {
            request.header("Authorization", "Bearer " + TOKEN);
        }
        URI uri = URI.create("http://127.0.0.1:" + node.httpPort() + path);
        try {
            return HTTP.send(request.uri(uri).build(), HttpResponse.BodyHandlers.ofString());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(interrupted);
        }
    }
}
