package io.walrus.cli.topic;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.output.OutputFormat;
import io.walrus.cli.output.TextTable;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus topic list}. */
@CommandLine.Command(
        name = "list",
        description = "List all topics with their leaders and entry counts.",
        mixinStandardHelpOptions = true)
final class TopicListCommand implements Runnable {

    @ParentCommand private TopicCommand group;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Option(
            names = {"-o", "--output", "--format"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            description = "Output format: table (default), or json for an array of names.")
    private OutputFormat format;

    @Option(names = "--names", description = "Print only the names, one per line. This is faster.")
    private boolean isNamesOnly;

    @Override
    public void run() {
        ServerConnection connection = group.root().connect(spec.commandLine(), server);
        Reply.Json reply = (Reply.Json) connection.call(new Command.Topics());
        if (format == OutputFormat.JSON && !isNamesOnly) {
            group.root().writeLine(reply.text());
            return;
        }
        List<String> names = TopicStates.names(reply);
        if (names.isEmpty()) {
            group.root().note("EMPTY: no topics; create one with 'walrus topic create TOPIC'");
        } else {
            group.root()
                    .writeLine(isNamesOnly ? String.join("\n", names) : table(connection, names));
        }
    }

    /** A column appears only if a topic needs it, after those that earlier releases print. */
    private static String table(ServerConnection connection, List<String> names) {
        Map<String, Map<String, JsonObject>> topics = TopicStates.byTopic(connection, names);
        Map<String, JsonObject> states = TopicStates.flatten(topics);
        TopicStates.addOpenEntries(connection, states);
        TextTable table =
                new TextTable()
                        .words("TOPIC")
                        .numbers("SEGMENTS")
                        .numbers("LEADER")
                        .numbers("ENTRIES");
        boolean isReplicated =
                states.values().stream().anyMatch(state -> state.containsKey("replicas_wanted"));
        if (isReplicated) {
            table.numbers("REPLICAS").numbers("MISSING");
        }
        boolean isPartitioned = states.size() > topics.size();
        if (isPartitioned) {
            table.numbers("PARTITIONS");
        }
        topics.forEach(
                (name, partitions) -> {
                    List<Object> row = row(name, List.copyOf(partitions.values()), isReplicated);
                    if (isPartitioned) {
                        row.add(partitions.size());
                    }
                    table.row(row.toArray());
                });
        return table.text();
    }

    private static List<Object> row(String name, List<JsonObject> states, boolean isReplicated) {
        String leaders =
                states.stream()
                        .map(state -> state.getInteger("leader_node"))
                        .filter(Objects::nonNull)
                        .distinct()
                        .sorted()
                        .map(String::valueOf)
                        .collect(Collectors.joining(","));
        List<Object> row = new ArrayList<>();
        row.add(name);
        row.add(
                states.stream()
                        .map(TopicListCommand::segments)
                        .filter(Objects::nonNull)
                        .reduce(Integer::sum)
                        .orElse(null));
        row.add(leaders.isEmpty() ? null : leaders);
        row.add(TopicStates.entries(states));
        if (isReplicated) {
            row.add(states.get(0).getValue("replicas_wanted"));
            row.add(states.stream().mapToLong(TopicStates::missingReplicas).sum());
        }
        return row;
    }

    /** Null if the server does not say. */
    private static Integer segments(JsonObject state) {
        Integer last = state.getInteger("current_segment");
        return last == null ? null : last - state.getInteger("first_segment", 1) + 1;
    }
}
