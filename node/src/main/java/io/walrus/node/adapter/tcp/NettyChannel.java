package io.walrus.node.adapter.tcp;

import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetSocket;
import java.util.concurrent.TimeUnit;

/**
 * What a connection needs of its socket beyond the public API. This is the only use of internal
 * packages of Vert.x in this package. Event loop only.
 */
final class NettyChannel {

    private final ChannelHandlerContext netty;

    NettyChannel(NetSocket socket) {
        this.netty = ((NetSocketInternal) socket).channelHandlerContext();
    }

    /**
     * Stops or resumes reading at once. A socket that is paused through Vert.x still buffers more
     * than a mebibyte, which no budget would cover.
     */
    void setReading(boolean isReading) {
        netty.channel().config().setAutoRead(isReading);
    }

    /** Lets reads grow to this size while they fill their buffer. Call it before the first read. */
    void allowReadsOf(int bytesMax) {
        netty.channel()
                .config()
                .setRecvByteBufAllocator(
                        new AdaptiveRecvByteBufAllocator(
                                        AdaptiveRecvByteBufAllocator.DEFAULT_MINIMUM,
                                        AdaptiveRecvByteBufAllocator.DEFAULT_INITIAL,
                                        bytesMax)
                                .maxMessagesPerRead(4));
    }

    /** How many bytes of the oldest unfinished write the operating system has taken. */
    long bytesSentOfCurrentWrite() {
        ChannelOutboundBuffer unsent = netty.channel().unsafe().outboundBuffer();
        return unsent == null ? 0 : unsent.currentProgress();
    }

    /** Netty would run an ordinary task before it polls the sockets, for up to a second. */
    @SuppressWarnings("FutureReturnValueIgnored") // The task reports its own failures.
    void runAfterReads(Runnable task) {
        netty.executor().schedule(task, 0, TimeUnit.NANOSECONDS);
    }

    /** Closes without waiting until the peer has read everything, which may never happen. */
    @SuppressWarnings("FutureReturnValueIgnored") // The socket's close handler reports the end.
    void closeAbruptly() {
        netty.close();
    }
}
