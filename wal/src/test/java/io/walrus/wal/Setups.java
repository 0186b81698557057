package io.walrus.wal;

import io.walrus.testing.Effort;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.TestInfo;

/** The combinations every behaviour must hold under, and the words tests are written in. */
final class Setups {

    private static final List<Named<FsyncPolicy>> POLICIES =
            List.of(
                    Named.of("each", FsyncPolicy.each()),
                    Named.of("every", FsyncPolicy.every(Duration.ofMillis(20))),
                    Named.of("window", FsyncPolicy.window(Duration.ofMillis(5))),
                    Named.of("none", FsyncPolicy.none()));

    private Setups() {}

    /** One way to run a log. */
    record Setup(String name, Backend backend, FsyncPolicy fsync) {

        WalOptions options(Path dir) {
            return WalOptions.in(dir).backend(backend).fsync(fsync).fileBytes(256 << 10);
        }

        Wal open(Path dir) {
            return Wal.open(options(dir));
        }

        @Override
        public String toString() {
            return name;
        }
    }

    /**
     * Returns every policy and every backend at least once. The test's name decides how they are
     * paired, so that different tests cover different pairs. A thorough run gets all pairs.
     */
    static Stream<Setup> all(TestInfo test) {
        List<Backend> backends = Backends.here().toList();
        int rotation =
                Math.floorMod(
                        test.getTestMethod().orElseThrow().getName().hashCode(), backends.size());
        List<Setup> all = new ArrayList<>();
        for (int round = 0; round < Effort.of(1, backends.size()); round++) {
            for (int n = 0; n < POLICIES.size(); n++) {
                Backend backend = backends.get((rotation + round + n) % backends.size());
                Named<FsyncPolicy> policy = POLICIES.get(n);
                all.add(new Setup(backend + " " + policy.getName(), backend, policy.getPayload()));
            }
        }
        return all.stream();
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    static ByteBuffer buffer(String text) {
        return ByteBuffer.wrap(bytes(text));
    }

    static String text(Entry entry) {
        return new String(entry.bytes(), StandardCharsets.UTF_8);
    }

    /** Every entry from an offset on, as text. */
    static List<String> textsFrom(Wal wal, String topic, long offset) {
        List<String> texts = new ArrayList<>();
        for (long next = offset; ; ) {
            List<Entry> read = wal.readAt(topic, next, 1 << 20);
            if (read.isEmpty()) {
                return texts;
            }
            for (Entry entry : read) {
                texts.add(text(entry));
                next = entry.offset() + 1;
            }
        }
    }

    /** What a kill leaves: the files as they are now, without the lock of the one that goes on. */
    static Path killed(Path dir, Path to) throws IOException {
        Files.createDirectories(to);
        try (Stream<Path> files = Files.list(dir)) {
            for (Path from : files.toList()) {
                copyIfThere(from, to.resolve(from.getFileName()));
            }
        }
        return to;
    }

    private static void copyIfThere(Path from, Path to) throws IOException {
        try {
            if (Files.isDirectory(from)) {
                killed(from, to);
            } else if (!from.endsWith("LOCK")) {
                Files.copy(from, to);
            }
        } catch (NoSuchFileException gone) {
            // The log renames and removes files in the background.
        }
    }

    /** The newest file of the log's only stream. */
    static Path lastStreamFile(Path dir) throws IOException {
        try (Stream<Path> files = Files.walk(dir.resolve("streams"))) {
            return files.filter(path -> path.toString().endsWith(".log"))
                    .max(Path::compareTo)
                    .orElseThrow();
        }
    }
}
