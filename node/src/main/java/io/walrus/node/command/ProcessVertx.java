package io.walrus.node.command;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.internal.VertxBootstrap;
import io.vertx.core.transport.Transport;
import io.walrus.node.options.MachineSize;
import java.time.Duration;

/**
 * The Vert.x of a process that is ours alone. It leaves nothing behind in the temporary folder when
 * it is killed: the cache folder that Vert.x makes for class path files is not wanted here.
 *
 * <p>On Linux it uses epoll through Netty's native library, which takes less time for each request
 * than the JDK's selectors do. Elsewhere, or where the library does not load, it uses those.
 */
final class ProcessVertx {

    private ProcessVertx() {}

    /**
     * @param busyPoll how long an event loop may poll before it sleeps
     */
    static Vertx create(Duration busyPoll) {
        return VertxBootstrap.create()
                .transport(transport(busyPoll).implementation())
                .executorServiceFactory(new WorkerPools())
                .options(
                        new VertxOptions()
                                .setEventLoopPoolSize(poolSize())
                                .setFileSystemOptions(
                                        new FileSystemOptions()
                                                .setFileCachingEnabled(false)
                                                .setClassPathResolvingEnabled(false)))
                .init()
                .vertx();
    }

    /** The native port and the Kafka port each have their own threads. */
    private static int poolSize() {
        return Math.max(
                VertxOptions.DEFAULT_EVENT_LOOP_POOL_SIZE,
                2 * MachineSize.ofThisJvm().eventLoops());
    }

    private static Transport transport(Duration busyPoll) {
        return Transport.EPOLL != null && Transport.EPOLL.available()
                ? new PollingEpoll(busyPoll.toNanos())
                : Transport.NIO;
    }
}
