package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.backup.BackupCommands;
import io.walrus.cli.backup.BackupCommands.Connection;
import io.walrus.cli.backup.BackupCommands.Result;
import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import io.walrus.wal.Backend;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A snapshot with groups is restored only into a cluster whose nodes can all load them. */
@SuppressWarnings("NullAway.Init") // JUnit sets the directory.
final class ScriptedRestoreLevelTest {
    private static final String PLAIN = "plain";
    private static final Map<String, String> EVERYTHING = Map.of();
    private static final int BEFORE_UPGRADE = 1;
    private static final int AFTER_UPGRADE = 2;

    private final Timeline time = new Timeline(1, Optional.empty());

    @TempDir Path dir;

    /** Hides the cluster's level, which a restore command from before 0.7.0 does not check. */
    private record Unchecking(Connection link) implements Connection {
        @Override
        public Reply ask(Command command) {
            Reply reply = link.ask(command);
            return reply instanceof Reply.Json json
                    ? new Reply.Json(
                            json.text().replace("\"feature_level\":12", "\"feature_level\":13"))
                    : reply;
        }

        @Override
        public void pause(long millis) {
            link.pause(millis);
        }

        @Override
        public long nanoTime() {
            return link.nanoTime();
        }
    }

    @Test
    void groupsAreRefusedUntilTheClusterHasTheirLevel() {
        run(
                target -> {
                    for (var names : List.of(EVERYTHING, Map.of(TOPIC, "copy"))) {
                        assertThat(restore(target, AFTER_UPGRADE, names, link -> link).messages())
                                .contains(
                                        "restoring the groups of snapshot 2 requires feature level 13, but the cluster is at level 12, so nothing was changed",
                                        "'walrus cluster upgrade'");
                        assertThat(target.cluster.consensus.state().restore()).isEmpty();
                    }

                    target.cluster.levels.upgrade(FeatureLevel.INTEGRITY);

                    assertThat(restore(target, AFTER_UPGRADE, EVERYTHING, link -> link))
                            .isEqualTo(new Result(AFTER_UPGRADE, ""));
                    assertThat(ScriptedLossTest.takeAll(target)).containsExactly("job");
                });
    }

    @Test
    void earlierSnapshotsAndTopicsWithoutGroupsNeedNoUpgrade() {
        run(
                target -> {
                    assertThat(restore(target, BEFORE_UPGRADE, EVERYTHING, link -> link))
                            .isEqualTo(new Result(BEFORE_UPGRADE, ""));
                    assertThat(restore(target, AFTER_UPGRADE, Map.of(PLAIN, "copy"), link -> link))
                            .isEqualTo(new Result(AFTER_UPGRADE, ""));
                    assertThat(target.cluster.consensus.state().featureLevel())
                            .isEqualTo(FeatureLevel.RESILIENCE);
                });
    }

    @Test
    void earlierCommandsRefuseTheSnapshotOrAreRefusedByTheNode() {
        run(
                target -> {
                    assertThat(dir.resolve("snapshots/00000001.jsonl"))
                            .content()
                            .startsWith("{\"walrus_backup\":3,");
                    assertThat(dir.resolve("snapshots/00000002.jsonl"))
                            .content()
                            .startsWith("{\"walrus_backup\":4,");

                    assertThat(
                                    restore(target, AFTER_UPGRADE, EVERYTHING, Unchecking::new)
                                            .messages())
                            .contains("requires feature level 13, but the cluster is at level 12");
                    assertThat(target.cluster.consensus.state().topics()).isEmpty();
                });
    }

    private Result restore(
            Script target, int snapshot, Map<String, String> names, UnaryOperator<Connection> via) {
        var backup = new BackupCommands(dir);
        time.runFor(500);
        return target.clients.await(
                BlockingClient.start(
                        target.clients, link -> backup.restore(via.apply(link), snapshot, names)));
    }

    /** Makes the two snapshots, and passes an empty cluster at level 12 to the steps. */
    private void run(Consumer<Script> steps) {
        Script.run(
                time,
                1,
                source -> {
                    source.cluster.levels.upgrade(FeatureLevel.RESILIENCE);
                    source.clients.insist(new Command.Register(PLAIN));
                    source.clients.insist(
                            new GroupCommand.Set(TOPIC, ScriptedLossTest.GROUP, 1, 0, 0, "dead"));
                    source.append(List.of("job"));
                    source.backUp(dir);
                    source.cluster.levels.upgrade(FeatureLevel.INTEGRITY);
                    source.backUp(dir);

                    var target =
                            new Script(
                                    time,
                                    1,
                                    Backend.MAPPED,
                                    Setup.Rewriting.AS_IN_PRODUCTION,
                                    cluster -> {});
                    target.cluster.levels.upgrade(FeatureLevel.RESILIENCE);
                    target.clients.insist(new Command.Delete(TOPIC));
                    steps.accept(target);
                });
    }
}
