package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.protocol.Retention;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Java client sets and previews retention. */
class ClientRetentionTest {

    @Test
    void clientSetsResetsAndPreviewsRules(@TempDir Path dir) {
        try (NodeFixture node = NodeFixture.start(dir);
                RawClient wire = node.connect()) {
            WalrusClient client = node.node().client();
            var one = new Retention(0, 0, 1, false);
            assertThatThrownBy(() -> await(client.setRetention("t", one)))
                    .hasMessageContaining("NO_TOPIC");
            wire.ask("REGISTER t");
            wire.ask("PUT t a");
            wire.ask("ROLL t");
            wire.ask("PUT t b");
            assertThat(await(client.previewRetention("t", one)).getLong("entries")).isOne();

            await(client.setClusterRetention(new Retention(0, 0, 9, false)));
            await(client.setRetention("t", one));
            assertThat(await(client.state("t")).getString("retention")).isEqualTo("entries=1");
            await(client.resetRetention("t"));
            assertThat(await(client.state("t")).getString("retention")).isEqualTo("entries=9");
        }
    }
}
