package io.walrus.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.security.access.NewToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requests that are waiting when their token is revoked or narrowed. */
final class RevokedDeliveryTest {

    private static final List<String> ALL = List.of("*");
    private static final NewToken ROOT = NewToken.of("root", ALL, ALL, ALL);
    private static final NewToken REVOKED = NewToken.of("revoked", ALL, List.of(), List.of());
    private static final NewToken NARROWED = NewToken.of("narrowed", ALL, List.of(), List.of());

    @Test
    void waitingAndPipelinedReadsAreRefusedAndLoseNothing(@TempDir Path dir) throws IOException {
        Path file = dir.resolve("tokens.json");
        write(file, ROOT.entry(), REVOKED.entry(), NARROWED.entry());
        try (NodeFixture node =
                        NodeFixture.start(
                                dir.resolve("node"),
                                draft -> {
                                    draft.tokensFile = file.toString();
                                    draft.clusterSecret = "s";
                                });
                RawClient root = connect(node, ROOT);
                RawClient worker = connect(node, REVOKED);
                RawClient reader = connect(node, REVOKED);
                RawClient narrowed = connect(node, NARROWED)) {
            for (String topic : List.of("jobs", "kept", "secret")) {
                assertThat(root.ask("REGISTER " + topic)).isEqualTo("OK");
                assertThat(root.ask("GROUPSET " + topic + " g 1 0 1 dead")).isEqualTo("OK");
            }
            root.ask("PUT secret early");
            root.ask("PARTS wide 3");
            root.ask("GROUPSET wide g 1 0 1 dead");
            root.ask("PUT wide@2 spread");
            worker.send(take("jobs"));
            reader.send("WAIT jobs 0 0 60000");
            reader.send("GET jobs");
            // The second TAKE gets its entry at once, but its reply has to wait for the first.
            narrowed.send(take("kept"));
            narrowed.send(take("secret"));
            narrowed.send("TAKEANY wide g 10 1000 600000 60000 0");
            await().until(() -> root.ask("GROUP wide g").contains("\"taken\":1"));
            await().until(() -> root.ask("GROUP secret g").contains("\"taken\":1"));

            write(file, ROOT.entry(), NARROWED.entry().replace("*", "kept"));

            assertThat(List.of(worker.receive(), reader.receive(), reader.receive()))
                    .allMatch(reply -> reply.startsWith("ERR UNAUTHORIZED"));
            root.ask("PUT jobs late");
            root.ask("PUT kept allowed");
            assertThat(narrowed.receive()).endsWith("allowed");
            assertThat(List.of(narrowed.receive(), narrowed.receive()))
                    .allMatch(reply -> reply.startsWith("ERR FORBIDDEN"));
            // These groups allow only one delivery.
            assertThat(root.ask(take("secret"))).endsWith("early");
            assertThat(root.ask(take("wide@2"))).endsWith("spread");
            assertThat(root.ask(take("jobs"))).endsWith("late");
            assertThat(root.ask("GET jobs")).isEqualTo("OK late");
        }
    }

    private static String take(String topic) {
        return "TAKE " + topic + " g 10 1000 600000 60000";
    }

    private static RawClient connect(NodeFixture node, NewToken token) throws IOException {
        RawClient client = node.connect();
        assertThat(client.ask("AUTH " + token.token())).isEqualTo("OK");
        return client;
    }

    private static void write(Path file, String... entries) throws IOException {
        Files.writeString(file, "{\"tokens\": [" + String.join(",", entries) + "]}");
    }
}
