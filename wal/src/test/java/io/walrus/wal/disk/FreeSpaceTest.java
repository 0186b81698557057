package io.walrus.wal.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A node hands over its topics when the disk reports no free space, so that must be true. */
final class FreeSpaceTest {

    private final Disk disk = new RealDisk();

    @Test
    void directoryOfAnotherFileSystemProviderHasFreeSpace() throws IOException {
        try (FileSystem memory = WindowsDisks.jimfs()) {
            assertThat(disk.availableBytes(memory.getPath("").toAbsolutePath())).isPositive();
        }
    }

    @Test
    void reportsTheSpaceOfTheFileSystem(@TempDir Path dir) throws IOException {
        assertThat(disk.availableBytes(dir)).isBetween(1L, Files.getFileStore(dir).getTotalSpace());
    }

    /** Like {@code /proc}, some FUSE and network file systems report a size of zero. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void fileSystemWithoutASizeIsNotFull() throws IOException {
        assertThat(disk.availableBytes(Path.of("/proc"))).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void failsForAMissingDirectory(@TempDir Path dir) {
        assertThatIOException().isThrownBy(() -> disk.availableBytes(dir.resolve("missing")));
    }
}
