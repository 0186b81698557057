package io.walrus.node.storage.packed;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.DescriptionCache.Reload;
import io.walrus.node.task.ManualScheduler;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DescriptionCacheTest {

    private static final StoredTopic TOPIC = new StoredTopic("orders", 1);
    private static final long LIMIT_BYTES = 100_000;

    private record Part(long memoryBytes) implements DescriptionCache.Item {}

    private final ManualScheduler scheduler = new ManualScheduler();
    private final DescriptionCache cache = new DescriptionCache(scheduler);

    @BeforeEach
    void limit() {
        cache.limitTo(LIMIT_BYTES);
    }

    @ParameterizedTest
    @CsvSource({"CHEAP,COSTLY", "COSTLY,CHEAP"})
    void floodSparesTheOtherKindAndWhatIsInUse(Reload flood, Reload other) {
        keep(1, 1_000, other);
        keep(2, 1_000, flood);
        for (int segment = 3; segment < 1_000; segment++) {
            keep(segment, 1_000, flood);
            assertThat(has(2)).isTrue();
        }

        assertThat(IntStream.range(1, 1_000).filter(this::has))
                .contains(1, 999)
                .hasSizeBetween(50, 100);
    }

    @Test
    void itemsThatAreLargerThanTheCacheAreKeptButOnlyAFew() {
        IntStream.rangeClosed(1, 10)
                .forEach(segment -> keep(segment, 2 * LIMIT_BYTES, Reload.CHEAP));
        keep(11, 100, Reload.CHEAP);

        assertThat(IntStream.rangeClosed(1, 11).filter(this::has)).containsExactly(8, 9, 10, 11);
    }

    @Test
    void idleItemExpiresOnlyOnceItIsStored() {
        keep(1, 100, Reload.CHEAP);
        keep(2, 100, Reload.COSTLY);
        idle();
        assertThat(has(1)).isFalse();
        assertThat(has(2)).isTrue();

        cache.markStored(TOPIC.segment(2));
        idle();
        assertThat(cache.usedBytes()).isZero();
    }

    @Test
    void deletedSegmentsAndTopicsAreForgotten() {
        keep(1, 100, Reload.COSTLY);
        keep(2, 100, Reload.COSTLY);

        cache.forgetItemsOf(TOPIC.segment(1));
        assertThat(has(1)).isFalse();
        assertThat(has(2)).isTrue();
        cache.forget(Set.of(TOPIC));
        assertThat(cache.usedBytes()).isZero();
    }

    private void keep(int segment, long bytes, Reload reload) {
        cache.keep(TOPIC.segment(segment), 0, new Part(bytes), reload);
    }

    private boolean has(int segment) {
        return cache.find(TOPIC.segment(segment), Part.class, 0) != null;
    }

    private void idle() {
        scheduler.advance(10_000);
        scheduler.advance(10_000);
    }
}
