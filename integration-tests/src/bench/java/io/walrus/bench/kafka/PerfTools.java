package io.walrus.bench.kafka;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.internals.Exit;
import org.apache.kafka.tools.ConsumerPerformance;
import org.apache.kafka.tools.ProducerPerformance;

/**
 * Runs Kafka's {@code ProducerPerformance} and {@code ConsumerPerformance}, and parses their
 * output. They run in this JVM so that the client code is already compiled when it is measured.
 */
public final class PerfTools {
    private static final Pattern PRODUCED =
            Pattern.compile("(\\d+) records sent, ([\\d.]+) records/sec.*99\\.9th");
    private static final int PAYLOAD_COUNT = 4096;
    private static final List<String> STATES =
            List.of("created", "paid", "packed", "shipped", "delivered", "returned");
    private static final List<String> PRODUCTS =
            List.of(
                    "keyboard",
                    "monitor",
                    "cable",
                    "headphones",
                    "webcam",
                    "charger",
                    "mouse",
                    "desk lamp");

    /** What one run of the consumer read, and how long that took after it had joined its group. */
    record Consumed(long records, long fetchMillis) {}

    private interface Tool {
        void run(String[] arguments) throws Exception;
    }

    private final KafkaOptions options;
    private final Path payloads;
    private final double payloadBytes;
    private int groupCount;

    PerfTools(KafkaOptions options) throws IOException {
        this.options = options;
        Random random = new Random(1);
        List<String> events =
                Stream.generate(() -> orderEvent(random, options.recordBytes))
                        .limit(PAYLOAD_COUNT)
                        .toList();
        payloads = Files.write(options.results.resolve("payloads.jsonl"), events);
        payloadBytes = events.stream().mapToInt(String::length).average().orElseThrow();
        // The tools format their results in the default locale, and exit the JVM when they fail.
        Locale.setDefault(Locale.ROOT);
        Exit.setExitProcedure(
                (code, message) -> {
                    throw new IllegalStateException("the tool failed with exit code " + code);
                });
    }

    /** Returns the average size of a record's value. */
    double payloadBytes() {
        return payloadBytes;
    }

    /** Produces the records and returns the rate per second. The flags go to the tool. */
    double produce(Brokers brokers, String topic, String codec, long records, String... flags)
            throws Exception {
        List<String> arguments =
                new ArrayList<>(
                        List.of(
                                "--bootstrap-server",
                                brokers.addresses(),
                                "--topic",
                                topic,
                                "--num-records",
                                Long.toString(records),
                                "--throughput",
                                "-1",
                                "--payload-file",
                                payloads.toString(),
                                "--command-property",
                                "acks=all",
                                "compression.type=" + codec));
        arguments.addAll(options.producerProperties);
        arguments.addAll(List.of(flags));
        String output = run(ProducerPerformance::main, arguments);
        Matcher total = PRODUCED.matcher(output);
        if (!total.find() || Long.parseLong(total.group(1)) != records) {
            throw new IOException(
                    "expected "
                            + records
                            + " acknowledged records, but the tool printed: "
                            + output);
        }
        return Double.parseDouble(total.group(2));
    }

    /** Reads the records from the start of the topic, in a new consumer group. */
    Consumed consume(Brokers brokers, String topic, long records) throws Exception {
        List<String> arguments =
                new ArrayList<>(
                        List.of(
                                "--bootstrap-server",
                                brokers.addresses(),
                                "--topic",
                                topic,
                                "--num-records",
                                Long.toString(records),
                                "--group",
                                "bench-" + ++groupCount,
                                "--timeout",
                                "60000",
                                "--hide-header"));
        options.consumerProperties.forEach(
                property -> arguments.addAll(List.of("--command-property", property)));
        String output = run(ConsumerPerformance::main, arguments);
        String[] columns = output.lines().reduce("", (previous, line) -> line).split(", ");
        if (columns.length != 10 || Long.parseLong(columns[4]) != records) {
            throw new IOException(
                    "expected to consume " + records + " records, but the tool printed: " + output);
        }
        return new Consumed(records, Long.parseLong(columns[7]));
    }

    private static String run(Tool tool, List<String> arguments) throws Exception {
        PrintStream original = System.out;
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        System.setOut(new PrintStream(output, true, StandardCharsets.UTF_8));
        try {
            tool.run(arguments.toArray(String[]::new));
        } finally {
            System.setOut(original);
        }
        return output.toString(StandardCharsets.UTF_8);
    }

    /** Returns a JSON event with repeated field names and random values, as real events have. */
    public static String orderEvent(Random random, int bytes) {
        StringBuilder json =
                new StringBuilder(
                        "{\"id\":\"%s\",\"time\":%d,\"state\":\"%s\",\"items\":["
                                .formatted(
                                        new UUID(random.nextLong(), random.nextLong()),
                                        1_700_000_000_000L + random.nextInt(86_400_000),
                                        pick(STATES, random)));
        String separator = "";
        while (true) {
            String item =
                    "{\"sku\":\"SKU-%06d\",\"name\":\"%s\",\"quantity\":%d,\"price\":%d.%02d,\"currency\":\"EUR\"}"
                            .formatted(
                                    random.nextInt(1_000_000),
                                    pick(PRODUCTS, random),
                                    1 + random.nextInt(5),
                                    random.nextInt(500),
                                    random.nextInt(100));
            if (json.length() + item.length() / 2 > bytes) {
                return json.append("]}").toString();
            }
            json.append(separator).append(item);
            separator = ",";
        }
    }

    private static String pick(List<String> words, Random random) {
        return words.get(random.nextInt(words.size()));
    }
}
