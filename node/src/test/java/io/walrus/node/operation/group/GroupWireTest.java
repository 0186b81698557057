package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Workers that share a topic of one real node. */
class GroupWireTest {

    private static final int LONG = 600_000;

    @TempDir private Path dir;
    private NodeFixture node;
    private RawClient wire;
    private WalrusClient client;

    @BeforeEach
    void startNode() {
        node = NodeFixture.start(dir);
        wire = node.connect();
        client = node.node().client();
        wire.ask("REGISTER orders");
        assertThat(wire.ask("GROUPSET orders billing 1 0 2 orders.dead")).isEqualTo("OK");
    }

    @AfterEach
    void stopNode() {
        wire.close();
        node.close();
    }

    @Test
    void eachEntryGoesToOneWorkerAndIsGoneOnceAcknowledged() {
        put("a", "b", "c");
        List<Buffer> first = take(2, LONG);
        List<Buffer> second = take(2, LONG);

        assertThat(textOf(first)).containsExactly("a", "b");
        assertThat(textOf(second)).containsExactly("c");
        assertThat(take(2, LONG)).isEmpty();
        assertThat(ask(new GroupCommand.Acknowledge("orders", "billing", receipts(first))))
                .isEqualTo(Reply.ok());
        assertThat(state().getLong("taken")).isEqualTo(1);
        assertThat(state().getLong("offset")).isEqualTo(2);
        assertThat(state().getLong("waiting")).isZero();
    }

    @Test
    void whatIsGivenBackComesAgainAndSaysHowOften() {
        put("a", "b");
        List<Buffer> first = take(1, LONG);
        assertThat(giveBack(first, 0)).isEqualTo(Reply.ok());

        List<Buffer> again = take(9, LONG);

        assertThat(textOf(again)).containsExactly("a", "b");
        assertThat(receipts(again)).extracting(Receipt::deliveries).containsExactly(2, 1);
        var late = new GroupCommand.Extend("orders", "billing", LONG, receipts(first));
        assertThat(ask(late)).isInstanceOf(Reply.Entries.class);
        var inTime = new GroupCommand.Extend("orders", "billing", LONG, receipts(again));
        assertThat(ask(inTime)).isEqualTo(Reply.ok());
    }

    @Test
    void whatTimesOutGoesToTheNextWorker() {
        put("a");
        assertThat(textOf(take(1, 1))).containsExactly("a");

        assertThat(textOf(taken(new GroupCommand.Take("orders", "billing", 5, 1, LONG, 60_000))))
                .containsExactly("a");
    }

    @Test
    void workerThatWaitsGetsTheNextEntry() {
        wire.send("TAKE orders billing 5 1000 " + LONG + " 60000");
        put("late");
        assertThat(wire.receive()).startsWith("OK 1 ").endsWith("late");
        assertThat(wire.ask("TAKE orders billing 5 1000 " + LONG + " 1")).isEqualTo("EMPTY");
    }

    @Test
    void lastDeliveryLeadsToTheDeadLettersAndRedriveBack() {
        put("a", "b");
        giveBack(take(1, LONG), 0);
        List<Buffer> last = take(1, LONG);
        giveBack(last, 0);

        await().until(() -> state().getLong("dead_letters") == 1);
        assertThat(wire.ask("PEEK orders.dead"))
                .contains("\"group\":\"billing\"", "\"deliveries\":2", "\"why\":\"too hot\"")
                .endsWith("\na");
        assertThat(textOf(take(9, LONG))).containsExactly("b");

        assertThat(wire.ask("REDRIVE orders billing")).isEqualTo("{\"returned\":1}");
        assertThat(wire.ask("REDRIVE orders billing")).isEqualTo("{\"returned\":0}");
        List<Buffer> back = take(9, LONG);
        assertThat(textOf(back)).containsExactly("a");
        assertThat(receipts(back).get(0).deliveries()).isOne();
    }

    @Test
    void groupsHaveTheirOwnPlaceAndTheirTopicsAreHidden() {
        put("a", "b");
        assertThat(wire.ask("GROUPSET orders audit 1 1 0 dead")).isEqualTo("OK");
        assertThat(wire.ask("TAKE orders audit 5 1000 1000 0")).startsWith("OK 1 ").endsWith("b");
        assertThat(wire.ask("GROUPS orders")).isEqualTo("[\"audit\",\"billing\"]");
        assertThat(wire.ask("TOPICS")).isEqualTo("[\"orders\"]");
        assertThat(wire.ask("REGISTER __group.1.x")).startsWith("ERR BAD_TOPIC ");
        assertThat(wire.ask("GROUPDEL orders audit")).isEqualTo("OK");
        assertThat(wire.ask("GROUP orders audit")).startsWith("ERR NO_GROUP ");
        assertThat(wire.ask("GROUP nowhere audit")).startsWith("ERR NO_TOPIC ");
    }

