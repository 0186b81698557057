package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.task.MemoryPlan.Fraction;
import io.walrus.node.task.NodeMemory.Use;
import io.walrus.testing.ManualPage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MemoryPlanTest {
    private static final long MIB = 1 << 20;

    /** The default plans for heaps from 16 MiB to a tebibyte. */
    private static final List<MemoryPlan> PLANS =
            LongStream.iterate(16 * MIB, heap -> heap < MIB * MIB, heap -> heap + heap / 7)
                    .mapToObj(heap -> MemoryPlan.of(heap, heap, 0))
                    .toList();

    @Test
    void limitsLeaveFifteenPercentOfAnyHeap() {
        for (MemoryPlan plan : PLANS) {
            assertThat(unplannedBytes(plan)).isGreaterThanOrEqualTo(plan.heapBytes() * 15 / 100);
        }
    }

    @Test
    void limitsLeaveAThirdOfScarceDirectMemory() {
        MemoryPlan plan = MemoryPlan.of(1_024 * MIB, 96 * MIB, 0);

        assertThat(directBytes(plan)).isLessThanOrEqualTo(64 * MIB);
    }

    @Test
    void eachKindOfStateAloneReachesItsMaximumWithAnyBudget() {
        for (MemoryPlan plan : PLANS) {
            long heap = plan.heapBytes();
            for (long budget : new long[] {4 * MIB, plan.budgetBytes(), heap}) {
                assertThat(statesOf(new MemoryPlan(heap, budget)))
                        .extracting(StateMemory::limitBytes)
                        .containsExactly(heap / 4, heap / 5, heap / 16, heap / 16, heap / 16);
            }
        }
    }

    @Test
    void kindsOfStateShareTheirLimitAndNoneStarves() {
        for (int i = 0; i < PLANS.size(); i++) {
            var states = new ArrayList<>(statesOf(PLANS.get(i)));
            Collections.rotate(states, i);
            long sum = 0;
            for (StateMemory state : states) {
                long bytes = state.limitBytes();
                assertThat(bytes).isGreaterThanOrEqualTo(state.bytesMax() / 8);
                state.add(bytes);
                sum += bytes;
            }

            assertThat(sum).isEqualTo(PLANS.get(i).stateBytes());
            assertThat(states).allMatch(state -> state.usedRatio() >= 1);
        }
    }

    @Test
    void fullGroupsLeaveTheOtherKindsRoomToGrow() {
        NodeMemory memory = memoryOf(new MemoryPlan(300 * MIB, 100 * MIB));
        memory.producers().add(20 * MIB);
        memory.kafkaCoordinator(0).add(10 * MIB);

        memory.groups().add(memory.groups().limitBytes());

        assertThat(memory.producers().limitBytes()).isEqualTo(35 * MIB);
        assertThat(memory.kafkaCoordinator(0).limitBytes()).isEqualTo(35 * MIB / 2);
    }

    @Test
    void stateGetsTheRoomThatAnotherKindReleases() {
        NodeMemory memory = memoryOf(new MemoryPlan(300 * MIB, 100 * MIB));
        memory.producers().add(60 * MIB);
        assertThat(memory.groups().mayGrow(70 * MIB)).isFalse();

        memory.producers().add(-60 * MIB);

        assertThat(memory.groups().mayGrow(70 * MIB)).isTrue();
    }

    @Test
    void fullStateIsToldOnceThatAnotherKindHasShrunk() {
        NodeMemory memory = memoryOf(new MemoryPlan(300 * MIB, 100 * MIB));
        var calls = new AtomicInteger();
        memory.groups().whenBelowLimit(calls::incrementAndGet);
        memory.groups().add(70 * MIB);
        memory.producers().add(60 * MIB);
        assertThat(memory.groups().mayGrow(MIB)).isFalse();

        memory.producers().add(-60 * MIB);
        memory.groups().checkLimit();
        memory.groups().checkLimit();

        assertThat(calls).hasValue(1);
    }

    @Test
    void sizingGuideShowsThePlan() throws IOException {
        ManualPage.at("node/docs/operate/sizing.md")
                .checkTable(
                        "memory-plan",
                        List.of("MiB for a heap of", "256 MiB", "1 GiB", "4 GiB"),
                        Stream.of(
                                row("Connections (`memoryBytesMax`)", MemoryPlan::budgetBytes),
                                row(
                                        "Compaction, compression and uploads",
                                        plan -> plan.shareBytes(Use.BACKGROUND)),
                                row("Indexes of segments", MemoryPlan::descriptionBytes),
                                row("The log's index of shared files", MemoryPlan::logIndexBytes),
                                row("Buffers of event loops", MemoryPlan::threadBufferBytes),
                                row("Producers, groups and Kafka groups", MemoryPlan::stateBytes),
                                row(
                                        "Left for metadata, the node and the collector",
                                        MemoryPlanTest::unplannedBytes),
                                row("Direct memory, at most", MemoryPlanTest::directBytes)));
    }

    private static List<String> row(String name, ToLongFunction<MemoryPlan> bytes) {
        Stream<String> cells =
                Stream.of(256 * MIB, 1_024 * MIB, 4_096 * MIB)
                        .map(heap -> MemoryPlan.of(heap, heap, 0))
                        .map(plan -> Long.toString((bytes.applyAsLong(plan) + MIB / 2) / MIB));
        return Stream.concat(Stream.of(name), cells).toList();
    }

    private static long unplannedBytes(MemoryPlan plan) {
        return plan.heapBytes()
                - Arrays.stream(Use.values()).mapToLong(plan::shareBytes).sum()
                - plan.descriptionBytes()
                - plan.logIndexBytes()
                - plan.threadBufferBytes()
                - plan.stateBytes();
    }

    /** At worst, the whole budget is on its way through sockets. */
    private static long directBytes(MemoryPlan plan) {
        NodeMemory memory = memoryOf(plan);
        return plan.budgetBytes()
                + plan.httpBytes()
                + Fraction.FETCH_BUFFERS.of(memory.budget(Use.REPLIES))
                + Fraction.DOWNLOAD_BUFFERS.of(memory.budget(Use.READ_AHEAD));
    }

    private static List<StateMemory> statesOf(MemoryPlan plan) {
        NodeMemory memory = memoryOf(plan);
        return Stream.concat(
                        Stream.of(memory.groups(), memory.producers()),
                        IntStream.range(0, CoordinatorTopic.PARTITIONS)
                                .mapToObj(memory::kafkaCoordinator))
                .toList();
    }

    private static NodeMemory memoryOf(MemoryPlan plan) {
        return new NodeMemory(plan, 1 << 20, () -> 0);
    }
}
