package io.walrus.cli.bench;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.input.Limits;
import io.walrus.cli.load.LoadOptions;
import io.walrus.protocol.Command;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus bench get TOPIC}. */
@CommandLine.Command(
        name = "get",
        description = "Measure how fast entries are consumed from a topic's shared cursor.",
        footer = {
            "",
            "The benchmark consumes the entries, so other readers of the shared cursor"
                    + " will not receive them. It stops early if the topic is empty.",
            "The exit code is 1 if a request fails or --verify finds a problem.",
            "A put that failed or got no reply may leave a gap, which --verify reports as a lost entry."
        })
final class BenchGetCommand extends ServerCommand implements Callable<Integer> {

    @Mixin private BenchOptions bench;

    @Parameters(paramLabel = "TOPIC", description = "The topic to read from.")
    private String topic;

    @Option(
            names = "--batch",
            paramLabel = "N",
            defaultValue = "1",
            description = "Read up to N entries per request. Default: 1.")
    private int batch;

    @Option(
            names = "--verify",
            description =
                    "Check that the entries written by 'bench put' arrive exactly"
                            + " once, without gaps, and in each client's order.")
    private boolean isVerified;

    @Override
    public Integer call() {
        CommandLine command = commandLine();
        Limits.check(command, "--batch", batch, 1, Command.BATCH_ENTRIES_MAX);
        LoadOptions load = bench.load(command, topic, 0, batch, isVerified);
        TopicPartitions partitions = TopicPartitions.of(connect(), load.topic());
        if (isVerified && partitions.isSeveral()) {
            throw usageError(
                    "--verify checks for gaps and order, which exist only within a partition, but %s has %d; run 'bench put' and 'bench get' on one, such as %s@0"
                            .formatted(topic, partitions.count(), topic));
        }
        try (BenchRun run = new BenchRun(root(), clientOptions(), load, "get")) {
            BenchReport report = new BenchReport("gets", run.measure(), load);
            if (isVerified) {
                report.add("verified", run.load().taken().findings());
            }
            root().writeLine(report.text(bench.format(), root().streams().outShowsBlocks()));
            return report.exitCode(root());
        }
    }
}
