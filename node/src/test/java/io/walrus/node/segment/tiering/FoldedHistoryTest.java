package io.walrus.node.segment.tiering;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.Entry;
import io.walrus.client.EntryBatch;
import io.walrus.client.Place;
import io.walrus.client.WalrusClient;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.NodeFixture;
import io.walrus.node.storage.remote.Manifest;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.Reply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a client of a real node sees of folded segments, with the default limits. */
@Tag("slow")
final class FoldedHistoryTest {
    private static final String TOPIC = "history";
    private static final int SEGMENTS = 100;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir private Path dir;

    @Test
    void entriesKeepTheirPlacesAndALostPieceTakesNoOthersWithIt() throws IOException {
        List<Entry> written;
        try (var fixture = start()) {
            WalrusClient client = fixture.node().client();
            fill(client);
            written = read(client, Place.FIRST, SEGMENTS);
            assertThat(written)
                    .hasSize(SEGMENTS)
                    .allMatch(entry -> entry.payload().toString().startsWith("entry"));

            await(
                    client.send(
                            new ConfigCommand(
                                    TOPIC,
                                    Map.of(
                                            TopicSettings.REMOTE_STORAGE,
                                            "true",
                                            TopicSettings.LOCAL_RETENTION_MILLIS,
                                            "1"))));
            Awaitility.await()
                    .atMost(PATIENCE)
                    .until(() -> segments(fixture).size() <= SEGMENTS - 30);
            // The next transaction makes the checkpoint forget those of the folded segments.
            abortAcrossARollover(client);

            assertThat(read(client, Place.FIRST, SEGMENTS)).isEqualTo(written);
        }
        try (var fixture = start()) {
            WalrusClient client = fixture.node().client();
            List<Manifest.Piece> pieces = piecesOfLongest(fixture);
            assertThat(pieces).anyMatch(piece -> !piece.copy().aborted().isEmpty());
            int lost = pieces.get(1).number();
            Files.delete(dir.resolve("store").resolve(pieces.get(1).copy().key()));

            Awaitility.await()
                    .atMost(PATIENCE)
                    .untilAsserted(
                            () -> {
                                assertThat(
                                                await(
                                                        client.send(
                                                                new Command.Read(
                                                                        TOPIC, lost, 0, 1_000))))
                                        .isInstanceOf(Reply.Err.class);
                                assertThat(segments(fixture))
                                        .filteredOn(one -> one.isMissing(fixture.node().view()))
                                        .map(SegmentMetadata::number)
                                        .containsExactly(lost);
                            });

            assertThat(read(client, Place.FIRST, lost - 1)).isEqualTo(written.subList(0, lost - 1));
            assertThat(read(client, new Place(lost + 1, 0), SEGMENTS - lost))
                    .isEqualTo(written.subList(lost, SEGMENTS));
        }
    }

    private NodeFixture start() {
        return NodeFixture.start(
                dir.resolve("node"), draft -> draft.objectStore = dir.resolve("store").toString());
    }

    /** Each segment gets one visible entry, and every third one ends with an aborted record. */
    private static void fill(WalrusClient client) {
        await(client.register(TOPIC));
        for (int number = 1; number <= SEGMENTS; number++) {
            await(client.append(TOPIC, Buffer.buffer("entry " + number)));
            if (number % 3 == 1) {
                abortAcrossARollover(client);
            } else {
                await(client.send(new Command.Roll(TOPIC)));
            }
        }
    }

    private static void abortAcrossARollover(WalrusClient client) {
        Future<Void> aborted =
                client.transaction(
                        changes ->
                                changes.append(TOPIC, Buffer.buffer("aborted"))
                                        .compose(place -> client.send(new Command.Roll(TOPIC)))
                                        .compose(rolled -> Future.failedFuture("abort it")));
        assertThatThrownBy(() -> await(aborted)).hasMessageContaining("abort it");
    }

    private static List<Entry> read(WalrusClient client, Place from, int count) {
        var entries = new ArrayList<Entry>();
        long startNanos = System.nanoTime();
        for (Place place = from;
                entries.size() < count && System.nanoTime() - startNanos < PATIENCE.toNanos(); ) {
            EntryBatch batch = await(client.read(TOPIC, place, 1 << 20));
            entries.addAll(batch.entries());
            place = batch.next();
        }
        return entries;
    }

    private List<Manifest.Piece> piecesOfLongest(NodeFixture fixture) throws IOException {
        SegmentMetadata longest =
                Collections.max(
                        segments(fixture), Comparator.comparingInt(one -> one.parts().size()));
        Path manifest = dir.resolve("store").resolve(longest.remote().orElseThrow().key());
        return Manifest.decode(Files.readAllBytes(manifest)).orElseThrow().pieces();
    }

    private static List<SegmentMetadata> segments(NodeFixture fixture) {
        return fixture.node().view().topic(TOPIC).orElseThrow().segments();
    }
}
