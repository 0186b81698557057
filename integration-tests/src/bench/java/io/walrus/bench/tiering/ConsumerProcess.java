package io.walrus.bench.tiering;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.walrus.bench.BenchCluster;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** An {@link EventConsumer} in a JVM of its own, whose garbage collections stop no other client. */
final class ConsumerProcess implements AutoCloseable {
    private final Process process;

    ConsumerProcess(BenchCluster cluster, TieringBench options) throws IOException {
        process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xms512m",
                                "-Xmx512m",
                                "-XX:+UseSerialGC",
                                "-Dlogback.configurationFile=bench-logback.xml",
                                "-cp",
                                System.getProperty("java.class.path"),
                                ConsumerProcess.class.getName(),
                                String.join(",", cluster.clientAddresses()),
                                EventConsumer.kafkaServers(cluster, options),
                                options.limit.toString())
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
    }

    /** Reads a topic again and again for some time, and returns the MiB per second. */
    double readFor(EventTopic topic, Duration time) throws IOException {
        process.outputWriter(UTF_8)
                .append(topic.name + " " + topic.count() + " " + time + "\n")
                .flush();
        String speed = process.inputReader(UTF_8).readLine();
        if (speed == null) {
            throw new IOException("the consumer of " + topic.name + " has failed");
        }
        return Double.parseDouble(speed);
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }

    /** Answers each line that {@link #readFor} writes. */
    public static void main(String[] args) throws IOException {
        PrintStream replies = System.out;
        System.setOut(System.err);
        var requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        try (var consumer =
                new EventConsumer(
                        List.of(args[0].split(",", -1)), args[1], Duration.parse(args[2]))) {
            for (String line = requests.readLine(); line != null; line = requests.readLine()) {
                String[] words = line.split(" ", -1);
                replies.println(
                        consumer.readFor(
                                words[0], Long.parseLong(words[1]), Duration.parse(words[2])));
            }
        }
    }
}
