package io.walrus.node.adapter.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.security.access.NewToken;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.MemoryOwner;
import io.walrus.node.task.NodeMemory;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Entries beyond the frame limit on the client port of a node whose largest record is 4 MiB. */
@Tag("slow")
final class LargeRecordLimitsTest {

    private static final int MEMORY_BYTES = 16 << 20;
    private static final NewToken ADMIN =
            NewToken.of("admin", List.of("*"), List.of("*"), List.of("*"));

    @TempDir private Path dir;

    @Test
    void wideMarginNeedsATokenAndEndsAtTheLargestRecord() throws IOException {
        Path tokens =
                Files.writeString(
                        dir.resolve("tokens.json"), "{\"tokens\": [" + ADMIN.entry() + "]}");
        try (NodeFixture node =
                        NodeFixture.start(
                                dir.resolve("node"),
                                draft -> {
                                    draft.memoryBytesMax = MEMORY_BYTES;
                                    draft.tokensFile = tokens.toString();
                                    draft.clusterSecret = "s";
                                    draft.kafkaPort = 0;
                                });
                RawClient stranger = node.connect();
                RawClient admin = node.connect()) {
            assertThat(stranger.ask("HELLO")).contains("\"record_bytes_max\":4194304");
            assertThat(stranger.sendBytes(Arrays.copyOf(imported(3 << 20), 4)).receive())
                    .startsWith("ERR TOO_LARGE");

            assertThat(admin.ask("AUTH " + ADMIN.token())).isEqualTo("OK");
            assertThat(admin.ask("REGISTER t")).isEqualTo("OK");
            assertThat(admin.sendBytes(flaggedPut(2 << 20)).receive())
                    .startsWith("ERR TOO_LARGE")
                    .contains("only an import or a restore");
            assertThat(admin.sendBytes(imported(4 << 20)).receive()).startsWith("OK");
            assertThat(admin.sendBytes(Arrays.copyOf(imported(5 << 20), 4)).receive())
                    .startsWith("ERR TOO_LARGE");
        }
    }

    @Test
    void nodeWithoutAKafkaPortKeepsItsFrameLimit() throws IOException {
        try (NodeFixture node = NodeFixture.start(dir);
                RawClient client = node.connect()) {
            assertThat(client.ask("HELLO")).contains("\"record_bytes_max\":0");
            assertThat(client.sendBytes(Arrays.copyOf(imported(2 << 20), 4)).receive())
                    .startsWith("ERR TOO_LARGE");
        }
    }

    @Test
    void readerWaitsForTheMemoryOfAnEntryThatIsLargerThanItExpected() throws IOException {
        var others = new MemoryOwner();
        try (NodeFixture node =
                        NodeFixture.start(
                                dir,
                                draft -> {
                                    draft.memoryBytesMax = MEMORY_BYTES;
                                    draft.kafkaPort = 0;
                                });
                RawClient client = node.connect()) {
            assertThat(client.ask("REGISTER t")).isEqualTo("OK");
            assertThat(client.sendBytes(imported(3 << 20)).receive()).startsWith("OK");
            MemoryBudget replies = NodeFixture.memoryOf(node.node()).budget(NodeMemory.Use.REPLIES);
            others.newReservation(replies).add(replies.limitBytes() / 2);

            client.send("FETCH t 1 0");

            await().until(() -> replies.waiting() == 1);
            others.close();
            assertThat(client.receiveBytes().length).isGreaterThan(3 << 20);
        }
    }

    private static byte[] imported(int entryBytes) {
        Buffer frame = Buffer.buffer();
        List<Buffer> entry = List.of(Buffer.buffer(new byte[entryBytes]));
        CommandWriter.append(frame, new Command.AppendNumbered("t", 1, 7, 0, entry), 1 << 20);
        return frame.getBytes();
    }

    /** The highest bit of the length asks for the margin. */
    private static byte[] flaggedPut(int entryBytes) {
        byte[] frame = RawClient.frame("PUT t " + "x".repeat(entryBytes));
        frame[3] |= Byte.MIN_VALUE;
        return frame;
    }
}
