package io.walrus.cli;

import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus fetch TOPIC SEGMENT OFFSET}. */
@CommandLine.Command(
        name = "fetch",
        description = "Print the entry at a segment and offset, without moving a cursor.",
        mixinStandardHelpOptions = true)
final class FetchCommand implements Runnable {

    @ParentCommand private WalrusCommand root;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;
    @Mixin private OutputOptions output;

    @Parameters(index = "0", paramLabel = "TOPIC", description = "The name of the topic.")
    private String topic;

    @Parameters(
            index = "1",
            paramLabel = "SEGMENT",
            description = "The segment number, starting at 1.")
    private int segment;

    @Parameters(
            index = "2",
            paramLabel = "OFFSET",
            description = "The offset within the segment, starting at 0.")
    private long offset;

    @Override
    public void run() {
        Reply reply = root.connect(spec.commandLine(), server).call(command());
        if (reply instanceof Reply.Fetched fetched) {
            root.writeEntry(fetched.payload(), output.separator());
            root.flush();
            root.note("next offset: " + fetched.nextOffset());
        } else {
            root.note("EMPTY: " + topic + " has no entry at " + segment + ":" + offset);
        }
    }

    private Command.Fetch command() {
        String name = WalrusCommand.topic(spec.commandLine(), topic);
        try {
            return new Command.Fetch(name, segment, offset);
        } catch (IllegalArgumentException outOfRange) {
            throw new CommandLine.ParameterException(spec.commandLine(), outOfRange.getMessage());
        }
    }
}
