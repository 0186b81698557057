package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.ClientMetrics;
import io.walrus.client.CommandTransport;
import io.walrus.client.Entry;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.internal.InProcessLink;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The client of an embedded node resends its appends, and keeps the order of all calls. */
@Tag("slow")
class EmbeddedAppendsTest {

    private static final List<Buffer> NUMBERS =
            IntStream.range(0, 60).mapToObj(n -> Buffer.buffer("" + n)).toList();

    private final Vertx vertx = Vertx.vertx();
    private final NodeFixture fixture;
    private final WalrusClient client;

    EmbeddedAppendsTest(@TempDir Path dir) {
        fixture = NodeFixture.start(dir, draft -> draft.segmentEntriesMax = 25);
        client = fixture.node().client();
        await(client.register("t"));
    }

    @AfterEach
    void close() {
        await(vertx.close());
        fixture.close();
    }

    @Test
    void appendsWithUnknownOutcomeAreStoredOnceAndInOrder() {
        var replies = new AtomicInteger();
        WalrusClient lossy =
                WalrusClient.over(vertx, new LossyLink(() -> replies.getAndIncrement() % 12 == 0));

        await(Future.all(NUMBERS.stream().map(number -> lossy.put("t", number)).toList()));

        assertThat(
                        client.reader("t", new TopicReaderOptions().setEndingAtEnd(true))
                                .blockingStream()
                                .map(Entry::payload))
                .containsExactlyElementsOf(NUMBERS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void nodesOwnClientResendsUnlessThatIsTurnedOff(boolean isStoredOnce) {
        var resends = new AtomicInteger();
        var metrics =
                new ClientMetrics() {
                    @Override
                    public void retried(Retry kind) {
                        resends.incrementAndGet();
                    }
                };
        WalrusClient own =
                fixture.node()
                        .client(
                                new WalrusClientOptions()
                                        .setMetrics(metrics)
                                        .setStoredOnce(isStoredOnce));

        // Each rollover refuses a numbered append.
        await(Future.all(NUMBERS.stream().map(number -> own.put("t", number)).toList()));

        assertThat(resends.get() > 0).isEqualTo(isStoredOnce);
    }

    @Test
    void readsAndTheNodesStopWaitForAppendsThatAreRerouted() {
        await(fixture.node().client().setPartitions("t", 3));
        var taken = new ArrayList<Future<Optional<Buffer>>>();
        for (Buffer number : NUMBERS.subList(0, 10)) {
            client.put("t", number);
            taken.add(client.get("t"));
        }
        assertThat(taken).map(one -> await(one).orElseThrow()).isEqualTo(NUMBERS.subList(0, 10));

        WalrusClient fresh = fixture.node().client();
        List<Future<Void>> last =
                NUMBERS.subList(0, 10).stream().map(number -> fresh.put("t", number)).toList();
        await(fixture.node().stop());

        await(Future.all(last));
    }

    @Test
    void stopEndsAnAppendThatNeverGetsADefiniteReply() {
        var link = new LossyLink(() -> true);
        var patient = new WalrusClientOptions().setRequestTimeoutMillis(3_600_000);
        Future<Void> put = WalrusClient.over(vertx, link, patient).put("t", Buffer.buffer());
        await(client.waitForShared("t", 60_000));

        await(link.beforeStop.get());

        assertThatThrownBy(() -> await(put)).hasMessageContaining("may have happened");
    }

    /** Reports stored appends as a node does when its connection to their leader breaks. */
    private final class LossyLink implements CommandTransport, InProcessLink {
        private final BooleanSupplier isLost;
        private Supplier<Future<Void>> beforeStop = Future::succeededFuture;

        LossyLink(BooleanSupplier isLost) {
            this.isLost = isLost;
        }

        @Override
        public Future<Reply> send(Command command) {
            boolean isAppend = !command.entries().isEmpty();
            var unknown = new Reply.Err(ErrorCode.UNKNOWN, "the leader did not reply");
            return client.send(command)
                    .map(
                            reply ->
                                    isAppend
                                                    && !(reply instanceof Reply.Err)
                                                    && isLost.getAsBoolean()
                                            ? unknown
                                            : reply);
        }

        @Override
        public int requestsMax() {
            return 100;
        }

        @Override
        public long bytesMax() {
            return 1 << 20;
        }

        @Override
        public void beforeStop(Supplier<Future<Void>> action) {
            beforeStop = action;
        }

        @Override
        public Future<Void> close() {
            return Future.succeededFuture();
        }
    }
}
