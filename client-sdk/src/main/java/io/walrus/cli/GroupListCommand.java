package io.walrus.cli;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus group list TOPIC}. */
@CommandLine.Command(
        name = "list",
        description =
                "List a topic's groups and their backlogs, and its Kafka consumer groups with their lag.",
        mixinStandardHelpOptions = true)
final class GroupListCommand implements Runnable {

    @ParentCommand private GroupsCommand parent;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(
            paramLabel = "TOPIC",
            description = "The name of the topic, or one of its partitions, as in orders@2.")
    private String topic;

    @Mixin private FormatOption output;

    @Override
    public void run() {
        var question =
                new GroupCommand.Names(WalrusCommand.topicOrPartition(spec.commandLine(), topic));
        ServerConnection connection = parent.root().connect(spec.commandLine(), server);
        var groups = new JsonArray();
        for (Object name : new JsonArray(((Reply.Json) connection.call(question)).text())) {
            var state = new GroupCommand.State(question.topic(), name.toString());
            groups.add(new JsonObject(((Reply.Json) connection.call(state)).text()));
        }
        KafkaGroups kafka =
                KafkaGroups.of(
                        connection,
                        TopicPartitions.of(connection, question.topic()),
                        parent.root()::note);
        if (output.format() == OutputFormat.JSON) {
            parent.root().writeLine(groups.addAll(kafka.json()).encode());
        } else if (groups.isEmpty() && kafka.isEmpty()) {
            parent.root().note("EMPTY: " + topic + " has no groups");
        } else if (groups.isEmpty()) {
            parent.root().writeLine(kafka.table());
        } else {
            parent.root()
                    .writeLine(table(groups) + (kafka.isEmpty() ? "" : "\n\n" + kafka.table()));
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
        boolean isAnyDelayed =
                groups.stream().anyMatch(group -> ((JsonObject) group).getLong("delayed", 0L) > 0);
        if (isAnyDelayed) {
            table.numbers("DELAYED");
        }
        for (Object one : groups) {
            var group = (JsonObject) one;
            List<Object> row =
                    new ArrayList<>(
                            Arrays.asList(
                                    group.getString("group"),
                                    group.getValue("waiting"),
                                    group.getValue("taken"),
                                    group.getValue("overdue"),
                                    group.getValue("redelivered"),
                                    group.getValue("dead_letters"),
                                    group.getValue("missed", 0),
                                    Duration.ofMillis(group.getLong("oldest_millis")).toSeconds()
                                            + "s",
                                    group.getBoolean("by_key", false) ? "by key" : "-"));
            if (isAnyDelayed) {
                row.add(group.getValue("delayed", 0));
            }
            table.row(row.toArray());
        }
        return table.text();
    }
}
