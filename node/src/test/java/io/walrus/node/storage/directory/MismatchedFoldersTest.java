package io.walrus.node.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.metadata.raft.MetadataStartException;
import io.walrus.node.Folders;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node starts only if its log/ and its metadata/ belong together. */
@Tag("slow")
class MismatchedFoldersTest {
    @TempDir private Path root;
    private Path dir;

    @BeforeEach
    void storeAnEntry() {
        dir = root.resolve("node");
        put(dir, "first");
    }

    @Test
    void missingOrForeignLogIsRefused() throws IOException {
        Folders.delete(dir.resolve("log"));
        assertRefused(List.of(), "missing or empty", "Mount its disk");
        assertThat(dir.resolve("log")).doesNotExist();

        put(root.resolve("other"), "foreign");
        Folders.copy(root.resolve("other/log"), dir.resolve("log"));
        assertRefused(List.of(), "found the log of node 1");
    }

    @Test
    void onlyBothFoldersOfABackupCanBeRestored() throws IOException {
        Path backup = Folders.copy(dir, root.resolve("backup"));
        put(dir, "second");
        Path current = Folders.copy(dir, root.resolve("current"));

        Folders.restore(backup.resolve("log"), dir.resolve("log"));
        assertRefused(List.of(), "log is an older copy");

        Folders.restore(current, dir);
        Folders.restore(backup.resolve("metadata"), dir.resolve("metadata"));
        assertRefused(List.of(), "metadata is an older copy");

        Folders.restore(backup, dir);
        assertFirstEntryIsReadable();
    }

    @Test
    void entriesWithoutMetadataFoundNoClusterAndJoinNoOtherOne() throws IOException {
        Folders.delete(dir.resolve("metadata"));
        assertRefused(List.of(), "walrus node recover", "--join");

        try (NodeFixture other = NodeFixture.start(root.resolve("other"), o -> o.nodeId = 2)) {
            List<String> join = List.of("127.0.0.1:" + other.node().raftPort());
            assertThatThrownBy(() -> NodeFixture.start(dir, options -> options.join = join))
                    .hasMessageContaining("holds data of cluster");
            assertThat(other.node().view().nodes()).containsOnlyKeys(2);

            Folders.delete(dir.resolve("log/owner"));
            assertRefused(join, "entries of an unknown cluster");
        }
    }

    @Test
    void directoryWithoutStampsIsAdoptedUnlessItsLogIsMissing() throws IOException {
        Folders.delete(dir.resolve("log/owner"));
        Files.delete(dir.resolve("metadata/stamp.json"));
        Files.move(dir.resolve("log"), root.resolve("unmounted"));
        assertRefused(List.of(), "missing or empty");

        Files.move(root.resolve("unmounted"), dir.resolve("log"));
        assertFirstEntryIsReadable();
        assertThat(dir.resolve("log/owner/stamp.json"))
                .hasSameTextualContentAs(dir.resolve("metadata/stamp.json"));
    }

    private void assertRefused(List<String> join, String... words) throws IOException {
        Map<Path, Integer> before = Folders.hashes(dir);
        assertThatThrownBy(() -> NodeFixture.start(dir, options -> options.join = join).close())
                .isInstanceOf(MetadataStartException.class)
                .hasMessageContainingAll(words);
        assertThat(Folders.hashes(dir)).isEqualTo(before);
    }

    private void assertFirstEntryIsReadable() {
        try (NodeFixture node = NodeFixture.start(dir);
                RawClient client = node.connect()) {
            assertThat(client.ask("GET t")).isEqualTo("OK first");
        }
    }

    private static void put(Path directory, String entry) {
        try (NodeFixture node = NodeFixture.start(directory);
                RawClient client = node.connect()) {
            client.ask("REGISTER t");
            assertThat(client.ask("PUT t " + entry)).isEqualTo("OK");
        }
    }
}
