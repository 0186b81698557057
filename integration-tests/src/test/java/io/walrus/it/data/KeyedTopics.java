package io.walrus.it.data;

import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.walrus.client.BlockingTopic;
import io.walrus.client.Codec;
import io.walrus.client.KeyHistory;
import io.walrus.client.OffsetConflictException;
import io.walrus.client.TypedEntry;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The topics that use what 0.6.0 added to reads by key: the index, histories that span added
 * partitions, and offsets that encode a partition count. A release {@linkplain #write writes} them,
 * and every later version must pass the {@linkplain #check check}.
 */
final class KeyedTopics implements AutoCloseable {
    static final List<String> NAMES = List.of("indexed", "grown", "snapshots");

    /** A node stores a run of the index once it has 256 KiB, including the copied records. */
    private static final int INDEXED_RECORDS = 160;

    private static final int INDEXED_KEYS = 40;
    private static final int COPIED_BYTES = 3_000;

    /** The index has only the offsets of this key's records, since they are too large to copy. */
    private static final int LARGE_KEY = 0;

    private static final int SMALL_KEY = 1;

    /** The partition count at each event. Some keys return to a partition in the step to 6. */
    private static final List<Integer> PARTITIONS = List.of(2, 4, 6, 6);

    private static final List<String> ACCOUNTS =
            IntStream.range(0, 12).mapToObj(n -> "account" + n).toList();

    /**
     * What an application keeps of a load, as one line of the topic {@code snapshots}.
     *
     * @param events how many events the load has returned
     * @param isValid whether the release still accepted the offset after the last event
     */
    private record Snapshot(String key, int events, long nextOffset, boolean isValid) {

        static Snapshot parse(String line) {
            String[] words = line.split(" ", -1);
            return new Snapshot(
                    words[0],
                    Integer.parseInt(words[1]),
                    Long.parseLong(words[2]),
                    Boolean.parseBoolean(words[3]));
        }

        String line() {
            return key + " " + events + " " + nextOffset + " " + isValid;
        }

        boolean isEncoded() {
            return nextOffset > (long) ACCOUNTS.size() * PARTITIONS.size();
        }
    }

    private final Vertx vertx = Vertx.vertx();
    private final FixedCluster members;

    KeyedTopics(FixedCluster members) {
        this.members = members;
    }

    void write() throws IOException {
        writeIndexed();
        writeGrown();
    }

    /** Only the leader scans up to the partition's end, and then makes its index permanent. */
    private void writeIndexed() throws IOException {
        BlockingTopic<String, String> indexed = topic("indexed");
        indexed.create();
        indexed.appendAll(
                IntStream.range(0, INDEXED_RECORDS)
                        .mapToObj(n -> indexed.record("key" + n % INDEXED_KEYS, indexedValue(n)))
                        .toList());
        members.ok("ROLL indexed");
        for (int turn = 0; turn < members.count(); turn++) {
            int node = turn;
            await().atMost(TIMEOUT)
                    .until(
                            () ->
                                    members.ask(node, "STATE indexed")
                                            .contains("\"sealed_segments\":{\""));
            assertThat(isScanned(node, SMALL_KEY)).isTrue();
        }
    }

    private static String indexedValue(int number) {
        int bytes = number % INDEXED_KEYS == LARGE_KEY ? 2 * COPIED_BYTES : COPIED_BYTES;
        return number + ".".repeat(bytes);
    }

    private void writeGrown() throws IOException {
        var taken = new ArrayList<Snapshot>();
        for (int event = 0; event < PARTITIONS.size(); event++) {
            members.ok("PARTS grown " + PARTITIONS.get(event));
            BlockingTopic<String, String> grown = topic("grown");
            for (String key : ACCOUNTS) {
                grown.decide(key, history -> List.of(event(key, history.size())));
                taken.add(new Snapshot(key, event + 1, grown.readKey(key).nextOffset(), true));
            }
        }
        members.ok("REGISTER snapshots");
        BlockingTopic<String, String> grown = topic("grown");
        for (Snapshot one : taken) {
            var judged = new Snapshot(one.key, one.events, one.nextOffset, isAccepted(grown, one));
            members.ok("PUT snapshots " + judged.line());
        }
        checkHistories(grown, snapshots());
    }

    private static boolean isAccepted(BlockingTopic<String, String> grown, Snapshot snapshot) {
        try {
            grown.readKey(snapshot.key, snapshot.nextOffset);
            return true;
        } catch (WalrusClientException refused) {
            assertThat(refused.kind()).isEqualTo(WalrusClientException.Kind.INVALID);
            return false;
        }
    }

    /**
     * Checks that a node's first loads use the release's index, and that its copies of records are
     * removed. Call this before any other read by key, which would build a new one.
     */
    void checkIndexIsUsed() {
        assertThat(IntStream.range(0, members.count()))
                .as("the nodes, counted from 0, of which one must load without a scan")
                .anyMatch(node -> !isScanned(node, SMALL_KEY) && !isScanned(node, LARGE_KEY));
        for (int turn = 0; turn < members.count(); turn++) {
            int node = turn;
            await().atMost(TIMEOUT)
                    .until(() -> indexBytes(node) < INDEXED_RECORDS * COPIED_BYTES / 4);
        }
    }

    private long indexBytes(int node) throws IOException {
        String usage = members.ask(node, "USAGE indexed");
        return new JsonObject(usage.substring(usage.indexOf('{'))).getLong("index_bytes", 0L);
    }

    /** Loads a key through one node, and returns whether that has read other keys' records too. */
    private boolean isScanned(int node, int key) {
        byte[] reply =
                await().atMost(TIMEOUT)
                        .pollDelay(Duration.ZERO)
                        .until(
                                () ->
                                        members.askForBytes(
                                                node, "HISTORY indexed 0 1000000 key" + key),
                                bytes -> new String(bytes, ISO_8859_1).startsWith("OK "));
        String items = new String(reply, ISO_8859_1).split(" ", 5)[4];
        assertThat(items).contains(indexedValues(key));
        long scannedBytes =
                ByteBuffer.wrap(items.getBytes(ISO_8859_1)).getLong(Integer.BYTES + Long.BYTES);
        return scannedBytes > INDEXED_RECORDS * COPIED_BYTES / 4;
    }

    private static List<String> indexedValues(int key) {
        return IntStream.iterate(key, n -> n < INDEXED_RECORDS, n -> n + INDEXED_KEYS)
                .mapToObj(KeyedTopics::indexedValue)
                .toList();
    }

    /** Checks that every history is whole, and that conditional appends continue from snapshots. */
    void check() throws IOException {
        BlockingTopic<String, String> indexed = topic("indexed");
        for (int key = 0; key < INDEXED_KEYS; key++) {
            assertThat(values(indexed.readKey("key" + key))).isEqualTo(indexedValues(key));
        }

        BlockingTopic<String, String> grown = topic("grown");
        List<Snapshot> snapshots = snapshots();
        checkHistories(grown, snapshots);
        // A new leader accepts only an offset that no record follows, whichever key that has.
        Snapshot last = snapshots.get(snapshots.size() - 1);
        assertThat(last.isEncoded()).isTrue();
        grown.appendIfUnchanged(last.key, last.nextOffset, event(last.key, last.events));

        int count = PARTITIONS.size();
        for (Snapshot one : snapshots) {
            if (one.isValid && one.events < count) {
                assertThatExceptionOfType(OffsetConflictException.class)
                        .as(one.line())
                        .isThrownBy(
                                () -> grown.appendIfUnchanged(one.key, one.nextOffset, "stale"));
            }
        }
        for (String key : ACCOUNTS) {
            grown.decide(key, history -> List.of(event(key, history.size())));
            int end = count + (key.equals(last.key) ? 2 : 1);
            assertThat(values(grown.readKey(key))).isEqualTo(events(key, 0, end));
        }
    }

    private static void checkHistories(
            BlockingTopic<String, String> grown, List<Snapshot> snapshots) {
        int count = PARTITIONS.size();
        for (String key : ACCOUNTS) {
            assertThat(values(grown.readKey(key))).isEqualTo(events(key, 0, count));
        }
        assertThat(snapshots)
                .anyMatch(one -> one.isValid && one.isEncoded())
                .anyMatch(one -> one.isValid && !one.isEncoded())
                .anyMatch(one -> !one.isValid && one.isEncoded())
                .anyMatch(one -> !one.isValid && !one.isEncoded());
        for (Snapshot one : snapshots) {
            if (one.isValid) {
                assertThat(values(grown.readKey(one.key, one.nextOffset)))
                        .as(one.line())
                        .isEqualTo(events(one.key, one.events, count));
            } else {
                assertThat(isAccepted(grown, one)).as(one.line()).isFalse();
            }
        }
    }

    private List<Snapshot> snapshots() throws IOException {
        return members.run("tail", "snapshots", "--from=beginning")
                .lines()
                .map(Snapshot::parse)
                .toList();
    }

    private static String event(String key, int number) {
        return "event " + number + " of " + key;
    }

    private static List<String> events(String key, int from, int end) {
        return IntStream.range(from, end).mapToObj(number -> event(key, number)).toList();
    }

    private static List<String> values(KeyHistory<TypedEntry<String, String>> history) {
        return history.entries().stream().map(TypedEntry::value).toList();
    }

    /** Uses a new client, because a client remembers the number of partitions for a while. */
    private BlockingTopic<String, String> topic(String name) {
        return WalrusClient.create(vertx, members.clientOptions())
                .blocking()
                .topic(name, Codec.string(), Codec.string());
    }

    @Override
    public void close() {
        vertx.close().await();
    }
}
