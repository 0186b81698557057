package io.walrus.it.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStore.Upload;
import io.walrus.internal.store.ObjectStores;
import io.walrus.it.store.BucketServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.S3Client;

/** The runnable jar keeps history and backups in a real bucket, whose server is killed midway. */
@Tag("slow")
class BucketJarTest {
    @RegisterExtension static final BucketServer SERVER = BucketServer.chosen();

    private static final int SEGMENT_ENTRIES = 500;
    private static final int MULTIPART_BYTES = 9 << 20;
    private static final Duration WAIT_MAX = Duration.ofMinutes(2);

    @TempDir Path dir;
    private final String backup = SERVER.newLocation("sse=AES256");
    private final String history = SERVER.newLocation("sse=AES256");
    private final List<String> appended = new ArrayList<>();

    @Test
    void historyAndBackupsSurviveAnOutage() throws IOException {
        try (var node =
                NodeUnderTest.start(
                        dir.resolve("tiered"), SERVER.environment(), "--object-store", history)) {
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
            succeed(
                    WalrusJar.run(
                            new byte[0],
                            SERVER.environment(),
                            "backup",
                            backup,
                            "--addr",
                            node.address()));

            // Nothing reads this segment before the outage, so it is in no cache.
            appendSegment(node);
            awaitOffloaded(node, 2);
            SERVER.kill();
            appendSegment(node);
            checkOutage(node);

            SERVER.start();
            awaitOffloaded(node, 3);
            assertThat(entries(node)).isEqualTo(appended);
            backUpAfterAKilledRun(node);
            pruneAndVerify(node);
            checkWrongLocations(node);
            assertThat(node.said()).noneMatch(line -> line.contains(BucketServer.SECRET));
        }
        restoreAndAttachOnANodeWithoutAStore();
    }

    private void backUpAfterAKilledRun(NodeUnderTest node) throws IOException {
        String lock = "backup-" + UUID.randomUUID();
        try (ObjectStore store = ObjectStores.open(backup, SERVER.environment());
                Upload killed = store.create("packs/00000002.pack")) {
            killed.write(new byte[MULTIPART_BYTES]);
            store.create("locks/" + lock, "ann on db1".getBytes(StandardCharsets.UTF_8));
            assertThat(run(node, 0, "snapshot unlock %s")).contains(lock + " (ann on db1)");
            assertThat(run(node, 1, "backup %s")).contains("ann on db1");
            run(node, 0, "snapshot unlock %s " + lock);
            assertThat(run(node, 0, "backup %s")).contains("1,500 entries");
            try (S3Client client = SERVER.newClient()) {
                String key = URI.create(backup).getPath().substring(1) + "/packs/00000002.pack";
                assertThat(
                                client.listMultipartUploads(
                                                request ->
                                                        request.bucket(BucketServer.BUCKET)
                                                                .prefix(key))
                                        .uploads())
                        .isEmpty();
            }
        }
    }

    private void pruneAndVerify(NodeUnderTest node) {
        assertThat(run(node, 0, "snapshot prune %s --keep-last 1 --yes"))
                .contains("Deleted snapshot 1");
        assertThat(run(node, 0, "snapshot list %s -o json")).startsWith("[{\"snapshot\":2,");
        run(node, 0, "backup %s");
        run(node, 0, "snapshot delete %s 3 --yes");
        assertThat(run(node, 0, "backup %s")).contains("Saved as snapshot 4.");
        run(node, 0, "backup %s --verify");
        assertThat(run(node, 0, "snapshot unlock %s")).contains("not locked");
    }

    private void checkWrongLocations(NodeUnderTest node) {
        assertThat(run(node, 1, "backup s3://" + BucketServer.BUCKET)).contains("is not a backup");
        assertThat(run(node, 1, "backup s3://absent/x")).contains("create the bucket");
        assertThat(run(node, 1, "restore s3://absent/x")).contains("create the bucket");
        assertThat(run(node, 2, "restore s3://key:hunter2@history/x")).doesNotContain("hunter2");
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
                                        .doesNotContain("segments_missing", BucketServer.SECRET));
        assertThat(run(node, 1, "backup %s&timeout-seconds=1"))
                .contains("retrying for up to 3 seconds", "check the server")
                .doesNotContain(BucketServer.SECRET);
    }

    private void restoreAndAttachOnANodeWithoutAStore() throws IOException {
        Map<String, String> verbose = SERVER.environment();
        verbose.put("JDK_JAVA_OPTIONS", "-Xlog:class+load:file=" + dir.resolve("classes"));
        try (var node = NodeUnderTest.start(dir.resolve("restored"), verbose)) {
            run(node, 0, "restore %s");
            assertThat(entries(node)).isEqualTo(appended);
            assertLoadedWithoutTheSdk(Files.readString(dir.resolve("classes")), "WalrusNode");

            verbose.put("JDK_JAVA_OPTIONS", "-verbose:class");
            String[] toDirectory = {
                "backup", dir.resolve("backup").toString(), "--addr", node.address()
            };
            assertLoadedWithoutTheSdk(
                    succeed(WalrusJar.run(new byte[0], verbose, toDirectory)), "ObjectStores");

            run(node, 0, "topic delete events --yes");
            succeed(
                    WalrusJar.run(
                            new byte[0],
                            SERVER.environment(),
                            "store",
                            "attach",
                            history.split("\\?", -1)[0],
                            "--addr",
                            node.address()));
            assertThat(entries(node)).isEqualTo(appended);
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

    /** Runs a command on the backup in this JVM, and returns both outputs. */
    private String run(NodeUnderTest node, int exitCode, String line) {
        var out = new ByteArrayOutputStream();
        var streams =
                new CliStreams(
                        InputStream.nullInputStream(),
                        out,
                        new PrintStream(out, true, StandardCharsets.UTF_8),
                        false,
                        false,
                        false,
                        false,
                        StandardCharsets.UTF_8,
                        Path.of("never-written"),
                        node.address(),
                        SERVER.environment());
        int code =
                WalrusCommandLine.run(
                        streams, line.formatted(backup).split(" ", -1), () -> new Object[0]);
        String text = out.toString(StandardCharsets.UTF_8);
        assertThat(code).as(text).isEqualTo(exitCode);
        return text;
    }

    private static String succeed(WalrusJar.Result result) {
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }
}
