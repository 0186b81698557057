package io.walrus.node.adapter.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.TopicOptions;
import io.walrus.internal.BatchCodec;
import io.walrus.internal.WholeBatch;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** APPENDZ and READZ over the wire. */
@Tag("slow")
final class BatchAppendWireTest {
    private static final String LONG = "a".repeat(100_000);

    @ParameterizedTest
    @ValueSource(ints = {9, 10})
    void batchKeepsItsPlaceAmongPipelinedAppends(int level, @TempDir Path dir) {
        try (NodeFixture node = NodeFixture.start(dir, draft -> draft.initialFeatureLevel = level);
                RawClient client = node.connect()) {
            client.ask("REGISTER t");
            byte[] batch = frame("1 7 0 -", batchOf(LONG, 5, false));
            byte[] single = RawClient.frame("APPEND t x");

            client.sendBytes(
                    Buffer.buffer(single)
                            .appendBytes(batch)
                            .appendBytes(single)
                            .appendBytes(batch)
                            .getBytes());

            assertThat(IntStream.range(0, 4).mapToObj(i -> client.receive()))
                    .containsExactly("OK 1 0", "OK 1 1", "OK 1 6", "OK 1 1");
            assertThat(client.ask("FETCH t 1 5")).isEqualTo("OK 6 " + LONG);
            assertThat(client.ask("READZ t 1 1 1000000 100 3 0 0 0"))
                    .startsWith(level == 10 ? "OK 1 7 3 " : "OK 1 7 7 ");
            assertThat(client.ask("READZ t 1 1 1000000 100 1 0 0 0"))
                    .as("without gzip")
                    .startsWith("OK 1 7 7 ");
            assertThat(client.ask("READZ t 1 1 1000000 2 3 0 0 0")).startsWith("OK 1 3 3 ");
            assertThat(node.node().view().featureLevel()).isEqualTo(level);
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 100, true", "false, 100, false", "true, 70000, false"})
    void batchStaysWholeUnlessTheTopicIsUncompressedOrItIsCostlyToExpand(
            boolean isCompressed, int count, boolean staysWhole, @TempDir Path dir) {
        try (NodeFixture node = NodeFixture.start(dir, draft -> draft.initialFeatureLevel = 10);
                RawClient client = node.connect()) {
            client.ask("REGISTER t");
            var options = new TopicOptions().setCompressed(isCompressed);
            NodeFixture.await(node.node().client().configure("t", options));

            assertThat(ask(client, "0 0 0 -", batchOf("\0x", count, true))).isEqualTo("OK 1 0");

            String replyWithOneBatch = "OK 1 " + count + " 2 ";
            assertThat(client.ask("READZ t 1 0 1000000 100000 3 0 0 0"))
                    .startsWith("OK 1 ")
                    .matches(reply -> reply.startsWith(replyWithOneBatch) == staysWhole);
        }
    }

    @Test
    void invalidBatchesStoreNothing(@TempDir Path dir) {
        try (NodeFixture node = NodeFixture.start(dir);
                RawClient client = node.connect()) {
            client.ask("REGISTER t");
            Buffer valid = batchOf(LONG, 2, false);

            assertThat(ask(client, "0 0 0 -", batchOf(LONG, 11, false)))
                    .startsWith("ERR TOO_LARGE ");
            assertThat(
                            List.of(
                                    ask(client, "0 0 0 -", Buffer.buffer("short")),
                                    ask(client, "0 0 0 -", valid.slice(0, valid.length() - 20)),
                                    ask(client, "0 0 0 -", valid.copy().setByte(0, (byte) 2)),
                                    ask(client, "0 0 0 -", valid.copy().setInt(2, 3)),
                                    ask(client, "0 0 0 -", valid.copy().setInt(6, 100)),
                                    ask(client, "0 0 0 -", valid.copy().setInt(10, 100)),
                                    ask(client, "0 0 0 -", batchOf("x", 2_001, false)),
                                    ask(client, "0 0 0 -", batchOf("not a record", 100, true)),
                                    ask(client, "0 7 0 -", valid),
                                    ask(client, "1 7 0 join:0:shop", valid),
                                    ask(client, "1 7 0 shop", valid)))
                    .allMatch(reply -> reply.startsWith("ERR BAD_REQUEST "));
            assertThat(client.ask("READZ t 1 0 1000 100 3 3 0 0")).startsWith("ERR FORBIDDEN ");
            assertThat(ask(client, "0 0 0 -", valid)).isEqualTo("OK 1 0");
        }
    }

    private static Buffer batchOf(String entry, int count, boolean isRecords) {
        ByteBuffer batch =
                WholeBatch.of(
                                Collections.nCopies(count, StandardCharsets.UTF_8.encode(entry)),
                                isRecords,
                                BatchCodec.GZIP)
                        .encode(0);
        return Buffer.buffer().setBytes(0, batch);
    }

    private static byte[] frame(String arguments, Buffer batch) {
        return RawClient.frame(
                Buffer.buffer("APPENDZ t " + arguments + " ").appendBuffer(batch).getBytes());
    }

    private static String ask(RawClient client, String arguments, Buffer batch) {
        return client.sendBytes(frame(arguments, batch)).receive();
    }
}
