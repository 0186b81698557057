package io.walrus.cli.transaction;

import io.walrus.cli.command.WalrusCommand;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code walrus transaction …}. */
@CommandLine.Command(
        name = "transaction",
        description = "List, inspect and abort unfinished transactions.",
        mixinStandardHelpOptions = true,
        subcommands = {
            TransactionListCommand.class,
            TransactionShowCommand.class,
            TransactionAbortCommand.class
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
public final class TransactionsCommand implements Runnable {
    @Spec private CommandSpec spec;

    @Override
    public void run() {
        throw WalrusCommand.subcommandMissing(spec);
    }
}
