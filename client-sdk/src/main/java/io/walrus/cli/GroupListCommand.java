package io.walrus.cli;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import java.time.Duration;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus group list TOPIC}. */
@CommandLine.Command(
        name = "list",
        description = "List a topic's groups and their backlogs.",
        mixinStandardHelpOptions = true)
final class GroupListCommand implements Runnable {

    @ParentCommand private GroupsCommand parent;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(paramLabel = "TOPIC", description = "The name of the topic.")
    private String topic;

    @Mixin private FormatOption output;

    @Override
    public void run() {
        var question = new GroupCommand.Names(WalrusCommand.topic(spec.commandLine(), topic));
        ServerConnection connection = parent.root().connect(spec.commandLine(), server);
        var groups = new JsonArray();
        for (Object name : new JsonArray(((Reply.Json) connection.call(question)).text())) {
            var state = new GroupCommand.State(topic, name.toString());
            groups.add(new JsonObject(((Reply.Json) connection.call(state)).text()));
        }
        if (output.format() == OutputFormat.JSON) {
            parent.root().writeLine(groups.encode());
        } else if (groups.isEmpty()) {
            parent.root().note("EMPTY: " + topic + " has no groups");
        } else {
            parent.root().writeLine(table(groups));
        }
    }

    private static String table(JsonArray groups) {
        TextTable table =
                new TextTable()
                        .words("GROUP")
                        .numbers("WAITING")
                        .numbers("TAKEN")
                        .numbers("OVERDUE")
                        .numbers("REDELIVERED")
                        .numbers("DEAD")
                        .numbers("MISSED")
                        .numbers("OLDEST")
                        .words("ORDER");
        for (Object one : groups) {
            var group = (JsonObject) one;
            table.row(
                    group.getString("group"),
                    group.getValue("waiting"),
                    group.getValue("taken"),
                    group.getValue("overdue"),
                    group.getValue("redelivered"),
                    group.getValue("dead_letters"),
                    group.getValue("missed", 0),
                    Duration.ofMillis(group.getLong("oldest_millis")).toSeconds() + "s",
                    group.getBoolean("by_key", false) ? "by key" : "-");
        }
        return table.text();
    }
}
