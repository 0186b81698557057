package io.walrus.cli.topic;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.output.OutputFormat;
import io.walrus.cli.output.TextTable;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.report.TopicState;
import io.walrus.report.TopicState.Tiers;
import io.walrus.report.Usage;
import io.walrus.text.ByteSize;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** {@code walrus topic list}. */
@CommandLine.Command(
        name = "list",
        description =
                "List all topics with their leaders and entry counts, and their sizes once any is compressed.")
final class TopicListCommand extends ServerCommand implements Runnable {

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
        ServerConnection connection = connect();
        Reply.Json reply = (Reply.Json) connection.call(new Command.Topics());
        if (format == OutputFormat.JSON && !isNamesOnly) {
            root().writeLine(reply.text());
            return;
        }
        List<String> names = TopicStates.names(reply);
        if (names.isEmpty()) {
            root().note("EMPTY: no topics; create one with 'walrus topic create TOPIC'");
        } else {
            root().writeLine(isNamesOnly ? String.join("\n", names) : table(connection, names));
        }
    }

    /** A column appears only if a topic needs it, after those that earlier releases print. */
    private static String table(ServerConnection connection, List<String> names) {
        Map<String, Map<String, TopicState>> topics = TopicStates.byTopic(connection, names);
        Map<String, TopicState> states = TopicStates.flatten(topics);
        Map<String, Long> open = TopicStates.openEntries(connection, states);
        Map<String, Long> entries = TopicStates.entries(connection, states, open);
        boolean isReplicated =
                states.values().stream().anyMatch(state -> state.replicasWanted() > 0);
        // Only a sealed segment can be compressed.
        Map<String, Usage> usage =
                states.values().stream().anyMatch(state -> TopicStates.sealedEntries(state) > 0)
                        ? TopicStates.usage(connection, states)
                        : Map.of();
        boolean isCompressed =
                usage.values().stream()
                        .anyMatch(one -> one.total().bytes() != one.total().storedBytes());
        boolean isTiered = TiersText.sumOf(states.values()).isPresent();
        TextTable table =
                new TextTable()
                        .words("TOPIC")
                        .numbers("SEGMENTS")
                        .numbers("LEADER")
                        .numbers("ENTRIES")
                        .numbers("REPLICAS")
                        .numbers("MISSING")
                        .numbers("PARTITIONS")
                        .numbers("SIZE")
                        .numbers("STORED")
                        .numbers("LOCAL")
                        .numbers("REMOTE")
                        .numbers("TO-UPLOAD")
                        .numbers("KEY-INDEX")
                        .showOnlyIf(
                                usage.values().stream().anyMatch(one -> one.indexBytes() > 0),
                                "KEY-INDEX")
                        .showOnlyIf(isReplicated, "REPLICAS", "MISSING")
                        .showOnlyIf(states.size() > topics.size(), "PARTITIONS")
                        .showOnlyIf(isCompressed, "SIZE", "STORED")
                        .showOnlyIf(isTiered, "LOCAL", "REMOTE", "TO-UPLOAD");
        topics.forEach(
                (name, partitions) -> {
                    String count =
                            partitions.keySet().stream().mapToLong(entries::get).sum()
                                    + (open.keySet().containsAll(partitions.keySet()) ? "" : "+");
                    Optional<Usage.Size> size = TopicStates.size(partitions.keySet(), usage);
                    long indexBytes =
                            partitions.keySet().stream()
                                    .filter(usage::containsKey)
                                    .map(usage::get)
                                    .mapToLong(Usage::indexBytes)
                                    .sum();
                    addRow(table, name, List.copyOf(partitions.values()), count, size, indexBytes);
                });
        return table.text();
    }

    private static void addRow(
            TextTable table,
            String name,
            List<TopicState> states,
            String entries,
            Optional<Usage.Size> size,
            long indexBytes) {
        String leaders =
                states.stream()
                        .map(TopicState::leaderNode)
                        .filter(node -> node != 0)
                        .distinct()
                        .sorted()
                        .map(String::valueOf)
                        .collect(Collectors.joining(","));
        Optional<Tiers> tiers = TiersText.sumOf(states);
        table.row(
                name,
                states.stream().mapToInt(TopicListCommand::segments).sum(),
                TextTable.unknownIfEmpty(leaders),
                entries,
                states.get(0).replicasWanted(),
                states.stream()
                        .flatMap(state -> state.missingReplicas().values().stream())
                        .reduce(0, Integer::sum),
                states.size(),
                size.map(Usage.Size::bytes).map(ByteSize::text).orElse(null),
                size.map(Usage.Size::storedBytes).map(ByteSize::text).orElse(null),
                tiers.map(Tiers::localBytes).map(ByteSize::text).orElse(null),
                tiers.map(Tiers::remoteBytes).map(ByteSize::text).orElse(null),
                tiers.map(Tiers::pendingBytes).map(ByteSize::text).orElse(null),
                ByteSize.text(indexBytes));
    }

    /** Compaction merges segments, so their numbers have gaps. */
    private static int segments(TopicState state) {
        return state.compactedSegments().isEmpty()
                ? state.currentSegment() - state.firstSegment() + 1
                : state.segmentLeaders().size();
    }
}
