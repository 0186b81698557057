package io.walrus.wal.commit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.walrus.testing.Effort;
import io.walrus.wal.stream.PendingCommit;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.StressOptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The hand-over from appenders to the committer, in every interleaving: nothing is lost, nothing
 * comes twice, order of putting is order of taking. Public because Lincheck makes instances.
 */
@Tag("slow")
public final class CommitQueueOrderProofTest {

    private final CommitQueue queue = new CommitQueue();

    @Operation
    public void put(int value) {
        PendingCommit pending = PendingCommit.async(null, null);
        pending.result = value;
        queue.put(pending);
    }

    @Operation(nonParallelGroup = "the one taker")
    public List<Long> takeAll() {
        List<Long> taken = new ArrayList<>();
        for (PendingCommit at = queue.takeAll(); at != null; at = at.next) {
            taken.add(at.result);
        }
        return taken;
    }

    @Test
    void aWakeJustBeforeTheSleepIsNotSleptThrough() {
        assertTimeoutPreemptively(
                Duration.ofSeconds(20),
                () -> {
                    queue.wake();
                    queue.sleep(Duration.ofHours(1).toNanos());
                });
    }

    public static void check() {
        new ModelCheckingOptions()
                .iterations(Effort.of(4, 8))
                .invocationsPerIteration(Effort.of(60, 300))
                .threads(3)
                .actorsPerThread(3)
                .check(CommitQueueOrderProofTest.class);
    }

    /**
     * In a process of its own: under stress Lincheck rewrites every class that is loaded, and here
     * those of all tests before this one are.
     */
    @Test
    @Tag("scale")
    void underStressItIsLikeOneAfterTheOther() throws IOException, InterruptedException {
        Process stress =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:+EnableDynamicAgentLoading",
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Stress.class.getName(),
                                String.valueOf(Effort.of(60, 300)))
                        .redirectErrorStream(true)
                        .start();
        try (InputStream out = stress.getInputStream()) {
            String said = new String(out.readAllBytes(), StandardCharsets.UTF_8);
            assertThat(stress.waitFor()).as(said).isZero();
        } finally {
            stress.destroyForcibly();
        }
    }

    /** Ends with an exception, and so with another code than 0, when the queue breaks its order. */
    public static final class Stress {

        private Stress() {}

        public static void main(String[] args) {
            new StressOptions()
                    .iterations(5)
                    .invocationsPerIteration(Integer.parseInt(args[0]))
                    .threads(2)
                    .actorsPerThread(4)
                    .check(CommitQueueOrderProofTest.class);
        }
    }
}
