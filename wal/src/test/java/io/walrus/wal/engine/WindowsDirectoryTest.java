package io.walrus.wal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.wal.WalException;
import io.walrus.wal.WalException.Kind;
import io.walrus.wal.WalOptions;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.WindowsDisks;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Takes a log's directory on a file system with the names and attributes of Windows. */
class WindowsDirectoryTest {

    private final FileSystem windows = WindowsDisks.jimfs();
    private final Disk disk = WindowsDisks.asOnWindows();
    private final Path dir = windows.getPath("C:\\data\\log");

    @AfterEach
    void closeFileSystem() throws IOException {
        windows.close();
    }

    private void take(String namespace) throws IOException {
        DirectoryLock.take(disk, WalOptions.in(dir).namespace(namespace)).close();
    }

    private void assertRefused(String namespace, Kind kind, String message) {
        assertThatThrownBy(() -> take(namespace))
                .hasMessageContaining(message)
                .isInstanceOfSatisfying(
                        WalException.class, refused -> assertThat(refused.kind()).isEqualTo(kind));
    }

    @Test
    void createsAndReopensADirectory() throws IOException {
        take("");
        Files.createFile(dir.resolve("desktop.ini"));
        take("");

        assertThat(disk.list(dir)).containsExactly("LOCK", "format.walrus");
    }

    @ParameterizedTest
    @ValueSource(strings = {"con", "NUL", "Aux.orders", "com1", "orders."})
    void refusesANamespaceThatWindowsReserves(String namespace) {
        assertRefused(namespace, Kind.ILLEGAL_NAME, "not a valid directory name on this system");
        assertThat(disk.exists(dir)).isFalse();
    }

    @Test
    void refusesANamespaceThatWouldOpenAnotherOne() throws IOException {
        take("console");
        take("console");

        assertRefused("Console", Kind.ILLEGAL_NAME, "differs from console only in case");
    }

    @Test
    void refusesANamespaceThatWouldBeTheJournalOfItsParent() {
        assertRefused("Journal", Kind.ILLEGAL_NAME, "differs from journal only in case");
    }

    @Test
    void existingNamespaceOpensButIsNeverTakenForAJournal() throws IOException {
        Files.createDirectories(dir.resolve("Journal"));
        take("Journal");

        assertRefused("", Kind.FOREIGN, "contains Journal");
    }
}
