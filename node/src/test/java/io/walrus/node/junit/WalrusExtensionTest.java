package io.walrus.node.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The extension as an application's tests would use it. */
@Tag("slow")
class WalrusExtensionTest {

    private static <T> T await(Future<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }

    @Nested
    class ThreeNodesForAClass {

        @RegisterExtension
        static final WalrusExtension WALRUS =
                WalrusExtension.nodes(3).with(draft -> draft.segmentEntriesMax = 4);

        @Test
        void anEntryGoesInAtOneNodeAndComesOutAtAnother(WalrusClient client) {
            await(client.register("orders"));
            for (int i = 0; i < 10; i++) {
                await(client.put("orders", Buffer.buffer("order " + i)));
            }
            for (int i = 0; i < 10; i++) {
                WalrusClient any = WALRUS.node(1 + i % 3).client();
                assertThat(await(any.get("orders"))).contains(Buffer.buffer("order " + i));
            }
        }

        @Test
        void clientsConnectToTheAddresses() {
            WalrusClient client =
                    WalrusClient.create(
                            WALRUS.vertx(),
                            new WalrusClientOptions().setAddresses(WALRUS.addresses()));
            assertThat(await(client.metrics()).getInteger("id")).isBetween(1, 3);
            await(client.close());
        }
    }

    @Nested
    class OneNodeForEachTest {

        @RegisterExtension final WalrusExtension walrus = WalrusExtension.nodes(1);

        @Test
        void nothingIsThereInTheFirstTest(WalrusClient client) {
            assertThat(await(client.topics())).isEmpty();
            await(client.register("orders"));
        }

        @Test
        void nothingIsThereInTheSecondTest(WalrusClient client) {
            assertThat(await(client.topics())).isEmpty();
            await(client.register("orders"));
        }

        @Test
        void missingNodeIsReported() {
            assertThatThrownBy(() -> walrus.node(2))
                    .hasMessage("the node id must be between 1 and 1, got 2");
        }
    }

    @Nested
    @ExtendWith(WalrusExtension.class)
    class NamedAtAClass {

        @Test
        void aTestGetsAClient(WalrusClient client) {
            assertThat(await(client.metrics()).getInteger("id")).isEqualTo(1);
        }

        @Nested
        class WithAClassInside {

            @Test
            void clientOfTheTestUsesTheSameCluster(WalrusClient client, WalrusExtension walrus) {
                await(client.register("inside"));
                assertThat(await(walrus.client().topics())).containsExactly("inside");
            }
        }

        @Test
        void oneClusterServesItWhole(WalrusExtension first, WalrusExtension second) {
            assertThat(first).isSameAs(second);
            assertThat(first.addresses()).startsWith("127.0.0.1:").doesNotContain(",");
        }
    }

    @Nested
    class NamedAtATest {

        @Test
        @ExtendWith(WalrusExtension.class)
        void theTestHasAClusterOfItsOwn(WalrusClient client) {
            assertThat(await(client.topics())).isEmpty();
        }
    }

    @Test
    void outsideOfATestThereIsNoCluster() {
        assertThatThrownBy(() -> WalrusExtension.nodes(1).client())
                .hasMessageContaining("use the extension only during a test");
    }
}
