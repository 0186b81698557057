package io.walrus.cli.transaction;

import static io.walrus.cli.transaction.TransactionReplies.ask;
import static io.walrus.cli.transaction.TransactionReplies.changesOf;
import static io.walrus.cli.transaction.TransactionReplies.duration;
import static io.walrus.cli.transaction.TransactionReplies.idOf;
import static io.walrus.cli.transaction.TransactionReplies.requireComplete;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.output.EntryField;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.TextTable;
import io.walrus.protocol.TransactionCommand;
import io.walrus.report.ReportJson;
import io.walrus.report.TransactionList;
import io.walrus.report.TransactionList.Transaction;
import java.time.Instant;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** {@code walrus transaction show TRANSACTION}. */
@CommandLine.Command(
        name = "show",
        description = "Show what a transaction changes, and which readers it holds back.",
        footer = {
            "",
            "A reader cannot pass the offset under STOPS AT until the transaction ends. A Kafka group stops there only if it uses read_committed."
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class TransactionShowCommand extends ServerCommand implements Runnable {
    @Mixin private FormatOption output;
    @Mixin private TransactionName name;

    @Override
    public void run() {
        TransactionCommand.Show request = name.request(commandLine());
        JsonObject json = ask(connect(), request);
        TransactionList report = ReportJson.read(json, TransactionList.class);
        List<String> found =
                report.transactions().stream().map(TransactionShowCommand::describe).toList();
        if (output.isJson()) {
            root().writeJson(json);
        } else if (!found.isEmpty()) {
            root().writeLine(String.join("\n\n", found));
        }
        requireComplete(report);
        if (found.isEmpty()) {
            throw name.notFound();
        }
    }

    private static String describe(Transaction one) {
        String state = one.state();
        if (one.number() == 0) {
            return "%s has no unfinished transaction.%s"
                    .formatted(
                            idOf(one),
                            state.equals("empty") ? "" : " Its last one was " + state + ".");
        }
        TextTable facts =
                new TextTable()
                        .words("transaction")
                        .words(Long.toString(one.number()))
                        .row("id", idOf(one))
                        .row("state", state)
                        .row("began", Instant.ofEpochMilli(one.startMillis().orElseThrow()))
                        .row("age", duration(one.ageMillis().orElseThrow()))
                        .row("timeout", duration(one.timeoutMillis()))
                        .row("producer", one.producer() + ", epoch " + one.epoch())
                        .row("coordinator node", one.coordinator().orElse(null));
        changesOf(one).forEach(change -> facts.row("changes", change));
        return facts.text() + "\n\n" + readersOf(one);
    }

    private static String readersOf(Transaction transaction) {
        List<TransactionList.Reader> readers = transaction.readers().orElse(List.of());
        if (readers.isEmpty()) {
            return "No cursor or group was found before its records.";
        }
        TextTable table =
                new TextTable()
                        .words("HOLDS BACK")
                        .words("KIND")
                        .words("TOPIC")
                        .numbers("OFFSET")
                        .numbers("STOPS AT")
                        .numbers("LAG");
        for (TransactionList.Reader one : readers) {
            table.row(
                    EntryField.printable(one.name()),
                    one.kind(),
                    one.topic(),
                    one.offset(),
                    one.stopsAt(),
                    one.lag());
        }
        int omitted = transaction.readerCount().orElseThrow() - readers.size();
        return table.text() + (omitted > 0 ? "\nand %,d more".formatted(omitted) : "");
    }
}
