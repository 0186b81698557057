package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.Mappings;
import io.walrus.wal.disk.RealDisk;
import io.walrus.wal.sim.ChangedDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A log may have more files than its process may map. The system tells what is mapped. */
final class MappingLimitTest {

    private static final int MAPPINGS_MAX = 40;
    private static final int TOPICS = 60;

    @TempDir private Path dir;
    private final Disk disk = new RealDisk();
    private final Mappings mappings = disk.mappings();

    @BeforeEach
    void needsLinux() {
        assumeTrue(OpenResources.isTold());
    }

    @Test
    void filesBeyondTheLimitAreWrittenAndReadWithoutAMapping() {

        Disk limited = ChangedDisk.withMappings(disk, mappings::count, MAPPINGS_MAX);
        try (Wal wal = Wal.open(WalOptions.in(dir), limited)) {
            appendToAll(wal, "a");
            appendToAll(wal, "b".repeat(20_000));
            assertAllHave(wal, "a", "b".repeat(20_000));
            assertThat(mappedFiles()).isLessThan(MAPPINGS_MAX);
        }
        try (Wal wal = Wal.open(WalOptions.in(dir), limited)) {
            assertAllHave(wal, "a", "b".repeat(20_000));
            assertThat(mappedFiles()).isLessThan(MAPPINGS_MAX);
        }
    }

    @Test
    void idleFilesAreUnmappedAndTheirEntriesStayReadable() {
        var count = new AtomicInteger();
        Disk limited = ChangedDisk.withMappings(disk, count::get, MAPPINGS_MAX);
        try (Wal wal = Wal.open(WalOptions.in(dir).fsync(FsyncPolicy.none()), limited)) {
            appendToAll(wal, "a");
            Entry kept = wal.readAt("t0", 0, 1).get(0);
            assertThat(mappedFiles()).isEqualTo(TOPICS);

            count.set(MAPPINGS_MAX);
            wal.append("another", new byte[1]);
            Awaitility.await()
                    .atMost(Duration.ofSeconds(60))
                    .until(() -> mappedFiles() == 0 && mappings.count() < TOPICS);
            assertThat(Setups.text(kept)).isEqualTo("a");

            count.set(0);
            appendToAll(wal, "b");
            assertAllHave(wal, "a", "b");
            assertThat(mappedFiles()).isGreaterThanOrEqualTo(TOPICS);
        }
    }

    private static void appendToAll(Wal wal, String text) {
        for (int n = 0; n < TOPICS; n++) {
            wal.append("t" + n, Setups.bytes(text));
        }
    }

    private static void assertAllHave(Wal wal, String... texts) {
        for (int n = 0; n < TOPICS; n++) {
            assertThat(Setups.textsFrom(wal, "t" + n, 0)).containsExactly(texts);
        }
    }

    private long mappedFiles() {
        return OpenResources.mapped().counts().entrySet().stream()
                .filter(file -> file.getKey().contains(dir.getFileName() + "/streams/"))
                .mapToLong(file -> file.getValue())
                .sum();
    }
}
