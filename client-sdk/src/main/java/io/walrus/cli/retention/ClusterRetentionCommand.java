package io.walrus.cli.retention;

import io.walrus.cli.command.ChangeOptions;
import io.walrus.cli.command.Preview;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.TextTable;
import io.walrus.protocol.Command;
import io.walrus.protocol.Retention;
import io.walrus.report.Consequences;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** {@code walrus cluster retention}. */
@CommandLine.Command(
        name = "retention",
        description = {
            "Show or set the default retention rule.",
            "To override it for one topic, use 'walrus topic retention'."
        })
public final class ClusterRetentionCommand extends ServerCommand implements Runnable {

    @Mixin private ChangeOptions review;
    @Mixin private KeepOptions keep;

    @Override
    public void run() {
        WalrusCommand root = root();
        boolean isGiven = keep.check(spec());
        ServerConnection connection = connect();
        Retention current = RetentionText.clusterRule(connection);
        Retention rule = isGiven ? keep.rule(commandLine(), current) : current;
        String kept = "topics without a rule of their own keep " + RetentionText.kept(rule);
        if (!isGiven && !review.isDryRun()) {
            root.writeLine(kept);
            return;
        }
        var change = new Command.KeepAll(rule);
        List<Preview> previews = Preview.ofAllTopics(connection, change);
        if (!review.allows(root, previews)) {
            if (previews.stream().allMatch(Preview::isComplete) && excess(previews).isEmpty()) {
                root.note("would remove nothing");
            }
            excess(previews).ifPresent(root::writeLine);
            return;
        }
        connection.call(change);
        root.note(
                "OK: "
                        + kept
                        + (rule.equals(Retention.EVERYTHING)
                                ? ""
                                : ". Only whole segments are removed, so a topic may hold more."));
        excess(previews).ifPresent(table -> ("Removing:\n" + table).lines().forEach(root::note));
    }

    /** A line for each topic that would lose something; empty if none would. */
    private static Optional<String> excess(List<Preview> previews) {
        TextTable table =
                new TextTable()
                        .words("TOPIC")
                        .numbers("SEGMENTS")
                        .numbers("ENTRIES")
                        .numbers("BYTES");
        boolean isAny = false;
        for (Preview preview : previews) {
            Consequences.Counts excess = preview.report().counts();
            if (excess.segments() > 0) {
                isAny = true;
                table.row(preview.topic(), excess.segments(), excess.entries(), excess.bytes());
            }
        }
        return isAny ? Optional.of(table.text()) : Optional.empty();
    }
}
