package io.walrus.node.storage.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.node.task.DirectBuffers;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RangeBytesTest {
    private static final int PAGE = DirectBuffers.POOLED_BYTES;
    private final DirectBuffers pool = new DirectBuffers(PAGE);

    @Test
    void retriedTransferIsReadAcrossPooledAndOtherBuffers() {
        var content = new byte[2 * PAGE + 100];
        new Random(1).nextBytes(content);
        RangeBytes range = rangeOf(content.length);
        range.put(0, new byte[PAGE + 1], PAGE + 1);
        range.put(0, content, 10);
        range.put(10, Arrays.copyOfRange(content, 10, content.length), content.length - 10);
        assertThat(range.copy(0, content.length)).isEqualTo(content);
        assertThat(range.copy(PAGE - 3, PAGE + 3))
                .isEqualTo(Arrays.copyOfRange(content, PAGE - 3, PAGE + 3));
    }

    @Test
    void releasedRangeNeitherReadsNorWritesItsFormerBuffer() {
        RangeBytes evicted = rangeOf(PAGE);
        evicted.put(0, new byte[] {1}, 1);
        evicted.release();
        evicted.put(0, new byte[] {2}, 1);
        assertThat(pool.take(PAGE).get(0)).isEqualTo((byte) 1);
        assertThatThrownBy(() -> evicted.copy(0, 1)).hasMessage("evicted");
    }

    private RangeBytes rangeOf(int length) {
        return new RangeBytes(pool, length, () -> new IllegalStateException("evicted"));
    }
}
