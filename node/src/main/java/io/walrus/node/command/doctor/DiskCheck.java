package io.walrus.node.command.doctor;

import io.walrus.node.observe.health.DiskOutlook;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Checks the file system below a data directory, which need not exist yet. */
final class DiskCheck {

    private static final long MIB = 1 << 20;
    private static final long DAY_MILLIS = TimeUnit.DAYS.toMillis(1);
    private static final long FREE_MIB_MIN = 256;
    private static final long FREE_MIB_GOOD = 4_096;

    private DiskCheck() {}

    /** The nearest directory that exists: what holds the file system that a node would use. */
    static Path existing(Path directory) {
        Path path = directory.toAbsolutePath().normalize();
        while (!Files.isDirectory(path) && path.getParent() != null) {
            path = path.getParent();
        }
        return path;
    }

    static List<Finding> check(Path directory) throws IOException {
        FileStore store = Files.getFileStore(directory);
        List<Finding> findings = new ArrayList<>();
        findings.add(kind(store.type()));
        findings.add(free(store.getUsableSpace() / MIB));
        return findings;
    }

    /** What a node that has run here wrote since yesterday; empty if none has. */
    static Optional<Finding> growth(Path dataDir, long nowMillis) throws IOException {
        Path streams = dataDir.resolve("log").resolve("streams");
        if (!Files.isDirectory(streams)) {
            return Optional.empty();
        }
        long today = 0;
        long all = 0;
        try (Stream<Path> files = Files.walk(streams)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                long bytes = Files.size(file);
                long age = nowMillis - Files.getLastModifiedTime(file).toMillis();
                all += bytes;
                today += age < DAY_MILLIS ? bytes : 0;
            }
        } catch (UncheckedIOException | NoSuchFileException changes) {
            return Optional.of(
                    Finding.note(
                            "disk",
                            "a node is deleting files in this directory; run the check again"));
        }
        return Optional.of(
                growth(new DiskOutlook(Files.getFileStore(streams).getUsableSpace(), all, today)));
    }

    static Finding growth(DiskOutlook outlook) {
        return outlook.sentence()
                .map(sentence -> Finding.note("disk", "if no data is removed, " + sentence))
                .orElseGet(
                        () ->
                                Finding.ok(
                                        "disk",
                                        "%,d MiB written since yesterday; at this rate, there is enough space for at least a month"
                                                .formatted(outlook.bytesADay() / MIB)));
    }

    static Finding kind(String type) {
        String name = type.toLowerCase(Locale.ROOT);
        if (name.equals("tmpfs") || name.equals("ramfs")) {
            return Finding.hurts(
                    "disk",
                    type
                            + " is an in-memory file system, so data will not survive a power"
                            + " failure; choose a directory on a disk");
        }
        if (name.startsWith("nfs") || name.startsWith("cifs") || name.startsWith("fuse")) {
            return Finding.note(
                    "disk",
                    type
                            + " is a network or user-space file system; its fsync may give weaker"
                            + " guarantees than a local disk");
        }
        return Finding.ok("disk", "file system " + type);
    }

    static Finding free(long mib) {
        String found = "%,d MiB free".formatted(mib);
        if (mib < FREE_MIB_MIN) {
            return Finding.hurts("disk", found + "; a node needs at least 256 MiB to start with");
        }
        return mib < FREE_MIB_GOOD
                ? Finding.note("disk", found + "; monitor the free space")
                : Finding.ok("disk", found);
    }
}
