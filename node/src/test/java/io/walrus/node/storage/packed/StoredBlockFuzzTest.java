package io.walrus.node.storage.packed;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.fuzz.Corpus;
import io.walrus.fuzz.Fuzzed;
import io.walrus.internal.WholeBatch;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

final class StoredBlockFuzzTest {

    @Test
    void anyBlockIsReadOrReportedAsDamaged() {
        Corpus.of(getClass(), "fuzz-blocks").feed(StoredBlockFuzzTest::isReadOrDamaged);
    }

    /** The input is a kind, the lengths of two sections, and three sections. They get checksums. */
    @Fuzzed("fuzz-blocks")
    private static void isReadOrDamaged(byte[] input) {
        if (input.length < 3 || input.length < 3 + (input[1] & 0xff) + (input[2] & 0xff)) {
            return;
        }
        var first = new byte[input[1] & 0xff];
        var second = new byte[input[2] & 0xff];
        ByteBuffer last = ByteBuffer.wrap(input).position(3).get(first).get(second);
        StoredBlock block =
                StoredBlock.of(input[0], BlockCodec.BATCH_ZSTD, List.of(first, second), last);
        try {
            switch (block.kind()) {
                case StoredBlock.INDEX -> PackedIndex.decode(block);
                case StoredBlock.SUMMARY -> block.readSummary();
                default -> PackedBlock.decode(block);
            }
        } catch (WalException refused) {
            assertThat(refused.kind()).isEqualTo(WalException.Kind.DAMAGED);
        }
        try {
            WholeBatch batch = WholeBatch.read(last, last.position());
            assertThat(batch.payloads(1)).hasSize(batch.count());
        } catch (IllegalArgumentException refused) {
            assertThat(refused.getMessage()).isNotBlank();
        }
    }
}
