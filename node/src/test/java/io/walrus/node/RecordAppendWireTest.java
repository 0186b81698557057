package io.walrus.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** APPENDR over the wire. */
class RecordAppendWireTest {

    @TempDir private Path dir;

    @Test
    void getReturnsOnlyTheValueOfARecord() {
        try (NodeFixture node = NodeFixture.start(dir);
                RawClient client = node.connect()) {
            client.ask("REGISTER events");
            assertThat(append(client, "0 0", 1, TopicRecord.of("key", "one").withHeader("h", "x")))
                    .isEqualTo("OK 1 0");
            assertThat(append(client, "7 0", 1, TopicRecord.of("key", "two"))).isEqualTo("OK 1 1");
            assertThat(append(client, "7 1", 1, TopicRecord.of("key", null))).isEqualTo("OK 1 2");
            assertThat(append(client, "8 9223372036854773807", 2_001, TopicRecord.of("key", null)))
                    .startsWith("ERR BAD_REQUEST ");
            assertThat(client.ask("GET events")).isEqualTo("OK one");
            assertThat(client.ask("GET events")).isEqualTo("OK two");
            assertThat(client.ask("GET events")).isEqualTo("OK ");
        }
    }

    @Test
    void theLargestBatchIsForwardedAndReplicatedIntoOneSmallSegment() {
        int count = RecordCommand.BATCH_RECORDS_MAX;
        TopicRecord record = TopicRecord.of("k", "v".repeat((16 << 20) / count));
        try (ThreeNodes three =
                        ThreeNodes.start(
                                dir,
                                draft -> {
                                    draft.frameBytesMax = 20 << 20;
                                    draft.segmentEntriesMax = 10;
                                    draft.rpcTimeoutMillis = 60_000;
                                });
                RawClient first = three.connect(1)) {
            first.ask("REGISTER events");
            int leader = new JsonObject(first.ask("STATE events")).getInteger("leader_node");
            try (RawClient other = three.connect(leader % 3 + 1)) {
                // A busy machine may time out or move the topic, and a resend is harmless.
                await().atMost(Duration.ofMinutes(2))
                        .until(
                                () -> append(other, "7 0", count, record),
                                reply -> reply.matches("OK \\d+ 0"));
                await().atMost(Duration.ofMinutes(2))
                        .until(
                                () -> append(other, "7 " + count, 1, record),
                                reply -> reply.matches("OK \\d+ 0"));
                await().atMost(Duration.ofMinutes(2))
                        .until(
                                () -> other.ask("OFFSETS events"),
                                "{\"start\":0,\"end\":200001}"::equals);
            }
        }
    }

    private static String append(RawClient client, String numbers, int count, TopicRecord record) {
        Buffer encoded = RecordFormat.encode(record);
        Buffer body = Buffer.buffer("APPENDR events 0 %s %d ".formatted(numbers, count));
        for (int i = 0; i < count; i++) {
            body.appendIntLE(encoded.length()).appendBuffer(encoded);
        }
        return client.sendBytes(RawClient.frame(body.getBytes())).receive();
    }
}
