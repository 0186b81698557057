package io.walrus.node.kafka;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundBuffer;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetSocket;
import io.walrus.node.task.OutOfMemory;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;

/**
 * The Netty channel behind a socket. Going through Vert.x would copy each request and each reply
 * once more. This is the listener's only use of the internal API of Vert.x. Event loop only.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The socket's close handler reports the end.
final class KafkaSocket {

    private final ChannelHandlerContext netty;

    KafkaSocket(NetSocket socket) {
        this.netty = ((NetSocketInternal) socket).channelHandlerContext();
    }

    /** Passes each read to a reader, which must release it. It runs outside any Vert.x context. */
    void onRead(Consumer<ByteBuf> reader) {
        netty.pipeline()
                .addBefore(
                        netty.name(),
                        "kafka",
                        new ChannelInboundHandlerAdapter() {
                            @Override
                            public void channelRead(ChannelHandlerContext unused, Object read) {
                                reader.accept((ByteBuf) read);
                            }
                        });
    }

    InetSocketAddress remoteAddress() {
        return netty.channel().remoteAddress() instanceof InetSocketAddress known
                ? known
                : new InetSocketAddress(0);
    }

    void setReading(boolean isReading) {
        netty.channel().config().setAutoRead(isReading);
    }

    /** Sends the buffers, and then runs {@code ended}, even if the connection has failed. */
    void send(List<ByteBuffer> buffers, Runnable ended) {
        netty.writeAndFlush(inDirectMemory(buffers))
                .addListener(
                        sent -> {
                            if (sent.cause() != null) {
                                OutOfMemory.check(sent.cause());
                                close();
                            }
                            ended.run();
                        });
    }

    /**
     * Refers to the direct buffers and copies the others. Netty would merge heap buffers on the
     * heap before it copies them to direct memory.
     */
    private ByteBuf inDirectMemory(List<ByteBuffer> buffers) {
        if (buffers.stream().noneMatch(ByteBuffer::isDirect)) {
            return copyOf(buffers);
        }
        CompositeByteBuf out = netty.alloc().compositeDirectBuffer(Integer.MAX_VALUE);
        for (ByteBuffer buffer : buffers) {
            out.addComponent(
                    true,
                    buffer.isDirect() ? Unpooled.wrappedBuffer(buffer) : copyOf(List.of(buffer)));
        }
        return out;
    }

    private ByteBuf copyOf(List<ByteBuffer> buffers) {
        ByteBuf out = netty.alloc().ioBuffer(Math.toIntExact(ReplyEncoder.lengthOf(buffers)));
        buffers.forEach(buffer -> out.writeBytes(buffer.duplicate()));
        return out;
    }

    /** How many bytes of the oldest unfinished write the operating system has taken. */
    long bytesSentOfCurrentWrite() {
        ChannelOutboundBuffer unsent = netty.channel().unsafe().outboundBuffer();
        return unsent == null ? 0 : unsent.currentProgress();
    }

    /** Closes without waiting until the client has read everything. */
    void close() {
        netty.close();
    }
}
