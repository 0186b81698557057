package io.walrus.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.cli.output.ExitCode;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PreviewCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Setting how many replicas there are, and seeing which. */
class ReplicasCommandsTest extends CliAtServer {

    private static final String STATE =
            """
            {"current_segment":2,"leader_node":2,"open_segment_entries":5,"sealed_segments":{"1":250},\
            "segment_leaders":{"1":1,"2":2},"replicas_wanted":3,\
            "replicas":{"1":[1],"2":[1,2,3]},"missing_replicas":{"1":2}}""";

    private void useWillingServer() {
        useServerWithoutPreviews(
                request -> {
                    if (request instanceof Command.State state) {
                        return Reply.Err.unknownTopic(state.topic());
                    }
                    return request instanceof Command.Topics ? new Reply.Json("[]") : Reply.ok();
                });
    }

    @Test
    void topicGetsANumberOfItsOwnAndTheUserHearsWhatHappensNext() {
        useWillingServer();

        CliRun run = run("topic", "replicas", "orders", "2");

        assertThat(run.exitCode()).isZero();
        assertThat(run.err())
                .startsWith("OK: new segments of orders will have 2 replicas")
                .contains("copied in the background")
                .contains("check the progress with 'walrus topic describe orders'");
        assertThat(changesReceived()).containsExactly(new Command.Replicas("orders", 2));
    }

    @Test
    void topicGoesBackToTheNumberOfTheCluster() {
        useWillingServer();

        assertThat(run("topic", "replicas", "orders", "0").err())
                .contains("the cluster's default number of replicas");
        run("topic", "replicas", "orders", "as-cluster");

        assertThat(changesReceived())
                .containsExactly(
                        new Command.Replicas("orders", 0), new Command.Replicas("orders", 0));
    }

    @Test
    void failedPreviewStopsOnlyADryRun() {
        useServer(
                request ->
                        request instanceof PreviewCommand
                                ? new Reply.Err(ErrorCode.INTERNAL, "broken")
                                : Reply.ok());

        assertThat(run("topic", "replicas", "orders", "1", "--dry-run").exitCode()).isOne();
        assertThat(run("topic", "replicas", "orders", "1").err())
                .contains("are unknown: broken", "OK");
        assertThat(changesReceived()).hasSize(1);
    }

    @Test
    void clusterGetsANumberForAllTopics() {
        useWillingServer();

        assertThat(run("cluster", "replicas", "3").err())
                .startsWith("OK: new segments will have 3 replicas")
                .contains("check the progress with 'walrus cluster health'");
        assertThat(changesReceived()).containsExactly(new Command.Factor(3));
    }

    @Test
    void createSetsTheNumberOfEachNewTopic() {
        useWillingServer();

        assertThat(run("topic", "create", "a", "b", "--replicas", "1").err()).isEqualTo("OK\n");
        assertThat(changesReceived())
                .filteredOn(request -> !(request instanceof RecordCommand.Create))
                .containsExactly(
                        new Command.Register("a"),
                        new Command.Replicas("a", 1),
                        new Command.Register("b"),
                        new Command.Replicas("b", 1));
    }

    @Test
    void numberOutOfRangeIsAUsageErrorBeforeAnythingIsSent() {
        assertThat(run("cluster", "replicas", "0").exitCode()).isEqualTo(2);
        assertThat(run("topic", "replicas", "t", "8").errLines().get(0))
                .isEqualTo("walrus: replicas must be between 0 and 7, got 8");
        assertThat(run("topic", "create", "t", "--replicas", "many").errLines().get(0))
                .isEqualTo("walrus: the number of replicas must be an integer, got many");
        assertThat(server.received()).isEmpty();
    }

    @Test
    void leaveWaitsForTheCopiesAndPrintsWhatIsLeft() {
        var replies =
                List.of(copying(2, ""), copying(2, ""), copying(1, ""), Reply.ok()).iterator();
        useServer(request -> replies.next());

        CliRun run = leave();

        assertThat(run.exitCode()).isZero();
        assertThat(run.errLines())
                .containsExactly(
                        "segments left to copy: 2",
                        "segments left to copy: 1",
                        "The node has left the cluster and is shutting down.");
    }

    @Test
    void leaveFailsWhenACopyKeepsFailing() {
        useServer(request -> copying(2, " (no other node is live)"));

        CliRun run = leave();

        assertThat(run.exitCode()).isEqualTo(ExitCode.REFUSED);
        assertThat(run.err()).contains("ERR NO_LEADER", "no other node is live");
    }

    @Test
    void removeMentionsLostEntriesOnlyWhenForced() {
        useServer(request -> Reply.ok());

        CliRun safe =
                new CliRun()
                        .with(new NodeRemoveCommand())
                        .run("remove", "2", "--addr", server.address());
        CliRun forced =
                new CliRun()
                        .with(new NodeRemoveCommand())
                        .run("remove", "2", "--force", "--addr", server.address());

        assertThat(safe.errLines()).containsExactly("Removed node 2 from the cluster.");
        assertThat(forced.err())
                .startsWith("Removed node 2 from the cluster.")
                .contains("Any entries that only this node held can no longer be read.");
    }

    private CliRun leave() {
        return new CliRun().with(new NodeLeaveCommand()).run("leave", "--addr", server.address());
    }

    private static Reply copying(int segments, String failure) {
        return new Reply.Err(
                ErrorCode.NO_LEADER,
                "node 3 still has to copy %d segments to others%s; it leads nothing more"
                        .formatted(segments, failure));
    }

    @Test
    void tablesShowWhoHasEachSegmentAndHowManyReplicasAreMissing() {
        useServer(
                request ->
                        new Reply.Json(request instanceof Command.Topics ? "[\"orders\"]" : STATE));

        assertThat(run("topic", "list").out())
                .isEqualTo(
                        """
                        TOPIC   SEGMENTS  LEADER  ENTRIES  REPLICAS  MISSING
                        orders         2       2      255         3        2
                        """);
        assertThat(run("topic", "describe", "orders").out())
                .isEqualTo(
                        """
                        SEGMENT  STATE   LEADER  ENTRIES  REPLICAS  MISSING
                              1  sealed       1      250  1               2
                              2  open         2        5  1,2,3           0
                        """);
        assertThat(run("state", "orders", "-o", "table").out())
                .startsWith("SEGMENT  STATE   LEADER  ENTRIES\n");
    }
}
