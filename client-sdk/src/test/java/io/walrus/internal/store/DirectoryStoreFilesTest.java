package io.walrus.internal.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.walrus.internal.store.ObjectStore.Item;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What a {@link DirectoryStore} does with the files and directories that hold its objects. */
final class DirectoryStoreFilesTest {

    private final Path root;
    private final DirectoryStore store;

    DirectoryStoreFilesTest(@TempDir Path dir) {
        root = dir.resolve("store");
        store = new DirectoryStore(root);
    }

    @Test
    void listingHasOnlyFinishedObjectsInTheOrderOfTheirKeys() throws IOException {
        for (String key : List.of("a0", "a/b", "a.b", "lost+found/x")) {
            store.create(key, new byte[1]);
        }
        Files.createFile(root.resolve("a/c.tmp"));

        assertThat(store.list("")).map(Item::key).containsExactly("a.b", "a/b", "a0");
        assertThat(store.listChildren("")).map(Item::key).containsExactly("a.b", "a/", "a0");
    }

    @Test
    void emptiedDirectoriesAreRemovedWhileOthersWriteAndList() throws Exception {
        var other = new FutureTask<>(() -> churn("owner/topic/1"));
        new Thread(other).start();

        assertThat(churn("owner/topic/2")).isTrue();

        assertThat(other.get()).isTrue();
        assertThat(root).isEmptyDirectory();
    }

    /** Returns whether each listing had the key. */
    private boolean churn(String key) throws IOException {
        boolean wasListed = true;
        for (int round = 0; round < 100; round++) {
            store.create(key, new byte[1]);
            wasListed &= store.list("").contains(new Item(key, 1));
            store.delete(key);
        }
        return wasListed;
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void linkToADirectoryIsNotRemoved(@TempDir Path elsewhere) throws IOException {
        Files.createSymbolicLink(Files.createDirectory(root).resolve("packs"), elsewhere);
        store.create("packs/1", new byte[1]);

        store.delete("packs/2");

        assertThat(store.read("packs/1")).hasSize(1);
    }

    @Test
    void deletionFailsWhileTheRootIsMissing() {
        assertThatIOException()
                .isThrownBy(() -> store.delete("a/b"))
                .withMessage(root + " is not a directory");
    }

    @Test
    void errorsNameARelativeRootAsItWasGiven() throws IOException {
        Path relative = Path.of("").toAbsolutePath().relativize(root);
        var files = new DirectoryStore(relative);
        files.create("a/b", new byte[1]);
        files.delete("a/b");

        assertThatIOException()
                .isThrownBy(() -> files.read("a"))
                .withMessage(relative.resolve("a") + " does not exist");
    }

    @Test
    void interruptIsAnOutageAndLeavesNoFile() throws IOException {
        store.create("old", new byte[1]);
        Thread.currentThread().interrupt();
        try {
            assertThatIOException()
                    .isThrownBy(() -> store.read("old"))
                    .isNotInstanceOf(StoreException.class);
            assertThatIOException().isThrownBy(() -> store.create("new", new byte[1]));
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }

        assertThat(store.namesIn("")).containsExactly("old");
        assertThat(store.read("old")).hasSize(1);
    }
}
