package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.vertx.core.buffer.Buffer;
import io.walrus.fuzz.Corpus;
import io.walrus.fuzz.Fuzzed;
import io.walrus.internal.BatchCodec;
import io.walrus.internal.WholeBatch;
import io.walrus.node.segment.replica.ReplicaRequests.Chunk;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredBatch;
import io.walrus.node.storage.format.StoredTopic;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class TimedEntryTest {

    @Test
    void placeholdersTravelAsTheirCount() {
        var batch =
                WholeBatch.of(
                        Collections.nCopies(5_000, ByteBuffer.allocate(9)), false, BatchCodec.GZIP);
        var stored = new ArrayList<ByteBuffer>();
        StoredBatch.addTo(stored, BatchPayloads.of(batch), ProducerSequence.NONE, 0);

        List<Buffer> sent = TimedEntry.writeAll(7, stored);
        assertThat(sent).extracting(Buffer::length).containsExactly(batch.encodedBytes() + 22);
        assertThat(TimedEntry.count(sent)).isEqualTo(5_000);
        assertThat(TimedEntry.byTime(sent).get(0).entries()).isEqualTo(stored);

        var chunk =
                new Chunk(stored.stream().map(entry -> TimedEntry.write(7, entry)).toList(), 5_000);
        Chunk reply = TimedEntry.packPlaceholders(chunk);
        assertThat(reply.items()).hasSize(2);
        assertThat(TimedEntry.unpackPlaceholders(reply)).isEqualTo(chunk);
    }

    @Test
    void largestBatchesAreReadAndSentOneAtATime(@TempDir Path dir) {
        int count = 200_000;
        var batch =
                WholeBatch.of(
                        Collections.nCopies(count, ByteBuffer.allocate(0)), false, BatchCodec.GZIP);
        var stored = new ArrayList<ByteBuffer>();
        StoredBatch.addTo(stored, BatchPayloads.of(batch), ProducerSequence.NONE, 0);
        var segment = new StoredTopic("orders", 1).segment(1);
        try (var open = OpenStore.in(dir, Runnable::run)) {
            var replicas = open.store().replicas();
            for (long offset = 0; offset < 2L * count; offset += count) {
                replicas.store(segment, offset, stored, Instant.ofEpochMilli(7))
                        .toCompletableFuture()
                        .join();
            }
            var caughtUp = replicas.raw(segment, 0, 16 << 20).toCompletableFuture().join();
            assertThat(TimedEntry.byTime(TimedEntry.writeAll(caughtUp)).get(0).entries())
                    .hasSize(count);
            Chunk copied =
                    TimedEntry.read(replicas, segment, 0, 16 << 20).toCompletableFuture().join();
            assertThat(TimedEntry.unpackPlaceholders(TimedEntry.packPlaceholders(copied)).items())
                    .hasSize(count);
        }
    }

    @Test
    void requestCannotHaveMorePlaceholdersThanOneWrite() {
        Buffer pack = startOfPack().appendInt(150_000).appendInt(-150_000);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> TimedEntry.byTime(List.of(pack, pack)));
    }

    @Test
    void anyPackIsExpandedOrRefused() {
        Corpus.of(getClass(), "fuzz-packs").feed(TimedEntryTest::isExpandedOrRefused);
    }

    @Fuzzed("fuzz-packs")
    private static void isExpandedOrRefused(byte[] input) {
        try {
            List<ByteBuffer> stored =
                    TimedEntry.byTime(List.of(startOfPack().appendBytes(input))).get(0).entries();
            assertThat(StoredBatch.expandAll(0, stored)).hasSameSizeAs(stored);
        } catch (IllegalArgumentException refused) {
            assertThat(refused.getMessage()).isNotBlank();
        }
    }

    private static Buffer startOfPack() {
        return Buffer.buffer().appendLong(7).appendByte((byte) 255);
    }
}
