package io.walrus.cli.group;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.output.FormatOption;
import io.walrus.protocol.GroupCommand;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** {@code walrus group show TOPIC GROUP}. */
@CommandLine.Command(
        name = "show",
        description =
                "Show the backlog of a group, or the lag of a Kafka consumer group, in each partition.")
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class GroupShowCommand extends ServerCommand implements Runnable {

    @Mixin private GroupName group;

    @Mixin private KafkaOption kafka;

    @Mixin private FormatOption output;

    @Override
    public void run() {
        group.checkTopic(commandLine());
        ServerConnection connection = connect();
        kafka.find(commandLine(), connection, group)
                .ifPresentOrElse(
                        found -> found.show(root(), output.format()),
                        () -> showWorkQueue(connection));
    }

    private void showWorkQueue(ServerConnection connection) {
        if (output.isJson()) {
            root().writeJson(stateIn(connection, group.topic()));
            return;
        }
        var rows = new JsonArray();
        for (String partition : TopicPartitions.of(connection, group.topic()).names()) {
            rows.add(stateIn(connection, partition).put("topic", partition));
        }
        root().writeLine(GroupListCommand.table(rows, true));
    }

    private JsonObject stateIn(ServerConnection connection, String name) {
        return connection.callForJson(new GroupCommand.State(name, group.name()));
    }
}
