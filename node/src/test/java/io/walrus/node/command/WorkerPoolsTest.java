package io.walrus.node.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import org.junit.jupiter.api.Test;

class WorkerPoolsTest {

    @Test
    void poolGrowsToItsLimitQueuesTheRestAndShrinksAgain() {
        var pool = (ThreadPoolExecutor) new WorkerPools().createExecutor(Thread::new, 3, 3);
        var release = new CompletableFuture<Void>();
        try {
            for (int i = 0; i < 5; i++) {
                pool.execute(release::join);
            }
            assertThat(pool.getPoolSize()).isEqualTo(3);
            assertThat(pool.getQueue()).hasSize(2);

            release.complete(null);

            await().until(() -> pool.getCompletedTaskCount() == 5 && pool.getPoolSize() == 1);
        } finally {
            release.complete(null);
            pool.shutdown();
        }
    }
}
