package io.walrus.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import org.junit.jupiter.api.Test;

/** {@code cluster health} repeats the disk forecast of a node. */
class ClusterHealthForecastTest extends CliAtServer {

    private static final String METRICS =
            """
            {"id":1,"state":"Leader","current_term":4,"current_leader":1,"last_log_index":9,
            "last_applied":{"index":9},"membership_config":{"membership":{"configs":[[1]],
            "nodes":{"1":{"addr":"-","client_addr":"%s"}}}},
            "disk_forecast":"the disk will be full in 5 days"}""";

    @Test
    void forecastIsShownAndTheClusterStaysHealthy() {
        useServer(
                request ->
                        new Reply.Json(
                                request instanceof Command.Metrics
                                        ? METRICS.formatted(server.address())
                                        : request instanceof Command.Topics ? "[]" : "{}"));

        CliRun run = run("cluster", "health");

        assertThat(run.out()).as(run.err()).contains("; node 1: the disk will be full in 5 days");
        assertThat(run.exitCode()).isZero();
    }
}
