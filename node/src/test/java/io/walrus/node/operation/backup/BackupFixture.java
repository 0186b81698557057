package io.walrus.node.operation.backup;

import io.vertx.core.json.JsonArray;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** One node for all tests of a class. Each test starts with only the topic t, in two segments. */
@SuppressWarnings("NullAway.Init") // JUnit sets the fields.
abstract class BackupFixture {

    static BackupCluster source;

    @TempDir Path dir;

    /** The directory to back up to, which does not exist yet. */
    Path backup;

    @BeforeAll
    static void start(@TempDir Path data) throws IOException {
        source = new BackupCluster(data, 1, draft -> draft.monitorMillis = 100);
    }

    @AfterAll
    static void stop() {
        source.close();
    }

    @BeforeEach
    void createTopic() {
        new JsonArray(source.ask("TOPICS")).forEach(topic -> source.run("DELETE " + topic));
        source.run("REGISTER t", "PUT t first", "ROLL t", "PUT t second");
        backup = dir.resolve("backup");
    }
}
