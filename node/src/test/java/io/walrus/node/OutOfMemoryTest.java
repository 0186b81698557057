package io.walrus.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.OutOfMemoryWatch;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An embedded node stops after an {@link OutOfMemoryError}, and its host continues. */
@Tag("slow")
class OutOfMemoryTest {

    @TempDir private Path dir;

    @Test
    void nodeStopsByItselfAndReportsTheError() {
        var error = new OutOfMemoryError("thrown by a test");
        try (NodeFixture node = NodeFixture.start(dir);
                RawClient client = node.connect()) {
            assertThat(client.ask("REGISTER t")).isEqualTo("OK");
            assertThat(client.ask("PUT t before")).isEqualTo("OK");

            Refusals.of(new CompletionException(error));

            assertThat(client.isClosedByServer()).isTrue();
            await().until(() -> node.node().failure().failed());
            assertThat(node.node().failure().cause()).isSameAs(error);
        }
        try (NodeFixture again = NodeFixture.start(dir);
                RawClient client = again.connect()) {
            assertThat(client.ask("GET t")).isEqualTo("OK before");
            assertThat(again.node().failure().isComplete()).isFalse();
        }
    }

    @Test
    void errorInAHandlerIsNoticedAndStillReachesTheHost() {
        var error = new OutOfMemoryError("thrown by a test");
        var seenByHost = new CompletableFuture<Throwable>();
        var noticed = new CompletableFuture<Throwable>();
        Vertx vertx = Vertx.vertx().exceptionHandler(seenByHost::complete);
        var watch = new OutOfMemoryWatch(vertx);
        try {
            watch.start();
            watch.whenCaught(noticed::complete);

            vertx.deployVerticle(
                    watch.watched(
                            context -> {
                                context.runOnContext(
                                        turn -> {
                                            throw error;
                                        });
                                return Future.succeededFuture();
                            }));

            await().until(() -> noticed.isDone() && seenByHost.isDone());
            assertThat(noticed).isCompletedWithValue(error);
            assertThat(seenByHost).isCompletedWithValue(error);
        } finally {
            watch.stop();
            NodeFixture.await(vertx.close());
        }
    }
}
