package io.walrus.cli.cluster;

import io.vertx.core.json.JsonArray;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.TextTable;
import io.walrus.report.ReportJson;
import io.walrus.report.TopicState;
import io.walrus.text.JsonText;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code walrus cluster leases}. */
@CommandLine.Command(
        name = "leases",
        description = "Show which node holds the write lease for each topic or partition.")
final class ClusterLeasesCommand extends ServerCommand implements Runnable {

    @Option(
            names = "--node",
            paramLabel = "ID",
            description = "Show only the topics that this node leads.")
    private Integer node;

    @Mixin private FormatOption output;

    @Override
    public void run() {
        ServerConnection connection = connect();
        Map<String, TopicState> states =
                TopicStates.flatten(TopicStates.byTopic(connection, TopicStates.names(connection)));
        states.putAll(TopicStates.hidden(connection));
        List<Lease> leases =
                states.entrySet().stream()
                        .map(one -> new Lease(one.getKey(), one.getValue()))
                        .filter(lease -> node == null || node == lease.leader)
                        .toList();
        root().writeLine(output.isJson() ? json(leases) : table(leases));
    }

    /** The epoch is null if the server does not report it. */
    private record Lease(int leader, String topic, int segment, Long epoch) {
        Lease(String topic, TopicState state) {
            this(
                    state.leaderNode(),
                    topic,
                    state.currentSegment(),
                    state.epoch() == 0 ? null : state.epoch());
        }
    }

    private static String table(List<Lease> leases) {
        TextTable table =
                new TextTable()
                        .numbers("LEADER")
                        .words("TOPIC")
                        .numbers("SEGMENT")
                        .numbers("EPOCH");
        leases.forEach(one -> table.row(one.leader, one.topic, one.segment, one.epoch));
        return table.text();
    }

    private static String json(List<Lease> leases) {
        return JsonText.encode(new JsonArray(leases.stream().map(ReportJson::write).toList()));
    }
}
