package io.walrus.node;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.nio.charset.StandardCharsets;

/** Forwards connections to a loopback port, and records the bytes of both directions. */
public final class RecordingProxy {
    private final NetClient client;
    private final NetServer server;
    private volatile int target;
    private final StringBuilder recorded = new StringBuilder();
    private final Promise<Void> hungUp = Promise.promise();
    private String lostRequest = "";

    public RecordingProxy(Vertx vertx, int target) {
        this.target = target;
        this.client = vertx.createNetClient();
        this.server = vertx.createNetServer().connectHandler(this::accept);
        NodeFixture.await(server.listen(0, "127.0.0.1"));
    }

    public int port() {
        return server.actualPort();
    }

    public void redirectTo(int port) {
        target = port;
    }

    public int target() {
        return target;
    }

    /** Returns the traffic since the previous call, with one character per byte. */
    public synchronized String take() {
        String traffic = recorded.toString();
        recorded.setLength(0);
        return traffic;
    }

    /**
     * Once a request with this text has passed, closes a connection instead of passing its next
     * reply.
     */
    public synchronized Future<Void> loseReplyTo(String text) {
        lostRequest = text;
        return hungUp.future();
    }

    private synchronized boolean losesReply() {
        return !lostRequest.isEmpty() && recorded.indexOf(lostRequest) >= 0 && hungUp.tryComplete();
    }

    private synchronized void record(Buffer bytes) {
        recorded.append(bytes.toString(StandardCharsets.ISO_8859_1));
    }

    private void accept(NetSocket near) {
        near.pause();
        client.connect(target, "127.0.0.1")
                .onFailure(refused -> near.close())
                .onSuccess(
                        far -> {
                            forward(far, near, true);
                            forward(near, far, false);
                            near.resume();
                        });
    }

    private void forward(NetSocket from, NetSocket to, boolean isReplies) {
        from.exceptionHandler(broken -> to.close());
        from.endHandler(ended -> to.close());
        from.handler(
                bytes -> {
                    if (isReplies && losesReply()) {
                        to.close();
                    } else {
                        record(bytes);
                        to.write(bytes);
                    }
                });
    }
}
