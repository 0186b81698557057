package io.walrus.node.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.node.CliResult;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code walrus node set-aside} against real nodes. */
@Tag("slow")
final class SetAsideCommandTest {
    private static final Duration WAIT = Duration.ofSeconds(90);

    @TempDir private Path dir;

    private String address = "";

    @Test
    void entriesOfARemovedNodeAreExportedImportedAndDeleted() {
        try (ThreeNodes three = ThreeNodes.start(dir, draft -> draft.rebalanceRate = 0);
                RawClient one = three.connect(1)) {
            address = "127.0.0.1:" + three.node(1).clientPort();
            int dead = writeToOneNode(one);
            three.stopAtOnce(dead);
            await().atMost(WAIT)
                    .until(
                            () ->
                                    one.ask("REMOVE " + dead + " force")
                                            .matches("OK|.*is not a member.*"));
            await().atMost(WAIT).until(() -> !three.node(1).raftStatus().voters().contains(dead));
            cli("cluster accept-loss --yes").succeeded();
            assertThat(cli("node set-aside export t -").failedWith(1))
                    .contains("set aside no entries of t");

            three.startAgain(dead);

            String returned = "127.0.0.1:" + three.node(dead).clientPort();
            await().atMost(WAIT)
                    .untilAsserted(
                            () ->
                                    assertThat(cli("cluster health").out())
                                            .contains(
                                                    "walrus node set-aside list --addr "
                                                            + returned));
            address = returned;
            exportAndImport();
            delete();
        }
    }

    /** Returns the only node that has the open segment of partition 1. */
    private int writeToOneNode(RawClient one) {
        var producer =
                new JsonObject(
                        await().atMost(WAIT)
                                .until(
                                        () -> one.ask("TXINIT shop 600000"),
                                        reply -> reply.startsWith("{")));
        cli("topic create t --partitions 2").succeeded();
        cli("topic replicas t 1").succeeded();
        int leader;
        do {
            cli("put t@1 filler").succeeded();
            cli("topic roll t@1").succeeded();
            leader = new JsonObject(one.ask("STATE t@1")).getInteger("leader_node");
        } while (leader == 1);
        cli("put t@1 plain").succeeded();
        cli("put t@1 --record-key k --header h=v keyed").succeeded();
        String append =
                "TXAPPEND t@1 0 shop %d %d join 0 1 \5\0\0\0\0open"
                        .formatted(producer.getLong("producer"), producer.getInteger("epoch"));
        await().atMost(WAIT).until(() -> one.ask(append), reply -> reply.startsWith("OK"));
        return leader;
    }

    private void exportAndImport() {
        Path file = dir.resolve("lost.jsonl.gz");
        assertThat(cli("node set-aside list").rows())
                .hasSize(2)
                .last()
                .asString()
                .matches("t@1 \\d+ 0 3");
        assertThat(cli("node set-aside list t@0 -o json").rows()).containsExactly("[]");
        assertThat(cli("node set-aside export t - --include-undecided").rows()).hasSize(3);
        assertThat(cli("node set-aside export t " + file).succeeded().err())
                .contains("Exported 2 entries", "Left out 1 entry");
        assertThat(cli("node set-aside export t " + file).failedWith(2)).contains("already exists");

        cli("topic import t " + file).succeeded();

        assertThat(cli("tail t@1 -n 2 --show key,headers").rows())
                .containsExactly("- - plain", "k h=v keyed");
    }

    private void delete() {
        assertThat(cli("node set-aside delete t --dry-run").rows()).hasSize(2);
        assertThat(cli("node set-aside delete t").failedWith(2)).contains("--yes");
        assertThat(cli("node set-aside delete t --yes").succeeded().err()).contains("Deleted");
        assertThat(cli("node set-aside list").rows()).isEmpty();
        assertThat(cli("cluster health").out()).doesNotContain("set aside");
    }

    private CliResult cli(String line) {
        return CliResult.of(address, line + " --timeout 60s", "");
    }
}
