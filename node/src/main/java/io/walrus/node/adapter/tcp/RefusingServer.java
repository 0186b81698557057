package io.walrus.node.adapter.tcp;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.FrameHandler;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.FrameRefused;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyWriter;
import java.util.function.Supplier;

/**
 * Answers every request on a client port with {@code ERR NO_LEADER} and a reason, for a node that
 * cannot finish its start. It cannot check a login yet, so the reason must say no more than the
 * open path {@code /health/ready} does. Runs on one event loop.
 */
public final class RefusingServer {
    private static final int CONNECTIONS_MAX = 256;
    private static final int FRAME_BYTES_MAX = 64 << 10;
    private static final long CONNECTION_MILLIS_MAX = 10_000;

    private final Vertx vertx;
    private final Supplier<String> reason;
    private int connections;

    private RefusingServer(Vertx vertx, Supplier<String> reason) {
        this.vertx = vertx;
        this.reason = reason;
    }

    public static Future<NetServer> listen(
            Vertx vertx, ListeningPort port, Supplier<String> reason) {
        var refusing = new RefusingServer(vertx, reason);
        return port.listen(
                vertx,
                server ->
                        server.connectHandler(refusing::accept).exceptionHandler(handshake -> {}));
    }

    private void accept(NetSocket socket) {
        if (connections >= CONNECTIONS_MAX) {
            socket.close();
            return;
        }
        connections++;
        long timer = vertx.setTimer(CONNECTION_MILLIS_MAX, due -> socket.close());
        socket.closeHandler(
                closed -> {
                    connections--;
                    vertx.cancelTimer(timer);
                });
        socket.exceptionHandler(failure -> socket.close());
        FrameParser frames = FrameParser.ofRequests(FRAME_BYTES_MAX);
        var refusals = new Refusals(socket);
        socket.handler(read -> frames.parse(read, refusals));
    }

    private final class Refusals implements FrameHandler {
        private final NetSocket socket;
        private boolean isClosing;

        Refusals(NetSocket socket) {
            this.socket = socket;
        }

        @Override
        public void onFrame(Buffer bytes, int start, int end) {
            refuse(socket.writeQueueFull());
        }

        @Override
        public void onRefused(FrameRefused refused) {
            refuse(true);
        }

        private void refuse(boolean isLast) {
            if (isClosing) {
                return;
            }
            Buffer reply = Buffer.buffer();
            ReplyWriter.append(reply, new Reply.Err(ErrorCode.NO_LEADER, reason.get()));
            socket.write(reply);
            if (isLast) {
                isClosing = true;
                socket.close();
            }
        }
    }
}
