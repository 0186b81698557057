package io.walrus.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.vertx.core.Vertx;
import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStore.Upload;
import io.walrus.internal.store.ObjectStores;
import io.walrus.node.LocalCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The backup commands with a real node and a real server. */
@Tag(SeaweedFs.TAG)
final class SeaweedBackupTest {
    @RegisterExtension static final SeaweedFs SERVER = new SeaweedFs();

    private final String location = SERVER.newLocation();
    private final Vertx vertx = Vertx.vertx();
    private final LocalCluster cluster;

    SeaweedBackupTest(@TempDir Path dir) throws IOException {
        cluster = LocalCluster.create(vertx, dir, 1, 0, draft -> {});
    }

    @AfterEach
    void stop() {
        cluster.stop().await();
        vertx.close().await();
    }

    @Test
    void backupSurvivesAKilledRunAndIsPrunedAndRestored() throws IOException {
        cluster.start().await();
        run(0, "topic create t");
        run(0, "put t first");
        run(0, "backup %s?sse=AES256");
        String lock = "backup-" + UUID.randomUUID();
        try (ObjectStore store = ObjectStores.open(location, SERVER.environment());
                Upload killed = store.create("packs/00000002.pack")) {
            killed.write(new byte[StoreContract.LARGE]);
            store.create("locks/" + lock, "ann on db1".getBytes(StandardCharsets.UTF_8));

            assertThat(run(0, "snapshot unlock %s")).contains(lock + " (ann on db1)");
            assertThat(run(1, "backup %s")).contains("ann on db1");
            run(0, "snapshot unlock %s " + lock);
            run(0, "backup %s");

            assertThatIOException().as("the upload was aborted").isThrownBy(killed::commit);
        }
        assertThat(run(0, "snapshot prune %s --keep-last 1 --yes")).contains("Deleted snapshot 1");
        assertThat(run(0, "snapshot list %s -o json")).startsWith("[{\"snapshot\":2,");
        run(0, "backup %s");
        run(0, "snapshot delete %s 3 --yes");
        assertThat(run(0, "backup %s")).contains("Saved as snapshot 4.");
        run(0, "backup %s --verify");
        run(0, "restore %s --topic t --as u");
        assertThat(run(0, "get u")).contains("first");
        assertThat(run(0, "snapshot unlock %s")).contains("not locked");

        assertThat(run(1, "backup s3://" + SeaweedFs.BUCKET)).contains("is not a backup");
        assertThat(run(1, "restore s3://absent/x")).contains("create the bucket");
        assertThat(run(2, "restore s3://key:hunter2@history/x")).doesNotContain("hunter2");
    }

    /** Returns both outputs. */
    private String run(int exitCode, String line) {
        var out = new ByteArrayOutputStream();
        var streams =
                new CliStreams(
                        InputStream.nullInputStream(),
                        out,
                        new PrintStream(out, true, StandardCharsets.UTF_8),
                        false,
                        false,
                        false,
                        false,
                        StandardCharsets.UTF_8,
                        Path.of("never-written"),
                        "127.0.0.1:" + cluster.nodes().get(0).clientPort(),
                        SERVER.environment());
        int code =
                WalrusCommandLine.run(
                        streams, line.formatted(location).split(" ", -1), () -> new Object[0]);
        String text = out.toString(StandardCharsets.UTF_8);
        assertThat(code).as(text).isEqualTo(exitCode);
        return text;
    }
}
