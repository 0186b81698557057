package io.walrus.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ResourceTest {

    private static final List<Long> STEADY = LongStream.range(0, 60).boxed().toList();

    @Test
    void steadyGrowthIsReported() {
        assertThat(Resource.THREADS.growthIn(STEADY, 0))
                .contains("threads grew from 22 to 37 and then to 52; expected at most 30");
    }

    @Test
    void steadyGrowthIsReportedOnlyBeyondItsAllowance() {
        assertThat(Resource.HEAP.growthIn(STEADY, 22)).isEmpty();
        assertThat(Resource.HEAP.growthIn(STEADY, 21)).isPresent();
    }

    @Test
    void stateThatFillsUpAfterTheWarmUpIsNotGrowth() {
        assertThat(Resource.HEAP.growthIn(List.of(10L, 30L, 50L, 51L), 0)).isEmpty();
        assertThat(Resource.HEAP.growthIn(List.of(10L, 30L, 50L, 60L), 0)).isPresent();
    }

    @Test
    void warmUpAndSinglePeaksAreNotGrowth() {
        List<Long> samples = List.of(1L, 30L, 60L, 90L, 92L, 88L, 91L, 90L, 89L, 90L, 93L, 400L);

        assertThat(Resource.MAPPINGS.growthIn(samples, 0)).isEmpty();
    }

    @Test
    void connectionsThatComeAndGoAreNotGrowth() {
        List<Long> samples =
                List.of(80L, 90L, 100L, 100L, 100L, 100L, 100L, 100L, 100L, 100L, 180L, 180L);

        assertThat(Resource.OPEN_FILES.growthIn(samples, 0)).isEmpty();
    }
}
