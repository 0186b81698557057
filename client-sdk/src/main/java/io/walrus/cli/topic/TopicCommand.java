package io.walrus.cli.topic;

import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.retention.TopicPurgeCommand;
import io.walrus.cli.retention.TopicRetentionCommand;
import io.walrus.cli.retention.TopicTrimCommand;
import io.walrus.cli.transfer.TopicExportCommand;
import io.walrus.cli.transfer.TopicImportCommand;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus topic …}: what can be done with topics as a whole. */
@CommandLine.Command(
        name = "topic",
        description = "Create, inspect, configure, export, import and delete topics.",
        mixinStandardHelpOptions = true,
        subcommands = {
            TopicListCommand.class,
            TopicCreateCommand.class,
            TopicDescribeCommand.class,
            TopicPartitionsCommand.class,
            TopicDeleteCommand.class,
            TopicTrimCommand.class,
            TopicPurgeCommand.class,
            TopicRollCommand.class,
            TopicReadsCommand.class,
            TopicReplicasCommand.class,
            TopicExportCommand.class,
            TopicImportCommand.class,
            TopicRetentionCommand.class,
            TopicConfigCommand.class
        })
public final class TopicCommand implements Runnable {

    @ParentCommand private WalrusCommand root;
    @Spec private CommandSpec spec;

    WalrusCommand root() {
        return root;
    }

    @Override
    public void run() {
        throw WalrusCommand.subcommandMissing(spec);
    }
}
