package io.walrus.node.storage.packed;

import static io.walrus.node.NodeFixture.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.EntryBatch;
import io.walrus.client.Place;
import io.walrus.client.TopicOptions;
import io.walrus.client.WalrusClient;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.NodeFixture;
import io.walrus.node.ThreeNodes;
import io.walrus.node.WalrusNode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real nodes compress their sealed segments without being asked. */
@Tag("slow")
final class CompressionTest {

    private static final int SEGMENT_ENTRIES = 2_000;
    private static final List<Buffer> EVENTS =
            IntStream.range(0, SEGMENT_ENTRIES)
                    .mapToObj(
                            i -> Buffer.buffer("{\"order\":%d,\"state\":\"shipped\"}".formatted(i)))
                    .toList();

    @TempDir private Path dir;

    @Test
    void eachReplicaCompressesAndADamagedOneIsReplaced() throws IOException {
        try (var three =
                ThreeNodes.start(dir, draft -> draft.segmentEntriesMax = SEGMENT_ENTRIES)) {
            fill(three.node(1), "events", new TopicOptions());
            until(
                    () ->
                            Stream.of(1, 2, 3)
                                    .allMatch(
                                            id ->
                                                    uncompressedCopies(dir.resolve("node" + id))
                                                                    == 0
                                                            && !streamFiles(
                                                                            dir.resolve(
                                                                                    "node" + id))
                                                                    .isEmpty()));
            assertThat(read(three.node(2), "events")).isEqualTo(EVENTS);

            three.stop(3);
            Path damaged =
                    streamFiles(dir.resolve("node3")).stream()
                            .max(Comparator.comparingLong(file -> file.toFile().length()))
                            .orElseThrow();
            try (var file = new RandomAccessFile(damaged.toFile(), "rw")) {
                file.seek(file.length() / 2);
                file.writeLong(42);
            }
            three.startAgain(3);

            assertThat(read(three.node(3), "events")).isEqualTo(EVENTS);
            until(
                    () ->
                            !Files.exists(damaged)
                                    && first(three.node(3), "events").replicas().size() == 3);
            until(() -> uncompressedCopies(dir.resolve("node3")) == 0);
            assertThat(read(three.node(3), "events")).isEqualTo(EVENTS);
        }
    }

    @Test
    void oldSegmentsAreCompressedOnceTheNodeAndTheTopicAllowIt() {
        try (var fixture =
                NodeFixture.start(
                        dir,
                        draft -> {
                            draft.segmentEntriesMax = SEGMENT_ENTRIES;
                            draft.compressionRate = 0;
                        })) {
            fill(fixture.node(), "events", new TopicOptions());
            fill(fixture.node(), "as-written", new TopicOptions().setCompressed(false));
        }
        assertThat(uncompressedCopies(dir)).isEqualTo(2);

        try (var fixture = NodeFixture.start(dir)) {
            // Topics are examined by name, so the other one would have come first.
            until(() -> uncompressedCopies(dir) == 1);
            assertThat(read(fixture.node(), "events")).isEqualTo(EVENTS);
            await(fixture.node().client().delete("events"));
            until(() -> uncompressedCopies(dir) == 1);

            await(
                    fixture.node()
                            .client()
                            .configure("as-written", new TopicOptions().setCompressed(true)));
            until(() -> uncompressedCopies(dir) == 0);
        }
    }

    private static void fill(WalrusNode node, String topic, TopicOptions options) {
        WalrusClient client = node.client();
        await(client.register(topic, options));
        await(client.appendBatch(topic, EVENTS));
        until(() -> first(node, topic).count().isPresent());
    }

    private static SegmentMetadata first(WalrusNode node, String topic) {
        return node.view().topic(topic).orElseThrow().firstSegment();
    }

    private static List<Buffer> read(WalrusNode node, String topic) {
        WalrusClient client = node.client();
        var payloads = new ArrayList<Buffer>();
        var next = new Place(1, 0);
        while (payloads.size() < EVENTS.size()) {
            EntryBatch batch = await(client.read(topic, next, 5_000));
            assertThat(batch.entries()).isNotEmpty();
            batch.entries().forEach(entry -> payloads.add(entry.payload()));
            next = batch.next();
        }
        return payloads;
    }

    /** The number of files that have the last event as plain text. */
    private static long uncompressedCopies(Path node) {
        String last = EVENTS.get(SEGMENT_ENTRIES - 1).toString();
        return streamFiles(node).stream().filter(file -> textOf(file).contains(last)).count();
    }

    private static String textOf(Path file) {
        try {
            return new String(Files.readAllBytes(file), UTF_8);
        } catch (IOException deleted) {
            throw new UncheckedIOException(deleted);
        }
    }

    private static List<Path> streamFiles(Path node) {
        try (Stream<Path> all = Files.walk(node.resolve("log/streams"))) {
            return all.filter(Files::isRegularFile).toList();
        } catch (IOException deleted) {
            throw new UncheckedIOException(deleted);
        }
    }

    private static void until(Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .ignoreException(UncheckedIOException.class)
                .until(condition);
    }
}
