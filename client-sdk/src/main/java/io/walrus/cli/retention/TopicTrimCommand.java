package io.walrus.cli.retention;

import io.walrus.cli.command.PlaceParser;
import io.walrus.cli.command.ServerCommand;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code walrus topic trim TOPIC POSITION}. */
@CommandLine.Command(
        name = "trim",
        description = "Permanently remove the entries of a topic that precede an offset or a time.",
        footer = {
            "",
            "Entries are removed even if a cursor or a group has not read them. The remaining entries keep their offsets.",
            "A script must pass --yes or --dry-run."
        })
public final class TopicTrimCommand extends ServerCommand implements Runnable {

    @Mixin private TopicTrim trim;

    @Parameters(
            index = "1",
            paramLabel = "POSITION",
            description =
                    "The first entry to keep: offset:N, a time such as -7d, or end to keep none.")
    private String text;

    @Override
    public void run() {

        PlaceParser place = PlaceParser.parseUnambiguous(commandLine(), "POSITION", text);
        trim.run(this, place, name -> "the entries of %s before %s".formatted(name, text));
    }
}
