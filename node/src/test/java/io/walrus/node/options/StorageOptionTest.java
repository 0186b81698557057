package io.walrus.node.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.node.NodeFixture;
import io.walrus.node.NodeOptions;
import io.walrus.node.RawClient;
import io.walrus.wal.Backend;
import io.walrus.wal.Wal;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code --storage} chooses how the log reads and writes its files. */
@Tag("slow")
class StorageOptionTest {

    private static final int ENTRIES = 300;
    private static final int TOGETHER = 100;

    /** Looking at all threads stops them. */
    private static final long PAUSE_NANOS = 200_000;

    @ParameterizedTest
    @CsvSource({
        "mapped, MAPPED",
        "channel, FILE_CHANNEL",
        "io-uring, IO_URING",
        "auto, AUTO",
        "' Auto ', AUTO"
    })
    void eachBackendHasAWord(String word, Backend backend) {
        assertThat(
                        OptionRules.parseStorage(
                                NodeOptions.DEFAULTS.with(draft -> draft.storage = word).storage()))
                .isEqualTo(backend);
    }

    @Test
    void anotherWordIsRefusedWithThoseThereAre() {
        assertThatThrownBy(() -> NodeOptions.DEFAULTS.with(draft -> draft.storage = "uring"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("storage: expected mapped, channel, io-uring or auto, got 'uring'");
    }

    @Test
    void noEventLoopOfTheNodeWaitsForTheRing(@TempDir Path dir) throws Exception {
        Wal.obstacle(Backend.IO_URING)
                .ifPresent(
                        reason -> {
                            System.err.println(
                                    "[WARN] SKIPPED, io_uring was NOT tested: " + reason);
                            Assumptions.abort(reason);
                        });
        Set<String> seen = ConcurrentHashMap.newKeySet();
        var over = new AtomicBoolean();
        var observer = new Thread(() -> observe(seen, over));
        try (NodeFixture node =
                        NodeFixture.start(
                                dir,
                                draft -> {
                                    draft.storage = "io-uring";
                                    draft.segmentEntriesMax = ENTRIES / 4;
                                    draft.monitorMillis = 50;
                                });
                RawClient client = node.connect()) {
            observer.start();
            client.ask("REGISTER events");
            for (int n = 0; n < ENTRIES; n += TOGETHER) {
                for (int next = n; next < n + TOGETHER; next++) {
                    client.send("PUT events " + next + " " + "x".repeat(1_000));
                }
                for (int next = n; next < n + TOGETHER; next++) {
                    assertThat(client.receive()).isEqualTo("OK");
                }
            }
            for (int n = 0; n < ENTRIES; n++) {
                assertThat(client.ask("GET events")).startsWith("OK " + n + " ");
            }
        } finally {
            over.set(true);
            observer.join();
        }
        assertThat(seen).contains("ring at work").doesNotContain("event loop in the ring");
    }

    /** Looks at what all threads do, again and again. */
    private static void observe(Set<String> seen, AtomicBoolean over) {
        while (!over.get()) {
            for (Map.Entry<Thread, StackTraceElement[]> one :
                    Thread.getAllStackTraces().entrySet()) {
                boolean isInRing =
                        Arrays.stream(one.getValue())
                                .anyMatch(
                                        frame ->
                                                frame.getClassName()
                                                        .startsWith("io.walrus.wal.uring"));
                if (isInRing) {
                    seen.add("ring at work");
                }
                if (isInRing && one.getKey().getName().startsWith("vert.x-eventloop")) {
                    seen.add("event loop in the ring");
                }
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }
}
