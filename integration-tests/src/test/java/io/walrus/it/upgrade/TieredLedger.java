package io.walrus.it.upgrade;

import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.internal.PasswordToken;
import io.walrus.it.cluster.FaultyCluster;
import io.walrus.it.process.LoadedJar;
import io.walrus.it.process.WalrusJar;
import io.walrus.it.process.Wire;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ThrowingRunnable;

/**
 * A user with an ACL and a quota makes conditional appends to a tiered topic, in a cluster of any
 * versions from 0.4.0 on.
 */
final class TieredLedger {
    private static final String PASSWORD = "password-of-clerk";

    private final FaultyCluster cluster;
    private final Path released;
    private final Path dir;
    private final List<String> values = new ArrayList<>();
    private final Map<String, List<String>> copies = new HashMap<>();

    /** The directory must contain the cluster's token in the file {@code token}. */
    TieredLedger(FaultyCluster cluster, Path released, Path dir) {
        this.cluster = cluster;
        this.released = released;
        this.dir = dir;
    }

    void create() throws IOException {
        Path password = Files.writeString(dir.resolve("password"), PASSWORD);
        asOperator("user", "create", "clerk", "--password-file=" + password);
        asOperator("acl", "add", "--user=clerk", "--operation=all", "--topic=ledger");
        asOperator("topic", "create", "ledger", "--tiered", "--keep-local-age=0s");
        // A node that knows the topic has also applied the user and its ACL.
        for (int node : cluster.ids()) {
            eventually(() -> assertThat(cluster.ask(node, "STATE ledger")).startsWith("{"));
        }
    }

    /**
     * Appends with the clients of both versions, changes the quota, and checks every node once the
     * new entries are offloaded.
     */
    void appendAndCheck() {
        append(released);
        append(WalrusJar.path());
        asOperator("topic", "roll", "ledger");
        asOperator("quota", "set", "--user=clerk", "--produce=" + values.size() + "MiB");
        for (int node : cluster.ids()) {
            eventually(() -> checkOffloaded(node));
            eventually(() -> checkRefusalsAndQuota(node));
            assertThat(asClerk(released, node, "tail", "ledger", "--from=beginning").lines())
                    .isEqualTo(values);
        }
    }

    /** Checks that the catalog also describes the objects that the release has uploaded. */
    void attachAndCheck(Path store) {
        eventually(
                () -> assertThat(listedEntries(WalrusJar.path(), store)).isEqualTo(values.size()));
        assertThat(attach(WalrusJar.path(), store)).isEqualTo(values);
    }

    /**
     * Attaches what the catalog lists so far, with the command of each version in turn, and reads
     * the earlier copies again. This needs a release from 0.5.0 on.
     */
    void attachWithEitherVersion(Path store) {
        copies.forEach((copy, attached) -> assertThat(read(copy)).as(copy).isEqualTo(attached));
        Path jar = copies.size() % 2 == 0 ? released : WalrusJar.path();
        eventually(() -> assertThat(listedEntries(jar, store)).isPositive());
        assertThat(values).startsWith(attach(jar, store).toArray(String[]::new));
    }

    private List<String> attach(Path jar, Path store) {
        String copy = "copy" + copies.size();
        run(
                jar,
                1,
                List.of(operator()),
                "store",
                "attach",
                store.toString(),
                "ledger",
                "--as=" + copy);
        List<String> attached = read(copy);
        copies.put(copy, attached);
        return attached;
    }

    private List<String> read(String topic) {
        return asOperator("tail", topic, "--from=beginning").lines().toList();
    }

    private static int listedEntries(Path jar, Path store) {
        WalrusJar.Result result =
                LoadedJar.runWithNodeCommands(
                        jar, "store", "list", store.toString(), "--output=json");
        assertThat(result.exitCode()).as(result.err()).isZero();
        JsonObject listed = new JsonArray(result.out()).getJsonObject(0);
        assertThat(listed.getJsonArray("unreadable_catalogs")).isEmpty();
        return listed.getJsonArray("topics").stream()
                .map(JsonObject.class::cast)
                .filter(topic -> topic.getString("topic").equals("ledger"))
                .mapToInt(topic -> topic.getInteger("offsets"))
                .sum();
    }

    private void append(Path jar) {
        int offset = values.size();
        String value = "booking " + offset;
        int node = 1 + offset % cluster.ids().size();
        asClerk(jar, node, "put", "ledger", "--expect-offset=" + offset, value);
        values.add(value);
    }

    private void checkOffloaded(int node) throws IOException {
        var state = new JsonObject(cluster.ask(node, "STATE ledger"));
        JsonObject counts = state.getJsonObject("sealed_segments");
        int offloaded =
                state.getJsonArray("offloaded_segments", JsonArray.of()).stream()
                        .mapToInt(segment -> counts.getInteger(segment.toString()))
                        .sum();
        assertThat(offloaded).as("offloaded entries in %s", state).isEqualTo(values.size());
    }

    private void checkRefusalsAndQuota(int node) throws IOException {
        String login = new PasswordToken("clerk", PASSWORD).text();
        try (var wire = new Wire(cluster.clientPort(node)).loggedIn(login)) {
            assertThat(wire.ask("APPENDIF ledger 0 0 0 0 1 \6\0\0\0\0stale"))
                    .startsWith("ERR WRONG_OFFSET END " + values.size() + ":");
            assertThat(wire.ask("PUT prices refused")).startsWith("ERR FORBIDDEN");
        }
        var policy = new JsonObject(cluster.ask(node, "POLICY {\"part\":\"quotas\"}"));
        assertThat(policy.getJsonArray("quotas"))
                .map(quota -> ((JsonObject) quota).getInteger("limit"))
                .containsExactly(values.size() << 20);
    }

    private String asOperator(String... words) {
        return run(released, 1, List.of(operator()), words);
    }

    private String operator() {
        return "--token-file=" + dir.resolve("token");
    }

    private String asClerk(Path jar, int node, String... words) {
        var login = List.of("--login=clerk", "--login-password-file=" + dir.resolve("password"));
        return run(jar, node, login, words);
    }

    private String run(Path jar, int node, List<String> login, String... words) {
        var args = new ArrayList<>(List.of(words));
        args.add("--addr=127.0.0.1:" + cluster.clientPort(node));
        args.addAll(login);
        String[] line = args.toArray(String[]::new);
        WalrusJar.Result result =
                words[0].equals("store")
                        ? LoadedJar.runWithNodeCommands(jar, line)
                        : LoadedJar.run(jar, line);
        assertThat(result.exitCode()).as("%s: %s", args, result.err()).isZero();
        return result.out();
    }

    private static void eventually(ThrowingRunnable check) {
        await().atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(check);
    }
}
