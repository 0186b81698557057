package io.walrus.node.segment.tiering;

import static io.walrus.node.segment.tiering.TieredNodes.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.storage.remote.Manifest;
import io.walrus.node.storage.remote.ObjectKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FolderTest {
    private static final int SEGMENTS = 20;

    private TieredNodes nodes;

    @BeforeEach
    void offloadDuringAPause(@TempDir Path dir) throws IOException {
        nodes = new TieredNodes(dir, 2, new OldSegments(2, 1, 1_000, 1));
        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, "0");
        nodes.pausedMillis = 1;
        seal(SEGMENTS);
        assertThat(nodes.topic(TOPIC).segments())
                .filteredOn(SegmentMetadata::isOffloaded)
                .hasSize(SEGMENTS);
        nodes.pausedMillis = 0;
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void manifestsAreFoldedAgainAndOnlyReplacedOnesAreDeleted() throws IOException {
        List<RemoteCopy> originals =
                IntStream.rangeClosed(1, SEGMENTS).mapToObj(nodes::copy).toList();
        String replaced = fold().remote().orElseThrow().key();

        seal(SEGMENTS);
        nodes.runFor(300_000);

        var pieces = new ArrayList<RemoteCopy>();
        for (SegmentMetadata segment : folded()) {
            for (Manifest.Piece piece :
                    Manifest.decode(nodes.objects.read(segment.remote().orElseThrow().key()))
                            .orElseThrow()
                            .pieces()) {
                assertThat(segment.placeOf(piece.start()))
                        .isEqualTo(new CursorPosition(piece.number(), 0));
                pieces.add(piece.copy());
            }
        }
        assertThat(pieces).containsAll(originals);
        assertThat(nodes.keys()).hasSize(2 * SEGMENTS + folded().size()).doesNotContain(replaced);
    }

    @Test
    void anotherNodeFoldsIfTheFirstIsDown() {
        int responsible = 1 + Math.floorMod(TOPIC.hashCode(), 2);
        nodes.live.remove(responsible);
        nodes.stalled.add(responsible);

        assertThat(fold().isUploaded()).isTrue();
    }

    @Test
    void damagedManifestIsNotPublished() throws IOException {
        List<String> pieces = nodes.keys();
        nodes.fault =
                (node, request) -> {
                    for (String key : nodes.keys()) {
                        if (!pieces.contains(key)) {
                            nodes.objects.replace(key, new byte[nodes.objects.read(key).length]);
                        }
                    }
                };

        nodes.runFor(5_000);

        assertThat(nodes.keys()).hasSizeGreaterThan(SEGMENTS);
        assertThat(folded()).isEmpty();
    }

    @Test
    void unfoldedSegmentsWaitForAReaderAndOnlyTheBadOneStaysAlone() throws IOException {
        int number = fold().number();
        mark(number);
        nodes.runFor(50_000);
        assertThat(nodes.copy(number).isManifest()).isFalse();
        assertThat(nodes.row(number).isUploaded()).isTrue();

        nodes.objects.delete(nodes.copy(number).key());
        mark(number);
        nodes.runFor(20_000);

        assertThat(nodes.row(number).parts()).hasSize(1);
        assertThat(nodes.copy(number + 1).isManifest()).isTrue();
    }

    @Test
    void manifestIsLostOnlyInAWorkingStoreAndUntilItIsPutBack() throws IOException {
        int number = fold().number();
        String key = nodes.copy(number).key();
        byte[] manifest = nodes.objects.read(key);
        nodes.set(TOPIC, TopicSettings.REMOTE_STORAGE, "false");
        nodes.objects.delete(key);
        // With all its pieces, the manifest would be rebuilt.
        nodes.objects.delete(Manifest.decode(manifest).orElseThrow().keys().get(1));
        nodes.fault =
                (node, request) -> {
                    throw new IOException("the store is down");
                };
        mark(number);
        nodes.runFor(30_000);
        assertThat(nodes.copy(number).awaitsUnfolding()).isTrue();

        nodes.fault = (node, request) -> {};
        nodes.runFor(30_000);
        assertThat(nodes.copy(number).isManifestLost()).isTrue();

        nodes.objects.create(key, manifest);
        nodes.runFor(300_000);
        assertThat(nodes.row(number).isUploaded()).isTrue();
    }

    @Test
    void lostManifestIsRebuiltFromItsPiecesWithoutAWrite() throws IOException {
        Manifest lost = loseManifest();
        nodes.requests.clear();

        assertUnfoldsTo(lost);
        assertThat(nodes.requests).containsOnly("read");
    }

    @Test
    void replacedManifestIsRebuiltFromItsSuccessor() throws IOException {
        var pieces = new ArrayList<>(loseManifest().pieces());
        Manifest.Piece first = pieces.get(0);
        RemoteCopy copy = first.copy();
        // Only a manifest knows which transactions were aborted after the segment's end.
        pieces.set(
                0,
                new Manifest.Piece(
                        first.number(),
                        0,
                        first.size(),
                        new RemoteCopy(
                                copy.key(),
                                false,
                                copy.bytes(),
                                copy.tailBytes(),
                                copy.records(),
                                copy.timestampMillisMax(),
                                List.of(7L),
                                false)));
        var successor = new Manifest(pieces);
        nodes.objects.create(otherKey(1, SEGMENTS), successor.encode());

        assertUnfoldsTo(successor);
    }

    @Test
    void manifestIsNotRebuiltFromAnAmbiguousPiece() throws IOException {
        Manifest.Piece first = loseManifest().pieces().get(0);
        nodes.objects.create(
                otherKey(first.number(), first.number()), nodes.objects.read(first.copy().key()));

        mark(first.number());
        nodes.runFor(5_000);

        assertThat(nodes.copy(first.number()).isManifestLost()).isTrue();
    }

    @Test
    void wrongManifestIsNotCopiedIntoTheNextOne() throws IOException {
        int number = fold().number();
        String wrong = nodes.copy(number).key();
        nodes.objects.replace(
                wrong,
                nodes.objects.read(folded().get(folded().size() - 1).remote().orElseThrow().key()));

        seal(SEGMENTS);

        assertThat(nodes.tiering().garbage()).containsKey(wrong);
        for (SegmentMetadata segment : folded()) {
            String key = segment.remote().orElseThrow().key();
            assertThat(Manifest.decode(nodes.objects.read(key)).orElseThrow().keys())
                    .hasSameSizeAs(segment.parts())
                    .allMatch(ObjectKey.parse(key).orElseThrow()::covers);
        }
    }

    @Test
    void wrongManifestDoesNotExpireThePiecesOfAnotherSegment() throws IOException {
        String expired = fold().remote().orElseThrow().key();
        nodes.create("other");
        nodes.set("other", TopicSettings.LOCAL_RETENTION_MILLIS, "0");
        IntStream.range(0, SEGMENTS).forEach(i -> nodes.seal("other"));
        nodes.runFor(30_000);
        byte[] live =
                nodes.objects.read(
                        nodes.topic("other").segments().stream()
                                .flatMap(one -> one.remote().stream())
                                .filter(RemoteCopy::isManifest)
                                .findFirst()
                                .orElseThrow()
                                .key());
        nodes.objects.replace(expired, live);

        nodes.apply(new MetadataCommand.DeleteTopic(TOPIC, nodes.topic(TOPIC).id()));
        nodes.runFor(100_000);

        assertThat(nodes.keys())
                .doesNotContain(expired)
                .containsAll(
                        Manifest.decode(live).orElseThrow().pieces().stream()
                                .map(piece -> piece.copy().key())
                                .toList());
    }

    private Manifest loseManifest() throws IOException {
        String key = fold().remote().orElseThrow().key();
        Manifest manifest = Manifest.decode(nodes.objects.read(key)).orElseThrow();
        nodes.pausedMillis = 1;
        nodes.runFor(1_000);
        nodes.objects.delete(key);
        return manifest;
    }

    private String otherKey(int first, int last) {
        return new ObjectKey("own", nodes.topic(TOPIC).id(), first, last, "0".repeat(16))
                .toString();
    }

    private void assertUnfoldsTo(Manifest expected) {
        mark(expected.pieces().get(0).number());
        nodes.runFor(5_000);
        expected.pieces()
                .forEach(piece -> assertThat(nodes.copy(piece.number())).isEqualTo(piece.copy()));
    }

    private void seal(int segments) {
        IntStream.range(0, segments).forEach(i -> nodes.seal(TOPIC));
        nodes.runFor(30_000);
    }

    /** Returns a folded segment with at least three pieces. */
    private SegmentMetadata fold() {
        nodes.runFor(5_000);
        return folded().stream()
                .filter(segment -> segment.parts().size() > 2)
                .findFirst()
                .orElseThrow();
    }

    private List<SegmentMetadata> folded() {
        return nodes.topic(TOPIC).segments().stream()
                .filter(one -> one.remote().filter(RemoteCopy::isManifest).isPresent())
                .toList();
    }

    private void mark(int number) {
        nodes.apply(
                new TieringCommand.MarkCopy(
                        new SegmentId(TOPIC, number), nodes.copy(number).key(), true));
    }
}
