package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.disk.RealDisk;
import io.walrus.wal.proof.FullDiskChild;
import io.walrus.wal.thread.ThreadedRuntime;
import io.walrus.wal.uring.Uring;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A full tmpfs, which {@code /tmp} often is. It has no room for a hole that is read through a
 * mapping, and ends the process with SIGBUS.
 */
@EnabledOnOs(OS.LINUX)
@Tag("slow")
final class FullMemoryDiskTest {

    private static final int DISK_MEGABYTES = 24;
    private static final ByteBuffer ENTRY = Setups.buffer("entry ".repeat(40_000));

    @TempDir private Path disk;

    @BeforeEach
    void mount() throws Exception {
        if (run("mount", "-t", "tmpfs", "-o", "size=" + DISK_MEGABYTES + "m", "tmpfs") != 0) {
            String why = "SKIPPED, a full tmpfs was NOT tested: mounting one needs root";
            System.err.println("[WARN] " + why);
            Assumptions.abort(why);
        }
    }

    @AfterEach
    void unmount() throws Exception {
        run("umount");
    }

    private int run(String... command) throws Exception {
        String[] onDisk = Arrays.copyOf(command, command.length + 1);
        onDisk[command.length] = disk.toString();
        return new ProcessBuilder(onDisk).start().waitFor();
    }

    @ParameterizedTest
    @ValueSource(strings = {"each", "every"})
    void afterAKillTheLogOpensAndAllOfItCanBeConsumed(String policy) throws Exception {
        long appended = tellingThenKilled(policy, "append");
        assertThat(appended).isGreaterThan(5_000);
        fill();
        assertThat(tellingThenKilled(policy, "read")).isEqualTo(appended);
    }

    /** A kill between the seal and the trimming of the file leaves its unused end there. */
    @Test
    void aSealedTopicIsConsumedThoughItsFileWasNotTrimmed() throws Exception {
        long appended = tellingThenKilled("every", "append");
        File last = lastFile();
        long untrimmedBytes = last.length();
        tellingThenKilled("every", "seal");
        try (var file = new RandomAccessFile(last, "rw")) {
            assertThat(file.length()).isLessThan(untrimmedBytes);
            file.setLength(untrimmedBytes);
        }
        fill();
        assertThat(tellingThenKilled("every", "read")).isEqualTo(appended);
    }

    @ParameterizedTest
    @EachBackend
    void deletingATopicFreesItsSpaceWhileItsEntriesAreHeld(Backend backend) throws IOException {
        try (Wal wal = Wal.open(WalOptions.in(disk.resolve("log")).backend(backend))) {
            appendUntilFull(wal);
            List<Entry> held = wal.readAt("events", 0, Integer.MAX_VALUE);
            long topicBytes = wal.usedBytes("events");
            fill();

            wal.commit("events", "reader", 1);
            wal.seal("events");
            wal.create("next");
            wal.delete("events");

            assertThat(disk.toFile().getUsableSpace()).isGreaterThanOrEqualTo(topicBytes);
            assertThat(wal.append("next", ENTRY)).isZero();
            assertThat(held).isNotEmpty().allMatch(entry -> entry.payload().equals(ENTRY));
        }
    }

    @ParameterizedTest
    @EachBackend
    void retentionFreesAFullDiskAgainAndAgain(Backend backend) {
        WalOptions options =
                WalOptions.in(disk.resolve("log"))
                        .backend(backend)
                        .fsync(FsyncPolicy.none())
                        .retention(Retention.ofBytes(1 << 20));
        // Sweeps run only when the test moves this clock.
        var nanos = new AtomicLong();
        var runtime = new ThreadedRuntime(nanos::get);
        try (Wal wal =
                Wal.open(
                        options,
                        backend == Backend.IO_URING ? Uring.disk() : new RealDisk(),
                        runtime)) {
            for (int round = 0; round < 3; round++) {
                appendUntilFull(wal);
                nanos.addAndGet(Duration.ofSeconds(1).toNanos());
                wal.sync();
                Awaitility.await()
                        .until(() -> disk.toFile().getUsableSpace() > (DISK_MEGABYTES << 20) / 2);
            }
        }
    }

    private static void appendUntilFull(Wal wal) {
        WalException refused =
                LogOnDisk.refused(
                        () -> {
                            while (true) {
                                wal.append("events", ENTRY);
                            }
                        });
        assertThat(refused.kind()).isEqualTo(WalException.Kind.FULL);
    }

    private File lastFile() throws IOException {
        try (Stream<Path> files = Files.walk(disk.resolve("log/streams"))) {
            return files.filter(Files::isRegularFile)
                    .max(Comparator.naturalOrder())
                    .orElseThrow()
                    .toFile();
        }
    }

    private void fill() throws IOException {
        try (OutputStream filling = Files.newOutputStream(disk.resolve("others"))) {
            while (true) {
                filling.write(new byte[4096]);
            }
        } catch (IOException full) {
            assertThat(disk.toFile().getUsableSpace()).isZero();
        }
    }

    private long tellingThenKilled(String policy, String what) throws Exception {
        Process child =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx64m",
                                "-XX:+UseSerialGC",
                                "-XX:TieredStopAtLevel=1",
                                "-XX:-CreateCoredumpOnCrash",
                                "-cp",
                                System.getProperty("java.class.path"),
                                FullDiskChild.class.getName(),
                                disk.resolve("log").toString(),
                                policy,
                                what)
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        try (InputStream out = child.getInputStream()) {
            var lines = new BufferedReader(new InputStreamReader(out, StandardCharsets.UTF_8));
            String said = lines.readLine();
            assertThat(said).as("what a child says before it is killed").matches("[0-9]+");
            return Long.parseLong(said);
        } finally {
            child.destroyForcibly().waitFor();
        }
    }
}
