package io.walrus.node.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.metadata.raft.ClusterReplacedException;
import io.walrus.node.Folders;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.node.assembly.StartFailure;
import io.walrus.protocol.ConfigCommand;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code walrus node recover} makes a cluster of one out of a surviving directory. */
@Tag("slow")
class RecoverCommandTest {
    private static final String NO_TERMINAL = "";

    @TempDir private Path root;
    private String output = "";

    @Test
    void survivorKeepsEverythingAndOnlyEmptyNodesCanJoinIt() {
        Path survivor = root.resolve("node1");
        try (ThreeNodes three = ThreeNodes.start(root)) {
            fill(three);
            three.stopAtOnce(3);
            three.stopAtOnce(2);
            three.stopAtOnce(1);

            assertThat(recover(survivor, NO_TERMINAL, "--yes")).as(output).isZero();
            assertThat(output).contains("1 topic, 1 named cursor and 1 group", "node 3 at");
            three.startAgain(1);
            assertEverythingIsKept(three);

            assertThatThrownBy(() -> three.startAgain(2))
                    .hasMessageContaining("walrus node recover")
                    .satisfies(
                            e ->
                                    assertThat(
                                                    StartFailure.causeOf(
                                                            e, ClusterReplacedException.class))
                                            .isNotNull());
            assertThat(three.node(1).view().nodes()).containsOnlyKeys(1);

            three.wipe(2);
            three.startAgain(2);
            await().until(() -> holdsFirstSegment(three.node(1).view(), 2));
        }
    }

    @Test
    void nothingChangesWithoutConfirmation() throws IOException {
        try (NodeFixture node = NodeFixture.start(root);
                RawClient client = node.connect()) {
            client.ask("REGISTER t");
            assertThat(client.ask("PUT t kept")).isEqualTo("OK");
            assertThat(recover(root, NO_TERMINAL, "--yes")).isEqualTo(1);
            assertThat(output).contains("is in use");
        }
        // A node that starts would erase these bytes, and mark its log.
        Path raftLog = root.resolve("metadata/log/000000000001.log");
        Files.writeString(raftLog, "damage", StandardOpenOption.APPEND);
        Map<Path, Integer> before = Folders.hashes(root);

        assertThat(recover(root, NO_TERMINAL, "--dry-run", "--yes")).isZero();
        assertThat(output).contains("topic t: segment 1", "create topic: topic t");
        assertThat(output).contains("may lack changes", raftLog + " is damaged from byte");
        assertThat(recover(root, NO_TERMINAL)).isEqualTo(2);
        assertThat(recover(root, "no\n")).isEqualTo(1);
        assertThat(Folders.hashes(root)).isEqualTo(before);

        // An earlier start has found a loss. The recovered cluster has no other voter.
        Files.writeString(root.resolve("metadata/unsure"), "an earlier finding");
        assertThat(recover(root, "yes\n")).as(output).isZero();
        assertThat(output).contains("may lack changes", "an earlier finding");
        // The second recovery reads the snapshot that the first one wrote.
        assertThat(recover(root, "yes\n")).as(output).isZero();
        assertThat(output).doesNotContain("may lack changes");
        assertThat(root.resolve("metadata/set-aside/1/log/000000000001.log")).exists();
        try (NodeFixture node = NodeFixture.start(root);
                RawClient client = node.connect()) {
            assertThat(client.ask("GET t")).isEqualTo("OK kept");
        }
    }

    @Test
    void objectsStayReadableAndAreAdoptedOnlyOnRequest() {
        try (NodeFixture node = startWithStore();
                RawClient client = node.connect()) {
            var tiered =
                    new ConfigCommand(
                            "t",
                            Map.of(
                                    TopicSettings.REMOTE_STORAGE,
                                    "true",
                                    TopicSettings.LOCAL_RETENTION_MILLIS,
                                    "1"));
            client.ask("REGISTER t");
            assertThat(client.ask("PUT t history")).isEqualTo("OK");
            assertThat(client.ask("ROLL t")).isEqualTo("OK");
            await().until(node.node().client().send(tiered)::succeeded);
            await().atMost(Duration.ofSeconds(30)).until(() -> firstSegment(node).isOffloaded());
        }

        assertThat(recover(root.resolve("node"), NO_TERMINAL, "--yes")).as(output).isZero();
        assertThat(output).contains("add --adopt-objects");
        assertHistoryIsReadable(false);

        assertThat(recover(root.resolve("node"), NO_TERMINAL, "--yes", "--adopt-objects"))
                .as(output)
                .isZero();
        assertThat(output).contains("The objects are adopted");
        assertHistoryIsReadable(true);
    }

