package io.walrus.bench.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.walrus.it.cluster.TcpProxy;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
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
    private static final int SYNC_MICROS = 2_000;

    private final Path slowSync;
    private final Map<Integer, TcpProxy> proxies = new HashMap<>();

    CloudHosts(Path dir) throws IOException, InterruptedException {
        slowSync = dir.resolve("slow-sync").toAbsolutePath();
        Path source = dir.resolve("slow-sync.c");
        try (InputStream in = requireNonNull(getClass().getResourceAsStream("/slow-sync.c"))) {
            Files.write(source, in.readAllBytes());
            run(List.of("cc", "-O2", "-o", slowSync.toString(), source.toString()));
            run(command(List.of("true")));
        } catch (IOException failed) {
            throw new IOException(
                    "delaying syncs needs a C compiler and Linux 5.19 or newer: "
                            + failed.getMessage(),
                    failed);
        }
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
        var command = new ArrayList<>(List.of(slowSync.toString(), Integer.toString(SYNC_MICROS)));
        command.addAll(server);
        return command;
    }

    @Override
    public void close() throws IOException {
        for (TcpProxy proxy : proxies.values()) {
            proxy.close();
        }
    }

    private static void run(List<String> command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(output.strip());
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
            var unused =
                    writer.schedule(() -> deliver(copy), ONE_WAY_MICROS, TimeUnit.MICROSECONDS);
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
