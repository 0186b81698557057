package io.walrus.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import org.junit.jupiter.api.Test;

/** {@code cluster health} fails while a node reports work that makes no progress. */
class ClusterHealthStallTest extends CliAtServer {

    private static final String METRICS =
            """
            {"id":1,"state":"Leader","current_term":4,"current_leader":1,"last_log_index":9,
             "last_applied":{"index":9},"membership_config":{"membership":{"configs":[[1]],
             "nodes":{"1":{"addr":"-","client_addr":"%s"}}}},
             "stalled":{"count":3,"longest":[
               {"operation":"seal","topic":"orders","segment":7,"millis":12400,"cause":"no space"}]}}\
            """;

    @Test
    void stalledSealMakesTheClusterUnhealthy() {
        useServer(
                request ->
                        new Reply.Json(
                                request instanceof Command.Metrics
                                        ? METRICS.formatted(server.address())
                                        : request instanceof Command.Topics ? "[]" : "{}"));

        CliRun run = run("cluster", "health");

        assertThat(run.out())
                .as(run.err())
                .contains(
                        "seal_stalled: On node 1, the seal of segment 7 of orders has made no progress for 12 s (no space)")
                .contains("2 more segments are stalled");
        assertThat(run.exitCode()).isOne();
    }

    @Test
    void wrongClockIsAWarning() {
        useServer(
                request ->
                        new Reply.Json(
                                request instanceof Command.Metrics
                                        ? METRICS.formatted(server.address())
                                                .replace(
                                                        "\"stalled\"",
                                                        "\"clock_warning\":\"its clock is 8d behind\",\"other\"")
                                        : request instanceof Command.Topics ? "[]" : "{}"));

        assertThat(run("cluster", "health").out())
                .contains("Healthy: ", "; node 1: its clock is 8d behind.");
        assertThat(run("cluster", "health", "-o", "json").out())
                .contains("\"warnings\":[\"node 1: its clock is 8d behind\"]");
    }
}
