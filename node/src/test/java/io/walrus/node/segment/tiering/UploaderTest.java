package io.walrus.node.segment.tiering;

import static io.walrus.node.segment.tiering.TieredNodes.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.Tiering;
import io.walrus.metadata.TieringCommand;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.remote.RemoteStore;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class UploaderTest {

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
    void eachSegmentIsUploadedOnceAndPartitionsTakeTurns() throws IOException {
        nodes.create("payments");
        for (int i = 0; i < 6; i++) {
            nodes.seal(TOPIC);
        }
        nodes.seal("payments");

        nodes.runFor(30_000);

        assertThat(nodes.begun())
                .map(upload -> upload.segment().number())
                .containsExactly(1, 1, 2, 3, 4, 5, 6);
        assertThat(nodes.keys()).hasSize(7).contains(nodes.copy(6).key());
    }

    @Test
    void uploadWaitsForTheMarkerAndThenBeginsWithoutAPause() throws IOException {
        nodes.apply(new TieringCommand.UseObjectStore("elsewhere", "new"));
        nodes.seal(TOPIC);
        nodes.runFor(20_000);
        assertThat(nodes.begun()).isEmpty();

        nodes.objects.create(RemoteStore.markerOf("new"), new byte[1]);
        nodes.probe();
        nodes.runFor(1_000);

        assertNothingLeaked();
    }

    @Test
    void idleNodeHasNoTimers() throws IOException {
        nodes.seal(TOPIC);
        nodes.runFor(3_600_000);
        nodes.sweep();

        assertThat(nodes.row(1).isUploaded()).isTrue();
        assertThat(nodes.hasTimers()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"down", "stalled", "restarted", "damaged", "failing"})
    void anotherHolderTakesOver(String first) throws IOException {
        StoredSegment segment = nodes.seal(TOPIC);
        switch (first) {
            case "down" -> nodes.live.remove(1);
            case "damaged" -> nodes.store(1).replicas().foundDamage(segment, 0);
            case "failing" -> nodes.fault = (node, request) -> failIf(node == 1);
            default -> {
                nodes.stalled.add(1);
                nodes.runFor(1_000);
                if (first.equals("stalled")) {
                    nodes.live.remove(1);
                } else {
                    nodes.register(1, 2);
                }
            }
        }

        nodes.runFor(20_000);

        assertThat(nodes.row(1).isUploaded()).isTrue();
        assertThat(nodes.begun()).map(Tiering.Upload::nodeId).endsWith(2);
    }

    @Test
    void segmentThatKeepsFailingDoesNotBlockLaterOnes() {
        nodes.fault =
                (node, request) ->
                        failIf(
                                request.equals("commit")
                                        && nodes.tiering().uploads().values().stream()
                                                .anyMatch(
                                                        upload ->
                                                                upload.nodeId() == node
                                                                        && upload.segment().number()
                                                                                == 1));
        nodes.seal(TOPIC);
        nodes.runFor(60_000);
        nodes.seal(TOPIC);
        nodes.runFor(30_000);

        assertThat(nodes.row(2).isUploaded()).isTrue();
    }

    @Test
    void outageAddsOneKeyForEachNode() throws IOException {
        nodes.fault = (node, request) -> failIf(true);
        nodes.seal(TOPIC);
        nodes.runFor(3_600_000);
        assertThat(nodes.metadata.proposed()).hasSize(4);

        nodes.fault = (node, request) -> {};
        nodes.runFor(30_000);
        assertNothingLeaked();
    }

    @Test
    void readOnlyStoreLeavesLimitedGarbage() throws IOException {
        nodes.fault = (node, request) -> failIf(!request.equals("read"));
        nodes.seal(TOPIC);
        nodes.runFor(3_600_000);
        assertThat(nodes.tiering().garbage()).hasSizeBetween(1, 2 * Uploads.ABANDONED_MAX + 1);

        nodes.fault = (node, request) -> {};
        nodes.runFor(GarbageDeletion.ABANDONED_MILLIS + 30_000);
        assertNothingLeaked();
    }

    @Test
    void damagedWriteIsNotPublished() throws IOException {
        nodes.fault =
                (node, request) -> {
                    for (String key : nodes.keys()) {
                        byte[] bytes = nodes.objects.read(key);
                        bytes[0] = 9;
                        nodes.objects.replace(key, bytes);
                    }
                };
        nodes.seal(TOPIC);
        nodes.runFor(5_000);

        assertThat(nodes.keys()).isNotEmpty();
        assertThat(nodes.row(1).remote()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "REQUEST_LOST,true",
        "REPLY_LOST,true",
        "REPLY_LOST,false",
        "REPLY_LOST_AND_VIEW_LATE,true"
    })
    void unknownOutcomeNeitherLeaksNorLoses(FakeMetadata.Way way, boolean isOfPublication)
            throws IOException {
        nodes.seal(TOPIC);
        nodes.metadata.way(isOfPublication ? FakeMetadata.Way.GOOD : way);
        nodes.fault = (node, request) -> nodes.metadata.way(way);
        nodes.runFor(3_000);

        nodes.fault = (node, request) -> {};
        nodes.metadata.way(FakeMetadata.Way.GOOD);
        nodes.metadata.catchUpNow();
        nodes.runFor(GarbageDeletion.ABANDONED_MILLIS + 30_000);
        assertNothingLeaked();
    }

    @Test
    void keyOfAStalledWriterIsKeptUntilThatHasFinished() throws IOException {
        nodes.stalled.add(1);
        nodes.seal(TOPIC);
        nodes.runFor(1_000);
        nodes.live.remove(1);
        nodes.runFor(2 * GarbageDeletion.ABANDONED_MILLIS);
        assertThat(nodes.tiering().revoked()).hasSize(1);
        assertThat(nodes.requests).doesNotContain("delete");

        nodes.stalled.clear();
        nodes.runFor(GarbageDeletion.ABANDONED_MILLIS + 30_000);

        assertNothingLeaked();
    }

    private void assertNothingLeaked() throws IOException {
        assertThat(nodes.keys()).containsExactly(nodes.copy(1).key());
        assertThat(nodes.tiering().uploads()).isEmpty();
        assertThat(nodes.tiering().revoked()).isEmpty();
        assertThat(nodes.tiering().garbage()).isEmpty();
    }

    private static void failIf(boolean fails) throws IOException {
        if (fails) {
            throw new IOException("the store is down");
        }
    }
}
