package io.walrus.node.segment.tiering;

import static io.walrus.node.segment.tiering.TieredNodes.TOPIC;
import static io.walrus.node.segment.tiering.TieredNodes.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.FoldCommand;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.OperationsCommand;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.RestoreCommand;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.operation.backup.AttachedPartition;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.remote.Manifest;
import io.walrus.node.storage.remote.ObjectKey;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.node.storage.remote.RemoteStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class GarbageDeletionTest {

    private TieredNodes nodes;

    @BeforeEach
    void start(@TempDir Path dir) throws IOException {
        nodes = new TieredNodes(dir, 2);
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void onlyRecordedGarbageIsDeletedOnceAfterItsDelay() throws IOException {
        nodes.objects.create("own/unrecorded", new byte[1]);
        StoredSegment segment = nodes.seal(TOPIC);
        nodes.apply(
                new TieringCommand.BeginUpload(
                        "own/abandoned",
                        new Tiering.Upload(2, 1, segment.id(), segment.topic().id(), 0)));
        nodes.objects.create("own/abandoned", new byte[1]);
        nodes.runFor(5_000);
        deleteTopic();

        nodes.runFor(GarbageDeletion.EXPIRED_MILLIS);
        assertThat(nodes.keys()).hasSize(3);
        nodes.runFor(10_000);
        assertThat(nodes.keys()).containsExactly("own/abandoned", "own/unrecorded");
        nodes.runFor(GarbageDeletion.ABANDONED_MILLIS);
        assertThat(nodes.keys()).containsExactly("own/unrecorded");
        assertThat(nodes.requests).filteredOn("delete"::equals).hasSize(2);
        assertThat(nodes.tiering().garbage()).isEmpty();
    }

    /** The cluster may have been recovered from a node whose older metadata needs the object. */
    @Test
    void nothingIsDeletedWithoutAQuorum() throws IOException {
        nodes.seal(TOPIC);
        nodes.runFor(5_000);
        String key = nodes.copy(1).key();
        deleteTopic();

        nodes.metadata.canCatchUp(false);
        nodes.runFor(2 * GarbageDeletion.EXPIRED_MILLIS);
        assertThat(nodes.keys()).containsExactly(key);

        nodes.metadata.canCatchUp(true);
        nodes.runFor(GarbageDeletion.EXPIRED_MILLIS);
        assertThat(nodes.keys()).isEmpty();
    }

    @Test
    void anotherNodeFinishesTheDeletionOfAManifest() throws IOException {
        String second = keyOf("own", 2);
        expireManifestOf(second, keyOf("own", 3));
        nodes.fault =
                (node, request) -> {
                    if (node == 1 && nodes.keys().size() < 3) {
                        throw new IOException("the store is down");
                    }
                };
        nodes.runFor(100_000);
        assertThat(nodes.keys()).hasSize(2).doesNotContain(second);

        nodes.runFor(600_000);
        assertThat(nodes.keys()).isEmpty();
        assertThat(nodes.tiering().garbage()).isEmpty();
    }

    @Test
    void foreignPieceKeepsItsManifestWithoutFurtherWork() throws IOException {
        String foreign = keyOf("other", 2);
        expireManifestOf(foreign, keyOf("own", 3));
        nodes.runFor(1_000_000);
        nodes.sweep();

        assertThat(nodes.keys())
                .containsExactly(foreign, nodes.tiering().garbage().keySet().iterator().next());
        assertThat(nodes.hasTimers()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void unreadableManifestExpiresOnlyTheObjectsOfItsSegments(boolean isLost) throws IOException {
        List<String> others = List.of(keyOf("other", 2), keyOf("own", 2) + ".bak", keyOf("own", 3));
        for (String key : others) {
            nodes.objects.create(key, new byte[1]);
        }
        expireManifestOf(keyOf("own", 2));
        String manifest = nodes.tiering().garbage().firstKey();
        if (isLost) {
            nodes.objects.delete(manifest);
        } else {
            nodes.objects.replace(manifest, new byte[9]);
        }

        nodes.runFor(100_000);

        assertThat(nodes.keys()).isEqualTo(others);
        assertThat(nodes.tiering().garbage()).isEmpty();
    }

    /** A restored topic has its former id, so its new keys look like the expired pieces. */
    @Test
    void lostManifestSparesARunningUpload() throws IOException {
        String running = keyOf("own", 1);
        expireManifestOf(keyOf("own", 2));
        nodes.objects.delete(nodes.tiering().garbage().firstKey());
        nodes.register(3, 1);
        nodes.live.add(3);
        nodes.create(TOPIC);
        StoredSegment segment = nodes.seal(TOPIC);
        nodes.apply(
                new TieringCommand.BeginUpload(
                        running, new Tiering.Upload(3, 1, segment.id(), segment.topic().id(), 0)));
        nodes.objects.create(running, new byte[1]);

        nodes.runFor(100_000);

        assertThat(nodes.tiering().uploads()).containsOnlyKeys(running);
        assertThat(nodes.keys()).containsExactly(running);
    }

    @Test
    void stagedObjectIsHeldAtAnyLocationUntilTheAttachIsAborted() throws IOException {
        nodes.seal(TOPIC);
        nodes.seal(TOPIC);
        nodes.runFor(5_000);
        String held = nodes.copy(1).key();
        TopicMetadata topic = nodes.topic(TOPIC);
        deleteTopic();

        stage(topic, held, false);
        nodes.runFor(100_000);
        assertThat(nodes.keys()).containsExactly(held);

        abortAndExpectNoGarbage();
    }

    @Test
    void attachedPieceHoldsItsManifestButNoOtherPiece() throws IOException {
        String held = keyOf("own", 2);
        TopicMetadata topic = expireManifestOf(held, keyOf("own", 3));
        String manifest = nodes.tiering().garbage().firstKey();

        stage(topic, held, false);
        nodes.runFor(100_000);
        nodes.requests.clear();
        nodes.runFor(20_000);

        assertThat(nodes.keys()).containsExactly(manifest, held);
        assertThat(nodes.requests).isEmpty();
        abortAndExpectNoGarbage();
    }

    /** The other cluster is a copy of this one, or merely has a partition with the same id. */
    @ParameterizedTest
    @CsvSource({"true, own, true", "true, other, false", "true, '', true", "false, '', false"})
    void attachedManifestHoldsThePiecesThatItMayList(
            boolean sharesStore, String listedOwner, boolean holds) throws IOException {
        String piece = keyOf("own", 2);
        String manifest =
                new ObjectKey("other", nodes.topic(TOPIC).id(), 2, 3, "0".repeat(16)).toString();
        if (sharesStore) {
            nodes.objects.create(RemoteStore.markerOf("other"), new byte[1]);
        }
        if (!listedOwner.isEmpty()) {
            var listed =
                    new Manifest.Piece(
                            2,
                            0,
                            SegmentSize.EMPTY,
                            RemoteCopy.of(keyOf(listedOwner, 2), 1, 1, 1, 0));
            nodes.objects.create(manifest, new Manifest(List.of(listed)).encode());
        }

        stage(expireManifestOf(piece), manifest, true);
        nodes.runFor(100_000);

        assertThat(nodes.keys().contains(piece)).isEqualTo(holds);
    }

    @Test
    void attachStopsADeletionThatIsUnderWay() throws IOException {
        String held = keyOf("own", 2);
        TopicMetadata topic = expireManifestOf(held);
        nodes.fault =
                (node, request) -> {
                    if (request.equals("delete") && nodes.metadata.view().restore().isEmpty()) {
                        stage(topic, held, false);
                    }
                };

        nodes.runFor(100_000);

        assertThat(nodes.keys()).hasSize(2).contains(held);
    }

    @Test
    void deletionIsRecordedBeforeItsFirstRequest() throws IOException {
        expireManifestOf();
        String manifest = nodes.tiering().garbage().firstKey();
        nodes.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.RESILIENCE));
        var recorded = new ArrayList<List<String>>();
        nodes.fault = (node, request) -> recorded.add(nodes.tiering().deleting());

        nodes.runFor(100_000);

        assertThat(recorded).containsOnly(List.of(manifest));
        assertThat(nodes.tiering().deleting()).isEmpty();
    }

    /** Stages a topic's first segment with an object at another spelling of the location. */
    private void stage(TopicMetadata like, String key, boolean isManifest) {
        SegmentMetadata first = like.firstSegment();
        var copy = new RemoteCopy(key, isManifest, 1, 1, 1, 0, List.of(), false).at("/link");
        var row =
                new PartitionCatalog.Row(
                        1, 0, 1, Manifest.sizeOf(first), first.compacted(), Optional.of(copy));
        var open =
                new SegmentMetadata(
                        2,
                        OptionalLong.of(1),
                        SegmentState.OPEN,
                        2,
                        1,
                        "",
                        0,
                        List.of(1),
                        OptionalLong.empty());
        nodes.apply(new RestoreCommand.BeginTopicRestore("attach", List.of(TOPIC), 1));
        long id =
                nodes.metadata.view().restore().orElseThrow().reservation().orElseThrow().firstId();
        var partition =
                new TopicMetadata(
                        TOPIC,
                        id,
                        List.of(AttachedPartition.sealed(row), open),
                        CursorPosition.START,
                        like.namedCursors(),
                        like.reads());
        nodes.apply(new OperationsCommand.StagePartition("attach", partition));
    }

    private void abortAndExpectNoGarbage() throws IOException {
        nodes.apply(new RestoreCommand.AbortRestore("attach"));
        nodes.runFor(200_000);
        assertThat(nodes.keys()).isEmpty();
        assertThat(nodes.tiering().garbage()).isEmpty();
    }

    private String keyOf(String owner, int number) {
        return new ObjectKey(owner, nodes.topic(TOPIC).id(), number, number, "0".repeat(16))
                .toString();
    }

    /** Folds a segment into a manifest that also lists these keys, and deletes its topic. */
    private TopicMetadata expireManifestOf(String... keys) throws IOException {
        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, "0");
        StoredSegment segment = nodes.seal(TOPIC);
        nodes.runFor(3_000);
        SegmentSize size = nodes.row(1).size().orElseThrow();
        var pieces = new ArrayList<>(List.of(new Manifest.Piece(1, 0, size, nodes.copy(1))));
        for (String key : keys) {
            nodes.objects.create(key, new byte[1]);
            pieces.add(
                    new Manifest.Piece(
                            pieces.size() + 1,
                            pieces.size(),
                            size,
                            RemoteCopy.of(key, 1, 1, 1, 0)));
        }
        byte[] bytes = new Manifest(pieces).encode();
        CompletionStage<Boolean> published =
                nodes.uploads()
                        .put(
                                segment,
                                pieces.size(),
                                bytes,
                                key ->
                                        FoldCommand.Fold.of(
                                                nodes.topic(TOPIC),
                                                List.of(nodes.row(1)),
                                                key,
                                                bytes.length));
        nodes.runFor(100);
        assertThat(get(published)).isTrue();
        TopicMetadata topic = nodes.topic(TOPIC);
        deleteTopic();
        return topic;
    }

    private void deleteTopic() {
        nodes.apply(new MetadataCommand.DeleteTopic(TOPIC, nodes.topic(TOPIC).id()));
    }
}
