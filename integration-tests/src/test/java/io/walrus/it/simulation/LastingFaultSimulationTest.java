package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Makes a {@link LastingFaultRun} for each of the {@link Seeds}. */
final class LastingFaultSimulationTest {

    private static final int DEFAULT_SEEDS = 4;

    @Test
    @Tag("slow")
    @Tag("seeds")
    void healthyNodesServeNormallyWhileAFaultLasts() {
        assertThat(ProductionLog.diverted(LastingFaultSimulationTest::runSeeds))
                .as("the failed runs; repeat one with -Dwalrus.seed=N")
                .isEmpty();
    }

    private static List<String> runSeeds() {
        return Seeds.of(DEFAULT_SEEDS)
                .parallel()
                .boxed()
                .flatMap(seed -> LastingFaultRun.failuresOf(seed).stream())
                .toList();
    }
}
