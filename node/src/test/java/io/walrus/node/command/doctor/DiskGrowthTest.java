package io.walrus.node.command.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.observe.health.DiskOutlook;
import org.junit.jupiter.api.Test;

/** The doctor says when the disk will be full. */
class DiskGrowthTest {

    private static final long GIB = 1L << 30;

    @Test
    void diskThatFillsGetsATimeAndARule() {
        assertThat(DiskCheck.growth(new DiskOutlook(5 * GIB, 6 * GIB, GIB)).text())
                .startsWith("if no data is removed, the disk will be full in 5 days")
                .contains("walrus cluster retention --keep-age 7d");
    }

    @Test
    void diskWithRoomForAMonthIsFine() {
        assertThat(DiskCheck.growth(new DiskOutlook(31 * GIB, GIB, GIB)).text())
                .endsWith("there is enough space for at least a month");
    }
}
