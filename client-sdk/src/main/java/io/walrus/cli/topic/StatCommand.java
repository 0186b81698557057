package io.walrus.cli.topic;

import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.cli.connection.TopicEnd;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.input.DurationConverter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus stat}: a line a second, counted from what readers would find. */
@CommandLine.Command(
        name = "stat",
        description = "Show the append rate once per second, until you press Ctrl-C.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Only entries that are visible to readers are counted. Each"
                    + " sample sends two small requests per partition."
        })
public final class StatCommand implements Runnable {

    private final LongSupplier nanoClock;

    @ParentCommand private WalrusCommand root;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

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
        ServerConnection connection = root.connect(spec.commandLine(), server);
        StatSample before = sample(connection);
        root.writeLine(StatSample.HEADING);
        for (long line = 0; count == null || line < count; line++) {
            connection.pause(every.toMillis());
            StatSample now = sample(connection);
            root.writeLine(now.rowAfter(before));
            before = now;
        }
    }

    private void check() {
        if (count != null && count < 1) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(), "-n must be at least 1, got " + count);
        }
        if (every.isZero()) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(), "--every must be greater than 0");
        }
        for (String topic : topics == null ? List.<String>of() : topics) {
            WalrusCommand.topicOrPartition(spec.commandLine(), topic);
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
