package io.walrus.node.command.store;

import static io.walrus.node.NodeFixture.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.client.Entry;
import io.walrus.client.EntryBatch;
import io.walrus.client.Place;
import io.walrus.client.WalrusClient;
import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.ObjectStore;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.NodeFixture;
import io.walrus.node.command.NodeCommands;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Attaches the topics of a lost node to a real one that has no object store of its own. */
@Tag("slow")
final class StoreAttachTest {
    private record Result(int exitCode, String output) {}

    @TempDir private static Path dir;
    private static Path store;
    private static NodeFixture target;
    private static List<Entry> written;

    @BeforeAll
    static void loseTheOriginal() {
        store = dir.resolve("store");
        try (var original =
                NodeFixture.start(
                        dir.resolve("original"), draft -> draft.objectStore = store.toString())) {
            WalrusClient client = original.node().client();
            await(client.setPartitions("events", 2));
            await(
                    client.appendBatch(
                            "events@0", List.of(Buffer.buffer("trimmed"), Buffer.buffer("a"))));
            endAcrossARollover(client, "events@0", "aborted", false);
            endAcrossARollover(client, "events@0", "committed", true);
            await(client.append("events@0", Buffer.buffer("b")));
            await(client.send(new Command.Roll("events@0")));
            await(client.trim("events@0", 1));
            written = read(client, "events@0");
            assertThat(
                            run(
                                            original,
                                            "topic",
                                            "retention",
                                            "events",
                                            "--keep-age",
                                            "30d",
                                            "--yes")
                                    .exitCode())
                    .isZero();
            await(
                    client.send(
                            new ConfigCommand(
                                    "events",
                                    Map.of(
                                            TopicSettings.REMOTE_STORAGE,
                                            "true",
                                            TopicSettings.LOCAL_RETENTION_MILLIS,
                                            "0"))));
            Awaitility.await()
                    .atMost(Duration.ofMinutes(2))
                    .until(
                            () ->
                                    original
                                                    .node()
                                                    .view()
                                                    .topic("events")
                                                    .orElseThrow()
                                                    .segments()
                                                    .stream()
                                                    .allMatch(
                                                            row ->
                                                                    row.records() == 0
                                                                            || row.isOffloaded())
                                            && walrus(
                                                            "store",
                                                            "list",
                                                            store.toString(),
                                                            "-o",
                                                            "json")
                                                    .output()
                                                    .contains("\"gaps\":[]"));
        }
        target = NodeFixture.start(dir.resolve("target"));
    }

    @AfterAll
    static void stop() {
        target.close();
    }

    @Test
    void listNeedsNoCluster() {
        assertThat(walrus("store", "list", store.toString()).output())
                .containsPattern("-n1 +events +2 ");
        assertThat(walrus("store", "list", store.toString(), "-o", "json").output())
                .contains("\"start_offset\":1", "age=2592000000");
        assertThat(walrus("store", "list", dir.resolve("typo").toString()).output())
                .contains("found none");
        assertThat(dir.resolve("typo")).doesNotExist();
    }

    @Test
    void attachedTopicHasTheCommittedEntriesAndContinuesAfterThem() throws IOException {
        List<ObjectStore.Item> before = new DirectoryStore(store).list("");
        WalrusClient client = target.node().client();

        assertThat(attach().output()).contains("Attached events", "retention can delete it");

        assertThat(read(client, "events@0")).isEqualTo(written);
        assertThat(await(client.partitions("events"))).isEqualTo(2);
        assertThat(target.node().view().topic("events").orElseThrow().retention())
                .contains(RetentionRule.EVERYTHING);
        assertThat(await(client.get("events@0"))).contains(Buffer.buffer("a"));
        endAcrossARollover(client, "events@0", "c", true);
        endAcrossARollover(client, "events@0", "aborted too", false);
        assertThat(read(client, "events@0"))
                .map(entry -> entry.payload().toString())
                .containsExactly("a", "committed", "b", "c");
        assertThat(new DirectoryStore(store).list("")).isEqualTo(before);
    }

