package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.SimulatedDisk;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A group commit with large appends to a few topics syncs their files in parallel. */
class LargeGroupSyncTest {
    private static final List<String> TOPICS = List.of("a", "b", "c");

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final ManualTasks tasks = new ManualTasks();
    private final WalOptions options = WalOptions.in(LogOnDisk.DIR).fsync(FsyncPolicy.each());
    private int parallelSyncs;

    @ParameterizedTest
    @ValueSource(ints = {200_000, 300_000})
    void allFilesSurviveAPowerCut(int entryBytes) {
        Wal wal = SimulatedWal.open(options, disk, tasks, 1);
        disk.onCall(
                (call, path) ->
                        parallelSyncs += call == DiskCall.FORCE && isInParallelSync() ? 1 : 0);
        for (String topic : TOPICS) {
            for (int i = 0; i < 3; i++) {
                wal.appendBatchAsync(topic, List.of(ByteBuffer.allocate(entryBytes)));
            }
        }
        tasks.advance(Duration.ZERO);

        assertThat(parallelSyncs).isGreaterThanOrEqualTo(TOPICS.size());
        try (Wal reopened = SimulatedWal.open(options, disk.crash(1), new ManualTasks(), 2)) {
            assertThat(TOPICS).extracting(reopened::endOffset).containsOnly(3L);
        }
    }

    /** The simulation has one thread, so only the stack shows how a file is synced. */
    private static boolean isInParallelSync() {
        return StackWalker.getInstance()
                .walk(
                        frames ->
                                frames.anyMatch(
                                        frame -> frame.getClassName().endsWith(".ParallelSync")));
    }
}
