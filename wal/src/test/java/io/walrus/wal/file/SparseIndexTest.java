package io.walrus.wal.file;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class SparseIndexTest {

    @Test
    void coarseIndexOfAMebibyteHasEightSlots() {
        var index = new SparseIndex();
        for (int frame = 0; frame < 1_024; frame++) {
            index.offer(frame, frame << 10);
        }

        SparseIndex coarse = index.coarse();

        assertThat(index.floor(1_023)).isEqualTo(255);
        assertThat(coarse.floor(1_023)).isEqualTo(7);
        assertThat(coarse.offset(7)).isEqualTo(896);
        assertThat(coarse.position(7)).isEqualTo(896 << 10);
    }
}
