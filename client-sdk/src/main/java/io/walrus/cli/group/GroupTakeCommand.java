package io.walrus.cli.group;

import io.walrus.cli.command.OutputOptions;
import io.walrus.cli.command.PartitionOption;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.input.DurationConverter;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code walrus group take TOPIC GROUP}. */
@CommandLine.Command(
        name = "take",
        description = "Take entries from a group, print them, and acknowledge them.")
final class GroupTakeCommand extends ServerCommand implements Runnable {

    @Mixin private GroupName group;

    @Option(
            names = {"-n", "--count"},
            paramLabel = "N",
            defaultValue = "1",
            description = "Maximum number of entries to take, from 1 to 2000. Default: 1.")
    private int count;

    @Option(
            names = "--wait",
            paramLabel = "TIME",
            defaultValue = "0",
            converter = DurationConverter.class,
            description =
                    "How long to wait if no entry is available, up to one minute. Default: do not wait.")
    private Duration wait;

    @Option(
            names = "--give-back",
            description =
                    "Return the entries to the group instead of acknowledging them."
                            + " This delivery still counts toward the delivery limit.")
    private boolean isGivenBack;

    @Mixin private OutputOptions output;
    @Mixin private PartitionOption partition;

    @Override
    public void run() {
        CommandLine command = commandLine();
        group.select(command, partition).check(command);
        output.check(command);
        ServerConnection connection = connect();
        boolean isPartitioned =
                output.needsRecords()
                        && TopicPartitions.of(connection, group.topic()).showsPartition();
        TopicGroup workers = group.in(connection);
        List<TakenEntry> taken;
        try {
            taken =
                    KafkaOption.awaitWorkQueue(
                            connection,
                            group,
                            workers.take(
                                    new TakeOptions()
                                            .setEntriesMax(count)
                                            .setWaitMillis(Math.toIntExact(wait.toMillis()))));
        } catch (IllegalArgumentException | ArithmeticException illegal) {
            throw usageError(illegal.getMessage());
        }
        if (taken.isEmpty()) {
            root().note("EMPTY: no entries are available for " + group);
            return;
        }
        taken.forEach(entry -> output.print(root(), entry, isPartitioned));
        root().flush();
        if (isGivenBack) {
            connection.retry(() -> workers.giveBack(taken, 0, "by hand"));
        } else {
            connection.retry(() -> workers.acknowledge(taken));
        }
    }
}
