package io.walrus.cli.bench;

import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.input.DurationConverter;
import io.walrus.cli.input.Limits;
import io.walrus.cli.load.LoadOptions;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.OutputFormat;
import java.time.Duration;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What the benchmarks have in common. */
final class BenchOptions {

    private static final int CLIENTS_MAX = 10_000;
    private static final int IN_FLIGHT_MAX = 4_096;
    private static final Duration DEFAULT_DURATION = Duration.ofSeconds(10);

    @Option(
            names = "--clients",
            paramLabel = "N",
            defaultValue = "10",
            description = "Number of connections. Default: 10.")
    private int clients;

    @Option(
            names = "--in-flight",
            paramLabel = "N",
            defaultValue = "1",
            description = "Maximum number of requests in flight per connection. Default: 1.")
    private int inFlight;

    @Option(
            names = "--rate",
            paramLabel = "N",
            defaultValue = "0",
            description =
                    "Total requests per second. Latency is then measured from the"
                            + " time a request was due. Default: unlimited.")
    private long rate;

    @Option(
            names = "--duration",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description = "How long to run. Default: 10s, or unlimited with --count.")
    private Duration duration;

    @Option(names = "--count", paramLabel = "N", description = "Stop after N requests.")
    private Long count;

    @Mixin private FormatOption output;

    /** The load that these describe; what makes no sense is a usage error. */
    LoadOptions load(
            CommandLine command, String topic, int entryBytes, int batch, boolean isVerified) {
        Limits.check(command, "--clients", clients, 1, CLIENTS_MAX);
        Limits.check(command, "--in-flight", inFlight, 1, IN_FLIGHT_MAX);
        Limits.check(command, "--rate", rate, 0, Integer.MAX_VALUE);
        Limits.checkIfGiven(command, "--count", count, 1, Long.MAX_VALUE);
        long durationMillis =
                duration != null
                        ? duration.toMillis()
                        : count != null ? LoadOptions.UNLIMITED : DEFAULT_DURATION.toMillis();
        Limits.check(command, "--duration (in milliseconds)", durationMillis, 1, Long.MAX_VALUE);
        return new LoadOptions(
                WalrusCommand.topicOrPartition(command, topic),
                clients,
                inFlight,
                entryBytes,
                batch,
                rate,
                durationMillis,
                count == null ? LoadOptions.UNLIMITED : count,
                isVerified);
    }

    OutputFormat format() {
        return output.format();
    }
}
