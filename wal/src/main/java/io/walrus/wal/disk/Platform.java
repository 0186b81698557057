package io.walrus.wal.disk;

import java.util.Set;
import java.util.regex.Pattern;

/**
 * The differences between operating systems that matter to a log. {@link RealDisk} applies them, so
 * the engine does not need to know where it runs.
 *
 * <p>{@code IO_URING} and direct I/O for the journal are available only on Linux. On other systems,
 * the log also syncs a file after it has synced the file's mapping.
 *
 * <p>On Windows, {@code MAPPED} reads and writes entries through channels, because a mapped file
 * cannot be truncated or deleted. A large append therefore needs as much heap as with {@code
 * FILE_CHANNEL}.
 */
enum Platform {
    LINUX,
    /** Also stands for the other Unix systems, since it assumes nothing that only Linux offers. */
    MACOS,
    WINDOWS;

    static final Platform CURRENT = named(System.getProperty("os.name", ""));

    /** A device name is reserved with any extension, and a final dot is silently dropped. */
    private static final Pattern RESERVED_ON_WINDOWS =
            Pattern.compile("(?i)(CON|PRN|AUX|NUL|COM\\d|LPT\\d)(\\..*)?|.*\\.");

    private static final Set<String> DESKTOP_FILES =
            Set.of(".DS_Store", "Thumbs.db", "desktop.ini");

    static Platform named(String osName) {
        if (osName.startsWith("Windows")) {
            return WINDOWS;
        }
        return osName.startsWith("Linux") ? LINUX : MACOS;
    }

    /** Java cannot open a directory on Windows. NTFS records names in its own journal. */
    boolean syncsDirectories() {
        return this != WINDOWS;
    }

    /** On Windows a new file inherits the access control list of its directory. */
    boolean hasPosixPermissions() {
        return this != WINDOWS;
    }

    /**
     * Windows refuses to truncate or delete a mapped file, and a log does both while it is read.
     */
    boolean mapsStreamFiles() {
        return this != WINDOWS;
    }

    /**
     * Whether syncing a mapping and syncing its file are equivalent. Elsewhere both are needed: the
     * first hands the changed pages to the file, and only the second flushes the drive's cache.
     */
    boolean hasUnifiedSync() {
        return this == LINUX;
    }

    /**
     * Whether an asynchronous channel can do its work on the calling thread. Windows would start a
     * completion port and a thread for every file that is opened with an executor.
     */
    boolean runsIoOnCallingThread() {
        return this != WINDOWS;
    }

    boolean hasDirectIo() {
        return this == LINUX;
    }

    /** The default file systems of macOS and Windows do. */
    boolean mayIgnoreCase() {
        return this != LINUX;
    }

    boolean allowsName(String name) {
        return this != WINDOWS || !RESERVED_ON_WINDOWS.matcher(name).matches();
    }

    /** Whether Finder or Explorer leaves a file of this name in the directories that it shows. */
    boolean isDesktopFile(String name) {
        return this != LINUX && DESKTOP_FILES.contains(name);
    }
}
