package io.walrus.internal;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Gives libraries a directory for their native code if the temporary one is read-only or mounted
 * {@code noexec}. Each library tries to load only once, so this must happen before its first use.
 * Thread-safe; blocks.
 */
public final class NativeLibraries {

    /** What to do if a library is present, but cannot load its native code. */
    public static final String ADVICE =
            "check that java.io.tmpdir is writable and allows executable files";

    private static final System.Logger LOG = System.getLogger(NativeLibraries.class.getName());
    private static final String DIRECTORY = "native.tmp";
    private static final String SNAPPY = "org.xerial.snappy.";

    /** lz4-java has no such property, and uses its Java implementation instead. */
    private static final List<String> PROPERTIES =
            List.of("ZstdTempFolder", SNAPPY + "tempdir", "io.netty.native.workdir");

    /** Guarded by the lock of this class. */
    private static boolean hasDirectory =
            allowsExecutables(Path.of(System.getProperty("java.io.tmpdir")));

    private NativeLibraries() {}

    /** Whether the libraries can unpack and load their code. */
    public static synchronized boolean hasDirectory() {
        return hasDirectory;
    }

    /** Uses a directory below this one if there is no other. The user's own properties win. */
    public static synchronized void fallBackTo(Path parent) {
        if (hasDirectory) {
            return;
        }
        Path dir = parent.toAbsolutePath().resolve(DIRECTORY);
        try {
            create(dir);
            removeLeftovers(dir);
        } catch (IOException unusable) {
            // Whatever needs a library, or the parent directory, reports the consequence.
            LOG.log(System.Logger.Level.DEBUG, "cannot prepare " + dir, unusable);
        }
        hasDirectory = allowsExecutables(dir);
        if (hasDirectory) {
            PROPERTIES.forEach(name -> System.getProperties().putIfAbsent(name, dir.toString()));
        }
    }

    /** Whether snappy-java is on the class path, and its native code works on this machine. */
    public static boolean hasSnappy() {
        return SnappyFraming.Native.IS_USABLE;
    }

    /**
     * Snappy prints a stack trace if it cannot unpack its code, so a hopeless attempt is skipped.
     */
    static boolean mayLoadSnappy() {
        return hasDirectory()
                || System.getProperties().stringPropertyNames().stream()
                        .anyMatch(name -> name.startsWith(SNAPPY));
    }

    /** A new parent may become a data directory, so it has to survive a power cut. */
    private static void create(Path dir) throws IOException {
        Path parent = dir.getParent();
        if (parent == null || Files.exists(dir)) {
            return;
        }
        create(parent);
        // Only an empty directory is deleted.
        Files.createDirectories(dir).toFile().deleteOnExit();
        try (FileChannel entries = FileChannel.open(parent)) {
            entries.force(true);
        }
    }

    /** A process that is killed leaves its copy of Snappy behind. */
    private static void removeLeftovers(Path dir) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(dir, "snappy-*")) {
            for (Path file : files) {
                Files.deleteIfExists(file);
            }
        }
    }

    private static boolean allowsExecutables(Path dir) {
        try {
            Path probe = Files.createTempFile(dir, "walrus-", ".probe");
            // On a noexec mount, the permission can be set but has no effect.
            boolean isAllowed = probe.toFile().setExecutable(true) && Files.isExecutable(probe);
            Files.delete(probe);
            return isAllowed;
        } catch (IOException unwritable) {
            return false;
        }
    }
}
