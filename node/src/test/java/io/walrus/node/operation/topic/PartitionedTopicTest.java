package io.walrus.node.operation.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.client.KeyedEntry;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Partitioner;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a client that knows nothing of partitions sees of them, on three nodes. */
@Tag("slow")
class PartitionedTopicTest {

    private static ThreeNodes nodes;
    private static RawClient client;

    @BeforeAll
    static void start(@TempDir Path dir) {
        nodes = ThreeNodes.start(dir, draft -> draft.topicsMax = 200);
        client = nodes.connect(1);
    }

    @AfterAll
    static void stop() {
        client.close();
        nodes.close();
    }

    @Test
    void partitionsAreSpreadOverTheNodesAndListedAsOneTopic() {
        ok("PARTS spread 6");

        JsonArray partitions = state("spread").getJsonArray("partition_states");
        assertThat(partitions).hasSize(6);
        assertThat(
                        IntStream.range(0, 6)
                                .map(i -> partitions.getJsonObject(i).getInteger("leader_node"))
                                .distinct())
                .hasSizeGreaterThan(1);
        assertThat(state("spread@4").getMap())
                .containsEntry("topic", "spread@4")
                .containsEntry("partition", 4)
                .containsEntry("partitions", 6)
                .doesNotContainKey("partition_states");
        assertThat(client.ask("TOPICS")).contains("\"spread\"").doesNotContain("@");
        assertThat(client.ask("STATE spread@6")).startsWith("ERR NO_TOPIC unknown topic");
    }

    @Test
    void topicGrowsButDoesNotShrinkOrExceedTheLimit() {
        ok("REGISTER grows", "PUT grows first", "KEEP grows entries=500");
        ok("PARTS grows 3", "PARTS grows 3", "REGISTER grows", "REGISTER grows@2");

        assertThat(client.ask("GET grows@0")).isEqualTo("OK first");
        assertThat(state("grows@2").getString("retention")).isEqualTo("entries=500");
        assertThat(client.ask("PARTS grows 2")).startsWith("ERR BAD_REQUEST").contains("only grow");
        assertThat(client.ask("PARTS grows 1")).startsWith("ERR BAD_REQUEST");
        assertThat(client.ask("PARTS grows 300")).startsWith("ERR AT_LIMIT");
        assertThat(client.ask("REGISTER grows@3")).startsWith("ERR NO_TOPIC");
        assertThat(state("grows").getInteger("partitions")).isEqualTo(3);
    }

    @Test
    void concurrentRequestsLeaveTheLargestCount() {
        try (RawClient second = nodes.connect(2);
                RawClient third = nodes.connect(3)) {
            client.send("PARTS raced 2");
            second.send("PARTS raced 5");
            third.send("PARTS raced 3");

            assertThat(second.receive()).isEqualTo("OK");
            assertThat(List.of(client.receive(), third.receive()))
                    .allMatch(reply -> reply.equals("OK") || reply.contains("only grow"));
            assertThat(new JsonObject(second.ask("STATE raced")).getInteger("partitions"))
                    .isEqualTo(5);
        }
    }

    @Test
    void putIsRoutedByKeyAndKeepsTheOrderOfEachKey() {
        ok("PARTS keyed 3");
        var puts = new ArrayList<String>();
        List<List<String>> expected =
                List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        for (int i = 0; i < 60; i++) {
            String key = "key-" + i % 10;
            String entry = new KeyedEntry(key, Buffer.buffer("" + i)).write().toString();
            puts.add("PUT keyed " + entry);
            expected.get(Partitioner.ofKey(Buffer.buffer(key), 3)).add(entry);
        }

        try (RawClient other = nodes.connect(2)) {
            other.sendBytes(RawClient.frames(puts.toArray(String[]::new)));
            puts.forEach(put -> assertThat(other.receive()).isEqualTo("OK"));
        }

        for (int partition = 0; partition < 3; partition++) {
            assertThat(drain("keyed@" + partition)).isNotEmpty().isEqualTo(expected.get(partition));
        }
    }

    @Test
    void putWithoutAKeyIsSpreadAndGetCoversAllPartitions() {
        ok("PARTS all 3", "PUT all a", "PUT all b", "PUT all c", "PUT all@2 d");
        for (int partition = 0; partition < 3; partition++) {
            assertThat(client.ask("PEEK all@" + partition)).startsWith("OK ");
        }

        client.sendBytes(RawClient.frames("GET all", "GET all", "GET all", "GET all", "GET all"));

        assertThat(IntStream.range(0, 4).mapToObj(i -> client.receive()))
                .containsExactlyInAnyOrder("OK a", "OK b", "OK c", "OK d");
        assertThat(client.receive()).isEqualTo("EMPTY");
    }

    @Test
    void waitAtTheSharedCursorSeesAnyPartition() {
        ok("PARTS awaited 3");
        assertThat(client.ask("WAIT awaited 0 0 0")).isEqualTo("EMPTY");

        try (RawClient waiting = nodes.connect(2).send("WAIT awaited 0 0 30000")) {
            ok("PUT awaited@2 late");
            assertThat(waiting.receive()).isEqualTo("OK");
            assertThat(waiting.ask("GETM awaited 5 1000")).endsWith("late");
        }
    }

