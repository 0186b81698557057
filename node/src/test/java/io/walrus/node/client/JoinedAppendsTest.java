package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.Place;
import io.walrus.client.RecordPlace;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.node.NodeFixture;
import io.walrus.node.NodeOptions;
import io.walrus.node.RecordingProxy;
import io.walrus.protocol.TopicRecord;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Appends that are pending together share requests, and still have their own outcomes. */
@SuppressWarnings("NullAway.Init") // Each test starts the node with its own options.
final class JoinedAppendsTest {
    private static final String TOPIC = "orders";
    private static final int COUNT = 600;

    private final Vertx vertx = Vertx.vertx();

    @TempDir private Path dir;
    private NodeFixture node;
    private RecordingProxy proxy;
    private WalrusClient client;

    @AfterEach
    void stop() {
        await(client.close());
        node.close();
        await(vertx.close());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void pendingAppendsShareRequests(boolean hasKeys) {
        start(options -> {});

        List<Future<RecordPlace>> places = appendEach(i -> hasKeys ? keyed(i) : plain(i));

        assertThat(places).map(one -> one.result().place()).isEqualTo(placesIn(COUNT));
        assertThat(Pattern.compile("APPEND[RP] ").matcher(proxy.take()).results().count())
                .isBetween(2L, COUNT / 10L);
        assertThat(stored()).isEqualTo(values());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void segmentRollsOverInsideARequest(boolean hasKeys) {
        start(options -> options.segmentEntriesMax = 250);

        List<Future<RecordPlace>> places = appendEach(i -> hasKeys ? keyed(i) : plain(i));

        assertThat(places).map(one -> one.result().place()).isEqualTo(placesIn(250));
        assertThat(proxy.take())
                .containsPattern("WITH separate=[1-9]")
                .doesNotContain("FIND " + TOPIC);
        assertThat(stored()).isEqualTo(values());
    }

    @Test
    void appendsWhoseReplyIsLostAreStoredOnce() {
        start(options -> {});
        Future<Void> hungUp = proxy.loseReplyTo("separate=?");

        List<Future<RecordPlace>> places = appendEach(JoinedAppendsTest::keyed);

        assertThat(hungUp.succeeded()).isTrue();
        assertThat(places).map(one -> one.result().place()).isEqualTo(placesIn(COUNT));
        assertThat(stored()).isEqualTo(values());
    }

    @Test
    void requestsStayWithinTheLimitOfTheNode() {
        start(options -> options.frameBytesMax = 1_024);

        List<Future<RecordPlace>> places = appendEach(JoinedAppendsTest::keyed);

        assertThat(places).allMatch(Future::succeeded);
        assertThat(proxy.take()).contains("separate=?").doesNotContain("TOO_LARGE");
    }

    private void start(Consumer<NodeOptions.Draft> change) {
        proxy = new RecordingProxy(vertx, 0);
        String address = "127.0.0.1:" + proxy.port();
        node = NodeFixture.start(dir, change.andThen(options -> options.clientAdvertise = address));
        proxy.redirectTo(node.node().clientPort());
        client = WalrusClient.create(vertx, new WalrusClientOptions().setAddresses(address));
        await(client.register(TOPIC));
    }

    /** Makes all calls in one turn of an event loop, and waits for their outcomes. */
    private List<Future<RecordPlace>> appendEach(IntFunction<TopicRecord> records) {
        Promise<List<Future<RecordPlace>>> called = Promise.promise();
        vertx.runOnContext(
                turn ->
                        called.complete(
                                IntStream.range(0, COUNT)
                                        .mapToObj(i -> client.appendRecord(TOPIC, records.apply(i)))
                                        .toList()));
        List<Future<RecordPlace>> places = await(called.future());
        await(Future.join(places).otherwiseEmpty());
        return places;
    }

    private List<String> stored() {
        return await(
                client.reader(TOPIC, new TopicReaderOptions().setEndingAtEnd(true))
                        .collect(
                                Collectors.mapping(
                                        entry -> entry.payload().toString(), Collectors.toList())));
    }

    private static List<Place> placesIn(int segmentEntries) {
        return IntStream.range(0, COUNT)
                .mapToObj(i -> new Place(1 + i / segmentEntries, i % segmentEntries))
                .toList();
    }

    private static List<String> values() {
        return IntStream.range(0, COUNT).mapToObj(i -> "order " + i).toList();
    }

    private static TopicRecord plain(int number) {
        return TopicRecord.of(Buffer.buffer("order " + number));
    }

    private static TopicRecord keyed(int number) {
        return TopicRecord.of("key " + number, "order " + number);
    }
}
