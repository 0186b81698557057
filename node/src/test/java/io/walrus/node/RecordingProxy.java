package io.walrus.node;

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
    private final int target;
    private final StringBuilder recorded = new StringBuilder();

    public RecordingProxy(Vertx vertx, int target) {
        this.target = target;
        this.client = vertx.createNetClient();
        this.server = vertx.createNetServer().connectHandler(this::accept);
        NodeFixture.await(server.listen(0, "127.0.0.1"));
    }

    public int port() {
        return server.actualPort();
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

    private synchronized void record(Buffer bytes) {
        recorded.append(bytes.toString(StandardCharsets.ISO_8859_1));
    }

    private void accept(NetSocket near) {
        near.pause();
        client.connect(target, "127.0.0.1")
                .onFailure(refused -> near.close())
                .onSuccess(
                        far -> {
                            forward(far, near);
                            forward(near, far);
                            near.resume();
                        });
    }

    private void forward(NetSocket from, NetSocket to) {
        from.exceptionHandler(broken -> to.close());
        from.endHandler(ended -> to.close());
        from.handler(
                bytes -> {
                    record(bytes);
                    to.write(bytes);
                });
    }
}
