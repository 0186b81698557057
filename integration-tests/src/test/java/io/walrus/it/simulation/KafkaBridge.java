package io.walrus.it.simulation;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.vertx.core.parsetools.RecordParser;
import io.walrus.metadata.KafkaAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.utils.Utils;

/**
 * Connects real Kafka clients to a simulated cluster. Each node has a TCP port, and the test's
 * thread carries the requests to the nodes, one at a time.
 */
final class KafkaBridge implements AutoCloseable {

    private static final String HOST = "127.0.0.1";

    private final Vertx vertx = Vertx.vertx();
    private final BlockingQueue<Runnable> steps = new LinkedBlockingQueue<>();
    private final Map<Integer, Integer> portByNode = new HashMap<>();
    private final Map<NetSocket, KafkaLink> links = new HashMap<>();
    private final Script script;
    private final KafkaPorts ports;

    KafkaBridge(Script script) {
        this.script = script;
        script.cluster.machines.forEach(machine -> portByNode.put(machine.id, listen(machine.id)));
        this.ports = new KafkaPorts(script.cluster, id -> new KafkaAddress(HOST, portOf(id)));
        script.cluster.time.runFor(500);
    }

    String bootstrapServer() {
        return HOST + ":" + portOf(1);
    }

    /** Runs a client on a thread of its own, and serves it until it returns. */
    <T> T serve(Callable<T> client) {
        var task = new FutureTask<>(client);
        var thread =
                new Thread(
                        () -> {
                            task.run();
                            steps.add(() -> {});
                        });
        thread.start();
        try {
            while (!task.isDone()) {
                Objects.requireNonNull(steps.poll(1, TimeUnit.MINUTES), "the client hangs").run();
            }
            return task.get();
        } catch (InterruptedException | ExecutionException failed) {
            throw new AssertionError(failed);
        } finally {
            thread.interrupt();
        }
    }

    @Override
    public void close() {
        vertx.close().await();
        links.values().forEach(KafkaLink::close);
    }

    private int listen(int nodeId) {
        return vertx.createNetServer()
                .connectHandler(socket -> accept(nodeId, socket))
                .listen(0, HOST)
                .await()
                .actualPort();
    }

    private void accept(int nodeId, NetSocket socket) {
        var frames = RecordParser.newFixed(Integer.BYTES, socket);
        frames.handler(
                part -> {
                    // A request is longer than its length field.
                    if (part.length() == Integer.BYTES) {
                        frames.fixedSizeMode(part.getInt(0));
                    } else {
                        frames.fixedSizeMode(Integer.BYTES);
                        steps.add(() -> relay(nodeId, socket, ByteBuffer.wrap(part.getBytes())));
                    }
                });
    }

    private void relay(int nodeId, NetSocket socket, ByteBuffer frame) {
        RequestHeader header = RequestHeader.parse(frame);
        short version = header.apiVersion();
        ApiMessage request =
                AbstractRequest.parseRequest(
                                header.apiKey(), version, new ByteBufferAccessor(frame))
                        .request
                        .data();
        KafkaLink link = links.computeIfAbsent(socket, opened -> ports.connect(nodeId));
        ApiMessage reply =
                script.clients.await(link.send(request, version, ApiMessage.class)).orElseThrow();
        ResponseHeader head = header.toResponseHeader();
        byte[] bytes =
                Utils.toArray(
                        RequestUtils.serialize(head.data(), head.headerVersion(), reply, version));
        var _ = socket.write(Buffer.buffer().appendInt(bytes.length).appendBytes(bytes));
    }

    private int portOf(int nodeId) {
        return Objects.requireNonNull(portByNode.get(nodeId));
    }
}
