package io.walrus.cli.group;

import io.walrus.cli.command.WalrusCommand;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus group …}: workers that share the entries of a topic. */
@CommandLine.Command(
        name = "group",
        description = "Manage groups, whose workers share the entries of a topic.",
        mixinStandardHelpOptions = true,
        subcommands = {
            GroupCreateCommand.class,
            GroupListCommand.class,
            GroupTakeCommand.class,
            GroupRedriveCommand.class,
            GroupMoveCommand.class,
            GroupDeleteCommand.class
        })
public final class GroupsCommand implements Runnable {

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
