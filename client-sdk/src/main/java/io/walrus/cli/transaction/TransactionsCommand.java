package io.walrus.cli.transaction;

import io.walrus.cli.command.Subcommand;
import picocli.CommandLine;

/** {@code walrus transaction …}. */
@CommandLine.Command(
        name = "transaction",
        description = "List, inspect and abort unfinished transactions.",
        subcommands = {
            TransactionListCommand.class,
            TransactionShowCommand.class,
            TransactionAbortCommand.class
        })
public final class TransactionsCommand extends Subcommand.Parent {}
