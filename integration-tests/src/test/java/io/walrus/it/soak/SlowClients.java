package io.walrus.it.soak;

import io.walrus.it.process.Wire;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Clients that read slowly, never read, or stop in the middle of a request. A node may close their
 * connections at any time. The lock keeps the steps apart from {@link #whileDisconnected}.
 */
final class SlowClients implements AutoCloseable {

    private static final int STALLED_READERS = 30;
    private static final int STALLED_WRITERS = 10;
    private static final int PIPELINE_DEPTH = 16;
    private static final int TIMEOUT_MILLIS = 20_000;

    private final List<Integer> ports;

    /** A READ from a place that retention has removed starts at the first entry that is left. */
    private final String read;

    private final Queue<Closeable> stalled = new ConcurrentLinkedQueue<>();
    private final AtomicInteger slowReplies = new AtomicInteger();
    private volatile @Nullable Wire slow;
    private int slowConnections;
    private int rounds;

    SlowClients(List<Integer> ports, String topic) {
        this.ports = ports;
        this.read = "READ " + topic + " 1 0 " + (1 << 20);
    }

    /** Takes one reply, and keeps the pipeline full. */
    synchronized void readSlowly() throws IOException {
        Wire wire = slow;
        try {
            if (wire == null) {
                wire = new Wire(ports.get(slowConnections++ % ports.size()), TIMEOUT_MILLIS);
                slow = wire;
                fillPipeline(wire);
            }
            if (wire.ask(read).startsWith("OK")) {
                slowReplies.incrementAndGet();
            }
        } catch (IOException closedByTheNode) {
            closeSlow();
        }
    }

    /** Alternately stalls many connections to the next node, and closes them. */
    synchronized void stallOrLeave() throws IOException {
        if (!stalled.isEmpty()) {
            closeStalled();
            return;
        }
        int port = ports.get(rounds++ % ports.size());
        for (int i = 0; i < STALLED_READERS; i++) {
            var wire = new Wire(port);
            stalled.add(wire::close);
            fillPipeline(wire);
        }
        byte[] begun =
                ByteBuffer.allocate(10_000).order(ByteOrder.LITTLE_ENDIAN).putInt(1 << 20).array();
        for (int i = 0; i < STALLED_WRITERS; i++) {
            var socket = new Socket(InetAddress.getLoopbackAddress(), port);
            stalled.add(socket);
            socket.getOutputStream().write(begun);
        }
    }

    /**
     * Runs a measurement without the unsent replies of these clients, which take megabytes of heap.
     */
    synchronized void whileDisconnected(Runnable measurement) throws IOException {
        close();
        measurement.run();
    }

    int slowReplies() {
        return slowReplies.get();
    }

    private void fillPipeline(Wire wire) throws IOException {
        for (int i = 0; i < PIPELINE_DEPTH; i++) {
            wire.send(read);
        }
    }

    private void closeSlow() throws IOException {
        Wire wire = slow;
        slow = null;
        if (wire != null) {
            wire.close();
        }
    }

    private void closeStalled() throws IOException {
        Closeable next;
        while ((next = stalled.poll()) != null) {
            next.close();
        }
    }

    @Override
    public void close() throws IOException {
        closeSlow();
        closeStalled();
    }
}
