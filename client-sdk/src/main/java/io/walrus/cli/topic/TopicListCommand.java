package io.walrus.cli.topic;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.output.OutputFormat;
import io.walrus.cli.output.TextTable;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.text.ByteSize;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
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
        description =
                "List all topics with their leaders and entry counts, and their sizes once any is compressed.",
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
        TopicStates.addEntries(connection, states);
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
        boolean isCompressed = addUsage(connection, states);
        if (isCompressed) {
            table.numbers("SIZE").numbers("STORED");
        }
        topics.forEach(
                (name, partitions) -> {
                    List<Object> row = row(name, List.copyOf(partitions.values()), isReplicated);
                    if (isPartitioned) {
                        row.add(partitions.size());
                    }
                    if (isCompressed) {
                        row.add(size(partitions.values(), StateTable.BYTES));
                        row.add(size(partitions.values(), StateTable.STORED_BYTES));
                    }
                    table.row(row.toArray());
                });
        return table.text();
    }

    /** Returns whether any partition is compressed, which needs a sealed segment. */
    private static boolean addUsage(ServerConnection connection, Map<String, JsonObject> states) {
        if (states.values().stream().anyMatch(state -> TopicStates.sealedEntries(state) > 0)) {
            TopicStates.addUsage(connection, states);
        }
        return states.values().stream()
                .map(state -> state.getJsonObject(TopicStates.USAGE))
                .filter(Objects::nonNull)
                .anyMatch(
                        size ->
                                !size.getLong(StateTable.BYTES)
                                        .equals(size.getLong(StateTable.STORED_BYTES)));
    }

    private static String size(Collection<JsonObject> states, String key) {
        OptionalLong bytes = TopicStates.usage(states, key);
        return bytes.isPresent() ? ByteSize.text(bytes.getAsLong()) : null;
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
        if (!TopicStates.compactedSegments(state).isEmpty()) {
            // Compaction merges segments, so their numbers have gaps.
            return state.getJsonObject("segment_leaders").size();
        }
        Integer last = state.getInteger("current_segment");
        return last == null ? null : last - state.getInteger("first_segment", 1) + 1;
    }
}
