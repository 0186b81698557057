package io.walrus.cli.retention;

import io.walrus.cli.command.PlaceParser;
import io.walrus.cli.command.ServerCommand;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** {@code walrus topic purge TOPIC}. */
@CommandLine.Command(
        name = "purge",
        description = "Permanently remove all entries of a topic, but keep the topic.",
        footer = {
            "",
            "The topic keeps its settings, cursors and groups, and new entries continue with the next offset.",
            "A script must pass --yes or --dry-run."
        })
public final class TopicPurgeCommand extends ServerCommand implements Runnable {
    @Mixin private TopicTrim trim;

    @Override
    public void run() {
        trim.run(
                this,
                PlaceParser.parse(commandLine(), "POSITION", "end"),
                "all entries of %s"::formatted);
    }
}
