package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class DiskUsageTest {
    @Test
    void nearlyFullDiskNeedsMoreRoomToRecoverThanItLacked() {
        assertThat(new DiskUsage(0, 99, 1_000).isNearlyFull(false)).isTrue();
        assertThat(new DiskUsage(0, 120, 1_000).isNearlyFull(false)).isFalse();
        assertThat(new DiskUsage(0, 120, 1_000).isNearlyFull(true)).isTrue();
        assertThat(new DiskUsage(0, 150, 1_000).isNearlyFull(true)).isFalse();
    }

    @Test
    void largeDiskKeepsAFixedReserve() {
        assertThat(new DiskUsage(0, 21L << 30, 10L << 40).isNearlyFull(false)).isFalse();
    }

    @Test
    void moveMustNotMakeADiskNearlyFull() {
        assertThat(new DiskUsage(0, 200, 1_000).hasRoomFor(50)).isTrue();
        assertThat(new DiskUsage(0, 200, 1_000).hasRoomFor(51)).isFalse();
    }
}
