package io.walrus.wal.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.wal.WalObserver;
import io.walrus.wal.disk.RealDisk;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Uses a sparse file, whose holes are not in the page cache, just like evicted pages. */
@EnabledOnOs(OS.LINUX)
final class ColdPagesTest {
    private static final int FILE_BYTES = 16 << 20;
    private static final int WRITTEN_AT = 8 << 20;
    private static final int WRITTEN_BYTES = 64 << 10;

    private Path path;
    private MappedFileIo file;

    @BeforeEach
    void open(@TempDir Path dir) throws IOException {
        path = dir.toRealPath().resolve("sparse");
        try (var sparse = new RandomAccessFile(path.toFile(), "rw")) {
            sparse.setLength(FILE_BYTES);
            sparse.seek(WRITTEN_AT);
            sparse.write(7);
            sparse.write(new byte[WRITTEN_BYTES - 1]);
        }
        var disk = new RealDisk();
        var handles = new FileHandleCache(16, WalObserver.NONE);
        file = new MappedFileIo(disk, new FileHandle(disk, path, null, handles));
    }

    @AfterEach
    void close() throws IOException {
        file.close();
    }

    @Test
    void coldPageIsReadWithoutAPageFault() throws IOException {
        assertThat(byteAt(WRITTEN_AT / 2)).isZero();
        assertThat(touchedKiB()).isZero();

        assertThat(byteAt(WRITTEN_AT)).isEqualTo(7);
        assertThat(touchedKiB()).as("a page in memory is read through the mapping").isPositive();
    }

    @Test
    void threadThatMustNotBlockReadsOnlyWhatIsInMemory() {
        assertThat(MemoryOnlyReads.run(() -> byteAt(WRITTEN_AT))).isEqualTo(7);

        assertThatThrownBy(() -> MemoryOnlyReads.run(() -> byteAt(WRITTEN_AT / 2)))
                .isInstanceOfSatisfying(
                        RuntimeException.class,
                        failure -> assertThat(MemoryOnlyReads.refused(failure)).isTrue());
        assertThat(byteAt(WRITTEN_AT / 2)).isZero();
    }

    @Test
    void headerIsLoadedBeforeItIsChangedThroughTheMapping() throws IOException {
        file.reserve(0, 8);

        assertThat(file.mapForReading().isInMemory(0, 8)).isTrue();
    }

    private long byteAt(int position) {
        try {
            FileView view = file.window(() -> FILE_BYTES);
            view.require(position, 1);
            return view.bytes.get(position - view.base);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /** Returns how much of the file this process has accessed through its mapping. */
    private long touchedKiB() throws IOException {
        return Files.readAllLines(Path.of("/proc/self/smaps")).stream()
                .dropWhile(line -> !line.endsWith(path.toString()))
                .filter(line -> line.startsWith("Rss:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .findFirst()
                .orElseThrow();
    }
}
