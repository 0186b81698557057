package io.walrus.metadata.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A member's directory under the rules of Windows. The log and the snapshots are left out, because
 * they use {@code java.io}, which cannot reach Jimfs.
 */
class WindowsStorageTest {

    @Test
    void filesAndTheWholeDirectoryAreReplaced() throws IOException {
        try (FileSystem windows = Jimfs.newFileSystem(Configuration.windows());
                MemberDirectory member =
                        MemberDirectory.open(windows.getPath("C:\\data\\metadata"))) {
            DurableFile.replace(member.vote(), new byte[] {1});
            DurableFile.replace(member.vote(), new byte[] {2});

            Path setAside =
                    member.replaceLater(
                            fresh -> Files.write(fresh.resolve("vote"), new byte[] {3}));
            member.completeReplacement();

            assertThat(Files.readAllBytes(member.vote())).containsExactly(3);
            assertThat(Files.readAllBytes(setAside.resolve("vote"))).containsExactly(2);
            member.clear();
            Files.createFile(member.path().resolve("desktop.ini"));
            assertThat(member.isEmpty()).isTrue();
        }
    }

    @Test
    void lockLeavesTheOwnersNameUnlocked(@TempDir Path dir) throws IOException {
        try (MemberDirectory member = MemberDirectory.open(dir);
                FileChannel other =
                        FileChannel.open(member.path().resolve("lock"), StandardOpenOption.WRITE)) {
            try (FileLock name = other.tryLock(0, 1 << 20, false)) {
                assertThat(name).isNotNull();
            }
            assertThatThrownBy(other::tryLock)
                    .as("the lock of an earlier release")
                    .isInstanceOf(OverlappingFileLockException.class);
        }
    }

    @Test
    void recognizesAFullDisk() {
        assertThat(FullDisk.isToldBy(new IOException("There is not enough space on the disk")))
                .isTrue();
    }
}
