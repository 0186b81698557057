package io.walrus.node.storage.packed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.walrus.metadata.Compacted;
import io.walrus.metadata.Compacted.Part;
import io.walrus.metadata.Loss;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.SegmentState;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.TimeSlice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** The object has a header, three blocks of entries, a summary and an index. */
final class ObjectSalvageTest extends PackedFixture {
    private static final int COUNT = 3;

    private final List<byte[]> blocks = new ArrayList<>();

    @Test
    void anyChangedByteCostsAtMostItsBlock() throws IOException {
        write(1);
        for (int number = 0; number < blocks.size(); number++) {
            byte[] block = blocks.get(number);
            for (int at = 0; at < block.length; at++) {
                block[at]++;
                assertThat(damagedEnd(COUNT))
                        .as("byte %d of block %d", at, number)
                        .isEqualTo(number <= COUNT ? number : 0);
                block[at]--;
            }
        }
    }

    @Test
    void objectOfAnotherSegmentIsUnreadable() throws IOException {
        write(1);

        assertThat(damagedEnd(COUNT + 1)).isEqualTo(ObjectSalvage.UNREADABLE);
    }

    @Test
    void sharedBlockCostsEachSegmentThatItTouches() throws IOException {
        write(4);
        blocks.get(2)[20]++;
        var parts =
                List.of(
                        new Part(2, 0),
                        new Part(3, 3),
                        new Part(4, 5),
                        new Part(5, 5),
                        new Part(8, 10));
        var row =
                new SegmentMetadata(
                        1,
                        OptionalLong.of(0),
                        SegmentState.SEALED,
                        1,
                        1,
                        "s1",
                        1,
                        List.of(1),
                        OptionalLong.of(12),
                        List.of(),
                        Optional.of(new SegmentSize(12, 900, MILLIS, MILLIS)),
                        false,
                        Loss.NONE,
                        Optional.of(new Compacted(1, 12, 0, parts)),
                        Optional.of(copy(12)));

        assertThat(salvage(12).examine(row).slices())
                .extracting(
                        slice -> slice.number(),
                        slice -> slice.copy().sliceStart(),
                        slice -> slice.copy().records(),
                        slice -> slice.copy().isMissing())
                .containsExactly(
                        tuple(1, 0L, 3L, false), tuple(3, 3L, 7L, true), tuple(8, 10L, 2L, false));
    }

    private void write(int blockEntries) {
        int count = COUNT * blockEntries;
        PackedWriter writer =
                open("a", PackOptions.DEFAULTS)
                        .packed()
                        .writerTo(block -> blocks.add(block.bytes()), COMPACTED, count, true);
        for (int offset = 0; offset < count; offset++) {
            writer.add(offset, MILLIS, entry(3, offset, MILLIS, new byte[5]));
            if ((offset + 1) % blockEntries == 0) {
                writer.writeBlock();
            }
        }
        writer.finish();
    }

    private long damagedEnd(long count) throws IOException {
        return salvage(count).damagedEnd();
    }

    private RemoteCopy copy(long count) {
        int bytes = blocks.stream().mapToInt(block -> block.length).sum();
        int tailBytes = blocks.get(COUNT + 1).length + blocks.get(COUNT + 2).length;
        return RemoteCopy.of("key", bytes, tailBytes, count, MILLIS);
    }

    private ObjectSalvage salvage(long count) {
        var object = ByteBuffer.allocate((int) copy(count).bytes());
        blocks.forEach(object::put);
        ObjectTail.Source source =
                (at, length) -> Arrays.copyOfRange(object.array(), (int) at, (int) at + length);
        return new ObjectSalvage(source, copy(count), count, new TimeSlice(new ManualScheduler()));
    }
}
