package io.walrus.node.operation.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.CliResult;
import io.walrus.protocol.ConfigCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Restores through a proxy that replaces the free space in a real node's report. */
final class RestoreSpaceTest extends BackupFixture {
    private static final int COMPRESSED_KIB = 100;

    @BeforeEach
    void fillTopic() {
        var bytes = new byte[COMPRESSED_KIB << 10];
        new Random(1).nextBytes(bytes);
        source.run("PUT t " + HexFormat.of().formatHex(bytes));
        await().atMost(Duration.ofSeconds(90))
                .until(() -> source.ask("METRICS").contains("disk_total_bytes"));
    }

    @Test
    void restoreThatCannotFitChangesNothingUnlessTheCheckIsSkipped() throws IOException {
        backUp();
        assertThat(restore("u", 80).failedWith(1))
                .containsPattern("needs about 1[01]\\d\\S* KiB")
                .contains("node 1 has 80 KiB free", "--skip-space-check");
        assertThat(source.cli("restore --abort").out()).contains("no unfinished restore");
        restore("u --skip-space-check", 80).succeeded();
        restore("v", 130).succeeded();
    }

    @Test
    void eachReplicaNeedsRoomOnAnotherNode() throws IOException {
        source.run("REPLICAS t 3");
        backUp();
        assertThat(restore("u", 9_000, 9_000, 80).failedWith(1)).contains("node 3 has 80 KiB");
        restore("u", 80, 80, 80, 80, 80).succeeded();
    }

    @Test
    void topicWithoutCompressionNeedsItsFullSize() throws IOException {
        BackupCluster.join(
                source.node(1)
                        .client()
                        .send(new ConfigCommand("t", Map.of("compression.type", "uncompressed"))));
        backUp();
        assertThat(restore("u", 130).failedWith(1)).contains("needs about 200");
    }

    @Test
    void uncompressedBackupNeedsOnlyItsCompressedSize() throws IOException {
        source.cli(
                        "backup " + backup,
                        request -> request,
                        reply ->
                                reply.replaceAll(
                                        "(\"feature_level\":)\\d+", "$1" + FeatureLevel.RECOVERY))
                .succeeded();
        assertThat(Files.size(backup.resolve("packs/00000001.pack"))).isGreaterThan(200 << 10);
        restore("u", 80).failedWith(1);
        restore("u", 130).succeeded();
    }

    @Test
    void resumedRestoreNeedsNoRoomForWhatItHasCopied() throws IOException {
        backUp();
        source.cli(
                        "restore " + backup + " --topic t --as u",
                        request -> request.replace("\"finish\"", "\"broken\""))
                .failedWith(1);
        assertThat(restore("u", 30).succeeded().err()).contains("Resuming");
    }

    private void backUp() {
        source.cli("backup " + backup).succeeded();
    }

    private CliResult restore(String nameAndOptions, int... freeKib) throws IOException {
        var usage = new JsonObject();
        for (int free : freeKib) {
            usage.put(
                    String.valueOf(usage.size() + 1),
                    JsonObject.of("free_bytes", free << 10, "stored_bytes", COMPRESSED_KIB << 10));
        }
        return source.cli(
                "restore " + backup + " --topic t --as " + nameAndOptions,
                request -> request,
                reply ->
                        reply.contains("\"node_usage\"")
                                ? new JsonObject(reply).put("node_usage", usage).encode()
                                : reply);
    }
}
