package io.walrus.wal.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.format.LittleEndian;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/** One checksum for a row of frames admits no entry that the frame's own checksum would refuse. */
final class JoinedFramesTest {
    private static final int SALT = 0x5a17;
    private static final long FIRST = 70;

    /** Every amount of padding occurs, and so do empty entries. */
    private static final int[] SIZES = {0, 1, 2, 3, 4, 5, 6, 7, 8, 0, 40, 40, 100};

    private record Seen(long offset, long millis, ByteBuffer payload) {}

    private final JoinedFrames frames = new JoinedFrames();
    private final ByteBuffer file = LittleEndian.allocate(JoinedFrames.BYTES_MAX);
    private final List<Seen> written = new ArrayList<>();
    private final List<Integer> starts = new ArrayList<>();
    private final Random random = new Random(1);
    private int end;

    @Test
    void showsEveryEntryThatIsCopiedWhole() {
        write(SIZES);
        for (int length = 0; length <= end; length++) {
            int whole = 0;
            while (whole < SIZES.length && payloadAt(whole) + SIZES[whole] <= length) {
                whole++;
            }
            assertThat(read(length, Long.MAX_VALUE)).isEqualTo(written.subList(0, whole));
        }
    }

    @Test
    void acceptsFramesThatFillItsMemory() {
        write(8, JoinedFrames.BYTES_MAX - 8 - 2 * FrameFormat.HEADER_BYTES);
        assertThat(read()).isEqualTo(written);
    }

    @Test
    void endsAtTheEndOffsetAndBeforeABatch() {
        write(SIZES);
        writeFrame(20, FrameFormat.FLAG_BATCH);
        write(20);
        assertThat(read(end, FIRST + 3)).isEqualTo(written.subList(0, 3));
        assertThat(read()).isEqualTo(written.subList(0, SIZES.length));
    }

    @Test
    void noFlippedBitOfAnyFrameIsShown() {
        write(SIZES);
        for (int bit = 0; bit < end * Byte.SIZE; bit++) {
            flip(bit);
            requireIntactPrefix(damagedBy(bit));
            flip(bit);
        }
    }

    @Test
    void noTwoFlippedBitsCancelOut() {
        write(3, 3, 8);
        for (int one = 0; one < end * Byte.SIZE; one++) {
            flip(one);
            for (int other = 0; other < one; other++) {
                flip(other);
                requireIntactPrefix(Math.min(damagedBy(one), damagedBy(other)));
                flip(other);
            }
            flip(one);
        }
    }

    /** A sum or an exclusive or of the frames' checksums would miss these. */
    @Test
    void exchangedPayloadsAndChecksumsDoNotCancelOut() {
        write(40, 40, 40);
        exchange(payloadAt(0), payloadAt(2), 40);
        assertThat(read()).isEmpty();
        exchange(starts.get(0) + FrameFormat.CRC_AT, starts.get(2) + FrameFormat.CRC_AT, 4);
        assertThat(read()).isEmpty();
        exchange(payloadAt(0), payloadAt(2), 40);
        assertThat(read()).isEmpty();
    }

    private void requireIntactPrefix(int firstDamaged) {
        List<Seen> seen = read();
        boolean isRight =
                firstDamaged == written.size()
                        ? seen.equals(written)
                        : seen.size() <= firstDamaged
                                && seen.equals(written.subList(0, seen.size()));
        if (!isRight) {
            throw new AssertionError("frame " + firstDamaged + " is damaged, but saw " + seen);
        }
    }

    /** Returns the frame that a bit belongs to, or the number of frames for a bit of padding. */
    private int damagedBy(int bit) {
        int at = bit / Byte.SIZE;
        for (int n = 0; n < written.size(); n++) {
            if (starts.get(n) <= at && at < payloadAt(n) + written.get(n).payload().limit()) {
                return n;
            }
        }
        return written.size();
    }

    private List<Seen> read() {
        return read(end, Long.MAX_VALUE);
    }

    private List<Seen> read(int length, long endOffset) {
        frames.toFill(length).put(0, file, 0, length);
        List<Seen> seen = new ArrayList<>();
        if (frames.verify(FIRST, endOffset, SALT)) {
            frames.visit(
                    (offset, millis, payload) -> {
                        ByteBuffer copy = ByteBuffer.allocate(payload.remaining()).put(payload);
                        return seen.add(new Seen(offset, millis, copy.flip()));
                    });
        }
        return seen;
    }

    private void write(int... sizes) {
        for (int size : sizes) {
            writeFrame(size, 0);
        }
    }

    private void writeFrame(int size, int flags) {
        var payload = new byte[size];
        random.nextBytes(payload);
        var entry = new Seen(FIRST + written.size(), random.nextLong(), ByteBuffer.wrap(payload));
        int frameBytes = FrameFormat.HEADER_BYTES + size;
        file.put(end + FrameFormat.HEADER_BYTES, payload);
        FrameFormat.seal(
                file,
                file.duplicate(),
                new CRC32C(),
                end,
                frameBytes,
                9,
                64,
                entry.offset(),
                entry.millis(),
                1,
                flags,
                SALT);
        written.add(entry);
        starts.add(end);
        end += FrameFormat.padded(frameBytes);
    }

    private int payloadAt(int frame) {
        return starts.get(frame) + FrameFormat.HEADER_BYTES;
    }

    private void flip(int bit) {
        int at = bit / Byte.SIZE;
        file.put(at, (byte) (file.get(at) ^ (1 << (bit % Byte.SIZE))));
    }

    private void exchange(int one, int other, int length) {
        var kept = new byte[length];
        file.get(one, kept).put(one, file, other, length).put(other, kept);
    }
}
