package io.walrus.cli;

import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code walrus topic trim TOPIC PLACE}. */
@CommandLine.Command(
        name = "trim",
        description = "Permanently remove the entries of a topic that precede a place.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Entries are removed even if a cursor or a group has not read them. The remaining entries keep their offsets."
        })
final class TopicTrimCommand implements Runnable {

    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;
    @Mixin private TopicTrim trim;

    @Parameters(
            index = "1",
            paramLabel = "PLACE",
            description =
                    "The first entry to keep: offset:N, SEGMENT:OFFSET, a time such as -7d, or end to keep none.")
    private String text;

    @Override
    public void run() {
        CommandLine command = spec.commandLine();

        PlaceParser place = PlaceParser.parseUnambiguous(command, "PLACE", text);
        trim.run(spec, server, place, name -> "the entries of %s before %s".formatted(name, text));
    }
}
