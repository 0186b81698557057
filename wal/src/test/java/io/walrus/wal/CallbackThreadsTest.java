package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.sim.SimulatedDisk;
import io.walrus.wal.thread.ThreadedRuntime;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node's log completes its appends on several threads, and an application's log on one. */
final class CallbackThreadsTest {

    private static final int TOPICS = 8;
    private static final int APPENDS = 50;

    @ParameterizedTest
    @CsvSource({"true, 4", "false, 1"})
    void eachTopicKeepsItsOrder(boolean isReplica, int threads) {
        WalOptions options =
                WalOptions.in(LogOnDisk.DIR).fsync(FsyncPolicy.each()).replica(isReplica);
        var disk = new SimulatedDisk(1);
        Set<Thread> used = ConcurrentHashMap.newKeySet();
        Map<String, List<Long>> completed = new HashMap<>();

        try (Wal wal = Wal.open(options, disk, new ThreadedRuntime(System::nanoTime, 16))) {
            // No commit can end while the disk is held, so every callback runs on the log's
            // threads.
            var appended = new ArrayList<CompletableFuture<?>>();
            IntStream.range(0, TOPICS).forEach(topic -> wal.append("t" + topic, new byte[1]));
            synchronized (disk) {
                for (int n = 0; n < TOPICS * APPENDS; n++) {
                    String topic = "t" + n % TOPICS;
                    List<Long> offsets =
                            completed.computeIfAbsent(topic, first -> new ArrayList<>());
                    appended.add(
                            wal.appendAsync(topic, ByteBuffer.allocate(1))
                                    .thenAccept(
                                            offset -> {
                                                used.add(Thread.currentThread());
                                                offsets.add(offset);
                                            })
                                    .toCompletableFuture());
                }
            }
            appended.forEach(CompletableFuture::join);
        }

        assertThat(used).hasSize(threads);
        assertThat(completed.values())
                .hasSize(TOPICS)
                .allSatisfy(offsets -> assertThat(offsets).hasSize(APPENDS).isSorted());
    }
}
