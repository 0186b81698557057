package io.walrus.cli.retention;

import io.walrus.cli.command.PlaceParser;
import io.walrus.cli.connection.ServerOptions;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code walrus topic purge TOPIC}. */
@CommandLine.Command(
        name = "purge",
        description = "Permanently remove all entries of a topic, but keep the topic.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "The topic keeps its settings, cursors and groups, and new entries continue with the next offset.",
            "A script must pass --yes or --dry-run."
        })
public final class TopicPurgeCommand implements Runnable {
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;
    @Mixin private TopicTrim trim;

    @Override
    public void run() {
        trim.run(
                spec,
                server,
                PlaceParser.parse(spec.commandLine(), "POSITION", "end"),
                "all entries of %s"::formatted);
    }
}
