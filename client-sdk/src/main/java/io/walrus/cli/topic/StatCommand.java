package io.walrus.cli.topic;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicEnd;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.input.DurationConverter;
import io.walrus.cli.input.Limits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus stat}: a line a second, counted from what readers would find. */
@CommandLine.Command(
        name = "stat",
        description = "Show the append rate once per second, until you press Ctrl-C.",
        footer = {
            "",
            "Only entries that are visible to readers are counted. Each"
                    + " sample sends two small requests per partition."
        })
public final class StatCommand extends ServerCommand implements Runnable {

    private final LongSupplier nanoClock;

    @Parameters(
            paramLabel = "TOPIC",
            arity = "0..*",
            description = "The topics to watch. Default: all topics.")
    private List<String> topics;

    @Option(names = "-n", paramLabel = "N", description = "Stop after N lines.")
    private Long count;

    @Option(
            names = "--every",
            paramLabel = "TIME",
            defaultValue = "1s",
            converter = DurationConverter.class,
            description = "The interval between lines. Default: 1s.")
    private Duration every;

    public StatCommand(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    @Override
    public void run() {
        check();
        ServerConnection connection = connect();
        StatSample before = sample(connection);
        root().writeLine(StatSample.HEADING);
        for (long line = 0; count == null || line < count; line++) {
            connection.pause(every.toMillis());
            StatSample now = sample(connection);
            root().writeLine(now.rowAfter(before));
            before = now;
        }
    }

    private void check() {
        Limits.checkIfGiven(commandLine(), "-n", count, 1, Long.MAX_VALUE);
        if (every.isZero()) {
            throw usageError("--every must be greater than 0");
        }
        for (String topic : topics == null ? List.<String>of() : topics) {
            WalrusCommand.topicOrPartition(commandLine(), topic);
        }
    }

    private StatSample sample(ServerConnection connection) {
        List<String> names = topics == null ? TopicStates.names(connection) : topics;
        long entries = 0;
        long segments = 0;
        TreeSet<Integer> leaders = new TreeSet<>();
        List<TopicEnd> ends = new ArrayList<>();
        names.forEach(
                name ->
                        ends.addAll(
                                TopicEnd.ofEach(connection, TopicPartitions.of(connection, name))
                                        .values()));
        for (TopicEnd end : ends) {
            entries += end.entries();
            segments += end.place().segment();
            if (end.leader() != 0) {
                leaders.add(end.leader());
            }
        }
        return new StatSample(nanoClock.getAsLong(), entries, names.size(), segments, leaders);
    }
}
