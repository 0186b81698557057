package io.walrus.node.storage.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.internal.store.DirectoryStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MarkedStoreTest {
    @TempDir Path dir;

    private final StoreWatch watch = new StoreWatch();

    @Test
    void uploadToAnEmptyMountPointFails() throws IOException {
        MarkedStore store = unmountedAfterItsCheck();

        assertThatThrownBy(() -> store.create("owner/a", new byte[1]))
                .hasMessageContaining("marker");
    }

    @Test
    void replacementInAnEmptyMountPointFails() throws IOException {
        MarkedStore store = unmountedAfterItsCheck();

        assertThatThrownBy(() -> store.replace("owner/a", new byte[1]))
                .hasMessageContaining("marker");
    }

    @Test
    void deletionFromAnEmptyMountPointFails() throws IOException {
        MarkedStore store = unmountedAfterItsCheck();

        assertThatThrownBy(() -> store.delete("owner/a")).hasMessageContaining("marker");
    }

    @Test
    void probeDoesNotMarkAnEmptyMountPoint() throws IOException {
        MarkedStore store = unmountedAfterItsCheck();
        refuseAWrite();

        assertThatThrownBy(store::probe).hasMessageContaining("marker");
        assertThatThrownBy(store::requireMarker).hasMessageContaining("marker");
    }

    @Test
    void probeEndsTheWriteFaultOfAMountedDirectory() throws IOException {
        var store = new MarkedStore(new DirectoryStore(dir), "owner", watch);
        store.createMarker();
        refuseAWrite();

        store.probe();

        assertThat(watch.problem()).isEmpty();
    }

    private void refuseAWrite() {
        assertThatThrownBy(
                        () -> watch.request(StoreWatch.Access.WRITE, () -> Files.createFile(dir)))
                .isInstanceOf(IOException.class);
        assertThat(watch.problem()).isPresent();
    }

    /** Each request reads the clock first, so the clock can act between two of them. */
    private MarkedStore unmountedAfterItsCheck() throws IOException {

        var store = new MarkedStore(new DirectoryStore(dir.resolve("store")), "owner", watch);
        store.createMarker();
        watch.start(
                () -> {
                    if (watch.hasSeen(RemoteStore.markerOf("owner"))) {
                        unmount();
                    }
                    return 0;
                },
                () -> {});
        return store;
    }

    private void unmount() {
        try {
            if (Files.notExists(dir.resolve("volume"))) {
                Files.move(dir.resolve("store"), dir.resolve("volume"));
                Files.createDirectory(dir.resolve("store"));
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
