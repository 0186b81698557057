package io.walrus.cli;

import io.walrus.protocol.RecordCommand;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code walrus cursor delete TOPIC CURSOR}. */
@CommandLine.Command(
        name = "delete",
        description = "Delete a named cursor, so that retention no longer waits for it.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Stop the cursor's reader first, because its next commit creates the cursor again."
        })
final class CursorDeleteCommand implements Runnable {
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(
            index = "0",
            paramLabel = "TOPIC",
            description = "The name of the topic, or one of its partitions, as in orders@2.")
    private String topic;

    @Parameters(index = "1", paramLabel = "CURSOR", description = "The name of the cursor.")
    private String name;

    @Option(
            names = "--yes",
            description = "Confirm the deletion, which cannot be undone. This option is required.")
    private boolean isConfirmed;

    @Override
    public void run() {
        CommandLine command = spec.commandLine();
        RecordCommand.DeleteCursor delete = request(command);
        if (!isConfirmed) {
            throw new CommandLine.ParameterException(
                    command,
                    "this permanently deletes cursor %s of %s; add --yes to confirm"
                            .formatted(name, topic));
        }
        WalrusCommand root = WalrusCommand.rootOf(spec);
        ServerConnection connection = root.connect(command, server);
        TopicPartitions partitions = TopicPartitions.of(connection, delete.topic());
        if (partitions.names().stream()
                .noneMatch(
                        partition ->
                                ServerConnection.await(connection.client().cursors(partition))
                                        .containsKey(name))) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "%s has no cursor named %s; list its cursors with 'walrus cursor list %s'"
                            .formatted(topic, name, topic));
        }
        connection.call(TopicPartitions.idIn(partitions.state()), delete);
        root.note("OK");
    }

    private RecordCommand.DeleteCursor request(CommandLine command) {
        try {
            return new RecordCommand.DeleteCursor(
                    WalrusCommand.topicOrPartition(command, topic), name);
        } catch (IllegalArgumentException illegal) {
            throw new CommandLine.ParameterException(command, "CURSOR: " + illegal.getMessage());
        }
    }
}
