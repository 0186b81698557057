package io.walrus.node.storage.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** An event loop reads old entries only if a worker has just read them ahead. */
final class WarmRangesTest {

    private static final StoredSegment SEGMENT = new StoredTopic("events", 1).segment(1);

    private long nanos;
    private int visited;
    private final WarmRanges warm = new WarmRanges(() -> nanos);

    @Test
    void scatteredReadsDoNotReadAhead() {
        read(5, 100, 10);
        read(50, 100, 10);
        assertThat(visited).isZero();
        assertThat(warm.isWarm(SEGMENT, 51, 1)).isFalse();
    }

    @Test
    void successiveReadsWarmTheReadableEntriesAfterThemForASecond() {
        read(5, 100, 10);
        read(6, 100, 10);
        assertThat(warm.isWarm(SEGMENT, 7, 93)).isTrue();
        assertThat(warm.isWarm(SEGMENT, 7, 94)).isFalse();
        assertThat(warm.isWarm(SEGMENT, 4, 1)).isFalse();
        assertThat(warm.isWarm(new StoredTopic("events", 257).segment(1), 7, 1)).isFalse();
        nanos += 1_000_000_000L;
        assertThat(warm.isWarm(SEGMENT, 7, 1)).isFalse();
    }

    @Test
    void largeEntriesAreLeftToWorkers() {
        read(5, 100, 40_000);
        read(6, 100, 40_000);
        assertThat(warm.isWarm(SEGMENT, 7, 1)).isTrue();
        assertThat(warm.isWarm(SEGMENT, 7, 2)).isFalse();
    }

    private void read(long offset, long end, int entryBytes) {
        warm.afterRead(
                SEGMENT,
                offset,
                1,
                end,
                visitor -> {
                    long next = offset + 1;
                    while (visitor.visit(next++, 0, ByteBuffer.allocate(entryBytes))) {
                        visited++;
                    }
                });
    }
}
