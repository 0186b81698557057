package io.walrus.cli.transaction;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.EntryField;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import io.walrus.report.TransactionList;
import io.walrus.report.TransactionList.Transaction;
import io.walrus.text.TimeSpan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Sends the requests of the transaction commands, and puts their replies into words. */
final class TransactionReplies {
    private TransactionReplies() {}

    static JsonObject ask(ServerConnection connection, TransactionCommand request) {
        Reply reply = connection.ask(request);
        if (reply instanceof Reply.Err err) {
            throw err.code() == ErrorCode.NO_COMMAND || err.code() == ErrorCode.UNRECOGNISED
                    ? CliFailure.refused(
                            "this node runs a release without transactions; upgrade all nodes, and then run 'walrus cluster upgrade'")
                    : ServerConnection.refused(err);
        }
        return ServerConnection.json((Reply.Json) reply);
    }

    /** A script must not take a partial report for the whole. */
    static void requireComplete(TransactionList report) {
        List<String> problems = report.problems();
        if (!problems.isEmpty()) {
            throw CliFailure.refused(
                    "the report is incomplete. %s See 'walrus cluster health'"
                            .formatted(String.join(" ", problems)));
        }
    }

    static String idOf(Transaction transaction) {
        return EntryField.printable(transaction.id());
    }

    static String duration(long millis) {
        return TimeSpan.text(Duration.ofMillis(millis < 1_000 ? millis : millis - millis % 1_000));
    }

    static List<String> changesOf(Transaction transaction) {
        var changes = new ArrayList<String>();
        transaction.participants().forEach(part -> changes.add(describe(part)));
        int omitted = transaction.participantCount() - changes.size();
        if (omitted > 0) {
            changes.add(omitted + " not shown");
        }
        return changes;
    }

    private static String describe(TransactionList.Change part) {
        return switch (part.kind()) {
            case "records" -> "records in " + part.topic();
            case "kafka_offsets" -> "offsets of a Kafka group";
            case "deleted" -> "a deleted topic or group";
            default -> "%s %s of %s".formatted(part.kind(), part.name(), part.topic());
        };
    }
}
