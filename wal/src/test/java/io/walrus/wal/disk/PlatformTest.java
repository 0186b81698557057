package io.walrus.wal.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The real disk, as it behaves on each operating system. */
class PlatformTest {

    @TempDir private Path dir;

    @ParameterizedTest
    @CsvSource({"Linux,LINUX", "Windows 11,WINDOWS", "Mac OS X,MACOS", "FreeBSD,MACOS"})
    void recognizesTheSystem(String osName, Platform platform) {
        assertThat(Platform.named(osName)).isEqualTo(platform);
    }

    @Test
    void transferOnWindowsFinishesDespiteAnInterrupt() throws IOException {
        try (FileSystem windows = WindowsDisks.jimfs();
                DiskFile file = WindowsDisks.asOnWindows().create(windows.getPath("C:\\a.log"))) {
            Thread.currentThread().interrupt();
            try {
                file.write(0, ByteBuffer.allocate(1 << 20));
                assertThat(file.read(0, ByteBuffer.allocate(2 << 20))).isEqualTo(1 << 20);
            } finally {
                assertThat(Thread.interrupted()).isTrue();
            }
        }
    }

    /** A closed channel shows whether a sync goes through it. */
    @ParameterizedTest
    @EnumSource(names = {"MACOS", "WINDOWS"})
    void syncOfAMappingAlsoSyncsItsFile(Platform platform) throws IOException {
        Path path = Files.write(dir.resolve("a.log"), new byte[4096]);
        DiskFile file = new RealDisk(platform).open(path);
        try (MappedRegion region = file.map(4096)) {
            file.force(region, 0, 8);
            file.close();

            assertThatThrownBy(() -> file.force(region, 0, 8))
                    .isInstanceOf(ClosedChannelException.class);
        }
    }

    @Test
    void lockLeavesTheHoldersLineUnlocked() throws IOException {
        Path path = dir.resolve("LOCK");
        Closeable lock = new RealDisk().lock(path, "pid 7");
        try (lock;
                FileChannel other = FileChannel.open(path, StandardOpenOption.WRITE)) {
            try (FileLock line = other.tryLock(0, 1 << 20, false)) {
                assertThat(line).isNotNull();
            }
            assertThatThrownBy(other::tryLock)
                    .as("the lock of an earlier release")
                    .isInstanceOf(OverlappingFileLockException.class);
        }
    }

    @Test
    void filesOfFinderAreHiddenAndDeletedWithTheirDirectory() throws IOException {
        Disk disk = new RealDisk(Platform.MACOS);
        Path stream = Files.createDirectory(dir.resolve("stream"));
        Files.createFile(stream.resolve(".DS_Store"));
        Path entries = Files.createFile(stream.resolve("a.log"));

        assertThat(disk.list(stream)).containsExactly("a.log");
        assertThat(new RealDisk(Platform.LINUX).list(stream)).hasSize(2);
        assertThatThrownBy(() -> disk.delete(stream))
                .isInstanceOf(DirectoryNotEmptyException.class);

        disk.delete(entries);
        disk.delete(stream);
        assertThat(stream).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"There is not enough space on the disk", "Disc quota exceeded"})
    void recognizesAFullDiskOnOtherSystems(String message) {
        assertThat(FullDisk.isToldBy(new IOException(message))).isTrue();
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void refusedSecondOpeningKeepsOtherProcessesOut() throws IOException {
        Path path = dir.resolve("LOCK");
        Closeable lock = new RealDisk().lock(path, "first");
        try (lock) {
            assertThatThrownBy(() -> new RealDisk().lock(dir.resolve("./LOCK"), "second"))
                    .hasMessage("first");

            assertThat(Files.readString(Path.of("/proc/locks")))
                    .containsPattern(
                            " "
                                    + ProcessHandle.current().pid()
                                    + " \\S+:"
                                    + Files.getAttribute(path, "unix:ino")
                                    + " ");
        }
    }
}
