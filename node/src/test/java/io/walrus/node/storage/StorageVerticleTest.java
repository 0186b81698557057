package io.walrus.node.storage;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

final class StorageVerticleTest {
    /** Timers and connections recognize a stopping node by this exception. */
    @Test
    void stoppedWorkersRejectATask() {
        Vertx vertx = Vertx.vertx();
        WorkerExecutor workers = vertx.createSharedWorkerExecutor("stopped");
        workers.close().await();
        vertx.close().await();

        assertThatThrownBy(() -> StorageVerticle.execute(workers, () -> {}))
                .isInstanceOf(RejectedExecutionException.class);
    }
}
