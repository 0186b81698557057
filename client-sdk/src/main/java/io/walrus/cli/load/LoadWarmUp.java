package io.walrus.cli.load;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.walrus.client.WalrusClientOptions;
import io.walrus.protocol.Command;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyWriter;
import io.walrus.protocol.Request;
import io.walrus.protocol.RequestParser;
import java.util.List;
import java.util.function.Function;

/**
 * Runs a benchmark against an in-process server that stores nothing, so that the JVM compiles the
 * client before the measurement begins. The real topic is not affected.
 */
public final class LoadWarmUp {
    private static final long MILLIS_MAX = 3_000;
    private static final int CLIENTS_MAX = 2;
    private static final Buffer ENTRY = Buffer.buffer(new byte[100]);

    private LoadWarmUp() {}

    /**
     * Runs the warm-up for up to three seconds, within the measured run's time and request limits.
     */
    public static Future<LoadReport> run(
            Vertx vertx, LoadOptions measured, Function<Load, Future<LoadReport>> start) {
        var options =
                new LoadOptions(
                        measured.topic(),
                        Math.min(measured.clients(), CLIENTS_MAX),
                        measured.inFlight(),
                        measured.entryBytes(),
                        measured.batch(),
                        0,
                        Math.min(measured.durationMillis(), MILLIS_MAX),
                        measured.requestsMax(),
                        false);
        return vertx.createNetServer()
                .connectHandler(LoadWarmUp::serve)
                .listen(0, "127.0.0.1")
                .compose(
                        server ->
                                start.apply(loadAt(vertx, server.actualPort(), options))
                                        .eventually(server::close));
    }

    private static Load loadAt(Vertx vertx, int port, LoadOptions options) {
        var client =
                new WalrusClientOptions()
                        .setAddresses(List.of("127.0.0.1:" + port))
                        .setStoredOnce(false);
        return new Load(vertx, client, options, System::nanoTime);
    }

    private static void serve(NetSocket socket) {
        var parser = new RequestParser(FrameParser.FRAME_BYTES_MAX);
        socket.exceptionHandler(reset -> socket.close());
        socket.handler(
                read -> {
                    Buffer replies = Buffer.buffer();
                    parser.parse(read)
                            .forEach(request -> ReplyWriter.append(replies, replyTo(request)));
                    socket.write(replies);
                });
    }

    private static Reply replyTo(Request request) {
        if (request instanceof Command.Get) {
            return new Reply.OkPayload(ENTRY);
        }
        return request instanceof Command.GetBatch ? new Reply.Entries(List.of(ENTRY)) : Reply.ok();
    }
}
