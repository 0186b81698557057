package io.walrus.cli.cursor;

import io.walrus.cli.command.WalrusCommand;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus cursor …}: the named cursors of a topic, and its shared one. */
@CommandLine.Command(
        name = "cursor",
        description = "Manage a topic's named cursors and its shared cursor.",
        mixinStandardHelpOptions = true,
        subcommands = {
            CursorListCommand.class,
            CursorCommitCommand.class,
            CursorSkipCommand.class,
            CursorDeleteCommand.class
        })
public final class CursorCommand implements Runnable {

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
