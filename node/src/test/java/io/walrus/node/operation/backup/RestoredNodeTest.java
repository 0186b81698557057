package io.walrus.node.operation.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.node.Folders;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that was restored from a backup, or lost its metadata, rejoins as a new store. */
@Tag("slow")
class RestoredNodeTest {
    @TempDir private Path root;

    @Test
    void nodeKeepsItsLogAndRejoinsAsANewStore() throws IOException {
        Path third = root.resolve("cluster/node3");
        try (ThreeNodes three = ThreeNodes.start(root.resolve("cluster"));
                RawClient one = three.connect(1)) {
            one.ask("REGISTER t");
            assertThat(one.ask("PUT t before")).isEqualTo("OK");
            String original = storeOfThird(three);
            three.stop(3);
            Path backup = Folders.copy(third, root.resolve("backup"));
            three.startAgain(3);
            assertThat(one.ask("PUT t after")).isEqualTo("OK");
            three.stop(3);

            Folders.restore(backup, third);
            three.startAgain(3);

            String restored = storeOfThird(three);
            assertThat(restored).isNotEqualTo(original);
            assertThat(third.resolve("log/owner/stamp.json")).content().contains(restored);
            assertThat(third.resolve("metadata/set-aside/1/stamp.json"))
                    .content()
                    .contains(original);
            assertNextEntry(three, "before");

            three.stop(3);
            Folders.delete(third.resolve("metadata"));
            three.startAgain(3);

            assertThat(storeOfThird(three)).isNotIn(original, restored);
            assertNextEntry(three, "after");
        }
    }

    private static String storeOfThird(ThreeNodes three) {
        return three.node(3).view().node(3).orElseThrow().storeId();
    }

    private static void assertNextEntry(ThreeNodes three, String entry) {
        try (RawClient client = three.connect(3)) {
            String reply = await().until(() -> client.ask("GET t"), said -> said.startsWith("OK"));
            assertThat(reply).isEqualTo("OK " + entry);
        }
    }
}
