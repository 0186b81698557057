package io.walrus.wal.uring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.wal.Backend;
import io.walrus.wal.Backends;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.MappedRegion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Files through the kernel's own io_uring. */
@Timeout(60)
final class UringDiskTest {

    private static final int MANY_BYTES = 1_000_003;

    @TempDir private Path dir;
    private Disk disk;

    @BeforeEach
    void open() {
        Assumptions.assumeTrue(
                Backends.here().anyMatch(Backend.IO_URING::equals), "SKIPPED: no io_uring here");
        disk = new UringDisk();
    }

    @AfterEach
    void close() {
        if (disk != null) {
            disk.close();
        }
    }

    private static byte[] random(int length) {
        var bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return bytes;
    }

    private static byte[] read(DiskFile file, long position, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        int count = file.read(position, bytes);
        assertThat(bytes.position()).isEqualTo(count);
        return Arrays.copyOf(bytes.array(), count);
    }

    @Test
    void whatIsWrittenIsReadAgainWhereverItsMemoryIs() throws IOException {
        byte[] bytes = random(MANY_BYTES);
        Path path = dir.resolve("file");
        try (DiskFile file = disk.create(path)) {
            file.write(7, ByteBuffer.wrap(bytes));
            file.write(7 + MANY_BYTES, ByteBuffer.allocateDirect(MANY_BYTES).put(bytes).flip());
            file.force();
            assertThat(file.size()).isEqualTo(7 + 2 * MANY_BYTES);
            assertThat(read(file, 7, MANY_BYTES)).isEqualTo(bytes);
            ByteBuffer direct = ByteBuffer.allocateDirect(2 * MANY_BYTES);
            assertThat(file.read(7 + MANY_BYTES, direct)).isEqualTo(MANY_BYTES);
            assertThat(direct.flip()).isEqualTo(ByteBuffer.wrap(bytes));
            assertThat(read(file, 7 + 2 * MANY_BYTES, 10)).isEmpty();
        }
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                .isEqualTo("rw-------");
    }

    @Test
    void writeAndForceWritesAllOfIt() throws IOException {
        try (DiskFile file = disk.create(dir.resolve("file"))) {
            ByteBuffer bytes = ByteBuffer.allocateDirect(5_000).put(random(5_000)).flip();
            file.writeAndForce(3, bytes);
            assertThat(bytes.hasRemaining()).isFalse();
            file.writeAndForce(5_003, ByteBuffer.wrap(random(10)));
            assertThat(read(file, 3, 5_000)).isEqualTo(random(5_000));
            assertThat(read(file, 5_003, 11)).isEqualTo(random(10));
        }
    }

    @Test
    void namesMayHaveAnyCharacter() throws IOException {
        for (String name : List.of("ä ö %41 #?", "日本", "a+b;c")) {
            disk.create(dir.resolve(name)).close();
            assertThat(dir.resolve(name)).exists();
            disk.open(dir.resolve(name)).close();
        }
        assertThat(disk.list(dir)).hasSize(3);
    }

    @Test
    void refusalsAreThoseOfTheJdk() throws IOException {
        Path path = dir.resolve("file");
        assertThatThrownBy(() -> disk.open(path)).isInstanceOf(NoSuchFileException.class);
        assertThatThrownBy(() -> disk.create(dir.resolve("no/file")))
                .isInstanceOf(NoSuchFileException.class);
        disk.create(path).close();
        assertThatThrownBy(() -> disk.create(path)).isInstanceOf(FileAlreadyExistsException.class);
        try (DiskFile file = disk.openReadOnly(path)) {
            assertThatThrownBy(() -> file.write(0, ByteBuffer.allocate(1)))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining(path.toString());
        }
    }

    @Test
    void renamedFileIsCutAndMappedAllTheSame() throws IOException {
        try (DiskFile file = disk.create(dir.resolve("before"))) {
            file.write(0, ByteBuffer.wrap(random(9_000)));
            disk.rename(dir.resolve("before"), dir.resolve("after"));
            disk.create(dir.resolve("before")).close();
            try (MappedRegion region = file.map(9_000)) {
                region.bytes().put(1, (byte) 99);
                file.force(region, 0, 9_000);
            }
            assertThat(read(file, 1, 1)).containsExactly(99);
            file.truncate(5_000);
            assertThat(Files.size(dir.resolve("after"))).isEqualTo(5_000);
            file.truncate(6_000);
            assertThat(file.size()).isEqualTo(6_000);
            assertThat(Files.size(dir.resolve("before"))).isZero();
        }
    }

    @Test
    void interruptEndsNothing() throws IOException {
        try (DiskFile file = disk.create(dir.resolve("file"))) {
            Thread.currentThread().interrupt();
            file.write(0, ByteBuffer.wrap(random(100)));
            assertThat(Thread.interrupted()).isTrue();
            assertThat(read(file, 0, 100)).isEqualTo(random(100));
        }
    }

    /** A descriptor that was closed is soon another file's, which must not be read or written. */
    @Test
    void fileThatIsClosedWhileOthersUseItNeverBecomesAnother() throws Exception {
        for (int round = 0; round < 50; round++) {
            Path path = dir.resolve("used-" + round);
            DiskFile file = disk.create(path);
            var started = new CountDownLatch(4);
            List<CompletableFuture<Void>> writers = new ArrayList<>();
            for (int n = 0; n < 4; n++) {
                writers.add(CompletableFuture.runAsync(() -> writeUntilClosed(file, started)));
            }
            started.await();
            file.close();
            try (DiskFile next = disk.create(dir.resolve("next-" + round))) {
                CompletableFuture.allOf(writers.toArray(CompletableFuture[]::new)).join();
                assertThat(next.size()).isZero();
            }
        }
    }

    private static void writeUntilClosed(DiskFile file, CountDownLatch started) {
        try {
            while (true) {
                file.write(0, ByteBuffer.wrap(random(10)));
                started.countDown();
            }
        } catch (IOException closed) {
            started.countDown();
        }
    }

    @Test
    void closedDiskRefuses() {
        disk.close();
        assertThatThrownBy(() -> disk.create(dir.resolve("file")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("closed");
    }
}
