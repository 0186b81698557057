package io.walrus.node.adapter.verb;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.node.security.access.NewToken;
import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.internal.Field;
import io.walrus.protocol.internal.Fields;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requests with the prefixes FOR and WITH, sent to real nodes. */
@Tag("slow")
class PinnedWireTest {

    private static final String ONE_ENTRY = "1 \1\0\0\0x";
    private static final String FIRST_RECEIPT = "1 \20\0\0\0\0\0\0\1\0\0\0\0\0\0\0\0\0\0\0\1";

    @Test
    void everyNodeRefusesTheIdsOfADeletedTopicOrGroup(@TempDir Path dir) {
        try (ThreeNodes nodes = ThreeNodes.start(dir);
                RawClient admin = nodes.connect(1)) {
            ok(admin, "REGISTER t", "GROUPSET t g 1 0 0 dead");
            String oldTopic = prefix(admin);
            ok(admin, "DELETE t", "REGISTER t", "GROUPSET t g 1 0 0 dead");
            String oldGroup = prefix(admin);
            ok(admin, "GROUPDEL t g", "GROUPSET t g 1 0 0 dead", "PUT t a");
            String current = prefix(admin);
            assertThat(admin.ask(current + "TAKE t g 1 99 60000 0")).endsWith("a");

            for (int id = 1; id <= 3; id++) {
                try (RawClient wire = nodes.connect(id)) {
                    // A node that is behind catches up when it sees the newer ids.
                    assertThat(wire.ask(current + "READ t 1 0 99")).endsWith("a");
                    refused(
                            wire,
                            oldTopic,
                            "NO_TOPIC",
                            "READ t 1 0 99",
                            "WAIT t 1 0 0",
                            "GET t",
                            "COMMIT t c 1 1",
                            "APPENDP t 1 7 0 " + ONE_ENTRY,
                            "ACK t g " + FIRST_RECEIPT,
                            "DELETE t");
                    refused(
                            wire,
                            oldGroup,
                            "NO_GROUP",
                            "ACK t g " + FIRST_RECEIPT,
                            "GIVEBACK t g 0 " + FIRST_RECEIPT,
                            "EXCUSE t g 0 " + FIRST_RECEIPT,
                            "REJECT t g " + FIRST_RECEIPT,
                            "EXTEND t g 1 " + FIRST_RECEIPT,
                            "TAKE t g 1 99 1000 50",
                            "GROUPSET t g 1 0 0 dead",
                            "GROUPDEL t g");
                    refused(wire, "FOR 999999 0 ", "NO_TOPIC", "READ t 1 0 99");
                }
            }

            assertThat(admin.ask("GROUP t g")).contains("\"taken\":1");
            ok(admin, current + "ACK t g " + FIRST_RECEIPT);
            assertThat(admin.ask("GROUP t g")).contains("\"taken\":0");
            assertThat(admin.ask(current + "APPENDP t 1 7 0 " + ONE_ENTRY)).isEqualTo("OK 1 1");
            assertThat(admin.ask(current + "GET t")).isEqualTo("OK a");
        }
    }

    @Test
    void clientMayAddFieldsExceptThoseOfNodes(@TempDir Path dir) {
        try (NodeFixture node = NodeFixture.start(dir);
                RawClient wire = node.connect()) {
            ok(wire, "REGISTER t", "WITH later=1 PUT t a");
            Command get = Fields.NONE.with(Field.number("later"), 1L).on(new Command.Get("t"));

            assertThat(wire.ask("HELLO")).contains("\"prefixes\":[\"FOR\",\"WITH\"]");
            refused(wire, "WITH a=1,node.later=1 ", "FORBIDDEN", "GET t", "PUT t b", "METRICS");
            refused(wire, "FOR 0 0 WITH node.later=? ", "FORBIDDEN", "GET t");
            assertThat(NodeFixture.await(node.node().client().send(get)))
                    .isEqualTo(new Reply.OkPayload(Buffer.buffer("a")));
        }
    }

    @Test
    void prefixGrantsNoRights(@TempDir Path dir) throws IOException {
        var reader = NewToken.of("reader", List.of("t"), List.of(), List.of());
        Path file = dir.resolve("tokens.json");
        Files.writeString(file, "{\"tokens\": [" + reader.entry() + "]}");
        try (NodeFixture node =
                        NodeFixture.start(
                                dir.resolve("node"),
                                draft -> {
                                    draft.tokensFile = file.toString();
                                    draft.clusterSecret = "s";
                                });
                RawClient wire = node.connect()) {
            NodeFixture.await(node.node().client().register("t"));
            assertThat(wire.ask("HELLO")).contains("\"prefixes\":[\"FOR\"");
            refused(wire, "FOR 0 0 ", "UNAUTHORIZED", "GET t");

            ok(wire, "AUTH " + reader.token());

            assertThat(wire.ask("FOR 0 0 GET t")).isEqualTo("EMPTY");
            refused(
                    wire,
                    "FOR 0 0 ",
                    "FORBIDDEN",
                    "GET other",
                    "DELETE t",
                    "APPENDP t 1 7 0 " + ONE_ENTRY,
                    "RAW t 1 0 99");
            refused(wire, "FOR 0 0 ", "BAD_TOPIC", "DELETE __group.1.g");
        }
    }

    @Test
    void waitOfAnEmbeddedClientDoesNotBlockItsOtherRequests(@TempDir Path dir) {
        try (NodeFixture node = NodeFixture.start(dir)) {
            WalrusClient client = node.node().client();
            NodeFixture.await(client.register("t"));

            var waited = client.send(new PinnedCommand(0, 0, new Command.Wait("t", 1, 0, 10_000)));
            NodeFixture.await(client.put("t", Buffer.buffer("a")));

            assertThat(NodeFixture.await(waited)).isEqualTo(Reply.ok());
        }
    }

    private static String prefix(RawClient wire) {
        var group = new JsonObject(wire.ask("GROUP t g"));
        return "FOR %d %d ".formatted(group.getLong("topic_id"), group.getLong("group_id"));
    }

    private static void ok(RawClient wire, String... requests) {
        for (String request : requests) {
            assertThat(wire.ask(request)).as(request).isEqualTo("OK");
        }
    }

    private static void refused(RawClient wire, String prefix, String code, String... requests) {
        for (String request : requests) {
            assertThat(wire.ask(prefix + request)).as(request).startsWith("ERR " + code);
        }
    }
}