    @Test
    @Tag("slow")
    void stateIsReadBackAfterARollover() {
        put("a", "b", "c", "d");
        List<Buffer> first = take(3, LONG);
        ask(new GroupCommand.Acknowledge("orders", "billing", receipts(first).subList(1, 2)));
        wire.ask("ROLL orders");
        put("e");

        node.close();
        node = NodeFixture.start(dir);
        client = node.node().client();
        wire = node.connect();

        assertThat(textOf(take(9, LONG))).containsExactly("d");
        assertThat(textOf(take(9, LONG))).containsExactly("e");
        first.forEach(entry -> giveBack(List.of(entry), 0));
        assertThat(textOf(take(9, LONG))).containsExactly("a", "c");
    }

    @Test
    void deadLettersGoNeitherToTheSourceNorToTheStateOfAGroup() {
        assertThat(wire.ask("GROUPSET orders audit 1 0 2 orders")).startsWith("ERR BAD_REQUEST ");
        assertThat(wire.ask("GROUPKEY orders audit 1 0 2 __group.1.x"))
                .startsWith("ERR BAD_REQUEST ");
        assertThat(wire.ask("GROUPS orders")).isEqualTo("[\"billing\"]");
    }

    @Test
    void newDeadLetterTopicGetsTheReplicasOfTheSource() {
        assertThat(wire.ask("REPLICAS orders 5")).isEqualTo("OK");
        put("a");
        giveBack(take(1, LONG), 0);
        giveBack(take(1, LONG), 0);

        await().until(() -> state().getLong("dead_letters") == 1);
        assertThat(node.node().view().topic("orders.dead").orElseThrow().replicas()).isEqualTo(5);
    }

    @Test
    void entryComesAgainOnlyAfterItsDelay() {
        put("a", "b");
        List<Buffer> taken = take(2, LONG);
        giveBack(taken.subList(0, 1), LONG);
        giveBack(taken.subList(1, 2), 50);

        assertThat(
                        textOf(
                                taken(
                                        new GroupCommand.Take(
                                                "orders", "billing", 9, 1_000, LONG, 60_000))))
                .containsExactly("b");
        assertThat(state().getLong("waiting")).isOne();
    }

    @Test
    void unhandledDeliveryDoesNotCountAndItsRepeatChangesNothing() {
        put("a");
        Receipt first = receipts(take(1, LONG)).get(0).because(GroupCommand.GiveBack.UNHANDLED);
        var unhandled = new GroupCommand.GiveBack("orders", "billing", 0, List.of(first));
        assertThat(ask(unhandled)).isEqualTo(Reply.ok());
        assertThat(ask(unhandled)).isEqualTo(Reply.ok());
        List<Buffer> second = take(1, LONG);
        assertThat(ask(unhandled)).isInstanceOf(Reply.Entries.class);

        giveBack(second, 0);
        giveBack(take(1, LONG), 0);
        await().until(() -> state().getLong("dead_letters") == 1);
    }

    private void put(String... payloads) {
        for (String payload : payloads) {
            NodeFixture.await(client.put("orders", Buffer.buffer(payload)));
        }
    }

    private List<Buffer> take(int count, int holdMillis) {
        return taken(new GroupCommand.Take("orders", "billing", count, 1_000, holdMillis, 0));
    }

    private List<Buffer> taken(GroupCommand.Take take) {
        Reply reply = ask(take);
        return reply instanceof Reply.Entries some ? some.entries() : List.of();
    }

    private Reply giveBack(List<Buffer> taken, int delayMillis) {
        List<Receipt> receipts =
                receipts(taken).stream().map(receipt -> receipt.because("too hot")).toList();
        return ask(new GroupCommand.GiveBack("orders", "billing", delayMillis, receipts));
    }

    private Reply ask(Command command) {
        return NodeFixture.await(client.send(command));
    }

    private JsonObject state() {
        return new JsonObject(
                ((Reply.Json) ask(new GroupCommand.State("orders", "billing"))).text());
    }

    private static List<Receipt> receipts(List<Buffer> taken) {
        return taken.stream().map(Receipt::of).toList();
    }

    private static List<String> textOf(List<Buffer> taken) {
        return taken.stream().map(entry -> Receipt.payloadOf(entry).toString()).toList();
    }
}
