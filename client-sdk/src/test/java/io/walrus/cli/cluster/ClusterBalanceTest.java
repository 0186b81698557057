package io.walrus.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.cli.connection.TopicStates;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import org.junit.jupiter.api.Test;

/** {@code cluster health} and {@code cluster nodes} show rebalancing, zones and disk usage. */
class ClusterBalanceTest extends CliAtServer {
    private static final String METRICS =
            """
            {"id":1,"state":"Leader","current_term":4,"current_leader":1,"last_log_index":9,
             "last_applied":{"index":9},"membership_config":{"membership":{"configs":[[1]],
             "nodes":{"1":{"addr":"-","client_addr":"%s","zone":"eu-1"}}}},
             "node_usage":{"1":{"partitions_led":7,"stored_bytes":1572864,"free_bytes":2147483648}},
             "cluster_warnings":["node 2 has no zone"],"rebalance":{%s}}""";

    @Test
    void healthShowsWhatRemainsAndStaysHealthy() {
        serve("\"pending_bytes\":3145728,\"pending_leaders\":2");

        CliRun run = run("cluster", "health");

        assertThat(run.out())
                .endsWith(
                        "; rebalancing, with about 3 MiB to move and 2 leaders to hand over; node 2 has no zone.\n");
        assertThat(run.exitCode()).isZero();
        assertThat(run("cluster", "health", "-o", "json").out())
                .contains("\"pending_bytes\":3145728");
    }

    @Test
    void healthShowsWhatRebalancingWaitsFor() {
        serve("\"pending_bytes\":1,\"waiting_for\":\"repairs to finish\"");

        assertThat(run("cluster", "health").out())
                .contains("; rebalancing is waiting for repairs to finish");
    }

    @Test
    void nodesShowsZoneAndUsage() {
        serve("");

        assertThat(run("cluster", "nodes").out())
                .containsPattern("ZONE +LEADS +STORED +FREE\n.* eu-1 +7 +1.5 MiB +2 GiB\n");
    }

    @Test
    void healthDoesNotCountThePartitionsThatHoldKafkaCommits() {
        useServer(
                request -> {
                    if (request instanceof Command.State state) {
                        int partitions =
                                state.topic().startsWith(TopicStates.OFFSETS_TOPIC) ? 3 : 1;
                        return new Reply.Json(
                                "{\"leader_node\":1,\"partitions\":" + partitions + "}");
                    }
                    return new Reply.Json(
                            request instanceof Command.Topics
                                    ? "[\"a\",\"b\",\"c\",\"d\"]"
                                    : METRICS.formatted(server.address(), ""));
                });

        assertThat(run("cluster", "health").out()).contains("1 of 1 node answers, 4 topics; ");
    }

    private void serve(String rebalance) {
        useServer(
                request ->
                        new Reply.Json(
                                request instanceof Command.Metrics
                                        ? METRICS.formatted(server.address(), rebalance)
                                        : request instanceof Command.Topics ? "[]" : "{}"));
    }
}
