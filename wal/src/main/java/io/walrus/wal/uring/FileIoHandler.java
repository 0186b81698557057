package io.walrus.wal.uring;

import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoRegistration;

/**
 * Netty's io_uring handler, without the shutdown step that closes sockets.
 *
 * <p>That step signals the event loop's eventfd, but does not reliably wait for the signal to be
 * read. A kernel thread can then complete the read after Netty has freed its buffer, which corrupts
 * the native heap. Netty does wait for every other signal.
 */
record FileIoHandler(IoHandler netty) implements IoHandler {

    @Override
    public void initialize() {
        netty.initialize();
    }

    @Override
    public int run(IoHandlerContext context) {
        return netty.run(context);
    }

    /** Does nothing: a {@link Ring} has no sockets, and waits for its own requests. */
    @Override
    public void prepareToDestroy() {}

    @Override
    public void destroy() {
        netty.destroy();
    }

    @Override
    public IoRegistration register(IoHandle handle) throws Exception {
        return netty.register(handle);
    }

    @Override
    public void wakeup() {
        netty.wakeup();
    }

    @Override
    public boolean isCompatible(Class<? extends IoHandle> type) {
        return netty.isCompatible(type);
    }
}