    @Test
    void requestsWithAPlaceAreRefusedAndChangeNothing() {
        ok("PARTS places 2", "GROUPSET places g 1 0 0 dead");
        long id = state("places").getLong("topic_id");

        for (String request :
                List.of(
                        "APPEND places x",
                        "APPENDTO places 1 x",
                        "APPENDB places 1 \1\0\0\0x",
                        "FOR " + id + " 0 APPENDP places 1 7 0 1 \1\0\0\0x",
                        "READ places 1 0 100",
                        "FOR " + id + " 0 READ places 1 0 100",
                        "FETCH places 1 0",
                        "PEEK places",
                        "WAIT places 1 0 0",
                        "CURSOR places c",
                        "CURSORS places",
                        "COMMIT places c 1 0",
                        "SKIP places 0 0",
                        "PLACE places 0",
                        "TAKE places g 1 100 1000 0",
                        "OFFSETS places",
                        "TRIM places 0")) {
            String reply = client.ask(request);
            assertThat(reply)
                    .as(request)
                    .startsWith("ERR BAD_REQUEST ")
                    .contains("places@0 to places@1");
            assertThat(Partition.countInRefusal(ErrorCode.BAD_REQUEST, reply.substring(16)))
                    .hasValue(2);
        }
        assertThat(drain("places")).isEmpty();
    }

    @Test
    void eachPartitionHasItsOwnPlacesAndCursors() {
        ok("PARTS own 2");
        assertThat(client.ask("APPEND own@0 a")).isEqualTo("OK 1 0");
        assertThat(client.ask("APPEND own@1 b")).isEqualTo("OK 1 0");
        ok("COMMIT own@0 c 1 1");

        assertThat(client.ask("FETCH own@0 1 0")).isEqualTo("OK 1 a");
        assertThat(client.ask("FETCH own@1 1 0")).isEqualTo("OK 1 b");
        assertThat(client.ask("CURSOR own@0 c")).isEqualTo("OK 1 1");
        assertThat(client.ask("CURSOR own@1 c")).isEqualTo("OK 1 0");
        assertThat(client.ask("CURSOR own@1 c@1")).startsWith("ERR BAD_TOPIC");
        assertThat(client.ask("GROUPSET own@0 g 1 0 1 own")).startsWith("ERR BAD_REQUEST");
    }

    @Test
    void longPollEndsWhenItsTopicGrows() {
        ok("REGISTER polled");

        try (RawClient reader = nodes.connect(1)) {
            // Both requests arrive together, so the WAIT starts as soon as the PEEK is answered.
            reader.sendBytes(RawClient.frames("PEEK polled", "WAIT polled 1 0 30000"));
            assertThat(reader.receive()).isEqualTo("EMPTY");
            ok("PARTS polled 2");
            assertThat(reader.receive()).startsWith("ERR BAD_REQUEST PARTITIONED 2:");
        }
    }

    @Test
    void administrationAppliesToTheWholeTopic() {
        ok(
                "PARTS whole 2",
                "PUT whole@0 a",
                "PUT whole@1 b",
                "ROLL whole",
                "PUT whole@0 c",
                "PUT whole@1 d");
        ok("READS whole at-least-once", "REPLICAS whole 2");

        assertThat(new JsonObject(client.ask("EXCESS whole everything")).getLong("kept_entries"))
                .isEqualTo(4);
        for (String partition : List.of("whole@0", "whole@1")) {
            assertThat(client.ask("FETCH " + partition + " 1 1")).isEqualTo("EMPTY");
            assertThat(state(partition).getString("reads")).isEqualTo("at-least-once");
            assertThat(client.ask("DELETE " + partition)).startsWith("ERR BAD_REQUEST");
            assertThat(client.ask("KEEP " + partition + " entries=1"))
                    .startsWith("ERR BAD_REQUEST");
        }
    }

    @Test
    void noLeaderAcceptsAnEntryAfterTheDeletion() {
        ok("PARTS deleted 3", "PUT deleted@1 old", "DELETE deleted");

        for (int node = 1; node <= 3; node++) {
            try (RawClient other = nodes.connect(node)) {
                for (int partition = 0; partition < 3; partition++) {
                    assertThat(other.ask("PUT deleted@" + partition + " x"))
                            .startsWith("ERR NO_TOPIC");
                }
            }
        }
        ok("PARTS deleted 2");
        assertThat(drain("deleted")).isEmpty();
    }

    @Test
    void requestsCoverMorePartitionsThanAreAskedAtOnce() {
        ok("PARTS many 40", "PUT many@39 last", "ROLL many");

        assertThat(new JsonObject(client.ask("EXCESS many everything")).getLong("kept_entries"))
                .isEqualTo(1);
        assertThat(drain("many")).containsExactly("last");
        assertThat(client.ask("FOR 1 0 GET many")).startsWith("ERR NO_TOPIC");
        ok("DELETE many");
    }

    @Test
    void longestNameWorksInEveryPartition() {
        String topic = "n".repeat(249);
        ok(
                "PARTS " + topic + " 2",
                "PUT " + topic + "@1 a",
                "ROLL " + topic,
                "REGISTER " + "m".repeat(249));

        assertThat(drain(topic)).containsExactly("a");
        assertThat(client.ask("REGISTER n" + topic)).startsWith("ERR BAD_TOPIC");
    }

    @Test
    void offsetsTopicIsReserved() {
        for (String request : List.of("REGISTER %s", "PARTS %s 2", "PUT %s@1 x", "TRIM %s@0 0")) {
            assertThat(client.ask(request.formatted("__group.0.kafka-offsets")))
                    .startsWith("ERR BAD_TOPIC")
                    .contains("reserved");
        }
    }

    private static void ok(String... requests) {
        for (String request : requests) {
            assertThat(client.ask(request)).as(request).isEqualTo("OK");
        }
    }

    private static JsonObject state(String topic) {
        return new JsonObject(client.ask("STATE " + topic));
    }

    private static List<String> drain(String topic) {
        var entries = new ArrayList<String>();
        String reply = client.ask("GET " + topic);
        while (!reply.equals("EMPTY")) {
            assertThat(reply).startsWith("OK ");
            entries.add(reply.substring(3));
            reply = client.ask("GET " + topic);
        }
        return entries;
    }
}
