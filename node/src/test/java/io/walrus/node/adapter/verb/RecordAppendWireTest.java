package io.walrus.node.adapter.verb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** APPENDR over the wire. */
@Tag("slow")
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
    void pipelinedRecordsKeepTheirOrderAmongOtherAppends() {
        try (NodeFixture node = NodeFixture.start(dir);
                RawClient client = node.connect()) {
            client.ask("REGISTER events");
            List<byte[]> requests =
                    List.of(
                            single("events 0 7 0", "0"),
                            single("events 0 7 1", "1"),
                            single("events 0 8 0", "2"),
                            single("events 0 7 2", "3"),
                            single("events@0 0 7 3", "4"),
                            single("events 0 7 4", "5"),
                            RawClient.frame("APPEND events 6"),
                            single("events 0 0 0", "7"),
                            single("events 0 0 0", "8"),
                            RawClient.frame("APPEND events 9"),
                            single("events 0 0 0", "10"));

            assertThat(pipeline(client, requests)).isEqualTo(places(0, 11));
            for (int i = 0; i < 11; i++) {
                assertThat(client.ask("GET events")).isEqualTo("OK " + i);
            }
        }
    }

    @Test
    void resendThatIsGroupedDifferentlyGetsTheFirstPlacesOnEveryNode() {
        try (ThreeNodes three = ThreeNodes.start(dir);
                RawClient first = three.connect(1)) {
            first.ask("REGISTER events");
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> pipeline(first, singles(0, 1)), places(0, 1)::equals);
            for (int id = 1; id <= 3; id++) {
                try (RawClient client = three.connect(id)) {
                    assertThat(pipeline(client, singles(0, 20 * id))).isEqualTo(places(0, 20 * id));
                }
            }
            assertThat(first.ask("OFFSETS events")).isEqualTo("{\"start\":0,\"end\":60}");
        }
    }

    @Test
    void segmentThatFillsUpTakesOnlyTheFirstOfThePipelinedRecords() {
        try (NodeFixture node = NodeFixture.start(dir, draft -> draft.segmentEntriesMax = 10);
                RawClient client = node.connect()) {
            client.ask("REGISTER events");

            List<String> replies = pipeline(client, singles(0, 15));

            assertThat(replies.subList(0, 10)).isEqualTo(places(0, 10));
            assertThat(replies.subList(10, 15))
                    .allMatch(reply -> reply.startsWith("ERR NO_LEADER"));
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

    private static List<String> pipeline(RawClient client, List<byte[]> requests) {
        Buffer all = Buffer.buffer();
        requests.forEach(all::appendBytes);
        client.sendBytes(all.getBytes());
        var replies = new ArrayList<String>();
        while (replies.size() < requests.size()) {
            replies.add(client.receive());
        }
        return replies;
    }

    private static List<String> places(int from, int to) {
        return IntStream.range(from, to).mapToObj(offset -> "OK 1 " + offset).toList();
    }

    private static List<byte[]> singles(int from, int to) {
        return IntStream.range(from, to).mapToObj(i -> single("events 1 7 " + i, "v")).toList();
    }

    private static byte[] single(String arguments, String value) {
        return frame(arguments, 1, TopicRecord.of("key", value));
    }

    private static String append(RawClient client, String numbers, int count, TopicRecord record) {
        return client.sendBytes(frame("events 0 " + numbers, count, record)).receive();
    }

    private static byte[] frame(String arguments, int count, TopicRecord record) {
        Buffer encoded = RecordFormat.encode(record);
        Buffer body = Buffer.buffer("APPENDR %s %d ".formatted(arguments, count));
        for (int i = 0; i < count; i++) {
            body.appendIntLE(encoded.length()).appendBuffer(encoded);
        }
        return RawClient.frame(body.getBytes());
    }
}
