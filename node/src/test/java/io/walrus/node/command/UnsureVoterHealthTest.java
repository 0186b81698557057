package io.walrus.node.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.walrus.metadata.Acl;
import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.Policies;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.node.WalrusNode;
import io.walrus.node.storage.directory.ClusterRecovery;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 2 has lost the end of its Raft log while node 1 is down, so the metadata has no leader. */
@Tag("slow")
class UnsureVoterHealthTest {
    private static final String[] EXPLANATION = {
        "2 may have lost the end of its Raft log", "(it waits for node 1)", "'walrus node recover'"
    };

    @TempDir private Path root;

    @Test
    void runningAndStartingNodesNameTheNeededOneAndRecoveryGivesItUp() throws IOException {
        try (ThreeNodes three = startWithOneEntry()) {
            three.stopAtOnce(1);
            three.stopAtOnce(2);
            shortenRaftLog(2);
            var _ = three.startAgainQuietly(2);

            for (int id : List.of(2, 3)) {
                awaitExplanation(() -> health(three.node(id), ""));
                awaitExplanation(() -> page(three.node(id), "/health/ready", ""));
                awaitExplanation(() -> page(three.node(id), "/api/v1/health", ""));
            }
            for (int id : List.of(2, 3)) {
                assertThat(health(three.node(id), ""))
                        .contains("voter_unsure: Node 2", "NOT healthy (failing)");
                assertIsReport(health(three.node(id), " -o json"));
                assertIsReport(page(three.node(id), "/api/v1/health", ""));
            }

            three.stopAtOnce(2);
            three.stopAtOnce(3);
            try (var recovery = ClusterRecovery.open(root.resolve("node3"))) {
                recovery.apply();
            }
            three.startAgain(3);
            try (RawClient client = three.connect(3)) {
                assertThat(client.ask("REGISTER after")).isEqualTo("OK");
                assertThat(client.ask("PUT after new")).isEqualTo("OK");
            }
        }
    }

    @Test
    void usersLearnTheReasonFromNodesThatHaveJustStartedAndTheNeededOneEndsTheWait()
            throws IOException {
        try (ThreeNodes three = startWithOneEntry()) {
            String login = Policies.createUser(three.node(1), "alice", "password");
            Policies.add(
                    three.node(1), Acl.allow("alice", Acl.Operation.ALL, Acl.Resource.TOPIC, "*"));
            List.of(2, 3).forEach(id -> Policies.caughtUp(three.node(id)));
            List.of(1, 2, 3).forEach(three::stopAtOnce);
            shortenRaftLog(2);
            List<Future<WalrusNode>> starts =
                    List.of(three.startAgainQuietly(2), three.startAgainQuietly(3));

            for (int id : List.of(2, 3)) {
                awaitExplanation(
                        () -> health(three.node(id), tokenOption(login) + " --timeout 2s"));
                awaitExplanation(() -> health(three.node(id), tokenOption("any-token")));
                awaitExplanation(() -> page(three.node(id), "/api/v1/health", login));
                assertIsReport(
                        health(three.node(id), tokenOption(login) + " --timeout 2s -o json"));
                assertIsReport(page(three.node(id), "/api/v1/health", login));
            }

            three.startAgain(1);
            starts.forEach(NodeFixture::await);
            awaitEntry(three, 2, login);
            assertThat(page(three.node(2), "/api/v1/health", login)).doesNotContain("voter_unsure");
        }
    }

    private ThreeNodes startWithOneEntry() {
        ThreeNodes three =
                ThreeNodes.start(
                        root,
                        draft -> {
                            draft.httpPort = 0;
                            draft.clusterSecret = "secret";
                        });
        try (RawClient client = three.connect(1)) {
            assertThat(client.ask("REGISTER orders")).isEqualTo("OK");
            assertThat(client.ask("PUT orders kept")).isEqualTo("OK");
        }
        return three;
    }

    private String tokenOption(String token) throws IOException {
        return " --token-file " + Files.writeString(root.resolve("token"), token);
    }

    private void shortenRaftLog(int id) throws IOException {
        Path log = root.resolve("node" + id + "/metadata/log/000000000001.log");
        try (var file = new RandomAccessFile(log.toFile(), "rw")) {
            file.setLength(file.length() - 5);
        }
    }

    private static void awaitExplanation(Callable<String> answer) {
        await().atMost(Duration.ofMinutes(1))
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(answer.call()).contains(EXPLANATION));
    }

    private static void assertIsReport(String json) {
        assertThat(json)
                .startsWith("{")
                .contains("\"verdict\":\"failing\"", "\"code\":\"voter_unsure\"")
                .contains(EXPLANATION);
    }

    private static void awaitEntry(ThreeNodes three, int id, String login) {
        try (RawClient client = three.connect(id)) {
            assertThat(client.ask("AUTH " + login)).isEqualTo("OK");
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> client.ask("GET orders"), "OK kept"::equals);
        }
    }

    /** Returns all that {@code walrus cluster health} prints, which must fail. */
    private static String health(WalrusNode node, String options) {
        CliResult result =
                CliResult.of("127.0.0.1:" + node.clientPort(), "cluster health" + options, "");
        assertThat(result.exitCode()).isNotZero();
        return result.out() + result.err();
    }

    private static String page(WalrusNode node, String path, String token) throws IOException {
        var request =
                (HttpURLConnection)
                        URI.create("http://127.0.0.1:" + node.httpPort() + path)
                                .toURL()
                                .openConnection();
        if (!token.isEmpty()) {
            request.setRequestProperty("Authorization", "Bearer " + token);
        }
        try (InputStream body =
                request.getResponseCode() < 400
                        ? request.getInputStream()
                        : request.getErrorStream()) {
            return new String(body.readAllBytes(), UTF_8);
        }
    }
}
