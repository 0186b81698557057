package io.walrus.cli.group;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.TextTable;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import io.walrus.report.GroupReport;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code walrus group list [TOPIC]}. */
@CommandLine.Command(
        name = "list",
        description = "List groups with their backlogs, and Kafka consumer groups with their lag.")
final class GroupListCommand extends ServerCommand implements Runnable {

    private static final Set<ErrorCode> OMITTED =
            Set.of(ErrorCode.NO_TOPIC, ErrorCode.NO_GROUP, ErrorCode.FORBIDDEN);

    @Parameters(
            arity = "0..1",
            paramLabel = "TOPIC",
            description =
                    "The name of the topic, or one of its partitions, as in orders@2. Default: all topics.")
    private @Nullable String topic;

    @Mixin private FormatOption output;

    @Override
    public void run() {
        String one = topic == null ? null : WalrusCommand.topicOrPartition(commandLine(), topic);
        ServerConnection connection = connect();
        List<String> topics = one == null ? TopicStates.names(connection) : List.of(one);
        JsonArray groups = groupsOf(connection, topics);
        List<KafkaGroups> kafka =
                kafkaGroupsOf(connection, topics).stream()
                        .filter(found -> !found.isEmpty())
                        .toList();
        if (output.isJson()) {
            kafka.forEach(found -> groups.addAll(found.json()));
            root().writeJson(groups);
        } else if (groups.isEmpty() && kafka.isEmpty()) {
            root().note(
                            one == null
                                    ? "EMPTY: no groups; create one with 'walrus group create TOPIC GROUP'"
                                    : "EMPTY: " + topic + " has no groups");
        } else if (groups.isEmpty()) {
            root().writeLine(KafkaGroups.table(kafka, one == null));
        } else {
            root().writeLine(
                            table(groups, one == null)
                                    + (kafka.isEmpty()
                                            ? ""
                                            : "\n\n" + KafkaGroups.table(kafka, one == null)));
        }
    }

    private JsonArray groupsOf(ServerConnection connection, List<String> topics) {
        List<GroupCommand.State> questions = new ArrayList<>();
        askEach(
                connection,
                topics.stream().map(GroupCommand.Names::new).toList(),
                (names, json) ->
                        JsonText.parseArray(json)
                                .forEach(
                                        name ->
                                                questions.add(
                                                        new GroupCommand.State(
                                                                names.topic(), name.toString()))));
        var groups = new JsonArray();
        askEach(connection, questions, (state, json) -> groups.add(JsonText.parseObject(json)));
        return groups;
    }

    /**
     * A list of all groups continues after an error, and omits what was deleted or may not be seen.
     */
    private <C extends Command.OnTopic> void askEach(
            ServerConnection connection, List<C> questions, BiConsumer<C, String> answered) {
        TopicStates.pipelined(
                questions,
                connection.client()::send,
                (question, reply) -> {
                    if (!(reply instanceof Reply.Err err)) {
                        answered.accept(question, ((Reply.Json) reply).text());
                    } else if (topic != null) {
                        throw ServerConnection.refused(err);
                    } else if (!OMITTED.contains(err.code())) {
                        root().note(
                                        "warning: a group of %s is missing from this output: %s"
                                                .formatted(question.topic(), err.message()));
                    }
                });
    }

    private List<KafkaGroups> kafkaGroupsOf(ServerConnection connection, List<String> topics) {
        List<TopicPartitions> partitions = new ArrayList<>();
        TopicStates.of(connection, topics)
                .forEach((name, state) -> partitions.add(new TopicPartitions(name, state)));
        return KafkaGroups.of(connection, partitions, root()::note);
    }

    static String table(JsonArray replies, boolean showsTopic) {
        List<GroupReport> groups =
                replies.stream()
                        .map(json -> ReportJson.read((JsonObject) json, GroupReport.class))
                        .toList();
        TextTable table =
                new TextTable()
                        .words("TOPIC")
                        .words("GROUP")
                        .numbers("WAITING")
                        .numbers("TAKEN")
                        .numbers("OVERDUE")
                        .numbers("REDELIVERED")
                        .numbers("DEAD")
                        .numbers("MISSED")
                        .numbers("OLDEST")
                        .words("ORDER")
                        .numbers("DELAYED")
                        .showOnlyIf(showsTopic, "TOPIC")
                        .showOnlyIf(groups.stream().anyMatch(one -> one.delayed() > 0), "DELAYED");
        for (GroupReport group : groups) {
            table.row(
                    group.topic(),
                    group.group(),
                    group.waiting(),
                    group.taken(),
                    group.overdue(),
                    group.redelivered(),
                    group.deadLetters(),
                    group.missed(),
                    Duration.ofMillis(group.oldestMillis()).toSeconds() + "s",
                    group.byKey() ? "by key" : "-",
                    group.delayed());
        }
        return table.text();
    }
}
