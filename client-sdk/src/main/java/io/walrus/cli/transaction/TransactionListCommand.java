package io.walrus.cli.transaction;

import static io.walrus.cli.transaction.TransactionReplies.ask;
import static io.walrus.cli.transaction.TransactionReplies.changesOf;
import static io.walrus.cli.transaction.TransactionReplies.duration;
import static io.walrus.cli.transaction.TransactionReplies.idOf;
import static io.walrus.cli.transaction.TransactionReplies.requireComplete;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.TextTable;
import io.walrus.protocol.TransactionCommand;
import io.walrus.report.ReportJson;
import io.walrus.report.TransactionList;
import io.walrus.report.TransactionList.Transaction;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** {@code walrus transaction list}. */
@CommandLine.Command(
        name = "list",
        description = "List the unfinished transactions, oldest first.",
        footer = {
            "",
            "If a coordinator does not answer, the transactions of the others are listed, and the exit code is 1."
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class TransactionListCommand extends ServerCommand implements Runnable {
    @Mixin private FormatOption output;

    @Override
    public void run() {
        WalrusCommand root = root();
        JsonObject json = ask(connect(), new TransactionCommand.ListAll());
        TransactionList report = ReportJson.read(json, TransactionList.class);
        List<Transaction> all = report.transactions();
        if (output.isJson()) {
            root.writeJson(json);
        } else if (!all.isEmpty()) {
            root.writeLine(table(all));
        }
        if (report.total() > all.size()) {
            root.note("These are the oldest of %,d transactions.".formatted(report.total()));
        }
        requireComplete(report);
        if (all.isEmpty()) {
            root.note("There are no unfinished transactions.");
        }
    }

    private static String table(List<Transaction> all) {
        TextTable table =
                new TextTable()
                        .words("NUMBER")
                        .words("ID")
                        .words("STATE")
                        .numbers("AGE")
                        .numbers("TIMEOUT")
                        .words("CHANGES");
        for (Transaction one : all) {
            table.row(
                    one.number(),
                    idOf(one),
                    one.state(),
                    duration(one.ageMillis().orElseThrow()),
                    duration(one.timeoutMillis()),
                    String.join(", ", changesOf(one)));
        }
        return table.text();
    }
}
