package io.walrus.it.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.walrus.internal.BatchCodec;
import io.walrus.internal.WholeBatch;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredBatch;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.TimestampIndex;
import io.walrus.node.storage.packed.TimestampIndex.Peak;
import io.walrus.node.task.MemoryPlan;
import io.walrus.node.task.NodeMemory;
import io.walrus.protocol.RecordFormat;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.sim.SimulatedDisk;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The timestamp index of a segment that has no stored one, through restarts and damage. */
final class GrowingIndexesTest {

    private static final StoredSegment SEGMENT = new StoredTopic("orders", 1).segment(1);
    private static final int COUNT = 1_000;
    private static final int VALUE_BYTES = 2_000;
    private static final long MILLIS = 1_700_000_000_000L;
    private static final long FEW_BYTES = COUNT * VALUE_BYTES / 5;

    @Test
    void orderlyStopKeepsTheIndexForOneStart() {
        Node node = filled().stopped();

        assertThat(node.wal.topics()).containsExactly(SegmentStreams.streamOf(SEGMENT));
        assertThat(node.bytesOfLookup()).isLessThan(FEW_BYTES);
        assertThat(node.stopped().bytesOfLookup()).isLessThan(FEW_BYTES);
    }

    /** The seal that follows a restart needs the size, and lookups and appends wait for it. */
    @Test
    void orderlyStopSparesTheReadThatMeasuresTheSegment() {
        Node node = filled();
        List<ByteBuffer> values = Collections.nCopies(50, ByteBuffer.allocate(VALUE_BYTES));
        var entries = new ArrayList<ByteBuffer>();
        var batch = BatchPayloads.of(WholeBatch.of(values, false, BatchCodec.LZ4));
        StoredBatch.addTo(entries, batch, ProducerSequence.NONE, 0);
        node.store(entries, MILLIS);
        long savedBytes = node.store.replicas().savings().of(SEGMENT);
        Node restarted = node.stopped().stopped();
        long before = restarted.disk.bytesRead();

        assertThat(restarted.store.replicas().savings().of(SEGMENT))
                .isPositive()
                .isEqualTo(savedBytes);
        assertThat(restarted.disk.bytesRead()).isEqualTo(before);
        assertThat(restarted.crashed().store.replicas().savings().of(SEGMENT))
                .isEqualTo(savedBytes);
    }

    @Test
    void savedIndexOfVersion1StillLoads() throws IOException {
        Node node = filled().crashed();
        try (InputStream golden = GrowingIndexesTest.class.getResourceAsStream("timestamps-1")) {
            node.wal.append(
                    SegmentStreams.TIMESTAMPS, Objects.requireNonNull(golden).readAllBytes());
        }
        node.wal.seal(SegmentStreams.TIMESTAMPS);

        Node restarted = node.crashed();

        assertThat(restarted.bytesOfLookup()).isLessThan(FEW_BYTES);
        restarted.compareWithScan();
    }

    @Test
    void nothingIsSavedWhileAnEarlierReleaseMayOpenTheDirectory() {
        Node node = filled();
        node.store.packed().featureLevel(() -> FeatureLevel.INTEGRITY - 1);

        node.store.close();

        assertThat(node.streamsOnDisk()).isOne();
    }

    @Test
    void onlyTheFirstLookupAfterACrashReadsTheSegment() {
        Node node = filled().crashed();

        assertThat(node.bytesOfLookup()).isGreaterThan(COUNT * VALUE_BYTES / 2);
        assertThat(node.bytesOfLookup()).isLessThan(FEW_BYTES);
    }

    @Test
    void measuringTheSegmentAfterACrashRebuildsItsIndex() {
        Node node = filled().crashed();

        node.store.replicas().savings().of(SEGMENT);

        assertThat(node.bytesOfLookup()).isLessThan(FEW_BYTES);
        node.compareWithScan();
    }

    @Test
    void indexOfAReplacedCopyIsNotUsed() {
        Node node = filled();
        node.store.packed().saveIndexes(node.store.replicas().savings()::counted);
        node.await(node.store.replicas().drop(SEGMENT));
        node.append(COUNT + 10, MILLIS + 50_000);

        node.compareWithScan();
        node.crashed().compareWithScan();
    }

    @Test
    void powerCutDuringTheStopLeavesAWholeIndexOrNone() {
        SimulatedDisk written = filled().crashed().disk;
        boolean isCut = true;
        for (int calls = 0; isCut; calls += 3) {
            var node = new Node(written.copy());
            node.bytesOfLookup();
            node.disk.cutPowerAfter(calls);
            Throwable failure = catchThrowable(node.store::close);
            isCut = node.disk.isOff();
            assertThat(isCut || failure == null).isTrue();

            Node restarted = new Node(node.disk.crash(calls));
            restarted.bytesOfLookup();
            assertThat(restarted.wal.topics()).hasSize(1);
        }
    }

