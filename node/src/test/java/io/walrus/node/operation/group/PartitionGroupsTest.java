package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.DeadLetter;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Groups of topics with records and partitions, on three nodes. */
@Tag("slow")
final class PartitionGroupsTest {

    private static final int HOLD_MILLIS = 600_000;

    @TempDir private static Path dir;
    private static ThreeNodes nodes;
    private static RawClient wire;

    @BeforeAll
    static void startNodes() {
        nodes = ThreeNodes.start(dir);
        wire = nodes.connect(1);
    }

    @AfterAll
    static void stopNodes() {
        wire.close();
        nodes.close();
    }

    @Test
    void groupOfAWholeTopicCoversEveryPartition() {
        ok("PARTS orders 3");
        ok("GROUPSET orders billing 1 0 1 orders.dead");
        for (int i = 0; i < 3; i++) {
            ok("PUT orders@" + i + " entry");
        }
        giveBack("orders@0", "billing");
        giveBack("orders@2", "billing");

        await().atMost(Duration.ofSeconds(60))
                .until(() -> state("orders billing").getLong("dead_letters") == 2);
        assertThat(state("orders billing").getMap())
                .containsEntry("topic", "orders")
                .containsEntry("partitions", 3)
                .containsEntry("waiting", 1);
        assertThat(wire.ask("REDRIVE orders billing")).isEqualTo("{\"returned\":2}");
        assertThat(state("orders@2 billing").getLong("waiting")).isOne();
        assertThat(state("orders@1 billing").getLong("waiting")).isOne();

        ok("GROUPDEL orders billing");
        assertThat(wire.ask("GROUPS orders")).isEqualTo("[]");
        assertThat(wire.ask("GROUP orders billing")).startsWith("ERR NO_GROUP");
        assertThat(wire.ask("GROUPDEL orders billing")).startsWith("ERR NO_GROUP");
    }

    @Test
    void groupOfOnePartitionIsListedAndDeletedWithTheTopicsName() {
        ok("PARTS some 3");
        ok("GROUPSET some@1 audit 1 0 0 some.dead");

        assertThat(wire.ask("GROUPS some")).isEqualTo("[\"audit\"]");
        assertThat(wire.ask("GROUPS some@2")).isEqualTo("[]");
        assertThat(state("some audit").getInteger("partitions")).isOne();
        ok("GROUPDEL some audit");
        assertThat(wire.ask("GROUPS some@1")).isEqualTo("[]");
    }

    @Test
    void newGroupOfAWholeTopicStartsAtTheBeginning() {
        ok("PARTS starts 2");

        assertThat(wire.ask("GROUPSET starts g 1 5 0 starts.dead"))
                .startsWith("ERR BAD_REQUEST")
                .contains("must start at 1:0, got 1:5");
        assertThat(wire.ask("GROUPS starts")).isEqualTo("[]");
        ok("GROUPSET starts g 1 0 0 starts.dead");
        ok("GROUPSET starts g 1 5 7 starts.dead");
        assertThat(state("starts@1 g").getMap())
                .containsEntry("max_deliveries", 7)
                .containsEntry("offset", 0);
    }

    @Test
    void deadLettersCannotGoToTheSourceOrToOnePartition() {
        ok("PARTS loops 2");

        for (String letters : List.of("loops", "loops@0", "other@1")) {
            assertThat(wire.ask("GROUPSET loops@1 g 1 0 1 " + letters))
                    .startsWith("ERR BAD_REQUEST")
                    .contains("dead-letter");
        }
    }

    @Test
    void excessCountsAGroupWhicheverNodeIsAsked() {
        ok("REGISTER kept");
        ok("GROUPSET kept g 1 0 0 kept.dead");
        // Each rollover moves the leader, so the coordinator's node gets to forward the request.
        for (int segment = 1; segment <= 3; segment++) {
            ok("PUT kept entry");
            for (int node = 1; node <= 3; node++) {
                try (RawClient asked = nodes.connect(node)) {
                    assertThat(asked.ask("EXCESS kept entries=1,unread"))
                            .startsWith("{\"segments\":0");
                }
            }
            ok("ROLL kept");
        }
    }

