package io.walrus.wal;

import static io.walrus.wal.LogOnDisk.TOPIC;
import static io.walrus.wal.LogOnDisk.bytes;
import static io.walrus.wal.LogOnDisk.refused;
import static io.walrus.wal.LogOnDisk.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.format.FrameFormat;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A long scan verifies many frames together, which its visitor must not notice. */
final class LongScanTest {
    private static final int COUNT = 6_000;

    private final LogOnDisk log = new LogOnDisk(FsyncPolicy.none(), Backend.MAPPED, 1 << 20);
    private long next;

    @AfterEach
    void close() {
        log.wal.close();
    }

    @Test
    void endsExactlyBeforeADamagedEntryAndItsNeighboursStayReadable() {
        log.appendTexts(0, COUNT);
        log.closeAndOpen();
        Map<Path, byte[]> files = log.disk.files();
        Path file = log.lastFile();
        byte[] stored = files.getOrDefault(file, new byte[0]);
        for (int damaged = COUNT - 600; damaged < COUNT - 400; damaged++) {
            // The flipped bit moves through the header and into the payload.
            int frameAt = LogOnDisk.find(stored, text(damaged)) - FrameFormat.HEADER_BYTES;
            long bit = 8L * (frameAt + damaged % 56) + damaged % 7;
            log.disk.flipBit(file, bit);

            long offset = damaged;
            assertThat(visitFrom(0)).isEqualTo(offset);
            assertThat(refused(() -> visitFrom(offset)).kind())
                    .isEqualTo(WalException.Kind.DAMAGED);
            assertThat(visitFrom(offset + 1)).isEqualTo(COUNT);
            log.disk.flipBit(file, bit);
        }
    }

    @Test
    void continuesThroughBatchesAndIntoTheWriteBuffer() {
        for (int n = 0; n < COUNT; n += 1_500) {
            log.wal.appendBatch(TOPIC, List.of(payload(n), payload(n + 1)));
            log.appendTexts(n + 2, n + 1_500);
            assertThat(visitFrom(0)).isEqualTo(n + 1_500);
        }
    }

    @Test
    void cursorResumesAfterTheLastEntryThatWasVisited() {
        log.appendTexts(0, COUNT);
        log.closeAndOpen();
        for (int count = 1; next < COUNT; count = 1 + (count * 7) % 900) {
            long end = Math.min(COUNT, next + count);
            if (count % 2 == 0) {
                log.wal.visitNext(TOPIC, count, this::see);
            } else {
                log.wal.visitNext(
                        TOPIC, 2_000, (at, time, payload) -> see(at, time, payload) && next < end);
            }
            assertThat(next).isEqualTo(end);
            assertThat(log.wal.cursor(TOPIC, "")).hasValue(end);
        }
    }

    private long visitFrom(long offset) {
        next = offset;
        long end = log.wal.visit(TOPIC, offset, this::see);
        assertThat(end).isEqualTo(next);
        return end;
    }

    private boolean see(long offset, long timestampMillis, ByteBuffer payload) {
        String seen = StandardCharsets.UTF_8.decode(payload).toString();
        if (offset != next
                || timestampMillis != log.clock.millis()
                || !payload.isReadOnly()
                || !seen.equals("entry-" + offset + "-" + "x".repeat((int) offset % 97))) {
            throw new AssertionError("expected entry " + next + ", got " + offset + ": " + seen);
        }
        next++;
        return true;
    }

    private static ByteBuffer payload(int n) {
        return ByteBuffer.wrap(bytes(text(n)));
    }
}
