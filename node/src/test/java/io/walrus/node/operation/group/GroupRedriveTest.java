package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.DeadLetter;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A redrive sends each dead letter of a group back once, with its payload. */
@Tag("slow")
class GroupRedriveTest {

    @TempDir private Path dir;
    private NodeFixture node;
    private RawClient wire;
    private TopicGroup group;

    @BeforeEach
    void createGroup() {
        start();
        ok("REGISTER orders", "GROUPSET orders billing 1 0 1 dead");
        ok("PUT orders a", "PUT orders b", "PUT orders c");
    }

    private void start() {
        node = NodeFixture.start(dir, draft -> draft.monitorMillis = 50);
        wire = node.connect();
        group = node.node().client().group("orders", "billing");
    }

    @AfterEach
    void stop() {
        wire.close();
        node.close();
    }

    @Test
    void newGroupIgnoresTheLettersOfADeletedOne() {
        bury(take(3));
        ok("GROUPDEL orders billing", "GROUPSET orders billing 1 0 1 dead");
        NodeFixture.await(group.acknowledge(take(1)));
        bury(take(1));

        assertThat(redrive()).isOne();
        assertThat(deadLetters()).isZero();
        assertThat(textOf(take(9))).containsExactly("b", "c");
    }

    @Test
    void letterSuppliesThePayloadThatRetentionRemoved() {
        bury(take(3));
        removeFirstSegment("entries=1,unread");
        assertThat(redrive()).isEqualTo(3);
        stop();
        start();

        List<TakenEntry> again = take(3);
        assertThat(textOf(again)).containsExactly("a", "b", "c");
        bury(again);
        assertThat(redrive()).isEqualTo(3);
        assertThat(textOf(take(3))).containsExactly("a", "b", "c");
    }

    /** Earlier releases wrote such letters for entries that retention had removed. */
    @Test
    void letterWithoutThePayloadIsNotSentBack() {
        bury(take(1));
        String letter =
                NodeFixture.await(node.node().client().peek("dead")).orElseThrow().toString();
        String empty =
                letter.replace("refused", "no node has the entry any more; refused")
                        .replace("\na", "\n");
        ok("DELETE dead", "REGISTER dead");
        NodeFixture.await(node.node().client().appendBatch("dead", List.of(Buffer.buffer(empty))));

        assertThat(redrive()).isZero();
    }

    @Test
    void redriveStartsAtTheFirstLetterOfARecreatedTopic() {
        bury(take(1));
        assertThat(redrive()).isOne();
        ok("DELETE dead");
        bury(take(1));

        assertThat(redrive()).isOne();
        assertThat(textOf(take(1))).containsExactly("a");
    }

    @Test
    void returnToAnEarlierTopicSendsNoLetterBackTwice() {
        bury(take(1));
        assertThat(redrive()).isOne();
        NodeFixture.await(group.acknowledge(take(1)));
        ok("GROUPSET orders billing 1 0 1 other");
        bury(take(1));
        assertThat(redrive()).isOne();
        ok("GROUPSET orders billing 1 0 1 dead");

        assertThat(redrive()).isZero();
        assertThat(textOf(take(9))).containsExactly("b", "c");
    }

    @Test
    void letterWithoutAGroupIdCountsOnceAndOnlyForADeliveredEntry() {
        bury(take(1));
        DeadLetter letter =
                NodeFixture.await(node.node().client().peek("dead"))
                        .flatMap(DeadLetter::read)
                        .orElseThrow();
        String old = letter.write().toString().replaceFirst("\"groupId\":\\d+,", "");
        ok("DELETE dead", "REGISTER dead", "PUT dead " + old, "PUT dead " + old);
        ok("PUT dead " + old.replace("\"offset\":0", "\"offset\":2"));

        assertThat(redrive()).isOne();
        assertThat(textOf(take(9))).containsExactly("a", "b", "c");
    }

    private void removeFirstSegment(String rule) {
        ok("ROLL orders", "PUT orders d", "KEEP orders " + rule);
        await().until(
                        () ->
                                new JsonObject(wire.ask("STATE orders")).getInteger("first_segment")
                                        == 2);
    }

    private void ok(String... requests) {
        for (String request : requests) {
            assertThat(wire.ask(request)).as(request).isEqualTo("OK");
        }
    }

    private List<TakenEntry> take(int count) {
        return NodeFixture.await(
                group.take(new TakeOptions().setEntriesMax(count).setHoldMillis(600_000)));
    }

    private void bury(List<TakenEntry> entries) {
        long expected = deadLetters() + entries.size();
        NodeFixture.await(group.giveBack(entries, 0, "refused"));
        await().until(() -> deadLetters() == expected);
    }

    private long redrive() {
        return NodeFixture.await(group.redrive());
    }

    private long deadLetters() {
        return NodeFixture.await(group.state()).getLong("dead_letters");
    }

    private static List<String> textOf(List<TakenEntry> entries) {
        return entries.stream().map(entry -> entry.payload().toString()).toList();
    }
}
