package io.walrus.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.protocol.LossCommand;
import io.walrus.protocol.Reply;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class AcceptLossCommandTest extends CliAtServer {
    private static final String MISSING =
            """
            {"count":3,"segments":[
            {"topic":"t","partition":0,"holds":"entries","segment":2,"remaining_replicas":[],"entries":40},
            {"topic":"t","partition":1,"holds":"entries","segment":5,"remaining_replicas":[3]},
            {"topic":"t","partition":0,"holds":"group","group":"mail","segment":1,"remaining_replicas":[]}]}
            """;

    @Test
    void dryRunNamesTheConsequencesAndGivesUpNothing() {
        useServer(request -> new Reply.Json(MISSING));

        CliRun run = run("cluster", "accept-loss", "t", "--dry-run");

        assertThat(run.exitCode()).isZero();
        assertThat(run.out())
                .contains(
                        "topic t, segment 2: readers skip its 40 entries",
                        "topic t@1, segment 5: it was not sealed, so it keeps only the entries on node 3",
                        "later entries reuse the lost offsets",
                        "group mail of t",
                        "no delivery limit and no order by key");
        assertNothingGivenUp();
    }

    @Test
    void scriptNeedsYesAndConfirmsOnlyWhatWasListed() {
        useServer(request -> new Reply.Json(MISSING));

        assertThat(run("cluster", "accept-loss").exitCode()).isEqualTo(2);
        assertNothingGivenUp();

        assertThat(run("cluster", "accept-loss", "--yes").err()).isEqualTo("Gave up 3 segments.\n");
        assertThat(server.received()).contains(new LossCommand.GiveUp(LossCommand.ALL, 3));
    }

    @Test
    void stateOfTransactionsHasItsOwnConsequences() {
        useServer(
                request ->
                        new Reply.Json(
                                MISSING.replace(
                                        "\"holds\":\"group\"", "\"holds\":\"transactions\"")));

        assertThat(run("cluster", "accept-loss", "--dry-run").out())
                .contains("the state of transactions, partition 0", "only in part");
    }

    @Test
    void warnsThatCommittedTransactionsLoseTheirParts() {
        useServer(
                request ->
                        new Reply.Json(
                                MISSING.replace(
                                        "\"count\"", "\"uses_transactions\":true,\"count\"")));

        assertThat(run("cluster", "accept-loss", "--dry-run").err())
                .contains("Committed transactions lose their changes in these segments");
    }

    @Test
    void terminalAsksFirst() {
        useServer(request -> new Reply.Json(MISSING));

        assertThat(atTerminal("\n").exitCode()).isOne();
        assertNothingGivenUp();

        assertThat(atTerminal("y\n").exitCode()).isZero();
        assertThat(server.received()).contains(new LossCommand.GiveUp("t", 3));
    }

    @Test
    void succeedsIfNothingIsMissing() {
        useServer(request -> new Reply.Json("{\"count\":0,\"segments\":[]}"));

        CliRun run = run("cluster", "accept-loss");

        assertThat(run.exitCode()).isZero();
        assertThat(run.err()).startsWith("No segment is missing");
    }

    @Test
    void topicWithoutLossesPointsToThoseElsewhere() {
        useServer(
                request ->
                        new Reply.Json(
                                request.equals(new LossCommand.Missing("other"))
                                        ? "{\"count\":0,\"segments\":[]}"
                                        : MISSING));

        CliRun run = run("cluster", "accept-loss", "other", "--yes");

        assertThat(run.exitCode()).isZero();
        assertThat(run.err()).contains("No segment of other is missing", "leaves out 3 segments");
        assertNothingGivenUp();
    }

    private CliRun atTerminal(String typed) {
        return new CliRun()
                .atTerminal(Path.of("never-written"))
                .input(typed)
                .run("cluster", "accept-loss", "t", "--addr", server.address());
    }

    private void assertNothingGivenUp() {
        assertThat(server.received()).noneMatch(LossCommand.GiveUp.class::isInstance);
    }
}
