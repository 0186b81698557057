package io.walrus.wal.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class MappedRegionTest {
    private final AtomicInteger unmappings = new AtomicInteger();
    private final MappedRegion region =
            new MappedRegion(ByteBuffer.allocate(1), unmappings::incrementAndGet);

    @Test
    void theLastPinUnmapsAClosedRegion() {
        assertThat(region.pin()).isTrue();
        region.close();
        region.close();
        assertThat(unmappings).hasValue(0);

        region.unpin();
        assertThat(unmappings).hasValue(1);
    }

    @Test
    void anUnmappedRegionCannotBePinned() {
        region.close();
        assertThat(region.pin()).isFalse();
        assertThat(region.pin()).isFalse();
        assertThat(unmappings).hasValue(1);
    }
}
