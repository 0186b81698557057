package io.walrus.cli.topic;

import io.walrus.cli.command.Subcommand;
import io.walrus.cli.retention.TopicPurgeCommand;
import io.walrus.cli.retention.TopicRetentionCommand;
import io.walrus.cli.retention.TopicTrimCommand;
import io.walrus.cli.transfer.TopicExportCommand;
import io.walrus.cli.transfer.TopicImportCommand;
import picocli.CommandLine;

/** {@code walrus topic …}: what can be done with topics as a whole. */
@CommandLine.Command(
        name = "topic",
        description = "Create, inspect, configure, export, import and delete topics.",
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
            TopicConfigCommand.class,
            TopicDropIndexCommand.class
        })
public final class TopicCommand extends Subcommand.Parent {}
