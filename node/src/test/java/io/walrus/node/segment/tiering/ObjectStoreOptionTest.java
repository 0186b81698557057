package io.walrus.node.segment.tiering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.StoreException;
import io.walrus.node.NodeFixture;
import io.walrus.node.NodeOptions;
import io.walrus.node.storage.remote.RemoteStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ObjectStoreOptionTest {
    @Test
    void nodeUsesItsStoreOnlyWhileItSeesTheMarker(@TempDir Path dir) throws IOException {
        Path store = dir.resolve("store");
        mount(dir.resolve("volume"), store);
        try (var fixture =
                NodeFixture.start(
                        dir.resolve("node"), draft -> draft.objectStore = store.toString())) {
            RemoteStore remote = NodeFixture.remoteOf(fixture.node());
            await().until(() -> isNotFound(remote));

            mount(dir.resolve("empty"), store);
            assertThat(isNotFound(remote)).isFalse();
            assertThatThrownBy(
                            remote.call(RemoteStore.Lane.BACKGROUND, objects -> objects.create("a"))
                                            .toCompletableFuture()
                                    ::join)
                    .hasMessageContaining("marker");
            await().until(() -> remote.problem().orElse("").contains("marker"));
            // A claim that was being written during the change may have arrived in its folder.
            assertThat(store).isDirectoryNotContaining(Files::isRegularFile);
            assertThat(new DirectoryStore(store).list(""))
                    .noneMatch(item -> item.key().endsWith("/cluster"));

            mount(dir.resolve("volume"), store);
            await().until(() -> remote.problem().isEmpty());
        }
    }

    @Test
    void locationWithCredentialsIsRefusedWithoutShowingThem() {
        assertThatThrownBy(
                        () ->
                                NodeOptions.fromJson(
                                        "{\"objectStore\": \"s3://key:madeup@bucket/a\"}"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageNotContaining("madeup");
    }

    @Test
    void nodeStopsWhileRequestsHang(@TempDir Path dir) {
        var answer = new CompletableFuture<Boolean>();
        var calls = new ArrayList<CompletionStage<Boolean>>();
        try (var fixture =
                NodeFixture.start(
                        dir.resolve("node"),
                        draft -> draft.objectStore = dir.resolve("store").toString())) {
            RemoteStore remote = NodeFixture.remoteOf(fixture.node());
            await().until(() -> isNotFound(remote));
            for (int i = 0; i < 10; i++) {
                calls.add(remote.call(RemoteStore.Lane.BACKGROUND, objects -> answer.join()));
            }
            assertThat(isNotFound(remote)).isTrue();
        } finally {
            answer.complete(true);
        }

        assertThat(calls.get(9)).isCompletedExceptionally();
    }

    /** Like a real mount, this changes what the path shows in one step. */
    private static void mount(Path contents, Path at) throws IOException {
        Path link =
                Files.createSymbolicLink(
                        at.resolveSibling("link"), Files.createDirectories(contents));
        Files.move(link, at, StandardCopyOption.ATOMIC_MOVE);
    }

    private static boolean isNotFound(RemoteStore remote) {
        return remote.call(RemoteStore.Lane.READS, objects -> objects.read("a"))
                .handle(
                        (bytes, failure) ->
                                StoreException.is(StoreException.Kind.NOT_FOUND, failure))
                .toCompletableFuture()
                .join();
    }
}
