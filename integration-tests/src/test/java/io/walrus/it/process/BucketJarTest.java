package io.walrus.it.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.it.store.SeaweedFs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The runnable jar keeps history and backups in a real SeaweedFS, which is killed midway. */
@Tag("slow")
@Tag(SeaweedFs.TAG)
class BucketJarTest {
    @RegisterExtension static final SeaweedFs SERVER = new SeaweedFs();

    private static final int SEGMENT_ENTRIES = 500;
    private static final Duration WAIT_MAX = Duration.ofMinutes(2);

    @TempDir Path dir;
    private final String backup = SERVER.newLocation() + "?sse=AES256";
    private final List<String> appended = new ArrayList<>();

    @Test
    void historyAndBackupsSurviveAnOutage() throws IOException {
        try (var node =
                NodeUnderTest.start(
                        dir.resolve("tiered"),
                        SERVER.environment(),
                        "--object-store",
                        SERVER.newLocation() + "?sse=AES256")) {
            succeed(
                    client(
                            node,
                            "topic",
                            "create",
                            "events",
                            "--tiered",
                            "--keep-local-age",
                            "0s"));
            appendSegment(node);
            awaitOffloaded(node, 1);
            succeed(withBucket("backup", backup, "--addr", node.address()));

            // Nothing reads this segment before the outage, so it is in no cache.
            appendSegment(node);
            awaitOffloaded(node, 2);
            SERVER.kill();
            appendSegment(node);
            checkOutage(node);

            SERVER.start();
            awaitOffloaded(node, 3);
            assertThat(entries(node)).isEqualTo(appended);
            succeed(withBucket("backup", backup, "--addr", node.address()));
            assertThat(node.said()).noneMatch(line -> line.contains(SeaweedFs.SECRET));
        }
        succeed(withBucket("snapshot", "prune", backup, "--keep-last", "1", "--yes"));
        assertThat(succeed(withBucket("snapshot", "list", backup)))
                .containsPattern("(?m)^ *2\\s")
                .doesNotContainPattern("(?m)^ *1\\s");
        restoreToANodeWithoutAStore();
    }

    private void checkOutage(NodeUnderTest node) throws IOException {
        try (var wire = new Wire(node.clientPort())) {
            assertThat(wire.ask("FETCH events 3 0"))
                    .startsWith("OK")
                    .contains("entry-" + 2 * SEGMENT_ENTRIES);
            assertThat(wire.ask("FETCH events 2 0")).startsWith("ERR").contains("object store");
        }
        await().atMost(WAIT_MAX)
                .untilAsserted(
                        () ->
                                assertThat(client(node, "cluster", "health", "-o", "json").out())
                                        .contains("object_store_unusable")
                                        .doesNotContain("segments_missing", SeaweedFs.SECRET));
        WalrusJar.Result failed = withBucket("backup", backup, "--addr", node.address());
        assertThat(failed.exitCode()).isNotZero();
        assertThat(failed.err()).contains("check the server").doesNotContain(SeaweedFs.SECRET);
    }

    private void restoreToANodeWithoutAStore() throws IOException {
        Map<String, String> verbose = SERVER.environment();
        verbose.put("JDK_JAVA_OPTIONS", "-Xlog:class+load:file=" + dir.resolve("classes"));
        try (var node = NodeUnderTest.start(dir.resolve("restored"), verbose)) {
            succeed(withBucket("restore", backup, "--addr", node.address()));
            assertThat(entries(node)).isEqualTo(appended);
            assertLoadedWithoutTheSdk(Files.readString(dir.resolve("classes")), "WalrusNode");

            verbose.put("JDK_JAVA_OPTIONS", "-verbose:class");
            String[] toDirectory = {
                "backup", dir.resolve("backup").toString(), "--addr", node.address()
            };
            assertLoadedWithoutTheSdk(
                    succeed(WalrusJar.run(new byte[0], verbose, toDirectory)), "ObjectStores");
        }
    }

    private static void assertLoadedWithoutTheSdk(String log, String className) {
        assertThat(log.contains(className)).as("%s was loaded", className).isTrue();
        assertThat(log.lines().filter(line -> line.contains("awssdk"))).isEmpty();
    }

    private void appendSegment(NodeUnderTest node) throws IOException {
        try (var wire = new Wire(node.clientPort())) {
            for (int i = 0; i < SEGMENT_ENTRIES; i++) {
                String entry = "entry-" + appended.size();
                appended.add(entry);
                wire.send("PUT events " + entry);
            }
            for (int i = 0; i < SEGMENT_ENTRIES; i++) {
                assertThat(wire.receive()).isEqualTo("OK");
            }
            assertThat(wire.ask("ROLL events")).isEqualTo("OK");
        }
    }

    private static void awaitOffloaded(NodeUnderTest node, int segment) {
        await().atMost(WAIT_MAX)
                .pollInterval(Duration.ofMillis(250))
                .untilAsserted(
                        () ->
                                assertThat(succeed(client(node, "topic", "describe", "events")))
                                        .containsPattern(
                                                "(?m)^ *(\\d-)?" + segment + "\\s.*offloaded"));
    }

    private static List<String> entries(NodeUnderTest node) {
        return succeed(client(node, "topic", "export", "events", "-"))
                .lines()
                .map(line -> new JsonObject(line).getString("text"))
                .toList();
    }

    private static WalrusJar.Result client(NodeUnderTest node, String... args) {
        return LoadedJar.run(
                WalrusJar.path(),
                Stream.concat(Stream.of("--addr", node.address()), Stream.of(args))
                        .toArray(String[]::new));
    }

    private static WalrusJar.Result withBucket(String... args) {
        return WalrusJar.run(new byte[0], SERVER.environment(), args);
    }

    private static String succeed(WalrusJar.Result result) {
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }
}
