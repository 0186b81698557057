package io.walrus.it.released;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.client.DeadLetter;
import io.walrus.client.KeyedEntry;
import io.walrus.client.Place;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.bus.DurableEventBus;
import io.walrus.client.bus.DurableEventBusOptions;
import io.walrus.client.bus.DurableMessage;
import io.walrus.it.process.LoadedJar;
import io.walrus.it.process.WalrusJar;
import io.walrus.node.junit.WalrusExtension;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Export files and the envelopes in them (event bus messages, keyed entries and dead letters) keep
 * their released format.
 *
 * <p>To record {@code envelopes.jsonl.gz}, run {@link #main} with the release's jar, and export the
 * topic {@code envelopes} with that jar.
 */
@Tag("slow")
class ReleasedExportTest {

    private static final String FILE = "envelopes.jsonl.gz";

    /** One body for each built-in codec, except those that {@code equals} cannot compare. */
    private static final List<Object> BODIES =
            List.of(
                    "two eggs, Ä",
                    Buffer.buffer("bytes"),
                    new JsonObject().put("eggs", 2),
                    new JsonArray().add(1).add("a"),
                    1,
                    2L,
                    1.5f,
                    2.5d,
                    true,
                    (short) 3,
                    'c',
                    (byte) 4);

    private static final Buffer BINARY = Buffer.buffer(new byte[] {-1, 0, 10});
    private static final KeyedEntry KEYED = new KeyedEntry("order-17", Buffer.buffer("keyed"));
    private static final DeadLetter LETTER =
            new DeadLetter(
                    "orders", 12, "billing", 13, 1, 17, 5, "card refused", Buffer.buffer("dead"));

    @RegisterExtension private static final WalrusExtension WALRUS = WalrusExtension.nodes(1);

    @TempDir private Path dir;

    @Test
    void todaysEnvelopesAreExportedAsReleased() throws IOException {
        write(WALRUS.vertx(), WALRUS.client(), "written");

        List<JsonObject> today = withoutTimes(walrus("topic", "export", "written", "-"));

        try (InputStream in =
                new GZIPInputStream(Files.newInputStream(Release.EE2936D.file(FILE)))) {
            List<JsonObject> released = withoutTimes(new String(in.readAllBytes(), UTF_8));
            assertThat(today).hasSameSizeAs(released);
            for (int i = 0; i < released.size(); i++) {
                assertThat(today.get(i).getMap()).containsAllEntriesOf(released.get(i).getMap());
            }
        }
    }

    @Test
    void releasedExportIsImportedAndItsEnvelopesAreRead() throws IOException {
        // An import writes its progress file beside the input.
        Path file = Files.copy(Release.EE2936D.file(FILE), dir.resolve(FILE));
        walrus("topic", "create", "imported");
        walrus("topic", "import", "imported", file.toString());

        DurableEventBus bus =
                DurableEventBus.create(
                        WALRUS.vertx(), WALRUS.client(), new DurableEventBusOptions());
        Map<Long, DurableMessage<Object>> sent = new ConcurrentSkipListMap<>();
        Map<Long, DurableMessage<Object>> published = new ConcurrentSkipListMap<>();
        var worker = join(bus.<Object>consumer("imported", message -> keep(message, sent)));
        var subscriber =
                join(
                        bus.<Object>consumer(
                                "imported", "audit", message -> keep(message, published)));
        int plain = 3;
        await().atMost(Duration.ofSeconds(30))
                .until(
                        () ->
                                sent.size() == BODIES.size() + 2 + plain
                                        && published.size() == 1 + plain);
        join(Future.all(worker.close(), subscriber.close()));

        List<Object> bodies = sent.values().stream().map(DurableMessage::body).toList();
        assertThat(bodies.subList(0, BODIES.size())).isEqualTo(BODIES);
        assertThat(bodies.subList(BODIES.size(), bodies.size()))
                .containsExactly(null, BINARY.getBytes(), BINARY, KEYED.payload(), LETTER.write());
        DurableMessage<Object> first = published.values().iterator().next();
        assertThat(first.body()).isEqualTo("published");
        assertThat(first.headers().get("key")).isEqualTo("17");
        assertThat(first.headers().getAll("tenant")).containsExactly("north", "south");

        var entries = join(WALRUS.client().read("imported", Place.FIRST, 1 << 20)).entries();
        assertThat(KeyedEntry.read(entries.get(entries.size() - 2).payload())).contains(KEYED);
        assertThat(DeadLetter.read(entries.get(entries.size() - 1).payload())).contains(LETTER);
    }

    /** Writes the topic {@code envelopes} to the node at the given address. */
    public static void main(String[] args) {
        Vertx vertx = Vertx.vertx();
        write(
                vertx,
                WalrusClient.create(
                        vertx, new WalrusClientOptions().setAddresses(List.of(args[0]))),
                "envelopes");
        join(vertx.close());
    }

    @SuppressWarnings("NullAway") // A null body is allowed, as on the Vert.x event bus.
    private static void write(Vertx vertx, WalrusClient client, String topic) {
        DurableEventBus bus = DurableEventBus.create(vertx, client, new DurableEventBusOptions());
        BODIES.forEach(body -> join(bus.send(topic, body)));
        join(bus.send(topic, null));
        join(bus.send(topic, BINARY.getBytes()));
        var headers =
                new DeliveryOptions()
                        .addHeader("key", "17")
                        .addHeader("tenant", "north")
                        .addHeader("tenant", "south");
        join(bus.publish(topic, "published", headers));
        for (Buffer entry : List.of(BINARY, KEYED.write(), LETTER.write())) {
            join(client.append(topic, entry));
        }
    }

    private static Future<Void> keep(
            DurableMessage<Object> message, Map<Long, DurableMessage<Object>> byOffset) {
        byOffset.put(message.place().offset(), message);
        return Future.succeededFuture();
    }

    private static List<JsonObject> withoutTimes(String export) {
        List<JsonObject> lines = export.lines().map(JsonObject::new).toList();
        for (JsonObject line : lines) {
            assertThat(line.getInstant("time")).isNotNull();
            line.remove("time");
        }
        return lines;
    }

    private static String walrus(String... words) throws IOException {
        var args = new ArrayList<String>(List.of("--addr", WALRUS.addresses()));
        args.addAll(List.of(words));
        WalrusJar.Result run = LoadedJar.run(WalrusJar.path(), args.toArray(String[]::new));
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out();
    }

    private static <T> T join(Future<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }
}
