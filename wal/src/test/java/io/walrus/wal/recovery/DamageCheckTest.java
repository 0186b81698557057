package io.walrus.wal.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.file.ChannelFileIo;
import io.walrus.wal.file.FileView;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.recovery.DamageCheck.Background;
import io.walrus.wal.sim.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Every flipped bit of a frame is damage, and no combination of unwritten sectors is. */
class DamageCheckTest {

    private static final int SECTOR = Disk.SECTOR_BYTES;
    private static final int FILE_BYTES = 5 * SECTOR;
    private static final int FRAME_BYTES = 1_101;
    private static final long OFFSET = 7;
    private static final FileHeader FILE = new FileHeader(3, 1, 0x5a17_c0de, 0, 0, FILE_BYTES);
    private static final Path PATH = Path.of("/file").toAbsolutePath();

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final Random random = new Random(1);

    @ParameterizedTest
    @EnumSource(Background.class)
    void everyFlippedBitOfAFrameOfZerosIsDamage(Background background) throws IOException {
        // The second position puts the header into two sectors.
        for (int position : new int[] {64, SECTOR - 16}) {
            byte[] file = withFrame(before(background), position, new byte[FILE_BYTES]);
            for (int bit = 0; bit < FRAME_BYTES * Byte.SIZE; bit++) {
                byte[] flipped = changed(file, position + bit / Byte.SIZE, 1 << (bit % Byte.SIZE));
                assertThat(isDamaged(flipped, position, background)).as("bit %s", bit).isTrue();
            }
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"ZEROS", "OLD_SECTORS"})
    void noUnwrittenSectorsAreDamage(Background background) throws IOException {
        byte[] sparse = new byte[FILE_BYTES];
        sparse[700] = 1;
        for (byte[] payload : new byte[][] {randomBytes(), new byte[FILE_BYTES], sparse}) {
            for (int position = 0; position < SECTOR; position += FrameFormat.ALIGNMENT) {
                byte[] before = before(background);
                byte[] after = withFrame(before, position, payload);
                for (int written = 0; written < 1 << 4; written++) {
                    assertThat(isDamaged(mixed(before, after, written), position, background))
                            .as("at %s with sectors %s", position, written)
                            .isFalse();
                }
            }
        }
    }

    @Test
    void anyChangeIsDamageIfEverySectorWasWritten() throws IOException {
        byte[] text = new byte[FILE_BYTES];
        Arrays.fill(text, (byte) 'x');
        byte[] file = withFrame(new byte[FILE_BYTES], 64, text);

        for (int at = 64 + FrameFormat.CRC_AT; at < 64 + FRAME_BYTES - 1; at++) {
            byte[] twoBytes = changed(changed(file, at, 0xff), at + 1, 0x55);
            assertThat(isDamaged(twoBytes, 64, Background.ZEROS)).as("byte %s", at).isTrue();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"ZEROS", "OLD_MEMORY"})
    void frameWhoseWriterWasKilledBeforeTheChecksumIsTorn(Background background)
            throws IOException {
        byte[] before = before(background);
        byte[] file = withFrame(before, 64, randomBytes());
        int crcAt = 64 + FrameFormat.CRC_AT;
        System.arraycopy(before, crcAt, file, crcAt, Integer.BYTES);

        assertThat(isDamaged(file, 64, background)).isFalse();
    }

    private byte[] before(Background background) {
        return background == Background.ZEROS ? new byte[FILE_BYTES] : randomBytes();
    }

    private byte[] randomBytes() {
        var bytes = new byte[FILE_BYTES];
        random.nextBytes(bytes);
        return bytes;
    }

    private static byte[] withFrame(byte[] before, int at, byte[] payload) {
        byte[] after = before.clone();
        ByteBuffer file = ByteBuffer.wrap(after).order(ByteOrder.LITTLE_ENDIAN);
        file.put(at + FrameFormat.HEADER_BYTES, payload, 0, FRAME_BYTES - FrameFormat.HEADER_BYTES);
        int stream = (int) FILE.streamId();
        FrameFormat.seal(
                file,
                file.duplicate(),
                new CRC32C(),
                at,
                FRAME_BYTES,
                stream,
                64,
                OFFSET,
                1_000,
                1,
                0,
                FILE.salt());
        return after;
    }

    private static byte[] changed(byte[] file, int at, int bits) {
        byte[] copy = file.clone();
        copy[at] = (byte) (copy[at] ^ bits);
        return copy;
    }

    private static byte[] mixed(byte[] before, byte[] after, int writtenSectors) {
        byte[] file = before.clone();
        for (int sector = 0; sector < FILE_BYTES / SECTOR; sector++) {
            if ((writtenSectors & (1 << sector)) != 0) {
                System.arraycopy(after, sector * SECTOR, file, sector * SECTOR, SECTOR);
            }
        }
        return file;
    }

    private boolean isDamaged(byte[] bytes, int position, Background background)
            throws IOException {
        disk.put(PATH, bytes);
        try (DiskFile file = disk.openReadOnly(PATH)) {
            FileView window = ChannelFileIo.wideWindow(file);
            return new DamageCheck(window, FILE_BYTES, FILE_BYTES, background)
                    .isDamaged(position, FrameFormat.expected(FILE, OFFSET));
        }
    }
}