    @Test
    void entriesKeepTheTimeThatTheLogGivesThemAfterTheClockStepsBack() {
        var node = new Node(new SimulatedDisk(1));
        for (long stepMillis : List.of(0, -30_000, -20_000, -3_600_000, 90_000, 80_000)) {
            node = stepMillis == -20_000 || stepMillis == 80_000 ? node.crashed() : node;
            for (int i = 0; i < 4; i++) {
                ByteBuffer plain = ByteBuffer.allocate(10 * VALUE_BYTES);
                node.store(List.of(plain), MILLIS + stepMillis + i);
            }
            node.compareWithScan();
        }
    }

    @Test
    void indexesGetCoarserInsteadOfExceedingTheirMemory() {
        var node = new Node(new SimulatedDisk(1));
        var plan = new MemoryPlan(64 << 20, 64_000);
        node.store.packed().chargeTo(new NodeMemory(plan, 1_000, () -> 0));

        node.append(COUNT, MILLIS);

        assertThat(node.indexBytes()).isPositive().isLessThanOrEqualTo(plan.descriptionBytes() / 4);
        node.compareWithScan();
        node.await(node.store.replicas().drop(SEGMENT));
        assertThat(node.indexBytes()).isZero();
    }

    @Test
    void smallOrDescribedSegmentUsesNoMemory() {
        var node = new Node(new SimulatedDisk(1));
        node.store(List.of(ByteBuffer.allocate(VALUE_BYTES)), MILLIS);
        assertThat(node.await(node.store.reads().maxTimestamp(SEGMENT, 0))).isEmpty();
        assertThat(node.indexBytes()).isZero();

        node.append(100, MILLIS);
        assertThat(node.indexBytes()).isPositive();
        node.await(node.store.replicas().seal(SEGMENT, 101));
        var job = node.store.replicas().describeJob(SEGMENT, 101);
        while (job.isRunning()) {
            job.step();
        }

        assertThat(node.indexBytes()).isZero();
        node.compareWithScan();
    }

    private static Node filled() {
        var node = new Node(new SimulatedDisk(1));
        node.append(COUNT, MILLIS);
        return node;
    }

    private static final class Node extends SimulatedStore {

        Node(SimulatedDisk disk) {
            super(disk, FsyncPolicy.none(), Backend.FILE_CHANNEL, FeatureLevel.INTEGRITY);
        }

        Node stopped() {
            store.close();
            return new Node(disk.processCrash());
        }

        Node crashed() {
            wal.sync();
            return new Node(disk.processCrash());
        }

        /** Appends records whose timestamps rise, but not in order. */
        void append(int count, long firstMillis) {
            for (int base = 0; base < count; base += 5) {
                var entries = new ArrayList<ByteBuffer>();
                for (int i = base; i < base + 5; i++) {
                    ByteBuffer entry = ByteBuffer.allocate(10 + VALUE_BYTES);
                    entry.put((byte) 2).put((byte) RecordFormat.TIMESTAMP);
                    entries.add(entry.putLong(firstMillis + i + i * 7_919L % 101).clear());
                }
                store(entries, MILLIS);
            }
        }

        void store(List<ByteBuffer> entries, long millis) {
            await(store.replicas().store(SEGMENT, count(), entries, Instant.ofEpochMilli(millis)));
        }

        long count() {
            return store.replicas().count(SEGMENT);
        }

        long indexBytes() {
            return store.packed().descriptions().growing().memoryBytes();
        }

        /** Checks the latest timestamp, and returns how many bytes it took to find. */
        long bytesOfLookup() {
            long before = disk.bytesRead();
            var peak = await(store.reads().peakTimestamp(SEGMENT, 0, count()));
            long bytes = disk.bytesRead() - before;
            assertThat(peak).contains(peakOf(scan(), 0, count()));
            return bytes;
        }

        void compareWithScan() {
            long[] all = scan();
            var random = new Random(1);
            for (int i = 0; i < 30; i++) {
                int from = random.nextInt(all.length);
                int end = random.nextInt(from, all.length) + 1;
                long millis = all[random.nextInt(all.length)] + random.nextInt(2);
                assertThat(await(store.reads().offsetAtTimestamp(SEGMENT, from, millis)))
                        .hasValue(firstOf(all, from, millis));
                long latest = await(store.reads().maxTimestamp(SEGMENT, from)).orElseThrow();
                assertThat(await(store.reads().timestampBounds(SEGMENT, from, millis)))
                        .contains(new TimestampIndex.Bounds(firstOf(all, from, millis), latest));
                assertThat(await(store.reads().peakTimestamp(SEGMENT, from, end)))
                        .contains(peakOf(all, from, end));
            }
        }

        private long[] scan() {
            var all = new long[(int) count()];
            wal.visit(
                    SegmentStreams.streamOf(SEGMENT),
                    0,
                    (offset, millis, stored) -> {
                        all[(int) offset] = TimestampIndex.timestampOf(stored, millis);
                        return true;
                    });
            return all;
        }

        private static long firstOf(long[] all, long from, long millis) {
            return LongStream.range(from, all.length)
                    .filter(at -> all[(int) at] >= millis)
                    .findFirst()
                    .orElse(all.length);
        }

        private static Peak peakOf(long[] all, long from, long end) {
            long latest = LongStream.range(from, end).map(at -> all[(int) at]).max().orElseThrow();
            return new Peak(firstOf(all, from, latest), latest);
        }
    }
}
