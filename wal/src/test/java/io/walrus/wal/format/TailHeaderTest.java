package io.walrus.wal.format;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/** A tail file's frames count from its head on, as long as each one follows the one before. */
final class TailHeaderTest {

    private static final FileHeader FILE = new FileHeader(7, 3, 0x5a17, 100, 1_700_000, 1 << 20);
    private static final int PLACE = 4_096;
    private static final int FRAME_BYTES = FrameFormat.HEADER_BYTES + 13;
    private static final int PADDED_BYTES = FrameFormat.padded(FRAME_BYTES);

    private final ByteBuffer bytes = LittleEndian.allocate(4_096);
    private final CRC32C crc = new CRC32C();

    private static ByteBuffer fileStartingWith(FileHeader header) {
        ByteBuffer file = LittleEndian.allocate(FileHeader.BYTES);
        header.write(file, 0);
        return file;
    }

    private void begin(long firstOffset) {
        TailHeader.write(bytes, bytes.duplicate(), crc, PLACE, firstOffset);
    }

    private void frame(int index, long offset, int salt) {
        FrameFormat.seal(
                bytes,
                bytes.duplicate(),
                crc,
                TailHeader.BYTES + index * PADDED_BYTES,
                FRAME_BYTES,
                (int) FILE.streamId(),
                0,
                offset,
                1_700_000,
                1,
                0,
                salt);
    }

    private int frames() {
        return (TailHeader.read(bytes).end(bytes).position() - TailHeader.BYTES) / PADDED_BYTES;
    }

    @Test
    void framesThatFollowOneAnotherCount() {
        assertThat(TailHeader.writeFile(bytes, fileStartingWith(FILE))).isTrue();
        begin(200);
        assertThat(TailHeader.read(bytes)).isEqualTo(new TailHeader(FILE, PLACE, 200));
        assertThat(frames()).isZero();
        frame(0, 200, FILE.salt());
        frame(1, 201, FILE.salt());
        assertThat(frames()).isEqualTo(2);
    }

    @Test
    void whatAnEarlierUseLeftDoesNotCount() {
        TailHeader.writeFile(bytes, fileStartingWith(FILE));
        begin(200);
        frame(0, 200, FILE.salt());
        frame(1, 201, FILE.salt());
        frame(2, 202, FILE.salt());
        begin(203);
        assertThat(frames()).isZero();
        frame(0, 203, FILE.salt());
        assertThat(frames()).isEqualTo(1);
    }

    @Test
    void framesOfAnotherFileDoNotCount() {
        TailHeader.writeFile(bytes, fileStartingWith(FILE));
        begin(200);
        frame(0, 200, FILE.salt() + 1);
        assertThat(frames()).isZero();
    }

    @Test
    void aHeadThatIsNotWholeIsNone() {
        assertThat(TailHeader.read(LittleEndian.allocate(10))).isNull();
        assertThat(TailHeader.read(bytes)).isNull();
        assertThat(TailHeader.writeFile(bytes, LittleEndian.allocate(FileHeader.BYTES))).isFalse();
        TailHeader.writeFile(bytes, fileStartingWith(FILE));
        assertThat(TailHeader.read(bytes)).isNull();
        begin(200);
        for (int at = 0; at < 92; at++) {
            bytes.put(at, (byte) (bytes.get(at) ^ 4));
            assertThat(TailHeader.read(bytes)).as("byte %d", at).isNull();
            bytes.put(at, (byte) (bytes.get(at) ^ 4));
        }
        TailHeader.clear(bytes);
        assertThat(TailHeader.read(bytes)).isNull();
    }
}
