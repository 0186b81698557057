package io.walrus.node.adapter.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.node.NodeFixture;
import io.walrus.node.security.access.NewToken;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A token can use, fence and see only the transactional ids that it is entitled to. */
@Tag("slow")
final class KafkaTransactionRightsTest {

    private static final NewToken SHOP = NewToken.of("shop", List.of(), List.of(), List.of());
    private static final NewToken OTHER =
            NewToken.of("other", List.of("*"), List.of("*"), List.of());
    private static final NewToken ROOT = NewToken.of("root", List.of(), List.of(), List.of("*"));

    @Test
    void otherTokenCanNeitherFenceNorSeeAnId(@TempDir Path dir) throws Exception {
        Path tokens = dir.resolve("tokens.json");
        JsonObject entitled =
                new JsonObject(SHOP.entry()).put("transactions", JsonArray.of("shop-*"));
        Files.writeString(
                tokens,
                "{\"tokens\": [%s, %s, %s]}".formatted(entitled, OTHER.entry(), ROOT.entry()));
        List<String> ids = List.of("shop-1");

        try (NodeFixture node =
                        NodeFixture.start(
                                dir.resolve("node"),
                                draft -> {
                                    draft.kafkaPort = 0;
                                    draft.tokensFile = tokens.toString();
                                    draft.clusterSecret = "secret";
                                });
                Admin shop = KafkaGroupConfigRightsTest.admin(node, SHOP);
                Admin other = KafkaGroupConfigRightsTest.admin(node, OTHER);
                Admin root = KafkaGroupConfigRightsTest.admin(node, ROOT)) {
            shop.fenceProducers(ids).all().get();

            assertThatThrownBy(() -> other.fenceProducers(ids).all().get())
                    .hasCauseInstanceOf(TransactionalIdAuthorizationException.class);
            assertThat(other.listTransactions().all().get()).isEmpty();
            assertThat(shop.listTransactions().all().get()).hasSize(1);
            assertThat(root.describeTransactions(ids).description("shop-1").get().producerEpoch())
                    .isZero();
        }
    }
}