    @Test
    void addedPartitionInheritsTheGroupFromItsFirstEntry() {
        ok("REGISTER grows");
        ok("PUT grows skipped");
        ok("GROUPKEY grows g 1 1 4 grows.dead");
        ok("KEEP grows entries=1,unread");
        ok("PARTS grows 3");
        assertThat(wire.ask("GROUPS grows@2")).isEqualTo("[\"g\"]");
        for (String entry : List.of("first", "second", "third")) {
            ok("PUT grows@2 " + entry);
            ok("ROLL grows@2");
        }

        assertThat(
                        new JsonObject(wire.ask("EXCESS grows@2 entries=1,unread"))
                                .getInteger("segments"))
                .isZero();
        assertThat(state("grows@2 g").getMap())
                .containsEntry("by_key", true)
                .containsEntry("max_deliveries", 4)
                .containsEntry("waiting", 3);
        assertThat(recordOf(take(2, "grows@2", "g")).payload()).hasToString("first");
        assertThat(wire.ask("GROUPDEL grows@2 g"))
                .startsWith("ERR BAD_REQUEST")
                .contains("delete the group of grows");
        ok("GROUPDEL grows g");
        assertThat(wire.ask("GROUP grows@2 g")).startsWith("ERR NO_GROUP");
    }

    @Test
    void waitingTakerGetsARecordOnEveryNode() {
        ok("REGISTER waits");
        ok("GROUPSET waits g 1 0 0 waits.dead");
        for (int node = 1; node <= 3; node++) {
            TopicRecord record =
                    TopicRecord.of("key", "value " + node)
                            .withNotBefore(Instant.now().plusMillis(150));
            NodeFixture.await(nodes.node(1).client().appendRecord("waits", record));

            assertThat(recordOf(take(node, "waits", "g"))).isEqualTo(record);
        }
    }

    @Test
    void deadLetterKeepsTheRecordAndItsReleasedForm() {
        ok("REGISTER fails");
        ok("GROUPSET fails g 1 0 1 fails.dead");
        TopicRecord record =
                TopicRecord.of("17", null)
                        .withHeader("trace", "abc")
                        .withTimestamp(Instant.ofEpochMilli(5));
        NodeFixture.await(nodes.node(1).client().appendRecord("fails", record));
        giveBack("fails", "g");
        await().atMost(Duration.ofSeconds(60))
                .until(() -> state("fails g").getLong("dead_letters") == 1);

        var read = (Reply.Batch) send(2, new RecordCommand.Read("fails.dead", 1, 0, 1_000));
        assertThat(DeadLetter.originalOf(StoredRecord.decode(read.entries().get(0)).record()))
                .contains(record);
        assertThat(wire.ask("GET fails.dead"))
                .startsWith("OK {\"topic\":\"fails\",")
                .endsWith("}\n");
    }

    private static void ok(String request) {
        assertThat(wire.ask(request)).as(request).isEqualTo("OK");
    }

    private static JsonObject state(String topicAndGroup) {
        return new JsonObject(wire.ask("GROUP " + topicAndGroup));
    }

    private static Reply send(int node, Command command) {
        return NodeFixture.await(nodes.node(node).client().send(command));
    }

    private static Buffer take(int node, String topic, String group) {
        var take = new GroupCommand.Take(topic, group, 1, 1_000, HOLD_MILLIS, 60_000);
        return ((Reply.Entries) send(node, new GroupCommand.TakeRecords(take))).entries().get(0);
    }

    private static TopicRecord recordOf(Buffer taken) {
        return StoredRecord.decode(Receipt.payloadOf(taken)).record();
    }

    private static void giveBack(String topic, String group) {
        List<Receipt> receipts = List.of(Receipt.of(take(3, topic, group)));
        assertThat(send(3, new GroupCommand.GiveBack(topic, group, 0, receipts)))
                .isEqualTo(Reply.ok());
    }
}
