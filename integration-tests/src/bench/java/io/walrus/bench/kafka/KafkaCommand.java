package io.walrus.bench.kafka;

import static java.util.stream.Collectors.joining;

import io.walrus.bench.engine.KafkaBrokerMain;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The command line of a Kafka broker that is also a controller, as Kafka's start script would build
 * it.
 */
public final class KafkaCommand {
    /** The JVM options of Kafka's start script, apart from the heap size. */
    private static final List<String> KAFKA_JVM =
            List.of(
                    "-XX:+UseG1GC",
                    "-XX:MaxGCPauseMillis=20",
                    "-XX:InitiatingHeapOccupancyPercent=35",
                    "-XX:+ExplicitGCInvokesConcurrent",
                    "-XX:MaxInlineLevel=15");

    private static final List<String> KAFKA_SETTINGS =
            List.of(
                    // Kafka's defaults. The longer timeouts of the other suites would delay its
                    // start.
                    "controller.quorum.election.timeout.ms=1000",
                    "controller.quorum.fetch.timeout.ms=2000",
                    // None of these delays is measured, but they would make the suite take longer.
                    "log.cleaner.backoff.ms=100",
                    "group.initial.rebalance.delay.ms=0",
                    "log.segment.delete.delay.ms=0");

    private KafkaCommand() {}

    /**
     * Returns the command for one broker.
     *
     * @param node the broker's index in {@code ports}
     * @param ports each broker's client port; its controller uses the next one
     */
    public static ProcessBuilder of(
            int node, int[] ports, Path data, String clusterId, List<String> jvmOptions) {
        String voters =
                IntStream.range(0, ports.length)
                        .mapToObj(i -> (i + 1) + "@127.0.0.1:" + (ports[i] + 1))
                        .collect(joining(","));
        List<String> command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Dlogback.configurationFile=bench-logback.xml"));
        command.addAll(KAFKA_JVM);
        command.addAll(jvmOptions);
        KAFKA_SETTINGS.forEach(
                setting -> command.add("-D" + KafkaBrokerMain.SETTING_PREFIX + setting));
        if (ports.length == 1) {
            // A restarted broker cannot register until its previous session has expired.
            command.add("-D" + KafkaBrokerMain.SETTING_PREFIX + "broker.session.timeout.ms=9000");
        }
        command.addAll(
                List.of(
                        "-cp",
                        System.getProperty("java.class.path"),
                        KafkaBrokerMain.class.getName(),
                        data.toString(),
                        Integer.toString(ports[node]),
                        Integer.toString(node + 1),
                        clusterId,
                        voters));
        return new ProcessBuilder(command);
    }
}
