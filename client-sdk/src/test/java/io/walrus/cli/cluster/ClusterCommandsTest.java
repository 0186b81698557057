package io.walrus.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.report.MetricsReport;
import io.walrus.scripted.ScriptedServer;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class ClusterCommandsTest extends CliAtServer {

    private static final String OPEN = "{\"current_segment\":3,\"leader_node\":2,\"epoch\":7}";

    @Test
    void infoShowsWhatTheAskedNodeSays() {
        useServer(request -> metrics(1, 2, "10.0.0.1:8080", "10.0.0.2:8080"));

        assertThat(run("cluster", "info").out())
                .isEqualTo(
                        """
                        WHAT             VALUE
                        asked node       1
                        its role         Follower
                        metadata leader  2
                        term             4
                        last log index   90
                        applied index    88
                        voters           [1, 2]
                        nodes            [1, 2]
                        """);
    }

    @Test
    void nodesShowsWhereEachListensAndHowFarItIs() {
        useServer(request -> metrics(2, 2, "10.0.0.1:8080", "10.0.0.2:8080"));

        assertThat(run("cluster", "nodes").out())
                .isEqualTo(
                        """
                        NODE  ROLE    CLIENTS        RAFT            REPLICATED
                           1  voter   10.0.0.1:8080  127.0.0.1:6001          81
                           2  leader  10.0.0.2:8080  127.0.0.1:6002          82
                        """);
    }

    @Test
    void addressThatIsNotReportedIsShownAsUnknown() {
        String json = ((Reply.Json) metrics(1, 1, "", "")).text().replace("client_addr", "other");
        useServer(request -> new Reply.Json(json));

        assertThat(run("cluster", "nodes").out()).containsPattern("leader +- +127");
    }

    @Test
    void jsonKeepsTheKeysOfALaterRelease() {
        String json =
                """
                {"verdict":"healthy","feature_level":{"current":9,"later":1}}""";
        useServer(request -> new Reply.Json(request instanceof Command.Metrics ? "{}" : json));

        assertThat(run("cluster", "health", "-o", "json").out()).contains("\"later\":1");
        assertThat(run("cluster", "upgrade", "-o", "json").out()).contains("\"later\":1");
    }

    @Test
    void jsonIsTheReplyAsItCame() {
        useServer(request -> new Reply.Json("{\"id\": 1}"));

        assertThat(run("cluster", "nodes", "-o", "json").out()).isEqualTo("{\"id\": 1}\n");
        assertThat(run("cluster", "info", "-o", "json").out()).isEqualTo("{\"id\": 1}\n");
        assertThat(run("cluster", "info").out()).contains("metadata leader  none");
    }

    @Test
    void leasesShowsWhoMayWriteWhat() {
        useServer(
                request ->
                        request instanceof Command.Topics
                                ? new Reply.Json("[\"a\",\"b\"]")
                                : ((Command.State) request).topic().equals("a")
                                        ? new Reply.Json(OPEN)
                                        : new Reply.Json(
                                                "{\"current_segment\":1,\"leader_node\":1}"));

        assertThat(run("cluster", "leases").out())
                .isEqualTo(
                        """
                        LEADER  TOPIC  SEGMENT  EPOCH
                             2  a            3      7
                             1  b            1      -
                        """);
        assertThat(run("cluster", "leases", "--node", "2", "-o", "json").out())
                .isEqualTo("[{\"leader\":2,\"topic\":\"a\",\"segment\":3,\"epoch\":7}]\n");
    }

    @Test
    void healthyClusterIsReportedInOneSentenceWithExitCodeZero() {
        ScriptedServer second = other(request -> metrics(2, 2, "-", "-"));
        useServer(request -> node(request, 1, 2, second.address(), "{\"leader_node\":2}"));

        CliRun run = run("cluster", "health");

        assertThat(run.out()).endsWith("\nHealthy: 2 of 2 nodes answer, 1 topic.\n");
        assertThat(run.exitCode()).isZero();
    }

    @Test
    void aDrainingNodeIsShownAsOneAndIsNoProblem() {
        ScriptedServer second = other(request -> draining(metrics(2, 2, "-", "-")));
        useServer(
                request -> {
                    Reply reply = node(request, 1, 2, second.address(), "{\"leader_node\":2}");
                    return request instanceof Command.Metrics ? draining(reply) : reply;
                });

        assertThat(run("cluster", "nodes").out())
                .contains("1  voter, draining ")
                .doesNotContain("leader, draining");
        CliRun health = run("cluster", "health");
        assertThat(health.out())
                .contains("Follower, draining")
                .endsWith("\nHealthy: 2 of 2 nodes answer, 1 topic; node 1 is draining.\n");
        assertThat(health.exitCode()).isZero();
        assertThat(run("cluster", "health", "-o", "json").out()).contains("\"draining\":[1]");
    }

    @Test
    void healthTellsWhetherAllEntriesHaveTheirReplicas() {
        ScriptedServer second = other(request -> replicated(metrics(2, 2, "-", "-"), 12));
        useServer(
                request -> {
                    Reply reply = node(request, 1, 2, second.address(), "{\"leader_node\":2}");
                    return request instanceof Command.Metrics ? replicated(reply, 12) : reply;
                });
        CliRun run = run("cluster", "health");
        assertThat(run.out())
                .endsWith(
                        "\nDegraded: 2 of 2 nodes answer, 1 topic; 12 segments have too few replicas, copying 2 (60 of 200 entries).\n");
        assertThat(run.exitCode()).isZero();
        assertThat(run("cluster", "health", "-o", "json").out())
                .contains("\"segments_with_too_few_replicas\":12");

        useServer(request -> replicated(metrics(1, 1, "-", "-"), 0));
        assertThat(run("cluster", "info").out())
                .endsWith(
                        """
                        replicas wanted  3
                        replicas         all entries have their replicas
                        """);
    }

    @Test
    void healthCountsAFollowerThatLagsBehindAnotherNode() {
        ScriptedServer second = other(request -> replicated(metrics(2, 2, "-", "-"), 1, 1));
        useServer(
                request -> {
                    Reply reply = node(request, 1, 2, second.address(), "{\"leader_node\":2}");
                    return request instanceof Command.Metrics ? replicated(reply, 0) : reply;
                });

        assertThat(run("cluster", "health").out()).contains("1 segment has too few replicas");
    }

    private static Reply replicated(Reply metrics, int tooFew) {
        return replicated(metrics, tooFew, 0);
    }

    private static Reply replicated(Reply metrics, int tooFew, int lagging) {
        String replicas =
                ("{\"replicas\":{\"factor\":3,\"segments_with_too_few\":%d,\"lagging_segments\":%d,"
                                + "\"copying\":[{\"copied\":30,\"entries\":100}]},")
                        .formatted(tooFew, lagging);
        return new Reply.Json(((Reply.Json) metrics).text().replaceFirst("\\{", replicas));
    }

    private static Reply draining(Reply metrics) {
        String text = ((Reply.Json) metrics).text();
        return new Reply.Json(text.replaceFirst("\\{", "{\"draining\":[1],"));
    }

    @Test
    void healthNamesTheNodeThatDoesNotAnswerAndItsTopics() {
        ScriptedServer second = other(request -> metrics(2, 2, "-", "-"));
        second.close();
        useServer(
                request ->
                        node(
                                request,
                                1,
                                1,
                                second.address(),
                                "{\"leader_node\":2,\"missing_segments\":[4]}"));

        CliRun run = run("cluster", "health");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.out())
                .contains("node_down: Node 2 at " + second.address() + " is not responding")
                .contains("no_topic_leader: Topic t has no reachable leader")
                .contains("segments_missing: Topic t is missing segments [4]")
                .endsWith("\nNOT healthy (failing): 1 of 2 nodes answers, 1 topic.\n");
        JsonObject json = new JsonObject(run("cluster", "health", "-o", "json").out());
        assertThat(json.getBoolean("healthy")).isFalse();
        assertThat(json.getJsonArray("problems")).hasSize(3);
    }

    @Test
    void healthNoticesNodesThatNameDifferentLeaders() {
        ScriptedServer second = other(request -> metrics(2, 2, "-", "-"));
        useServer(request -> node(request, 1, 1, second.address(), "{\"leader_node\":2}"));

        CliRun run = run("cluster", "health");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.out()).contains("disagree about the metadata leader: [1, 2]");
    }

    @Test
    void nodeWithAnInvalidAddressIsReportedAsNotAnswering() {
        useServer(request -> node(request, 1, 1, "nowhere:port", "{\"leader_node\":1}"));

        assertThat(run("cluster", "health").out())
                .contains("Node 2 at nowhere:port is not responding");
    }

    @Test
    void aNodeOnAllInterfacesIsAskedAtItsRaftHost() {
        assertThat(ClusterHealth.reachableAddress(member("10.1.2.3:6000", "0.0.0.0:8080")))
                .isEqualTo("10.1.2.3:8080");
        assertThat(ClusterHealth.reachableAddress(member("10.1.2.3:6000", "10.9.9.9:8080")))
                .isEqualTo("10.9.9.9:8080");
    }

    @Test
    void healthShowsTheVerdictOfTheNodeAndAsksAboutNoTopic() {
        ScriptedServer second = other(request -> metrics(2, 2, "-", "-"));
        useServer(
                request ->
                        request instanceof Command.Health
                                ? verdict("log_failed", true)
                                : request instanceof Command.Metrics
                                        ? metrics(1, 2, server.address(), second.address())
                                        : new Reply.Err(ErrorCode.INTERNAL, "unexpected"));

        CliRun run = run("cluster", "health");

        assertThat(run.out())
                .endsWith(
                        """

                        log_failed: Do something.

                        NOT healthy (degraded): 2 of 2 nodes answer, 7 topics, 9 partitions.
                        """);
        assertThat(run.exitCode()).isOne();
        JsonObject json = new JsonObject(run("cluster", "health", "-o", "json").out());
        assertThat(json.getBoolean("healthy")).isFalse();
        assertThat(json.getString("verdict")).isEqualTo("degraded");
        assertThat(json.getJsonArray("problems")).containsExactly("Do something.");
        assertThat(json.getJsonArray("reasons").getJsonObject(0).getInteger("node")).isEqualTo(2);
        assertThat(run("cluster", "info").out()).contains("health           degraded; ");
    }

    @Test
    void nodeThatOnlyThisClientCannotReachDoesNotChangeTheVerdict() {
        // Behind a tunnel, an advertised address may be useless or lead to another node.
        useServer(
                request ->
                        request instanceof Command.Health
                                ? new Reply.Json("{\"verdict\":\"healthy\"}")
                                : metrics(1, 2, "nowhere:port", server.address()));

        CliRun run = run("cluster", "health");

        assertThat(run.out())
                .contains(
                        "Note: This client cannot reach node 2 at", "Healthy: 2 of 2 nodes answer")
                .containsOnlyOnce("Follower");
        assertThat(run.exitCode()).isZero();
    }

    @Test
    void healthAsksAnUpgradedNodeAndPassesIfEveryNodeWorks() {
        ScriptedServer second =
                other(
                        request ->
                                request instanceof Command.Health
                                        ? verdict("replicas_damaged", false)
                                        : metrics(2, 2, "-", "-"));
        useServer(
                request ->
                        request instanceof Command.Health
                                ? new Reply.Err(ErrorCode.NO_COMMAND, "unknown command")
                                : metrics(1, 2, server.address(), second.address()));

        CliRun run = run("cluster", "health");

        assertThat(run.out()).contains("replicas_damaged: ", "\nDegraded: 2 of 2 nodes answer");
        assertThat(run.exitCode()).isZero();
        assertThat(run("cluster", "health", "-o", "json").out())
                .contains("\"healthy\":true", "\"problems\":[]");
    }

    @Test
    void healthOfAnEarlierReleaseReportsAFullDiskAndWhatItCannotCheck() {
        ScriptedServer second =
                other(
                        request ->
                                new Reply.Json(
                                        new JsonObject(
                                                        ((Reply.Json) metrics(2, 2, "-", "-"))
                                                                .text())
                                                .put("disk_full", true)
                                                .encode()));
        useServer(request -> node(request, 1, 2, second.address(), "{\"leader_node\":2}"));

        CliRun run = run("cluster", "health");

        assertThat(run.out())
                .contains("disk_full: Node 2", "no_topic_leader: ", "NOT healthy (failing)")
                .contains("nodes [1, 2] run an earlier release");
        assertThat(run.exitCode()).isOne();
    }

    private static Reply verdict(String code, boolean failsCheck) {
        return new Reply.Json(
                """
                {"verdict":"degraded","topics":7,"partitions":9,"reasons":[{"code":"%s","verdict":"degraded",
                "fails_check":%s,"count":1,"node":2,"message":"Do something."}]}"""
                        .formatted(code, failsCheck));
    }

    private Reply node(Request request, int id, int leader, String second, String state) {
        if (request instanceof Command.Topics) {
            return new Reply.Json("[\"t\"]");
        }
        return request instanceof Command.State
                ? new Reply.Json(state)
                : metrics(id, leader, server.address(), second);
    }

    private ScriptedServer other(Function<Request, Reply> answer) {
        return ScriptedServer.answering(vertx, answer);
    }

    private static Reply metrics(int id, int leader, String first, String second) {
        return new Reply.Json(
                """
                {"id":%d,"state":"%s","current_term":4,"current_leader":%d,"last_log_index":90,
                "last_applied":{"index":88},"membership_config":{"membership":{"configs":[[1,2]],"nodes":{
                "1":{"addr":"127.0.0.1:6001","client_addr":"%s"},
                "2":{"addr":"127.0.0.1:6002","client_addr":"%s"}}}},
                "replication":{"1":{"index":81},"2":{"index":82}}}"""
                        .formatted(
                                id, id == leader ? "Leader" : "Follower", leader, first, second));
    }

    private static MetricsReport.Member member(String raft, String client) {
        return new MetricsReport.Member(
                raft, client, Optional.empty(), Optional.empty(), Optional.empty());
    }
}
