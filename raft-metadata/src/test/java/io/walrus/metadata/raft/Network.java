package io.walrus.metadata.raft;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntBinaryOperator;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A network between members that can be cut: each member is reached through a port of this, which
 * looks at the hello to know who calls. What is cut swallows bytes and closes nothing, as a real
 * partition does; healing closes what was cut.
 */
final class Network {
    private static final Pattern CALLER = Pattern.compile("\"nodeId\":(\\d+)");

    private final Vertx vertx;
    private final NetClient client;
    private final Map<Integer, Integer> ports = new ConcurrentHashMap<>();
    private final Map<Integer, Integer> targets = new ConcurrentHashMap<>();
    private final Map<Integer, Integer> connections = new ConcurrentHashMap<>();
    private final Set<Integer> cut = ConcurrentHashMap.newKeySet();
    private volatile Blocking blocking = (caller, called, sender) -> false;
    private volatile IntBinaryOperator delayMillis = (caller, called) -> 0;
    private final Set<Pipe> pipes = ConcurrentHashMap.newKeySet();

    /** Chooses the bytes to swallow. The caller is 0 until it has sent its hello. */
    interface Blocking {
        boolean swallows(int caller, int called, int sender);
    }

    private static final class Pipe {
        private final int called;
        private final NetSocket in;
        private NetSocket out;
        private int caller;
        private boolean swallowed;
        private final Map<NetSocket, Future<?>> lastWrites = new ConcurrentHashMap<>();

        Pipe(int called, NetSocket in) {
            this.called = called;
            this.in = in;
        }
    }

    Network(Vertx vertx) {
        this.vertx = vertx;
        this.client = vertx.createNetClient();
    }

    /** Starts a cluster whose members reach each other through this network. */
    void start(Members members, int count, UnaryOperator<RaftMetadataOptions> settings) {
        List<String> others = new ArrayList<>();
        for (int id = 1; id <= count; id++) {
            RaftMetadataOptions options =
                    members.options(id)
                            .advertisePort(portOf(id))
                            .bootstrap(id == 1)
                            .join(List.copyOf(others));
            RaftMetadata node = members.launch(settings.apply(options));
            connect(id, node.actualPort());
            Members.await(node.ready());
            others.add("127.0.0.1:" + portOf(id));
        }
    }

    /** The port under which the node is reached. */
    int portOf(int node) {
        return ports.computeIfAbsent(node, this::listen);
    }

    void connect(int node, int realPort) {
        targets.put(node, realPort);
    }

    /** Returns how many connections have been opened to the node so far. */
    int connectionsTo(int node) {
        return connections.getOrDefault(node, 0);
    }

    /** Nobody hears the node, and it hears nobody. */
    void cut(int node) {
        cut.add(node);
    }

    void heal(int node) {
        cut.remove(node);
        for (Pipe pipe : pipes) {
            if (pipe.swallowed) {
                pipe.in.close();
                if (pipe.out != null) {
                    pipe.out.close();
                }
            }
        }
    }

    /** From now on everything takes that much longer, each way. */
    void delay(int millis) {
        delay((caller, called) -> millis);
    }

    /** Delays the bytes of each connection, and keeps them in order. */
    void delay(IntBinaryOperator millisByCallerAndCalled) {
        delayMillis = millisByCallerAndCalled;
    }

    /** Replaces the partial fault. Connections that have lost bytes stay open and silent. */
    void block(Blocking fault) {
        blocking = fault;
    }

    private void writeLater(Pipe pipe, NetSocket to, Buffer bytes) {
        int millis = delayMillis.applyAsInt(pipe.caller, pipe.called);
        Future<?> due = millis == 0 ? Future.succeededFuture() : vertx.timer(millis);
        Future<?> previous = pipe.lastWrites.getOrDefault(to, due);
        pipe.lastWrites.put(to, Future.join(previous, due).andThen(both -> to.write(bytes)));
    }

    private int listen(int node) {
        NetServer server = vertx.createNetServer();
        server.connectHandler(socket -> accept(node, socket));
        return Members.await(
                server.listen(0, "127.0.0.1").map(NetServer::actualPort).toCompletionStage());
    }

    private void accept(int called, NetSocket in) {
        Pipe pipe = new Pipe(called, in);
        pipes.add(pipe);
        connections.merge(called, 1, Integer::sum);
        in.pause();
        in.closeHandler(
                gone -> {
                    pipes.remove(pipe);
                    if (pipe.out != null) {
                        pipe.out.close();
                    }
                });
        client.connect(targets.getOrDefault(called, 1), "127.0.0.1")
                .onSuccess(out -> join(pipe, out))
                .onFailure(failure -> in.close());
    }

    private void join(Pipe pipe, NetSocket out) {
        pipe.out = out;
        out.closeHandler(gone -> pipe.in.close());
        out.handler(bytes -> pass(pipe, pipe.in, bytes));
        pipe.in.handler(
                bytes -> {
                    if (pipe.caller == 0) {
                        Matcher caller = CALLER.matcher(bytes.toString());
                        pipe.caller = caller.find() ? Integer.parseInt(caller.group(1)) : 0;
                    }
                    pass(pipe, out, bytes);
                });
        pipe.in.resume();
    }

    private void pass(Pipe pipe, NetSocket to, Buffer bytes) {
        int sender = to == pipe.in ? pipe.called : pipe.caller;
        if (blocking.swallows(pipe.caller, pipe.called, sender)
                || cut.contains(pipe.called)
                || cut.contains(pipe.caller)) {
            pipe.swallowed = true;
        } else if (!pipe.swallowed) {
            writeLater(pipe, to, bytes);
        }
    }
}
