package io.walrus.cli.command;

import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.input.Limits;
import io.walrus.protocol.Partition;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** {@code --partition}, for commands that can work on one partition of a topic. */
public final class PartitionOption {

    @Option(
            names = "--partition",
            paramLabel = "N",
            description =
                    "Use only this partition, starting at 0. Writing the topic as TOPIC@N does the same.")
    private @Nullable Integer partition;

    /** Checks the topic as it was typed, and returns its name with the selected partition. */
    public String select(CommandLine command, String typed) {
        String name = WalrusCommand.topicOrPartition(command, typed);
        if (partition == null) {
            return name;
        }
        Limits.check(command, "--partition", partition, 0, Partition.COUNT_MAX - 1);
        Integer inName = TopicPartitions.numberIn(name);
        if (inName != null && !inName.equals(partition)) {
            throw new CommandLine.ParameterException(
                    command,
                    "%s and --partition %s select different partitions; omit one of them"
                            .formatted(name, partition));
        }
        return new Partition(Partition.of(name).topic(), partition).name();
    }
}
