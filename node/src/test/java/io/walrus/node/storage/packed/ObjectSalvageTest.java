package io.walrus.node.storage.packed;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.RemoteCopy;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.TimeSlice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The object has a header, three blocks with one entry each, a summary and an index. */
final class ObjectSalvageTest extends PackedFixture {
    private static final int COUNT = 3;

    private final List<byte[]> blocks = new ArrayList<>();

    @Test
    void anyChangedByteCostsAtMostItsBlock() throws IOException {
        write();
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
        write();

        assertThat(damagedEnd(COUNT + 1)).isEqualTo(ObjectSalvage.UNREADABLE);
    }

    private void write() {
        PackedWriter writer =
                open("a", PackOptions.DEFAULTS)
                        .packed()
                        .writerTo(block -> blocks.add(block.bytes()), COMPACTED, COUNT, true);
        for (int offset = 0; offset < COUNT; offset++) {
            writer.add(offset, MILLIS, entry(3, offset, MILLIS, new byte[5]));
            writer.writeBlock();
        }
        writer.finish();
    }

    private long damagedEnd(long count) throws IOException {
        var object = ByteBuffer.allocate(blocks.stream().mapToInt(block -> block.length).sum());
        blocks.forEach(object::put);
        int tailBytes = blocks.get(COUNT + 1).length + blocks.get(COUNT + 2).length;
        RemoteCopy copy = RemoteCopy.of("key", object.capacity(), tailBytes, count, MILLIS);
        ObjectTail.Source source =
                (at, length) -> Arrays.copyOfRange(object.array(), (int) at, (int) at + length);
        return new ObjectSalvage(source, copy, count, new TimeSlice(new ManualScheduler()))
                .damagedEnd();
    }
}
