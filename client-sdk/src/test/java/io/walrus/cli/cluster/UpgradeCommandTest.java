package io.walrus.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class UpgradeCommandTest extends CliAtServer {

    @Test
    void dryRunShowsWhatIsEnabledAndWhatCannotBeUndone() {
        useCluster(9, "");

        CliRun run = run("cluster", "upgrade", "--dry-run");

        assertThat(run.exitCode()).isZero();
        assertThat(run.out())
                .contains("at feature level 7", "zones", "losses", "rebalancing (level 8)")
                .contains("a release before 0.3.0");
        assertNotUpgraded();
    }

    @Test
    void scriptNeedsYes() {
        useCluster(9, "");

        assertThat(run("cluster", "upgrade").exitCode()).isEqualTo(2);
        assertNotUpgraded();

        var json = new JsonObject(run("cluster", "upgrade", "--yes", "-o", "json").out());
        assertThat(json.getBoolean("upgraded")).isTrue();
        assertThat(server.received()).contains(new Command.Upgrade(9));
    }

    @Test
    void terminalAsksFirst() {
        useCluster(9, "");

        assertThat(atTerminal("\n").exitCode()).isOne();
        assertNotUpgraded();

        assertThat(atTerminal("y\n").exitCode()).isZero();
        assertThat(server.received()).contains(new Command.Upgrade(9));
    }

    @Test
    void olderMemberIsNamedAndAllowsOnlyItsOwnLevel() {
        useCluster(8, "{\"node\":2,\"level\":8}");

        CliRun run = run("cluster", "upgrade", "--yes");
        assertThat(run.exitCode()).isOne();
        assertThat(run.out()).contains("Node 2 supports only level 8");
        assertThat(run.err()).contains("'walrus cluster upgrade --to 8' works now");
        assertNotUpgraded();

        assertThat(run("cluster", "upgrade", "--yes", "--to", "8").out())
                .contains("a release before 0.2.0")
                .doesNotContain("Node 2", "losses");
        assertThat(server.received()).contains(new Command.Upgrade(8));
    }

    @Test
    void levelCannotBeLoweredOrUnknown() {
        useCluster(9, "");

        assertThat(run("cluster", "upgrade", "--yes", "--to", "6").err()).contains("from 7 to 9");
        assertThat(run("cluster", "upgrade", "--yes", "--to", "10").exitCode()).isEqualTo(2);
        assertThat(run("cluster", "upgrade", "--yes", "--to", "7").exitCode()).isZero();
        assertNotUpgraded();
    }

    @Test
    void nodeOfAnEarlierReleaseGetsAdvice() {
        useServer(request -> new Reply.Err(ErrorCode.NO_COMMAND, "unknown command"));

        CliRun run = run("cluster", "upgrade", "--yes");

        assertThat(run.exitCode()).isOne();
        assertThat(run.err()).contains("restart every node with the new version first");
    }

    private void useCluster(int possible, String olderMembers) {
        useServer(
                request ->
                        request instanceof Command.Health
                                ? new Reply.Json(health(possible, olderMembers))
                                : Reply.ok());
    }

    private CliRun atTerminal(String typed) {
        return new CliRun()
                .atTerminal(Path.of("never-written"))
                .input(typed)
                .run("cluster", "upgrade", "--addr", server.address());
    }

    private void assertNotUpgraded() {
        assertThat(server.received()).noneMatch(Command.Upgrade.class::isInstance);
    }

    private static String health(int possible, String olderMembers) {
        return """
            {"verdict":"healthy","reasons":[],"topics":0,"partitions":0,"feature_level":{
            "current":7,"possible":%d,"older_members":[%s],"waiting":["rebalancing (level 8)"],
            "higher_levels":[{"level":8,"enables":"zones","oldest_release":"0.2.0"},
            {"level":9,"enables":"losses","oldest_release":"0.3.0"}]}}
            """
                .formatted(possible, olderMembers);
    }
}
