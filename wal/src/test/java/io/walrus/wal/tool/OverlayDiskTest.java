package io.walrus.wal.tool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.SimulatedDisk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class OverlayDiskTest {

    private static final Path DIR = Path.of("/dir").toAbsolutePath();
    private static final Path FILE = DIR.resolve("file");

    private final SimulatedDisk below = new SimulatedDisk(1);
    private final ByteArrayOutputStream told = new ByteArrayOutputStream();
    private final OverlayDisk overlay =
            new OverlayDisk(
                    below, new Findings(DIR, new PrintStream(told, true, StandardCharsets.UTF_8)));

    @BeforeEach
    void aFile() throws IOException {
        below.createDirectories(DIR);
        below.put(FILE, "what was there".getBytes(StandardCharsets.UTF_8));
    }

    private static void write(Disk disk, Path path, long position, String text) throws IOException {
        try (DiskFile file = disk.open(path)) {
            file.write(position, ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
        }
    }

    private static String text(Disk disk, Path path) throws IOException {
        try (DiskFile file = disk.openReadOnly(path)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
            assertThat(file.read(0, bytes)).isEqualTo(bytes.capacity());
            return new String(bytes.array(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void changesAreSeenHereAndNotBelow() throws IOException {
        write(overlay, FILE, 5, "is");
        write(overlay, FILE, 14, ", and more");
        assertThat(text(overlay, FILE)).isEqualTo("what iss there, and more");
        assertThat(text(below, FILE)).isEqualTo("what was there");
    }

    @Test
    void whatWasNotChangedHereIsReadAsItIsNow() throws IOException {
        write(overlay, FILE, 0, "WHAT");
        write(below, FILE, 0, "That is here! ");
        assertThat(text(overlay, FILE)).isEqualTo("WHAT is here! ");
    }

    @Test
    void filesAreMadeRenamedAndRemovedWithoutChangingTheDisk() throws IOException {
        Path made = DIR.resolve("sub/made");
        overlay.createDirectories(made.getParent());
        overlay.create(made).close();
        write(overlay, made, 0, "new");
        overlay.rename(FILE, DIR.resolve("renamed"));
        assertThat(overlay.list(DIR)).containsExactly("renamed", "sub");
        assertThat(text(overlay, DIR.resolve("renamed"))).isEqualTo("what was there");
        overlay.delete(made);
        assertThat(overlay.list(made.getParent())).isEmpty();
        assertThatThrownBy(() -> overlay.openReadOnly(FILE))
                .isInstanceOf(NoSuchFileException.class);
        assertThatThrownBy(() -> overlay.create(DIR.resolve("renamed")))
                .isInstanceOf(FileAlreadyExistsException.class);
        assertThat(below.list(DIR)).containsExactly("file");
    }

    @Test
    void anyWritesAddUpToWhatAnArrayWouldHold() throws IOException {
        var random = new Random(7);
        var expected = new byte[5_000];
        below.put(FILE, new byte[2_000]);
        try (DiskFile file = overlay.open(FILE)) {
            file.truncate(expected.length);
            ByteBuffer mapped = null;
            for (int n = 0; n < 2_000; n++) {
                int at = random.nextInt(expected.length);
                int length = random.nextInt(Math.min(300, expected.length - at));
                byte value = (byte) random.nextInt(3);
                Arrays.fill(expected, at, at + length, value);
                file.write(at, ByteBuffer.wrap(expected, at, length));
                if (n == 1_000) {
                    mapped = file.map(expected.length).bytes();
                }
                var read = new byte[expected.length - at];
                assertThat(file.read(at, ByteBuffer.wrap(read))).isEqualTo(read.length);
                assertThat(read).isEqualTo(Arrays.copyOfRange(expected, at, expected.length));
            }
            assertThat(mapped).isEqualTo(ByteBuffer.wrap(expected));
        }
        assertThat(text(below, FILE)).isEqualTo("\0".repeat(2_000));
    }

    @Test
    void aBadSectorIsToldOnceAndHidesNoOther() throws IOException {
        below.put(FILE, "x".repeat(10_000).getBytes(StandardCharsets.UTF_8));
        below.failOnce(DiskCall.READ, FILE::equals, 0);
        below.failOnce(DiskCall.READ, FILE::equals, 1);
        try (DiskFile file = overlay.openReadOnly(FILE)) {
            var read = new byte[10_000];
            file.read(0, ByteBuffer.wrap(read));
            assertThat(new byte[] {read[4_095], read[4_096], read[8_191], read[8_192]})
                    .containsExactly('x', -1, -1, 'x');
        }
        assertThat(told.toString(StandardCharsets.UTF_8))
                .startsWith("DAMAGED file at byte 0: cannot read the file")
                .hasLineCount(1);
    }
}