    @Test
    void summaryWarnsAboutTransactions() {
        try (NodeFixture node = NodeFixture.start(root);
                RawClient client = node.connect()) {
            assertThat(client.ask("TXINIT id 1000")).contains("producer");
        }

        assertThat(recover(root, NO_TERMINAL, "--dry-run")).isZero();
        assertThat(output).contains("A commit is incomplete if");
    }

    @Test
    void directoryWithoutBothFoldersIsRefused() throws IOException {
        assertThat(recover(root, NO_TERMINAL, "--yes")).isEqualTo(1);
        assertThat(output).contains("expected the metadata of a member");
        assertThat(root).isEmptyDirectory();

        NodeFixture.start(root).close();
        Folders.delete(root.resolve("log"));
        assertThat(recover(root, NO_TERMINAL, "--yes")).isEqualTo(1);
        assertThat(output).contains("missing or empty");
    }

    /** Leaves an entry in an open segment that another node leads. */
    private static void fill(ThreeNodes three) {
        try (RawClient one = three.connect(1)) {
            one.ask("REGISTER t");
            assertThat(one.ask("PUT t a")).isEqualTo("OK");
            assertThat(one.ask("ROLL t")).isEqualTo("OK");
            assertThat(one.ask("GROUPSET t workers 1 0 0 dead")).isEqualTo("OK");
            assertThat(one.ask("COMMIT t reader 1 1")).isEqualTo("OK");
            // With node 3 down, node 1 is part of every majority.
            three.stopAtOnce(3);
            await().until(() -> one.ask("GET t").equals("OK a"));
            assertThat(one.ask("PUT t b")).isEqualTo("OK");
            await().until(() -> one.ask("TAKE t workers 1 100 600000 0").endsWith("a"));
        }
    }

    private static void assertEverythingIsKept(ThreeNodes three) {
        try (RawClient one = three.connect(1)) {
            assertThat(served(one, "PUT t c")).isEqualTo("OK");
            assertThat(served(one, "GET t")).isEqualTo("OK b");
            assertThat(served(one, "CURSOR t reader")).isEqualTo("OK 1 1");
            assertThat(served(one, "TAKE t workers 1 100 600000 0")).endsWith("b");
        }
    }

    private void assertHistoryIsReadable(boolean isOwned) {
        try (NodeFixture node = startWithStore();
                RawClient client = node.connect()) {
            assertThat(served(client, "READ t 1 0 1000")).endsWith("history");
            String key = firstSegment(node).remote().orElseThrow().key();
            assertThat(node.node().view().tiering().orElseThrow().owns(key)).isEqualTo(isOwned);
        }
    }

    private NodeFixture startWithStore() {
        return NodeFixture.start(
                root.resolve("node"),
                draft -> draft.objectStore = root.resolve("store").toString());
    }

    private static SegmentMetadata firstSegment(NodeFixture node) {
        return node.node().view().topic("t").orElseThrow().firstSegment();
    }

    private static String served(RawClient client, String request) {
        return await().until(
                        () -> client.ask(request), reply -> !reply.startsWith("ERR NO_LEADER"));
    }

    private static boolean holdsFirstSegment(ClusterMetadata view, int nodeId) {
        return view.topic("t").orElseThrow().segments().get(0).holders(view).contains(nodeId);
    }

    private int recover(Path directory, String typed, String... flags) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(bytes, true, UTF_8);
        CliStreams streams =
                new CliStreams(
                        new ByteArrayInputStream(typed.getBytes(UTF_8)),
                        out,
                        out,
                        !typed.equals(NO_TERMINAL),
                        false,
                        false,
                        false,
                        UTF_8,
                        root.resolve("history"));
        Stream<String> command = Stream.of("node", "recover", "--data-dir", directory.toString());
        int exitCode =
                WalrusCommandLine.run(
                        streams,
                        Stream.concat(command, Stream.of(flags)).toArray(String[]::new),
                        () -> NodeCommands.all(Map.of(), streams, out, out, StartFailure::explain));
        output = bytes.toString(UTF_8);
        return exitCode;
    }
}
