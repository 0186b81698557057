package io.walrus.cli.transaction;

import static io.walrus.cli.transaction.TransactionReplies.ask;
import static io.walrus.cli.transaction.TransactionReplies.idOf;
import static io.walrus.cli.transaction.TransactionReplies.requireComplete;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.Confirmation;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.FormatOption;
import io.walrus.protocol.TransactionCommand;
import io.walrus.report.ReportJson;
import io.walrus.report.TransactionList;
import io.walrus.report.TransactionList.Transaction;
import java.util.Comparator;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** {@code walrus transaction abort TRANSACTION}. */
@CommandLine.Command(
        name = "abort",
        description = "Abort an open transaction, to release the readers that it holds back.",
        footer = {
            "",
            "Its changes are discarded, and its producer's commit fails. A Flink job loses the records of a transaction that belongs to a completed checkpoint."
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class TransactionAbortCommand extends ServerCommand implements Runnable {
    @Mixin private FormatOption output;
    @Mixin private TransactionName name;

    @Mixin private Confirmation confirmation;

    @Override
    public void run() {
        TransactionCommand.Show request = name.request(commandLine());
        ServerConnection connection = connect();
        Transaction found =
                latestIn(ReportJson.read(ask(connection, request), TransactionList.class));
        long number = found.number();
        String subject = "transaction %d of %s".formatted(number, idOf(found));
        if (found.state().equals("open")) {
            confirmation.require(spec(), "permanently discards all changes of " + subject);
        }
        // The number protects a later transaction that the producer has begun meanwhile.
        JsonObject reply = ask(connection, new TransactionCommand.Abort(number));
        if (output.isJson()) {
            root().writeJson(reply.put("number", number));
        }
        switch (reply.getString("state")) {
            case "aborting" -> root().note("Aborted " + subject + ".");
            case "committing" ->
                    throw CliFailure.refused(
                            subject
                                    + " is committed and cannot be aborted. It finishes when all its topics can be written; see 'walrus cluster health'");
            default ->
                    throw CliFailure.refused(
                            subject + " has already ended, and may have been committed or aborted");
        }
    }

    /** Only the latest transaction of an id can be open. */
    private Transaction latestIn(TransactionList report) {
        Optional<Transaction> latest =
                report.transactions().stream()
                        .filter(one -> one.number() != 0)
                        .max(Comparator.comparingLong(Transaction::number));
        if (latest.isEmpty()) {
            requireComplete(report);
        }
        return latest.orElseThrow(name::notFound);
    }
}
