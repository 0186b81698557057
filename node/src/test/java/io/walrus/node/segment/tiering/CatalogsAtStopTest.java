package io.walrus.node.segment.tiering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.internal.store.DirectoryStore;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.NodeFixture;
import io.walrus.node.storage.remote.CatalogKey;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class CatalogsAtStopTest {
    private final Set<String> hangingPrefixes = ConcurrentHashMap.newKeySet();
    private final CountDownLatch hangingRequests = new CountDownLatch(2);
    private final CountDownLatch testEnded = new CountDownLatch(1);

    @AfterEach
    void releaseRequests() {
        testEnded.countDown();
    }

    @Test
    void stopWritesOneCatalogAndGivesUpOnAnotherThatHangs(@TempDir Path dir) throws IOException {
        Path location = dir.resolve("store");
        String owner;
        long id;
        try (var fixture =
                        NodeFixture.start(
                                dir.resolve("node"),
                                draft -> draft.objectStore = location.toString());
                var wire = fixture.connect()) {
            await().until(() -> fixture.node().view().tiering().isPresent());
            owner = fixture.node().view().tiering().orElseThrow().owner();
            NodeFixture.remoteOf(fixture.node())
                    .wrap(store -> StoreInterceptor.around(store, this::hangIfChosen));
            for (String name : List.of("hung", "kept")) {
                List.of("REGISTER " + name, "PUT " + name + " a", "ROLL " + name)
                        .forEach(wire::ask);
                hangingPrefixes.add(owner + "/catalog/" + topic(fixture, name).id() + "/");
                wire.ask("CONFIG " + name + " remote.storage.enable=true");
            }
            await().until(() -> hangingRequests.getCount() == 0);
            await().until(() -> topic(fixture, "kept").firstSegment().isUploaded());
            id = topic(fixture, "kept").id();
            // The running update still hangs, so only the stop can write this catalog.
            hangingPrefixes.remove(owner + "/catalog/" + id + "/");
        }

        var store = new DirectoryStore(location);
        assertThat(CatalogKey.firstIntact(store, CatalogKey.list(store, owner, id)))
                .map(found -> found.catalog().endOffset())
                .contains(1L);
    }

    private void hangIfChosen(String method, Object[] arguments) throws IOException {
        if (!method.equals("list") || !hangingPrefixes.contains((String) arguments[0])) {
            return;
        }
        hangingRequests.countDown();
        try {
            testEnded.await();
        } catch (InterruptedException stopped) {
            throw new InterruptedIOException();
        }
    }

    private static TopicMetadata topic(NodeFixture fixture, String name) {
        return fixture.node().view().topic(name).orElseThrow();
    }
}
