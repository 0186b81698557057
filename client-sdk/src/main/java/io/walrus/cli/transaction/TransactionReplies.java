package io.walrus.cli.transaction;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.EntryField;
import io.walrus.cli.output.ExitCode;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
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
                    ? new CliFailure(
                            ExitCode.REFUSED,
                            "this node runs a release without transactions; upgrade all nodes, and then run 'walrus cluster upgrade'")
                    : ServerConnection.refused(err);
        }
        return ServerConnection.json((Reply.Json) reply);
    }

    static List<JsonObject> rows(JsonObject json, String key) {
        return json.getJsonArray(key).stream().map(JsonObject.class::cast).toList();
    }

    /** A script must not take a partial report for the whole. */
    static void requireComplete(JsonObject report) {
        List<String> problems =
                report.getJsonArray("problems").stream().map(String::valueOf).toList();
        if (!problems.isEmpty()) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "the report is incomplete. %s See 'walrus cluster health'"
                            .formatted(String.join(" ", problems)));
        }
    }

    static String idOf(JsonObject transaction) {
        return EntryField.printable(transaction.getString("id"));
    }

    static String duration(long millis) {
        return TimeSpan.text(Duration.ofMillis(millis < 1_000 ? millis : millis - millis % 1_000));
    }

    static List<String> changesOf(JsonObject transaction) {
        var changes = new ArrayList<String>();
        rows(transaction, "participants").forEach(part -> changes.add(describe(part)));
        int omitted = transaction.getInteger("participant_count") - changes.size();
        if (omitted > 0) {
            changes.add(omitted + " not shown");
        }
        return changes;
    }

    private static String describe(JsonObject part) {
        return switch (part.getString("kind")) {
            case "records" -> "records in " + part.getString("topic");
            case "kafka_offsets" -> "offsets of a Kafka group";
            case "deleted" -> "a deleted topic or group";
            default ->
                    "%s %s of %s"
                            .formatted(
                                    part.getString("kind"),
                                    part.getString("name"),
                                    part.getString("topic"));
        };
    }
}
