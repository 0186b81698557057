package io.walrus.cli.group;

import io.walrus.cli.command.Subcommand;
import picocli.CommandLine;

/** {@code walrus group …}: workers that share the entries of a topic. */
@CommandLine.Command(
        name = "group",
        description =
                "Manage groups, whose workers share the entries of a topic, and Kafka consumer groups.",
        subcommands = {
            GroupCreateCommand.class,
            GroupListCommand.class,
            GroupShowCommand.class,
            GroupTakeCommand.class,
            GroupRedriveCommand.class,
            GroupMoveCommand.class,
            GroupDeleteCommand.class
        })
public final class GroupsCommand extends Subcommand.Parent {}
