package io.walrus.node.adapter.kafka.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.storage.read.RecordSink;
import io.walrus.node.task.DirectBuffers;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class FetchBuffersTest {

    private static final int LARGE = DirectBuffers.POOLED_BYTES;

    private final DirectBuffers buffers = new DirectBuffers(LARGE);

    @Test
    void reusesABufferOnlyAfterItWasGivenBack() {
        ByteBuffer pooled = buffers.take(LARGE).putInt(7);
        ByteBuffer beyondTheLimit = buffers.take(LARGE);
        assertThat(pooled.isDirect()).isTrue();
        assertThat(beyondTheLimit.isDirect()).isFalse();

        buffers.giveBack(pooled);
        buffers.giveBack(beyondTheLimit);

        assertThat(buffers.take(LARGE)).isSameAs(pooled);
        assertThat(pooled.remaining()).isEqualTo(LARGE);
    }

    @Test
    void smallAndOversizedRepliesUseTheHeap() {
        assertThat(buffers.take(100).isDirect()).isFalse();
        assertThat(buffers.take(LARGE + 1).remaining()).isEqualTo(LARGE + 1);
        assertThat(buffers.take(LARGE).isDirect()).isTrue();
    }

    @Test
    void recordsGiveTheirBufferBackOnce() {
        var records = new FetchedRecords(buffers, 0, RecordSink.Isolation.COMMITTED);
        records.limit(LARGE, 0, 1_000);
        records.offer(0, 0, ByteBuffer.allocate(1_000));
        assertThat(records.build().buffer().isDirect()).isTrue();

        records.release();
        records.release();

        assertThat(buffers.take(LARGE).isDirect()).isTrue();
        assertThat(buffers.take(LARGE).isDirect()).isFalse();
    }
}
