package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A byte of a segment changes on the disk of one node. */
@Tag("slow")
class DamagedReplicaTest {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String ENTRY = "an entry that is easily found";

    @TempDir private Path dir;

    @Test
    void damagedEntryIsReadFromAnotherNodeAndCopiedAnew() throws IOException {
        try (ThreeNodes three = ThreeNodes.start(dir);
                RawClient one = three.connect(1)) {
            await().atMost(PATIENCE).until(() -> one.ask("METRICS").contains("[1,2,3]"));
            assertThat(one.ask("REGISTER events")).isEqualTo("OK");
            assertThat(one.ask("PUT events " + ENTRY)).isEqualTo("OK");
            assertThat(one.ask("ROLL events")).isEqualTo("OK");
            await().atMost(PATIENCE).until(() -> holders(one).size() == 3);
            for (int node = 1; node <= 3; node++) {
                try (RawClient damaged = three.connect(node)) {
                    int damagedNode = node;
                    await().atMost(PATIENCE).until(() -> flip(damagedNode) > 0);
                    assertThat(damaged.ask("FETCH events 1 0")).isEqualTo("OK 1 " + ENTRY);
                    await().atMost(PATIENCE).until(() -> isWhole(damagedNode));
                    await().atMost(PATIENCE).until(() -> holders(one).size() == 3);
                }
            }
            assertThat(one.ask("GET events")).isEqualTo("OK " + ENTRY);
        }
    }

    @Test
    void damageInAnOpenSegmentEndsItAndIsRepaired() throws IOException {
        // The test looks for the entry's text in the repaired files.
        try (ThreeNodes three = ThreeNodes.start(dir, draft -> draft.compressionRate = 0);
                RawClient one = three.connect(1)) {
            await().atMost(PATIENCE).until(() -> one.ask("METRICS").contains("[1,2,3]"));
            assertThat(one.ask("REGISTER events")).isEqualTo("OK");
            assertThat(one.ask("PUT events " + ENTRY)).isEqualTo("OK");
            int leader = JSON.readTree(one.ask("STATE events")).get("leader_node").asInt();
            // Later entries push it out of the write buffer.
            for (int i = 0; i < 40; i++) {
                assertThat(one.ask("PUT events " + "x".repeat(60_000))).isEqualTo("OK");
            }
            assertThat(flip(leader)).as("files with the entry").isPositive();

            assertThat(one.ask("GET events")).isEqualTo("OK " + ENTRY);

            await().atMost(PATIENCE).until(() -> isWhole(leader));
            await().atMost(PATIENCE).until(() -> holders(one).size() == 3);
        }
    }

    private static JsonNode holders(RawClient client) throws IOException {
        return JSON.readTree(client.ask("STATE events")).get("replicas").get("1");
    }

    /** Changes the entry's first byte in the node's files of topics. */
    private int flip(int node) throws IOException {
        int flipped = 0;
        for (Path file : files(node)) {
            int at = text(file).indexOf(ENTRY);
            if (at >= 0) {
                try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                    channel.write(ByteBuffer.wrap(new byte[] {'?'}), at);
                }
                flipped++;
            }
        }
        return flipped;
    }

    private boolean isWhole(int node) throws IOException {
        for (Path file : files(node)) {
            if (text(file).contains(ENTRY)) {
                return true;
            }
        }
        return false;
    }

    /** Empty if the node has removed the file meanwhile. */
    private static String text(Path file) throws IOException {
        try {
            return Files.readString(file, StandardCharsets.ISO_8859_1);
        } catch (NoSuchFileException removed) {
            return "";
        }
    }

    /** The files of topics. The node runs, so files and directories may go at any time. */
    private List<Path> files(int node) {
        return list(dir.resolve("node" + node).resolve("log/streams").toFile())
                .flatMap(DamagedReplicaTest::list)
                .map(File::toPath)
                .toList();
    }

    private static Stream<File> list(File directory) {
        return Stream.ofNullable(directory.listFiles()).flatMap(Stream::of);
    }
}