    @Test
    void backupAndRestoreMakeTheHistoryLocal() {
        String backup = dir.resolve("backup").toString();
        attach("events", "--as", "borrowed");

        assertThat(run(target, "backup", backup)).matches(result -> result.exitCode() == 0);
        run(target, "restore", backup, "--topic", "borrowed", "--as", "own");

        assertThat(read(target.node().client(), "own@0")).isEqualTo(written);
        assertThat(target.node().view().topic("own").orElseThrow().segments())
                .noneMatch(SegmentMetadata::isOffloaded);
    }

    @Test
    void scrubChecksAttachedObjects() {
        attach("events", "--as", "scrubbed");

        Result scrub = run(target, "cluster", "scrub", "--wait", "-o", "json");

        assertThat(scrub.output()).containsPattern("\"objects\": ?[1-9]");
        assertThat(scrub.exitCode()).isZero();
    }

    @Test
    void refusedAttachChangesNothing() {
        await(target.node().client().register("taken"));

        assertThat(attach("events", "--as", "taken").output()).contains("the topic taken", "--as");
        assertThat(attach("unknown").output()).contains("no cluster in the store has unknown");
        assertThat(attach("--cluster", "other").output()).contains("no cluster named other");
        assertThat(attach("--as", "many").exitCode()).isEqualTo(2);
        assertThat(target.node().view().restore()).isEmpty();
    }

    @Test
    void gapMustBeAccepted() throws IOException {
        var objects = new DirectoryStore(store);
        var copy = new DirectoryStore(dir.resolve("copy"));
        for (ObjectStore.Item item : objects.list("")) {
            byte[] bytes = objects.read(item.key());
            if (PartitionCatalog.decode(bytes).filter(one -> one.partition() == 1).isEmpty()) {
                copy.create(item.key(), bytes);
            }
        }

        assertThat(
                        run(target, "store", "attach", copy.toString(), "events", "--as", "half")
                                .output())
                .contains("1 of the 2 partitions", "--skip-lost");
        run(target, "store", "attach", copy.toString(), "events", "--as", "half", "--skip-lost");

        assertThat(read(target.node().client(), "half@0")).isEqualTo(written);
        assertThat(read(target.node().client(), "half@1")).isEmpty();
    }

    private static void endAcrossARollover(
            WalrusClient client, String partition, String entry, boolean commits) {
        Future<Void> ended =
                client.transaction(
                        changes ->
                                changes.append(partition, Buffer.buffer(entry))
                                        .compose(place -> client.send(new Command.Roll(partition)))
                                        .compose(
                                                rolled ->
                                                        commits
                                                                ? Future.<Void>succeededFuture()
                                                                : Future.<Void>failedFuture(
                                                                        "abort it")));
        assertThat(await(ended.map(true).otherwise(false))).isEqualTo(commits);
        Awaitility.await()
                .until(
                        () ->
                                await(client.stableEnd(partition))
                                        .equals(await(client.end(partition))));
    }

    private static List<Entry> read(WalrusClient client, String partition) {
        var entries = new ArrayList<Entry>();
        Place place = await(client.placeAt(partition, Instant.EPOCH));
        while (true) {
            EntryBatch batch = await(client.read(partition, place, 1 << 20));
            entries.addAll(batch.entries());
            if (batch.next().equals(place)) {
                return entries;
            }
            place = batch.next();
        }
    }

    private static Result attach(String... arguments) {
        return run(
                target,
                Stream.concat(Stream.of("store", "attach", store.toString()), Stream.of(arguments))
                        .toArray(String[]::new));
    }

    private static Result run(NodeFixture node, String... arguments) {
        return walrus(
                Stream.concat(
                                Stream.of(arguments),
                                Stream.of("--addr", "127.0.0.1:" + node.node().clientPort()))
                        .toArray(String[]::new));
    }

    private static Result walrus(String... arguments) {
        var bytes = new ByteArrayOutputStream();
        var out = new PrintStream(bytes, true, UTF_8);
        var streams =
                new CliStreams(
                        InputStream.nullInputStream(),
                        out,
                        out,
                        false,
                        false,
                        false,
                        false,
                        UTF_8,
                        dir.resolve("history"));
        int exitCode =
                WalrusCommandLine.run(
                        streams,
                        arguments,
                        () ->
                                NodeCommands.all(
                                        Map.of(), streams, out, out, (failure, options) -> ""));
        return new Result(exitCode, bytes.toString(UTF_8));
    }
}
