package io.walrus.node.command;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.vertx.core.impl.transports.EpollTransport;
import io.vertx.core.transport.Transport;
import io.walrus.wal.thread.SpinGate;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;

/**
 * Vert.x's epoll transport with {@link LendingEventLoop}s that use {@link BusyPoll}. Vert.x has no
 * option for that, so this extends one of its internal classes; only the runnable jar loads it,
 * which brings its own Vert.x.
 */
final class PollingEpoll extends EpollTransport implements Transport {
    private final long limitNanos;

    PollingEpoll(long limitNanos) {
        this.limitNanos = limitNanos;
    }

    @Override
    public IoHandlerFactory ioHandlerFactory() {
        return EpollIoHandler.newFactory(0, () -> new BusyPoll(limitNanos, new SpinGate()));
    }

    @Override
    public EventLoopGroup eventLoopGroup(int type, int count, ThreadFactory threads, int ioRatio) {
        if (type == ACCEPTOR_EVENT_LOOP_GROUP) {
            return super.eventLoopGroup(type, count, threads, ioRatio);
        }
        return new MultiThreadIoEventLoopGroup(count, threads, ioHandlerFactory()) {
            @Override
            protected IoEventLoop newChild(Executor executor, IoHandlerFactory io, Object... args) {
                return new LendingEventLoop(this, threads, io);
            }
        };
    }

    @Override
    public String name() {
        return "epoll";
    }

    @Override
    public boolean available() {
        return isAvailable();
    }

    @Override
    public io.vertx.core.spi.transport.Transport implementation() {
        return this;
    }
}
