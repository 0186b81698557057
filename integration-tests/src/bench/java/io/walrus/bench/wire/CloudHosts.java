package io.walrus.bench.wire;

import io.walrus.bench.machine.SlowDisk;
import io.walrus.it.cluster.TcpProxy;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Imitates cloud machines: a proxy adds 1 ms to each round trip, between servers and from clients,
 * and {@code slow-sync.c} adds 2 ms to each sync. Neither depends on a server's language.
 */
final class CloudHosts implements Hosts, Closeable {
    private static final int ONE_WAY_MICROS = 500;
    private static final Duration SYNC_DELAY = Duration.ofMillis(2);

    private final SlowDisk disk;
    private final Map<Integer, TcpProxy> proxies = new HashMap<>();

    CloudHosts(Path dir) throws IOException, InterruptedException {
        disk = new SlowDisk(dir.resolve("slow-disk"));
        disk.delaySyncs(SYNC_DELAY);
    }

    @Override
    public int advertised(int port) throws IOException {
        TcpProxy proxy = proxies.get(port);
        if (proxy == null) {
            proxy = TcpProxy.through(port, DelayedOutput::new);
            proxies.put(port, proxy);
        }
        return proxy.port();
    }

    @Override
    public List<String> command(List<String> server) {
        return disk.command(server);
    }

    @Override
    public void close() throws IOException {
        for (TcpProxy proxy : proxies.values()) {
            proxy.close();
        }
    }

    /** Delays each write without holding up the next, which would penalize pipelining. */
    private static final class DelayedOutput extends OutputStream {
        private static final int IN_FLIGHT_BYTES_MAX = 4 << 20;

        private final OutputStream out;
        private final Semaphore freeBytes = new Semaphore(IN_FLIGHT_BYTES_MAX);
        private final ScheduledThreadPoolExecutor writer = new ScheduledThreadPoolExecutor(1);

        DelayedOutput(OutputStream out) {
            this.out = out;
            writer.setKeepAliveTime(10, TimeUnit.SECONDS);
            writer.allowCoreThreadTimeOut(true);
        }

        @Override
        public void write(int value) {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int start, int length) {
            freeBytes.acquireUninterruptibly(length);
            byte[] copy = Arrays.copyOfRange(bytes, start, start + length);
            var _ = writer.schedule(() -> deliver(copy), ONE_WAY_MICROS, TimeUnit.MICROSECONDS);
        }

        private void deliver(byte[] bytes) {
            try {
                out.write(bytes);
            } catch (IOException closed) {
                // The proxy also reads from this socket, and ends the connection.
            } finally {
                freeBytes.release(bytes.length);
            }
        }
    }
}
