package io.walrus.wal.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes or logs that start together may all find their common parent directory missing. */
class ConcurrentDirectoriesTest {
    private static final int THREADS = 4;

    @Test
    void siblingsCanCreateTheirParentsAtTheSameTime(@TempDir Path dir) throws Exception {
        var together = new CyclicBarrier(THREADS);
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        try (Disk disk = new RealDisk()) {
            for (int round = 0; round < 10; round++) {
                List<Callable<Path>> creations = new ArrayList<>();
                for (int node = 0; node < THREADS; node++) {
                    Path own = dir.resolve(round + "/a/b/c/node" + node);
                    creations.add(
                            () -> {
                                together.await();
                                disk.createDirectories(own);
                                return own;
                            });
                }
                for (Future<Path> created : threads.invokeAll(creations)) {
                    assertThat(created.get()).isDirectory();
                }
            }
        } finally {
            threads.shutdownNow();
        }
    }
}
