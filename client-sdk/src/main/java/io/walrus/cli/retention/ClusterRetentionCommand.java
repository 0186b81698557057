package io.walrus.cli.retention;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.output.TextTable;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code walrus cluster retention}. */
@CommandLine.Command(
        name = "retention",
        description = {
            "Show or set the default retention rule.",
            "To override it for one topic, use 'walrus topic retention'."
        },
        mixinStandardHelpOptions = true)
public final class ClusterRetentionCommand implements Runnable {

    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;
    @Mixin private KeepOptions keep;

    @Option(
            names = "--dry-run",
            description = "Show what would be removed now, without changing anything.")
    private boolean isTrial;

    @Override
    public void run() {
        WalrusCommand root = WalrusCommand.rootOf(spec);
        boolean isGiven = keep.check(spec);
        ServerConnection connection = root.connect(spec.commandLine(), server);
        var change = new RetentionChange(root, connection, keep);
        Retention current = change.clusterRule();
        Retention rule = isGiven ? keep.rule(spec.commandLine(), current) : current;
        String kept = "topics without a rule of their own keep " + RetentionText.kept(rule);
        if (isTrial) {
            excess(connection, rule)
                    .ifPresentOrElse(root::writeLine, () -> root.note("would remove nothing"));
        } else if (!isGiven) {
            root.writeLine(kept);
        } else if (rule.equals(Retention.EVERYTHING)) {
            connection.call(new Command.KeepAll(rule));
            root.note("OK: " + kept);
        } else {
            if (keep.asks(root)) {
                excess(connection, rule)
                        .ifPresent(table -> change.confirm("This permanently removes:\n" + table));
            }
            connection.call(new Command.KeepAll(rule));
            root.note(
                    "OK: " + kept + ". Only whole segments are removed, so a topic may hold more.");
        }
    }

    /** A line for each topic that would lose something; empty if none would. */
    private static Optional<String> excess(ServerConnection connection, Retention rule) {
        TextTable table =
                new TextTable()
                        .words("TOPIC")
                        .numbers("SEGMENTS")
                        .numbers("ENTRIES")
                        .numbers("BYTES");
        boolean isAny = false;
        for (String topic : TopicStates.names(connection)) {
            var question = new Command.Excess(topic, Optional.of(rule));
            JsonObject excess = ServerConnection.json((Reply.Json) connection.call(question));
            if (!excess.getBoolean("has_own_rule", false) && excess.getLong("segments") > 0) {
                isAny = true;
                table.row(
                        topic,
                        excess.getLong("segments"),
                        excess.getLong("entries"),
                        excess.getLong("bytes"));
            }
        }
        return isAny ? Optional.of(table.text()) : Optional.empty();
    }
}
