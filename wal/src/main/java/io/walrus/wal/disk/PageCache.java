package io.walrus.wal.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * Identifies the page cache that holds a directory's unsynced writes, on Linux.
 *
 * <p>A cache ends when the machine restarts, and also when its file system is unmounted, as after a
 * cloud disk was detached. The boot id shows the first. For the second, ext4 and XFS have a
 * directory {@code /sys/fs/TYPE/DEVICE}, which gets a new inode number at each mount. The inode of
 * the log's own directory distinguishes it from a copy.
 */
final class PageCache {

    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");
    private static final List<String> FILE_SYSTEMS = List.of("ext4", "xfs");

    /** Odd, so that a multiplication by it keeps different values apart. */
    private static final long MIXER = 0x9e37_79b9_7f4a_7c15L;

    private PageCache() {}

    static OptionalLong idOf(Path dir) {
        try {
            OptionalLong mount = mountOf(dir);
            if (mount.isEmpty()) {
                return mount;
            }
            UUID boot = UUID.fromString(Files.readString(BOOT_ID).strip());
            long id = boot.getMostSignificantBits() ^ boot.getLeastSignificantBits();
            return OptionalLong.of((id * MIXER + mount.getAsLong()) * MIXER + inodeOf(dir));
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
            return OptionalLong.empty();
        }
    }

    private static OptionalLong mountOf(Path dir) throws IOException {
        long device = (Long) Files.getAttribute(dir, "unix:dev");
        long major = ((device >>> 8) & 0xfff) | ((device >>> 32) & 0xffff_f000L);
        long minor = (device & 0xff) | ((device >>> 12) & 0xffff_ff00L);
        Path block = Path.of("/sys/dev/block", major + ":" + minor);
        if (!Files.isSymbolicLink(block)) {
            // A tmpfs loses either all of its files or nothing.
            return Files.getFileStore(dir).type().equals("tmpfs")
                    ? OptionalLong.of(device)
                    : OptionalLong.empty();
        }
        String name = Files.readSymbolicLink(block).getFileName().toString();
        for (String type : FILE_SYSTEMS) {
            Path mount = Path.of("/sys/fs", type, name);
            if (Files.exists(mount)) {
                return OptionalLong.of(inodeOf(mount));
            }
        }
        return OptionalLong.empty();
    }

    private static long inodeOf(Path path) throws IOException {
        return (Long) Files.getAttribute(path, "unix:ino");
    }
}
