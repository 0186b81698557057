package io.walrus.cli.cursor;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.input.Limits;
import io.walrus.protocol.Command;
import picocli.CommandLine;
import picocli.CommandLine.Parameters;

/** The topic and the named cursor that a command is about. */
final class CursorName {

    @Parameters(index = "0", paramLabel = "TOPIC", description = ServerCommand.TOPIC_OR_PARTITION)
    private String topic;

    @Parameters(index = "1", paramLabel = "CURSOR", description = "The name of the cursor.")
    private String name;

    /** Returns the topic as the user typed it. */
    String topic() {
        return topic;
    }

    /** Checks both names before anything is sent, and returns them as the server expects them. */
    Command.Cursor check(CommandLine command) {
        String partition = WalrusCommand.topicOrPartition(command, topic);
        return Limits.checked(command, "CURSOR: ", () -> new Command.Cursor(partition, name));
    }
}
