package io.walrus.cli.cursor;

import io.walrus.cli.command.Subcommand;
import picocli.CommandLine;

/** {@code walrus cursor …}: the named cursors of a topic, and its shared one. */
@CommandLine.Command(
        name = "cursor",
        description = "Manage a topic's named cursors and its shared cursor.",
        subcommands = {
            CursorListCommand.class,
            CursorCommitCommand.class,
            CursorSkipCommand.class,
            CursorDeleteCommand.class
        })
public final class CursorCommand extends Subcommand.Parent {}
