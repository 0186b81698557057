package io.walrus.it.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.node.storage.copy.PackJob;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Reservation;
import io.walrus.wal.Backend;
import io.walrus.wal.Entry;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.WalException;
import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.SimulatedDisk;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Interrupts the compression of a segment at each of its steps, on the simulated disk. */
@ParameterizedClass(name = "level {0}")
@ValueSource(ints = {FeatureLevel.RECOVERY, FeatureLevel.SAFEGUARDS})
final class PackingFaultsTest {

    private static final StoredSegment SEGMENT = new StoredTopic("orders", 1).segment(1);
    private static final int COUNT = 200;
    private static final List<Entry> ENTRIES = entries();

    private final int level;

    PackingFaultsTest(int level) {
        this.level = level;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void powerCutAtAnyCallLeavesOneWholeForm(boolean syncsEach) {
        FsyncPolicy fsync = syncsEach ? FsyncPolicy.each() : FsyncPolicy.none();
        SimulatedDisk sealed = withSealedSegment(fsync);
        boolean isCut = true;
        for (int calls = 0; isCut; calls++) {
            var node = new Node(sealed.copy(), fsync);
            node.disk.cutPowerAfter(calls);
            node.tryPack(step -> {});
            isCut = node.disk.isOff();
            new Node(node.disk.crash(calls), fsync).checkWholeAndPack();
        }
    }

    @ParameterizedTest
    @EnumSource(
            names = {
                "MAKE_DIRECTORY",
                "CREATE",
                "WRITE",
                "FORCE",
                "SYNC_DIRECTORY",
                "TRUNCATE",
                "DELETE"
            })
    void failureOfAnyCallLosesNothing(DiskCall call) {
        SimulatedDisk sealed = withSealedSegment(FsyncPolicy.each());
        boolean hasStruck = true;
        for (int skip = 0; hasStruck; skip++) {
            var node = new Node(sealed.copy(), FsyncPolicy.each());
            node.disk.failOnce(call, skip);
            node.tryPack(step -> {});
            hasStruck = !node.disk.hasFaults();
            assertThat(hasStruck || skip > 0).isTrue();
            node.disk.heal();
            assertThat(node.read()).isEqualTo(ENTRIES);
            new Node(node.disk.crash(skip), FsyncPolicy.each()).checkWholeAndPack();
        }
    }

    @Test
    void fullDiskEndsTheAttemptAndGetsItsSpaceBack() {
        SimulatedDisk sealed = withSealedSegment(FsyncPolicy.each());
        boolean isPacked = false;
        for (int room = 0; !isPacked; room += 8 << 10) {
            var node = new Node(sealed.copy(), FsyncPolicy.each());
            node.disk.leaveRoom(room);
            isPacked = node.tryPack(step -> {});
            assertThat(isPacked && room == 0).isFalse();
            node.disk.heal();
            node.checkWholeAndPack();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void deletionBeforeAnyStepLeavesNoFile(boolean isWholeTopic) {
        SimulatedDisk sealed = withSealedSegment(FsyncPolicy.each());
        boolean isPacked = false;
        for (int steps = 0; !isPacked; steps++) {
            int deletedAt = steps;
            var node = new Node(sealed.copy(), FsyncPolicy.each());
            isPacked =
                    node.tryPack(
                            step -> {
                                if (step == deletedAt) {
                                    node.delete(isWholeTopic);
                                }
                            });
            if (isPacked) {
                node.delete(isWholeTopic);
            }
            assertThat(node.streamsOnDisk()).isZero();
            assertThat(node.store.segments()).isEmpty();
            assertThat(node.store.replicas().count(SEGMENT)).isZero();
        }
    }

    /** Half of each entry is random, so that the packed form needs two files. */
    private static List<Entry> entries() {
        var random = new Random(1);
        var entries = new ArrayList<Entry>();
        for (int offset = 0; offset < COUNT; offset++) {
            var noise = new byte[100];
            random.nextBytes(noise);
            ByteBuffer stored = ByteBuffer.allocate(201).put((byte) 0).put(noise);
            entries.add(
                    new Entry(
                            offset,
                            1_000 + offset / 20,
                            stored.put("order".repeat(20).getBytes(UTF_8)).flip()));
        }
        return entries;
    }

    private SimulatedDisk withSealedSegment(FsyncPolicy fsync) {
        var node = new Node(new SimulatedDisk(1), fsync);
        for (int offset = 0; offset < COUNT; offset += 20) {
            List<ByteBuffer> batch =
                    ENTRIES.subList(offset, offset + 20).stream().map(Entry::payload).toList();
            Instant time = Instant.ofEpochMilli(ENTRIES.get(offset).timestampMillis());
            node.await(node.store.replicas().store(SEGMENT, offset, batch, time));
        }
        node.await(node.store.replicas().seal(SEGMENT, COUNT));
        return node.disk.processCrash();
    }

    private final class Node extends SimulatedStore {
        Node(SimulatedDisk disk, FsyncPolicy fsync) {
            super(disk, fsync, Backend.MAPPED, level);
        }

        /** Returns whether the segment was packed without a failure. */
        boolean tryPack(IntConsumer beforeStep) {
            Reservation memory = new MemoryBudget(1 << 20).newReservation();
            try {
                PackJob job = store.packJob(SEGMENT, COUNT, memory);
                try {
                    for (int step = 0; job.state() == PackJob.State.RUNNING; step++) {
                        beforeStep.accept(step);
                        job.step();
                    }
                } finally {
                    job.close();
                }
                return job.state() == PackJob.State.PACKED;
            } catch (WalException | SegmentStateException failed) {
                return false;
            }
        }

        void checkWholeAndPack() {
            assertThat(store.replicas().damaged()).isEmpty();
            assertThat(read()).isEqualTo(ENTRIES);
            assertThat(streamsOnDisk()).isOne();
            if (store.mayPack(SEGMENT, COUNT)) {
                assertThat(tryPack(step -> {})).isTrue();
            }
            assertThat(store.packed().isPacked(SEGMENT)).isTrue();
            assertThat(read()).isEqualTo(ENTRIES);
            assertThat(streamsOnDisk()).isOne();
        }

        List<Entry> read() {
            return await(store.replicas().raw(SEGMENT, 0, 1 << 20));
        }

        void delete(boolean isWholeTopic) {
            await(
                    isWholeTopic
                            ? store.<Void>onWorker(
                                    () -> {
                                        store.delete(List.of(SEGMENT), Set.of(SEGMENT.topic()));
                                        return null;
                                    })
                            : store.deleteSegment(SEGMENT, OptionalLong.of(COUNT)));
        }
    }
}
