package io.walrus.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ResourceTest {

    @Test
    void steadyGrowthIsReported() {
        assertThat(Resource.MAPPINGS.growthIn(LongStream.range(0, 60).boxed().toList()))
                .contains("mappings grew from 22 to 52; expected at most 42");
    }

    @Test
    void warmUpAndSinglePeaksAreNotGrowth() {
        List<Long> samples = List.of(1L, 30L, 60L, 90L, 92L, 88L, 91L, 90L, 89L, 90L, 93L, 400L);

        assertThat(Resource.MAPPINGS.growthIn(samples)).isEmpty();
    }

    @Test
    void connectionsThatComeAndGoAreNotGrowth() {
        List<Long> samples =
                List.of(80L, 90L, 100L, 100L, 100L, 100L, 100L, 100L, 100L, 100L, 140L, 140L);

        assertThat(Resource.OPEN_FILES.growthIn(samples)).isEmpty();
    }
}
