package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.walrus.client.Place;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.node.NodeFixture;
import io.walrus.node.security.access.NewToken;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Creating a group again changes only the settings that are given. */
class GroupCreateTest {

    private static final NewToken ADMIN = NewToken.of("admin", List.of(), List.of(), List.of("*"));

    @TempDir private Path dir;

    @Test
    void administratorWithoutTheReadRightKeepsTheOtherSettings() throws IOException {
        Path tokens =
                Files.writeString(
                        dir.resolve("tokens.json"), "{\"tokens\": [" + ADMIN.entry() + "]}");
        Vertx vertx = Vertx.vertx();
        try (NodeFixture node =
                NodeFixture.start(
                        dir.resolve("node"),
                        draft -> {
                            draft.tokensFile = tokens.toString();
                            draft.clusterSecret = "s";
                        })) {
            WalrusClient client =
                    WalrusClient.create(
                            vertx,
                            new WalrusClientOptions()
                                    .setAddresses("127.0.0.1:" + node.node().clientPort())
                                    .setToken(ADMIN.token()));
            NodeFixture.await(client.register("orders"));
            TopicGroup group = client.group("orders", "billing");
            NodeFixture.await(
                    group.create(
                            new TopicGroupOptions()
                                    .setStart(new Place(1, 4))
                                    .setOrderedByKey(true)
                                    .setDeliveriesMax(3)
                                    .setDeadLetters("letters")));

            NodeFixture.await(group.create(new TopicGroupOptions()));
            assertThat(settingsOf(group)).containsExactly(true, 3, "letters", 4);

            NodeFixture.await(group.create(new TopicGroupOptions().setDeliveriesMax(10)));
            assertThat(settingsOf(group)).containsExactly(true, 10, "letters", 4);

            NodeFixture.await(group.create(new TopicGroupOptions().setDeadLetters("")));
            assertThat(settingsOf(group)).containsExactly(true, 10, "orders.billing.dead", 4);
            assertThat(
                            NodeFixture.await(
                                    client.send(
                                            new GroupCommand.Take(
                                                    "orders", "billing", 1, 1, 1, 0))))
                    .isInstanceOfSatisfying(
                            Reply.Err.class,
                            err -> assertThat(err.code()).isEqualTo(ErrorCode.FORBIDDEN));
        } finally {
            NodeFixture.await(vertx.close());
        }
    }

    private static List<Object> settingsOf(TopicGroup group) {
        JsonObject state = NodeFixture.await(group.state());
        return Stream.of("by_key", "max_deliveries", "dead_letter_topic", "start_offset")
                .map(state::getValue)
                .toList();
    }
}
