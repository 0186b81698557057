package io.walrus.node.segment.replica;

import static io.walrus.node.task.PartTickers.tickerOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.write.DurableQuorum;
import io.walrus.node.storage.write.ReplicaFeed;
import io.walrus.node.task.AppendLoad;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.MemoryBudget;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SegmentPackerTest {

    private static final LeaseHolder SELF = new LeaseHolder(1, "store-1", 1);

    @TempDir private Path dir;
    private final FakeMetadata metadata = new FakeMetadata();
    private final ManualScheduler scheduler = new ManualScheduler();
    private final MemoryBudget memory = new MemoryBudget(8 << 20);
    private long appendedBytes;
    private final AppendLoad load = new AppendLoad(scheduler, () -> appendedBytes, () -> false);

    @BeforeEach
    void foundCluster() {
        metadata.apply(new MetadataCommand.FoundCluster("cluster", 1, 1));
        var node = new NodeMetadata(1, "h:1", "h", 1, SELF.storeId(), 1);
        metadata.apply(new MetadataCommand.RegisterNode(node, ""));
        metadata.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.RECOVERY));
    }

    @Test
    void offsetsOfKafkaGroupsAreLeftAlone() {
        try (OpenStore open = OpenStore.in(dir, Runnable::run)) {
            sealSegment(open, OffsetsTopic.NAME);
            sealSegment(open, "events");

            assertThat(packer(open).report().pendingSegments()).isOne();
        }
    }

    @Test
    void smallSegmentsArePacedToo() {
        try (OpenStore open = OpenStore.in(dir, Runnable::run)) {
            for (int topic = 0; topic < 10; topic++) {
                sealSegment(open, "events-" + topic);
            }
            open.store().disk().check().toCompletableFuture().join();
            SegmentPacker packer = packer(open);

            tickerOf(packer).tick();
            advance(50);
            assertThat(packer.report().segments()).isBetween(1L, 4L);

            advance(500);
            assertThat(packer.report().segments()).isEqualTo(10);
        }
    }

    @Test
    void nodeThatNeverCompressesStillDescribesItsSegments() {
        metadata.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.SAFEGUARDS));
        try (OpenStore open =
                OpenStore.in(dir, Runnable::run, new PackOptions(0, 2_000, 0, 0.9, true))) {
            sealSegment(open, "events");
            StoredSegment segment = open.store().segments().iterator().next();
            open.store().disk().check().toCompletableFuture().join();

            tickerOf(packer(open)).tick();
            advance(100);

            assertThat(open.store().packed().descriptions().summary(segment, 1)).isPresent();
            assertThat(open.store().packed().isPacked(segment)).isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({"4,1", "12,3", "64,4"})
    void jobsFollowTheWorkersAndTheMemory(int workers, int jobs) {
        assertThat(peakBytesToPack(workers, 20_000))
                .isEqualTo(jobs * 5L * PackOptions.DEFAULTS.blockBytes());
    }

    @Test
    void jobsWithLargeEntriesTakeTurns() {
        assertThat(peakBytesToPack(12, 1_000_000)).isBetween(5_000_000L, memory.limitBytes());
    }

    private long peakBytesToPack(int workers, int entryBytes) {
        try (OpenStore open = OpenStore.in(dir, Runnable::run, workers, PackOptions.DEFAULTS)) {
            for (int topic = 0; topic < 6; topic++) {
                sealSegment(open, "events-" + topic, entryBytes);
            }
            open.store().disk().check().toCompletableFuture().join();
            SegmentPacker packer = packer(open);
            tickerOf(packer).tick();
            long peakBytes = 0;
            for (int millis = 0; millis < 2_000; millis++) {
                advance(1);
                peakBytes = Math.max(peakBytes, memory.usedBytes());
            }
            assertThat(packer.report().segments()).isEqualTo(6);
            assertThat(packer.report().failures()).isZero();
            assertThat(memory.usedBytes()).isZero();
            return peakBytes;
        }
    }

    private void advance(int millis) {
        for (int i = 0; i < millis; i++) {
            appendedBytes += 1 << 20;
            scheduler.advance(1);
        }
    }

    private SegmentPacker packer(OpenStore open) {
        ReplicaLinks.Sender nobody = (node, command) -> new CompletableFuture<>();
        var links = new ReplicaLinks(SELF.nodeId(), metadata, scheduler, nobody, nobody);
        var peers =
                new PackingPeers(
                        open.store(), links, new PieceReader(open.store(), links), Set::of);
        var packer = new SegmentPacker(SELF, metadata, open.store(), peers, memory, load);
        packer.onChange(ViewChange.whole(metadata.view()));
        return packer;
    }

    private void sealSegment(OpenStore open, String name) {
        sealSegment(open, name, 20_000);
    }

    private void sealSegment(OpenStore open, String name, int bytes) {
        metadata.apply(new MetadataCommand.CreateTopic(name, Placement.single(1)));
        TopicMetadata topic = metadata.view().topic(name).orElseThrow();
        StoredSegment segment = StoredSegment.of(topic, 1);
        open.store()
                .writers()
                .openSegment(
                        segment,
                        topic.epoch(),
                        DurableQuorum.of(1, List.of(1), 1),
                        ReplicaFeed.NONE);
        open.append(segment, "entry".repeat(bytes / 5));
        open.store().writers().seal(segment).toCompletableFuture().join();
        var seal =
                new MetadataCommand.SealReplicated(
                        new SegmentId(name, 1),
                        topic.epoch(),
                        SELF.storeId(),
                        1,
                        CursorPosition.START,
                        Optional.of(Placement.single(1)),
                        topic.lastSegment().copies());
        assertThat(metadata.apply(seal).isApplied()).isTrue();
    }
}
