package io.walrus.metadata.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The lock that keeps a second member out of a directory. */
class MemberLockTest {

    @Test
    @EnabledOnOs(OS.LINUX)
    void refusedSecondOpeningKeepsOtherProcessesOut(@TempDir Path dir) throws IOException {
        try (MemberDirectory member = MemberDirectory.open(dir)) {
            assertThatThrownBy(() -> MemberDirectory.open(dir.resolve(".")))
                    .hasMessageContaining("in this process");

            assertThat(Files.readString(Path.of("/proc/locks")))
                    .containsPattern(
                            " "
                                    + ProcessHandle.current().pid()
                                    + " \\S+:"
                                    + Files.getAttribute(member.path().resolve("lock"), "unix:ino")
                                    + " ");
        }
    }
}
