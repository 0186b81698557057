package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operator follows the advice about a recovery that waits for the only intact replica. */
@Tag("faults")
final class AwaitedReplicaTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String ENTRY = "an entry that is easily found";

    @Test
    void intactNodeIsRemovedOnlyByForceAndSetsItsEntryAsideWhenItReturns(@TempDir Path dir)
            throws IOException {
        try (ThreeNodes three = ThreeNodes.start(dir)) {
            int leader;
            try (RawClient one = three.connect(1)) {
                await().atMost(PATIENCE).until(() -> one.ask("METRICS").contains("[1,2,3]"));
                assertThat(one.ask("REGISTER events")).isEqualTo("OK");
                // The founder has no address to join, so it could not return.
                while (leaderOf(one) == 1) {
                    assertThat(one.ask("PUT events filler")).isEqualTo("OK");
                    assertThat(one.ask("ROLL events")).isEqualTo("OK");
                }
                assertThat(one.ask("PUT events first")).isEqualTo("OK");
                leader = leaderOf(one);
            }
            int damaged = leader % 3 + 1;
            int behind = damaged % 3 + 1;
            three.stopAtOnce(behind);
            try (RawClient client = three.connect(leader)) {
                assertThat(client.ask("PUT events " + ENTRY)).isEqualTo("OK");
            }
            three.stopAtOnce(leader);
            three.stopAtOnce(damaged);
            damageEntry(dir.resolve("node" + damaged).resolve("log"));
            var starting = three.startAgainQuietly(damaged);
            three.startAgain(behind);
            starting.await();

            try (RawClient client = three.connect(behind)) {
                String advice = "'walrus node remove " + leader + " --force'";
                await().atMost(PATIENCE).until(() -> client.ask("HEALTH").contains(advice));
                assertThat(client.ask("REMOVE " + leader + " safe"))
                        .startsWith("ERR ONLY_COPY")
                        .contains("1 segment (events ");
                await().atMost(PATIENCE)
                        .until(
                                () ->
                                        client.ask("REMOVE " + leader + " force")
                                                .matches("OK|.*is not a member.*"));
                await().atMost(PATIENCE).until(() -> client.ask("PUT events later").equals("OK"));
                await().atMost(PATIENCE).until(() -> !client.ask("HEALTH").contains("seal"));

                three.startAgain(leader);

                String note = "Node " + leader + " has set aside lost entries of 1 segment";
                await().atMost(PATIENCE).until(() -> client.ask("HEALTH").contains(note));
            }
        }
    }

    private static int leaderOf(RawClient client) {
        return new JsonObject(client.ask("STATE events")).getInteger("leader_node");
    }

    private static void damageEntry(Path log) throws IOException {
        try (Stream<Path> files = Files.walk(log)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String text = Files.readString(file, StandardCharsets.ISO_8859_1);
                if (text.contains(ENTRY)) {
                    Files.writeString(
                            file,
                            text.replace(ENTRY, "?" + ENTRY.substring(1)),
                            StandardCharsets.ISO_8859_1);
                }
            }
        }
    }
}
