package io.walrus.node.command.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.metadata.Tiering;
import io.walrus.node.NodeFixture;
import io.walrus.node.command.NodeCommands;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class StoreClaimTest {
    @TempDir private Path dir;

    @Test
    void ownerChangesOnlyWithAConfirmation() {
        try (var node =
                NodeFixture.start(
                        dir.resolve("node"),
                        draft -> draft.objectStore = dir.resolve("store").toString())) {
            String key = claimed(node).owner() + "/earlier";

            assertThat(claim(node, "")).contains("add --yes");
            assertThat(claimed(node).isBelowOwner(key)).isTrue();

            assertThat(claim(node, "--yes")).contains("will not delete");
            assertThat(claimed(node).owns(key)).isFalse();

            assertThat(claim(node, "--yes --adopt-objects")).contains("has adopted");
            assertThat(claimed(node).owns(key)).isTrue();
        }
    }

    private static Tiering claimed(NodeFixture node) {
        return await().until(
                        () -> node.node().view().tiering().filter(one -> one.claims().number() > 0),
                        Optional::isPresent)
                .orElseThrow();
    }

    private String claim(NodeFixture node, String options) {
        var bytes = new ByteArrayOutputStream();
        var out = new PrintStream(bytes, true, UTF_8);
        var streams =
                new CliStreams(
                        InputStream.nullInputStream(),
                        out,
                        out,
                        false,
                        false,
                        false,
                        false,
                        UTF_8,
                        dir.resolve("history"));
        WalrusCommandLine.run(
                streams,
                "store claim --addr 127.0.0.1:%d %s"
                        .formatted(node.node().clientPort(), options)
                        .split(" "),
                () -> NodeCommands.all(Map.of(), streams, out, out, (failure, settings) -> ""));
        return bytes.toString(UTF_8);
    }
}
