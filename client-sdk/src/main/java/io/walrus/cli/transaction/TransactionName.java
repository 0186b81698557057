package io.walrus.cli.transaction;

import io.walrus.cli.input.Limits;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.EntryField;
import io.walrus.protocol.TransactionCommand;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The argument that selects a transaction. */
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class TransactionName {
    @Parameters(
            paramLabel = "TRANSACTION",
            description =
                    "A transaction's number or transactional id, as 'walrus transaction list' shows it.")
    private String text;

    @Option(names = "--id", description = "Treat TRANSACTION as an id even if it has only digits.")
    private boolean isId;

    TransactionCommand.Show request(CommandLine command) {
        String name = EntryField.parseKey(text).toString();
        return Limits.checked(command, "", () -> new TransactionCommand.Show(isNumber(), name));
    }

    private boolean isNumber() {
        return !isId && text.matches("[0-9]+");
    }

    CliFailure notFound() {
        return CliFailure.refused(
                "found no unfinished transaction with the %s %s; it may have ended. See 'walrus transaction list'"
                        .formatted(isNumber() ? "number" : "id", text));
    }
}
