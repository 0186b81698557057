package io.walrus.node.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.testing.Effort;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class FileBudgetTest {

    @ParameterizedTest
    @CsvSource({"1024, 96, 416", "4096, 480, 3104", "16400, 4096, 10000", "1048576, 4096, 10000"})
    void budgetIsTheOneInTheManual(long limit, int logFiles, int connections) {
        assertThat(FileBudget.of(limit, 10_000)).isEqualTo(new FileBudget(logFiles, connections));
    }

    @Test
    void logAtItsPeakAndAllConnectionsLeaveFilesForTheRest() {
        int step = Effort.of(13, 1);
        for (int limit = 1_024; limit < 20_000; limit += step) {
            for (int connectionsMax : new int[] {1, 300, 10_000, Integer.MAX_VALUE}) {
                FileBudget budget = FileBudget.of(limit, connectionsMax);
                int logPeak = budget.logFiles() + Math.max(256, budget.logFiles() / 2);
                assertThat(logPeak + budget.connections()).isLessThanOrEqualTo(limit - 256);
            }
        }
    }

    @Test
    void withoutALimitNothingIsLowered() {
        assertThat(FileBudget.of(Long.MAX_VALUE, 10_000)).isEqualTo(new FileBudget(4_096, 10_000));
    }

    @Test
    void tinyLimitStillAllowsALog() {
        assertThat(FileBudget.of(256, 10_000)).isEqualTo(new FileBudget(16, 16));
    }
}
